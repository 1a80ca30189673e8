// A node is away for as long as it takes the others to write more than they keep of their logs: when it is back, nothing but a
// snapshot helps it. It may be the leader, whose clients go on writing to it, so that it comes back with entries of its own
// in the places of what was committed meanwhile.

import type { LogIndex } from "../../../src/raft/types.ts";
import type { FaultContext } from "./fault-context.ts";
import type { Wait } from "../procedure.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";

const callTimeoutMs = 300;
const lookEveryMs = 1;
const looksMax = 1500;
/** A log of larger segments is not compacted within the time of a history. */
const segmentBytesMax = 16 * 1024;
/** What fills a log would fill narrower connections for longer than any fault lasts. */
const pipeBytesMin = 4096;

/** Brings that about. Ends with the node, which is back, or with null when it did not come about. */
export function* leftBehind(context: FaultContext): Generator<Wait, VirtualMachine | null, string | null> {
  // The victim will miss the removal of a key that is older than an unchanged one.
  const { leader } = context.world;
  if (leader !== undefined) yield ask(leader, "MSET", "removed", "", `kept:${context.world.time.nowMs}`, "");
  yield { kind: "pause", forMs: context.swarm.electionTimeoutMs / 4 };
  const victim = yield* found(context, () => dispensable(context));
  if (victim === null) return null;
  const known = victim.process?.node.raftStatus().log.commitIndex ?? 0;
  const comeBack = sendAway(context, victim);
  const isBehind = yield* outgrown(context, victim, known);
  comeBack();
  return isBehind ? victim : null;
}

/** A member without which the others can go on, and whose log is compacted soon; null when there is none now. */
function dispensable(context: FaultContext): VirtualMachine | null {
  const { world, operator, swarm } = context;
  const members = world.running.filter(
    (machine) => machine.process?.node.state === "up" && !operator.isBusyWith(machine),
  );
  const { leader } = world;
  const victim = leader !== undefined && context.chance(30) ? leader : context.pick(members);
  const process = victim?.process;
  if (victim === undefined || process === null || process === undefined) return null;
  const isCompactedSoon =
    swarm.network.pipeBytes >= pipeBytesMin &&
    process.config.get("log-segment-size") <= segmentBytesMax &&
    process.config.get("log-max-file-size") <= segmentBytesMax;
  const isMajorityLeft = 2 * (members.length - 1) > process.node.raftStatus().votingNodeCount;
  return isCompactedSoon && isMajorityLeft ? victim : null;
}

/** Switches `victim` off, or cuts it off; the returned function takes that back. */
function sendAway(context: FaultContext, victim: VirtualMachine): () => void {
  const { world, supervisor } = context;
  if (context.chance(50)) {
    supervisor.hold(victim);
    victim.kill();
    return () => supervisor.release(victim);
  }
  const others = world.machines.filter((machine) => machine !== victim);
  const cuts = others.flatMap(({ name }) => [
    world.network.cut(victim.name, name),
    world.network.cut(name, victim.name),
  ]);
  // Its links end at once, or the leader would keep its log for it.
  for (const { name } of others) while (world.network.breakOne(new Set([victim.name, name])));
  return () => {
    for (const mend of cuts) mend();
  };
}

/** Has the others write and compact; false when their log does not leave `victim` behind, which knows `known` as committed. */
function* outgrown(
  context: FaultContext,
  victim: VirtualMachine,
  known: LogIndex,
): Generator<Wait, boolean, string | null> {
  const { world } = context;
  const leader = yield* found(context, () => {
    const { leader: candidate } = world;
    return candidate !== victim && candidate?.process?.node.member?.raft.canServe === true ? candidate : null;
  });
  const filling = "x".repeat(leader?.process?.config.get("log-segment-size") ?? 0);
  // Each takes a segment of its own; the last one makes the next snapshots small again.
  for (const value of [filling, filling, ""])
    if (leader !== null && !context.isOver) yield ask(leader, "SET", "filling", value);
  if (leader !== null) yield ask(leader, "DEL", "removed");
  if (leader !== null) yield ask(leader, "RAFT.DEBUG", "COMPACT");
  const firstIndex = yield* found(context, () => {
    const index = leader?.process?.node.member?.raft.firstIndex ?? 0;
    return index > known + 1 ? index : null;
  });
  return firstIndex !== null;
}

/** What an operator asks a node. */
export function ask({ name: target }: VirtualMachine, ...args: string[]): Wait {
  return { kind: "call", target, args, timeoutMs: callTimeoutMs };
}

/** Waits for what `find` finds; null when that does not come about before the faults end. */
export function* found<Value>(
  context: FaultContext,
  find: () => Value | null,
): Generator<Wait, Value | null, string | null> {
  for (let look = 0; look < looksMax && !context.isOver; look++) {
    const value = find();
    if (value !== null) return value;
    yield { kind: "pause", forMs: lookEveryMs };
  }
  return null;
}
