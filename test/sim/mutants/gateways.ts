// Planted bugs of gateways, and the others that lasting faults show.

import type { Edit, Mutant } from "./mutant.ts";

function mutant(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "gateways", edits };
}

function lasting(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "liveness", edits };
}

function ofReads(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "gatewayReads", edits };
}

export const gateways: readonly Mutant[] = [
  ofReads("confirmation-before-read", "a read joins a confirmation whose questions have left already", {
    file: "gateway/read-confirmer.ts",
    find: "    const { leaderId, others, term, voters } = leadership;\n",
    replace: `    const { leaderId, others, term, voters } = leadership;
    const { lastRound: last } = this;
    if (last?.link === link && last.confirmation.state === "open") return last.confirmation;
    this.lastRound = { link, get confirmation() { return confirmation; } };
`,
  }),
  ofReads(
    "confirmation-of-non-voter",
    "a gateway counts the answer of a learner",
    { file: "gateway/shard-watch.ts", find: " && voters.ids.includes(nodeId)", replace: "" },
    { file: "gateway/read-confirmer.ts", find: "assert(ids.includes(nodeId),", replace: "assert(true," },
  ),
  ofReads(
    "confirmed-without-empty-entry",
    "a new leader answers the reads of gateways before it has committed an entry of its term",
    { file: "raft/raft.ts", find: "isCurrent && hasCommittedInTerm &&", replace: "isCurrent &&" },
    {
      file: "node/replica/reads.ts",
      find: "this.#raft.canServe ? this.#start",
      replace: "true ? this.#start",
    },
    {
      file: "gateway/service/member-view.ts",
      find: '...(disposition === "serve" &&',
      replace: '...(raft.role === "leader" &&',
    },
    {
      file: "forwarding/proxy-target.ts",
      find: 'if (standing === "wait" || this',
      replace: 'if ((standing === "wait" && item.assumedTerm === undefined) || this',
    },
  ),
  ofReads("login-not-confirmed", "a gateway takes the reply to a login without waiting for the voters", {
    file: "forwarding/link-calls.ts",
    find: "if (confirmation == null) return",
    replace: "return",
  }),
  lasting(
    "timeout-despite-progress",
    "a forwarded read times out again and again while the bytes of its reply arrive",
    { file: "forwarding/proxy-origin.ts", find: "client.link?.progressMs ?? -Infinity,", replace: "" },
    { file: "forwarding/proxy-origin.ts", find: "client.timeoutCount++;", replace: "" },
  ),
  lasting(
    "stranded-at-old-leader",
    "forwarded commands wait at a former leader that is cut off from the other nodes",
    {
      file: "forwarding/proxy-target.ts",
      find: "if (clients.hasOpenRequests)\n",
      replace: "if (clients.hasOpenRequests && waitMs < 0)\n",
    },
    {
      file: "gateway/shard-watch.ts",
      find: "const isDeposed = route.servedTerm > 0",
      replace: "const isDeposed = route.servedTerm < 0",
    },
  ),
  lasting(
    "gateway-keeps-small-packet-link",
    "a gateway uses a link again that has failed at a large message",
    {
      file: "gateway/shard-watch.ts",
      find: "route.servedTerm > 0) this.#trials.failed",
      replace: "route.servedTerm < 0) this.#trials.failed",
    },
  ),
  lasting(
    "leader-stays-without-progress",
    "a leader stays although only its heartbeats reach the followers",
    {
      file: "raft/transfer.ts",
      find: "!stalledIds.includes(id)",
      replace: "id > 0",
    },
  ),
  lasting("vanished-address-kept", "a running node announces an address that its machine has lost", {
    file: "node/membership/reachability.ts",
    find: "    this.#pollOwnAddress();\n",
    replace: "",
  }),
  lasting("witness-does-not-relay", "gateways are not told of witnesses", {
    file: "gateway/service/member-view.ts",
    find: "members.filter(({ isWitness }) => isWitness).map(shardNodeOf)",
    replace: "[]",
  }),
  mutant(
    "gateway-resends-unasked",
    "a gateway sends a write again after a lost link, without asking for its outcome",
    {
      file: "forwarding/lost-writes.ts",
      find: "const lost = origin.outcomes.openWrites();",
      replace: `if (this.#options.namesWaiters) {
        for (const writes of origin.outcomes.openWrites().values())
          for (const { requestId } of writes) origin.outcomes.wasNotExecuted(requestId, null);
        origin.outcomes.applied();
        return this.#options.changed();
      }
      const lost = origin.outcomes.openWrites();`,
    },
  ),
  mutant("gateway-skips-messages", "after a failover, a gateway asks the new leader for new messages only", {
    file: "gateway/shard-stream.ts",
    find: '["follow", String(index), this.kinds]',
    replace: '["follow", "-1", this.kinds]',
  }),
  mutant(
    "gateway-serves-revoked-user",
    "a gateway keeps the login of a deleted user, and nodes accept it for a new user of that name",
    {
      file: "gateway/logins.ts",
      find: "const held = this.#tickets.get(name);",
      replace: 'if (text === "") continue;\n      const held = this.#tickets.get(name);',
    },
    {
      file: "gateway/service/proven-users.ts",
      find: "if (proof.creation !== null && proof.creation !== user?.creation) {",
      replace: "if (user === undefined) return;\n    if (proof.creation === undefined) {",
    },
  ),
];
