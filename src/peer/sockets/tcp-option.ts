// Options of TCP that the runtime does not set.

import type { Socket } from "bun";
import { platform, type TcpOption } from "../../platform/platform.ts";

/** Bun's types lack the descriptor. */
export type OpenSocket = Socket<unknown> & { readonly fd?: number };

/** Does nothing where the system does not let us. */
export function setTcpOption({ fd }: OpenSocket, option: TcpOption, wanted: number): void {
  if (fd !== undefined) platform.setTcpOption(fd, option, wanted);
}

/**
 * Acknowledges the received data now. Otherwise the ACK goes with the next reply or after 40 ms, and until then the sender may
 * hold back its next data (Nagle's algorithm).
 */
export function acknowledgeNow(socket: OpenSocket): void {
  setTcpOption(socket, "quickAcknowledgement", 1);
}
