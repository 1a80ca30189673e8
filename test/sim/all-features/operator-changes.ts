// What an operator changes while the clients work: `maxmemory`, and their user. Redis reacts to both as vlot must, but the specification has
// neither, so they are recorded as causes.

import { pick } from "../../differential/generator/values.ts";
import { changeOfVoters } from "../gateways/voter-changes.ts";
import { DefinitionMaker } from "../shards/definition-maker.ts";
import type { Steps } from "../gateways/steps.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import { aWhile, beginCause, type FaultContext, recordFault } from "./fault-context.ts";
import { userDefinition, userName } from "./features.ts";
import type { Args } from "./operation.ts";

const retryMs = 50;

/** A limit that the data exceed at once or soon, with or without eviction. */
export function* limitMemory(context: FaultContext): Steps {
  const { random, world } = context;
  const shard = pick(random, world.shards);
  const limit = pick(random, ["1", "2kb", "10kb"]);
  const policy = pick(random, ["noeviction", "noeviction", "allkeys-lru", "allkeys-random", "volatile-ttl"]);
  recordFault(context, "maxmemory", shard.machines, `(${limit}, ${policy})`);
  const end = beginCause(context, policy === "noeviction" ? "maxmemory" : "eviction", shard.machines);
  yield* tellLeader(shard, ["CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", limit]);
  yield aWhile(context);
  yield* tellLeader(shard, ["CONFIG", "SET", "maxmemory", "0"]);
  yield () => shard.leader?.process.node.keyspace?.limits.memoryBytes === 0;
  end();
}

/** The clients' user is deleted, and created again at once or later. */
export function* revokeUser(context: FaultContext): Steps {
  const { audience, random, world } = context;
  const shard = pick(random, world.shards);
  const { time } = world.whole;
  recordFault(context, "revocation", []);
  const end = beginCause(context, "revocation", [{ name: "" }]);
  const sentMs = time.nowMs;
  const reply = yield* tellLeader(shard, ["ACL", "DELUSER", userName]);
  // If an earlier attempt has deleted the user, the other shards may not know that yet.
  const revocation = { sentMs, answeredMs: time.nowMs, restoredMs: Infinity };
  if (reply === "1") audience.revocations.push(revocation);
  yield pick(random, [0, aWhile(context)]);
  revocation.restoredMs = time.nowMs;
  yield* tellLeader(shard, userDefinition);
  // A node that is behind still lets clients log in as the deleted user.
  const indexes = world.shards.map(({ leader }) => leader?.process.node.raftStatus().log.commitIndex ?? 0);
  const hasApplied = (at: number, { process }): boolean => {
    const { log, state } = process.node.raftStatus();
    return state !== "up" || log.lastAppliedIndex >= indexes[at];
  };
  yield () => world.shards.every(({ running }, at) => running.every((machine) => hasApplied(at, machine)));
  end();
  // Otherwise the clients would hardly get anything done.
  yield 2 * aWhile(context);
}

/** Users and function libraries that no client uses change on any shard. In the end, all shards must have the same. */
export function* changeDefinitions({ random, world }: FaultContext): Steps {
  const maker = new DefinitionMaker(world.shards, random);
  for (let left = 10; left > 0; left--) {
    maker.act();
    yield 10 + random.below(100);
  }
}

/** Three voters stay, and the leader may be the one that is demoted. */
export function* changeVoters(context: FaultContext): Steps {
  const change = changeOfVoters(context.world.shards[0], context.random);
  if (change !== null) recordFault(context, change.how.toLowerCase(), [change.machine]);
  yield 0;
}

/** Repeats a command until it has succeeded, and returns its reply. */
function* tellLeader(shard: VirtualWorld, args: Args) {
  for (;;) {
    yield () => shard.leader?.isWitness === false;
    const { leader } = shard;
    const { process } = leader;
    const client = shard.connect(leader.name);
    let text = "-";
    client.send(args, (reply) => (text = reply === null ? "-" : textOf(reply)));
    yield () => client.openCount === 0 || leader.process !== process;
    client.close();
    if (!text.startsWith("-")) return text;
    yield retryMs;
  }
}
