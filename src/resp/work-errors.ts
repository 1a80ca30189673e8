// Error replies about commands that are too large to carry out or to answer.

import { humanBytes } from "../base/numbers/human-bytes.ts";

export const workErrors = {
  // Manual: A read whose leader is lost is sent to one more. If that is lost too, the read may be the cause. A leader whose link fails counts as lost, unless it is known to be still the leader.
  readGivenUp:
    "ERR Two leaders were lost or replaced during this read, or their links failed, so it is not sent again. See their logs",
  tooMuchWork:
    "ERR This command, or its transaction, would keep all nodes busy for minutes, and was not run. Split the work, or raise the limit with CONFIG SET script-max-steps",
  // Manual: From feature level 20 on, only for a read.
  replyTooLarge:
    "ERR The command was run, but its reply exceeds 4 GB and was dropped. Ask for less at a time",
} as const;

/** Begins the error `replyNotHeld`. The sender of the write recognizes it, so it cannot change. */
export const replyNotHeldMark = "OOM The reply needs more memory than the gateway or node of this client has";

export const workErrorFor = {
  // Manual: See [large requests and replies](gateway.md#large-requests-and-replies).
  replyNotHeld: (bytesMax: number): string =>
    `${replyNotHeldMark}: it would exceed ${humanBytes(bytesMax)}, so nothing was changed. Ask for less at a time, or add memory`,
  // Manual: The command or transaction has changed nothing. See [large replies](memory.md#large-replies).
  replyTooLong: (bytesMax: number): string =>
    `ERR The reply of this write would exceed ${humanBytes(bytesMax)}, so it has changed nothing. Ask for less at a time`,
  // Manual: Only below feature level 20, or from a gateway of 0.19. The changes of the command stay.
  replyDropped: (neededBytes: number, leftBytes: number): string =>
    `ERR The command was run, but its reply was dropped: it needs ${humanBytes(Math.ceil(neededBytes))} of memory or more, and ${humanBytes(Math.max(0, Math.floor(leftBytes)))} are left. Ask for less at a time`,
} as const;
