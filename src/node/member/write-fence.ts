// Finds out whether writes that came on a lost link can still be executed.
//
// A write of an earlier term that is not in the log will never be there (forwarding/kept-replies.ts). But a link can also be lost while
// its leader stays. The leader then closes the sender's other links, so that no more can arrive, and commits an entry. A write that it has
// not applied by then was not executed either.

import { assert } from "../../base/assert.ts";
import { unblockCommand } from "../../commands/waiting/unblock.ts";
import { ownWrite } from "../../engine/requests/own-call.ts";
import type { SentWrite } from "../../forwarding/kept-replies.ts";
import type { Term } from "../../raft/types.ts";
import type { ClusterMember } from "./cluster-member.ts";

/** A write that does nothing. */
const barrier = [unblockCommand.name, "0", "drop"];
const integerMark = ":".charCodeAt(0);

/** Who asks for the outcomes. */
export interface FenceAsker {
  readonly link: object;
  readonly closeOtherLinks: () => void;
}

/** By link, the writes of its last fence. A sender may go on asking for an outcome that this node does not know. */
const lastFences = new WeakMap<object, ReadonlySet<number>>();

/** `done` gets the lowest term whose writes from that sender may still be applied. It is not called if the member stops. */
export function fenceWrites(
  member: ClusterMember,
  writes: readonly SentWrite[],
  { closeOtherLinks, link }: FenceAsker,
  done: (openTerm: Term) => void,
): void {
  const { raft, replica } = member;
  const term = raft.currentTerm;
  const end = (isFenced: boolean): void => {
    const { appliedTerm } = replica.stateMachine;
    assert(
      !isFenced || appliedTerm === term,
      "an entry of a term to be applied before its writes count as not executed",
    );
    if (!member.isStopped) done(isFenced ? term + 1 : appliedTerm);
  };
  const ids = new Set(writes.filter((write) => write.term === term).map(({ requestId }) => requestId));
  if (member.disposition !== "serve" || ids.size === 0) return end(false);
  if (lastFences.get(link)?.isSupersetOf(ids) === true) return end(true);
  closeOtherLinks();
  const request = ownWrite(unblockCommand, barrier, (reply) => {
    const isFenced = reply?.[0] === integerMark && raft.currentTerm === term;
    if (isFenced) lastFences.set(link, ids);
    end(isFenced);
  });
  if (member.writeRefusal(request) !== null || !replica.submitWrite(request)) end(false);
}
