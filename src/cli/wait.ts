// `vlot wait`: for scripts that go on when the cluster is ready.

import type { Environment } from "../base/environment.ts";
import { isLoopbackHost } from "../base/ip-address.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { loginAdvice, loginRefusal } from "../health/findings.ts";
import { membersIn, type NamedMember } from "../health/member-roles.ts";
import { optionsIn } from "../health/reply-values.ts";
import type { ShardPlace } from "../health/shard-places.ts";
import type { Credentials } from "../peer/hello.ts";
import { redirectionOf } from "../calls/refusals.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import { formatSlots, countOfSlots, slotCount } from "../shard-state/slots.ts";
import { askNode, type NodeReport, reportOf, type Unanswered } from "./ask-node.ts";
import { isEncrypting } from "./encryption.ts";
import { numberFlag, secondsFlag } from "./flags.ts";
import { polledCluster, startAddress } from "./polled-cluster.ts";
import { Retries } from "./retries.ts";
import { nameOfShard, ShardError, ShardSession } from "./shard/shard-session.ts";
import { printable } from "./terminal.ts";

const about = `Waits until the node's shard has a leader that accepts commands. Exits with status 1 when the timeout has passed.

  --leader     names that condition, and is optional
  --slots      also wait until every shard has a leader and slots, all slots have an owner, and none is migrating
  --shards N   as --slots, and until there are at least N shards; the node's option processes counts as such a number`;

const pauseMs = 100;

/** Any read that every leader answers. */
const question = ["SCRIPT", "EXISTS", ""];

/** Waits until the node knows a leader, and that one serves; exit status 0 then, 1 when time is up. */
export async function wait(args: readonly string[], env: Environment): Promise<number> {
  const own = { leader: "--leader", slots: "--slots", shards: "--shards N", timeout: "--timeout 30s" };
  const watched = polledCluster({ name: "wait", flags: own, about, readsSettings: false }, args, env);
  if (watched === null) return 0;
  const { address: given, flags, login } = watched;
  const seconds = secondsFlag("timeout", flags.get("timeout") ?? "30", 0, 86_400);
  const shardsMin = numberFlag("shards", flags.get("shards") ?? "1", 1, slotCount);
  const needsSlots = flags.has("slots") || flags.has("shards");
  for (const retries = new Retries(seconds * 1000, pauseMs); ;) {
    const address = await startAddress(given, login);
    const session = needsSlots ? new ShardSession(address, login, 0) : null;
    const ofLeader = await problemOf(await reportOf(address, login), login);
    const problem = ofLeader ?? (session === null ? null : await problemOfSlots(session, address, shardsMin));
    if (problem === null) return 0;
    if (!(await retries.next())) {
      const missing = ofLeader === null ? "not all shards have their slots" : "no leader";
      console.error(`vlot wait: ${missing} after ${seconds} s: ${problem}`);
      if (loginRefusal.test(problem)) console.error(loginAdvice);
      return 1;
    }
  }
}

/** Why there is no leader that serves, as far as the node that has reported can tell; null when there is one. */
async function problemOf(report: NodeReport, login: Credentials | null): Promise<string | null> {
  const { address, fields, problem } = report;
  if (problem !== null) return problem;
  const joinStatus = fields.get("raft_join_status");
  if (joinStatus !== undefined) return `the node waits to join a cluster: ${printable(joinStatus)}`;
  const expected = fields.get("raft_expected_voters");
  if (expected !== undefined)
    return `${fields.get("raft_num_voting_nodes")} of the ${expected} nodes of bootstrap-expect have joined: see vlot doctor`;
  const awaited = fields.get("raft_awaited_nodes");
  if (awaited !== undefined)
    return `the cluster waits for the data node ${awaited.replaceAll(",", " or ")}: see vlot doctor`;
  const leaderId = Number(fields.get("raft_leader_id") ?? -1);
  if (!(leaderId > 0)) return `the node is ${fields.get("raft_state") ?? "silent"} and knows no leader`;
  if (fields.get("raft_num_nodes") === "0") return "the node has not received the membership yet";
  const unreached = await addressProblemOf(report, (member) => reportOf(member, login));
  if (unreached !== null) return `${unreached}: see vlot doctor`;
  const answer = await askNode(address, login, question);
  const leader = answer.kind === "error" ? redirectionOf(answer.text, address) : null;
  if (leader === null) return problemIn(answer);
  const atLeader = await askNode(leader, login, question);
  // Behind a tunnel the nodes may reach each other where nobody else does.
  const isElsewhere = atLeader.kind === "unreachable" && !atLeader.isConnected && isLinked(report, leaderId);
  return isElsewhere ? null : problemIn(atLeader);
}

