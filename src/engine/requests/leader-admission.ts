// How a serving leader takes a data command, whether it comes from a local client, a follower or another shard:
// first `obstacleTo`, then `submit`.

import type { Request } from "./request.ts";

export interface AdmittingLeader {
  /** The command's slot is being handed over to another shard, or its keys are locked. */
  holds(request: Request): boolean;
  /** The error reply to a write that must not enter the log; null for others. */
  writeRefusal(request: Request): string | null;
  /** The same for a read of another node or of a gateway. */
  readRefusal?(request: Request): string | null;
  submitRead(request: Request): void;
  /** False while an older read of the same requester is open, or too many of its writes are. */
  submitWrite(request: Request): boolean;
}

/** The command has to wait until the handover of its slot has ended, or its keys are unlocked. */
export const mustWait: unique symbol = Symbol("slot handover");

/** `mustWait`, the error reply to the request, or null if it may be submitted. */
export function obstacleTo(leader: AdmittingLeader, request: Request): typeof mustWait | string | null {
  if (leader.holds(request)) return mustWait;
  return request.isWrite ? leader.writeRefusal(request) : (leader.readRefusal?.(request) ?? null);
}

/** False if the request was not taken: submit it again once the requester's earlier commands have been answered. */
export function submit(
  leader: Pick<AdmittingLeader, "submitRead" | "submitWrite">,
  request: Request,
): boolean {
  if (request.isWrite) return leader.submitWrite(request);
  leader.submitRead(request);
  return true;
}
