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
 * Acknowledges what has come so far now. Otherwise that goes with the next answer, or after 40 ms; who has yet to get it may hold back what it
 * wants to say next (Nagle's algorithm).
 */
export function acknowledgeNow(socket: OpenSocket): void {
  setTcpOption(socket, "quickAcknowledgement", 1);
}