/** Whether a wrong address keeps the node from its leader, or a leader from all other machines; null if none does. */
export async function addressProblemOf(
  { fields }: NodeReport,
  ask: (member: Address) => Promise<NodeReport>,
): Promise<string | null> {
  const leaderId = Number(fields.get("raft_leader_id"));
  const members = membersIn(fields, isEncrypting());
  const isUnreachedLeader = ({ id, isNeverReached }: NamedMember): boolean =>
    id === leaderId && isNeverReached;
  // The node's redirection may lead to another node, or to itself.
  if (members.some(isUnreachedLeader)) return "the node does not reach its leader";
  if (fields.get("raft_role") !== "leader") return null;
  const learners = members.filter(({ kind }) => !kind.isVoter && !kind.isNonVoting);
  const isAlone = fields.get("raft_num_voting_nodes") === "1" && learners.length > 0;
  if (isAlone && learners.every(({ isNeverReached }) => isNeverReached))
    return "the node is the only voter, and has reached none of the nodes that have joined";
  // A node does not report the address at which it is listed.
  const remote = members.find((member) => member.isLinked && !isLoopbackHost(member.address.host));
  if (remote === undefined) return null;
  const own = membersIn((await ask(remote.address)).fields, false).find(isUnreachedLeader);
  return own !== undefined && isLoopbackHost(own.address.host)
    ? `the node announces ${formatAddress(own.address)}, at which other machines do not reach it`
    : null;
}

function problemIn(answer: ReplyValue | Unanswered): string | null {
  if (answer.kind === "unreachable") return `the leader does not answer: ${answer.reason}`;
  // Whoever may not ask has been heard all the same.
  if (answer.kind !== "error" || answer.text.startsWith("NOPERM ")) return null;
  return `the leader is not ready: ${answer.text}`;
}

/** The node that has reported is connected to node `id`. */
function isLinked({ fields }: NodeReport, id: number): boolean {
  return [...fields.values()].some((value) => value.startsWith(`id=${id},state=connected,`));
}

/** What is still missing, as the node at `start` and the leaders report it; null if nothing is. */
async function problemOfSlots(
  session: ShardSession,
  start: Address,
  shardsMin: number,
): Promise<string | null> {
  try {
    return await findProblem(session, start, shardsMin);
  } catch (error) {
    if (error instanceof ShardError) return error.message;
    throw error;
  }
}

async function findProblem(session: ShardSession, start: Address, shardsMin: number): Promise<string | null> {
  const shards = await session.shards();
  // Until the shards of `processes` have met, the first one looks like a whole cluster.
  const processes = optionsIn(await session.ask(start, ["CONFIG", "GET", "processes"])).get("processes");
  const expectedCount = Math.max(shardsMin, Number(processes ?? 1));
  if (shards.length < expectedCount) return `the cluster has ${shards.length} of ${expectedCount} shards`;
  const migrating = shards.find(({ isMigrating }) => isMigrating);
  if (migrating !== undefined) return `slots are migrating from ${nameOfShard(shards, migrating.id)}`;
  const empty = shards.find(({ slots }) => slots.length === 0);
  if (empty !== undefined) return `${nameOfShard(shards, empty.id)} has no slots`;
  const ownedCount = shards.reduce((sum, { slots }) => sum + countOfSlots(slots), 0);
  if (ownedCount !== slotCount) return `the shards own ${ownedCount} of ${slotCount} slots`;
  for (const node of [start, ...shards.map(({ leader }) => leader)])
    if (layoutOf(await session.placesAt(node)) !== layoutOf(shards))
      return `${formatAddress(node)} does not know the owners of all slots yet`;
  return null;
}

function layoutOf(places: readonly ShardPlace[]): string {
  return places
    .map(({ id, slots }) => `${id} ${formatSlots(slots)}`)
    .sort()
    .join();
}
