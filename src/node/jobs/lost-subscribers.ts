// A leader clears the replicated subscriber counts of nodes that it cannot reach, and of those that are no members. A node that was
// only cut off reports its counts again when it applies that entry (server/messaging/subscriber-reports.ts).

import { subscribersCommand } from "../../commands/pubsub/reporting.ts";
import { ownWrite } from "../../engine/requests/own-call.ts";
import { gatewayIdMin } from "../../keyspace/subscriber-counts.ts";
import type { ClusterMember } from "../member/cluster-member.ts";

type ClearingMember = Pick<ClusterMember, "disposition" | "id" | "replica" | "transport">;

export class LostSubscribers {
  readonly #member: ClearingMember;
  #isClearing = false;

  constructor(member: ClearingMember) {
    this.#member = member;
  }

  /** To be called periodically. */
  tick(): void {
    const { disposition, id, replica, transport } = this.#member;
    if (disposition !== "serve" || this.#isClearing) return;
    for (const nodeId of replica.stateMachine.keyspace.subscribers.nodeIds) {
      if (nodeId === id || nodeId >= gatewayIdMin || transport.statistics(nodeId)?.state === "connected")
        continue;
      const args = [subscribersCommand.name, String(nodeId)];
      this.#isClearing = replica.submitWrite(
        ownWrite(subscribersCommand, args, () => (this.#isClearing = false)),
      );
      return;
    }
  }
}
