// Planted bugs of gateways.

import type { Edit, Mutant } from "./mutant.ts";

function mutant(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "gateways", edits };
}

function lasting(name: string, summary: string, ...edits: readonly Edit[]): Mutant {
  return { name, summary, histories: "liveness", edits };
}

export const gateways: readonly Mutant[] = [
  lasting("timeout-despite-progress", "a forwarded read times out while the bytes of its reply arrive", {
    file: "forwarding/proxy-origin.ts",
    find: "client.link?.progressMs ?? -Infinity,",
    replace: "",
  }),
  lasting(
    "stranded-at-old-leader",
    "forwarded commands wait at a former leader that is cut off from the other nodes",
    {
      file: "forwarding/proxy-target.ts",
      find: "if (clients.hasOpenRequests)",
      replace: "if (clients.hasOpenRequests && waitMs < 0)",
    },
    {
      file: "gateway/shard-watch.ts",
      find: "const isDeposed = route.servedTerm > 0",
      replace: "const isDeposed = route.servedTerm < 0",
    },
  ),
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
