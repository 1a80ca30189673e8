// Changes of who votes and who leads, of which a gateway may hear late.

import type { Random } from "../../../src/base/random.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import type { Steps } from "./steps.ts";
import type { ToleratedFaultsOptions } from "./tolerated-faults.ts";

/** Asks the leader to demote or promote a data node, which it may refuse. Three voters stay. Null if nothing is asked. */
export function changeOfVoters(shard: VirtualWorld, random: Random) {
  const { leader } = shard;
  if (leader === undefined || leader.isWitness) return null;
  const demotes = leader.process.node.raftStatus().votingNodeCount > 3 && chance(random, 70);
  const machines = demotes ? [leader, ...followersOf(shard)] : replicasOf(shard);
  if (machines.length === 0) return null;
  const [how, machine] = [demotes ? "DEMOTE" : "PROMOTE", pick(random, machines)];
  tell(shard, leader, "RAFT.NODE", how, String(machine.process.node.nodeId));
  return { how, machine };
}

/** The others elect a successor at once, while the leader is cut off from them. One gateway hears only the leader's side for a while. */
export function* replaceLeader({ electionTimeoutMs, random, shard, world }: ToleratedFaultsOptions): Steps {
  const { leader, machines } = shard;
  if (leader === undefined) return;
  const heals: (() => void)[] = [];
  // A replica that is to be promoted stays a learner while it gets no entries.
  const learner = chance(random, 50) ? replicasOf(shard)[0] : undefined;
  if (learner !== undefined) {
    heals.push(world.cut(learner, machines));
    yield 50;
    tell(shard, leader, "RAFT.NODE", "PROMOTE", String(learner.process.node.nodeId));
    yield 30 + random.below(30);
  }
  const others = machines.filter((machine) => machine !== leader && machine !== learner);
  const deaf = world.gateways.length === 0 ? [] : [pick(random, world.gateways)];
  const deafness = others.flatMap((from) => deaf.map((to) => world.whole.network.cut(from.name, to.name)));
  heals.push(world.cut(leader, others));
  yield random.below(30);
  const followers = followersOf(shard);
  if (followers.length > 0) tell(shard, pick(random, followers), "RAFT.TIMEOUT_NOW");
  for (const ends of [deafness, heals]) {
    yield random.below(electionTimeoutMs);
    for (const end of ends) end();
  }
}

/** The other voters with data. */
function followersOf(shard: VirtualWorld): VirtualMachine[] {
  return membersWhere(shard, ({ isWitness, voting }) => voting && isWitness !== true);
}

function replicasOf(shard: VirtualWorld): VirtualMachine[] {
  return membersWhere(shard, ({ staysLearner }) => staysLearner === true);
}

/** By the leader's membership, without the leader. */
function membersWhere({ leader, running }: VirtualWorld, isWanted): VirtualMachine[] {
  const ids = leader?.process.node.member.members.filter(isWanted).map(({ id }) => id) ?? [];
  return running.filter((machine) => machine !== leader && ids.includes(machine.process.node.nodeId));
}

function tell(shard: VirtualWorld, { name }: VirtualMachine, ...args: readonly string[]): void {
  const client = shard.connect(name);
  client.send(args, () => client.close());
}
