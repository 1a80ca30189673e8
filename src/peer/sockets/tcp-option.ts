// Options of TCP that the runtime does not set.

import type { Socket } from "bun";
import { platform, type TcpOption } from "../../platform/platform.ts";

/** Bun's types lack the descriptor. */
export type OpenSocket = Socket<unknown> & { readonly fd?: number };

/** Does nothing where the system does not let us. */
function setTcpOption({ fd }: OpenSocket, option: TcpOption, wanted: number): void {
  if (fd !== undefined) platform.setTcpOption(fd, option, wanted);
}

/**
 * Acknowledges the received data now. Otherwise the ACK goes with the next reply or after 40 ms, and until then the sender may
 * hold back its next data (Nagle's algorithm).
 */
export function acknowledgeNow(socket: OpenSocket): void {
  setTcpOption(socket, "quickAcknowledgement", 1);
}

const probes = 3;

/**
 * Probes the other end of `socket` after `idleSeconds` without traffic, from 1. As in Redis, two more probes follow, a third of that time
 * apart. Bun alone sends ten probes a second apart, so a client would lose its connection in a longer network outage.
 */
export function keepAlive(socket: OpenSocket, idleSeconds: number): void {
  socket.setKeepAlive(true, idleSeconds * 1000);
  setTcpOption(socket, "probeInterval", Math.max(1, Math.floor(idleSeconds / probes)));
  setTcpOption(socket, "probeCount", probes);
}
