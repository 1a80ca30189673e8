// What `vlot restore --rejoin` says to the running shards (shard-state/takeover.ts). It knows no sockets and no files, so the simulator runs it too.

import { introductionIn } from "../../commands/raft/introduction.ts";
import { itemsOf, textOf } from "../../health/reply-values.ts";
import { gossipArgs } from "../../shard-entries/shard-entries.ts";
import { declareLostArgs, surveyIn, takeoverCommand } from "../../shard-entries/takeover-entries.ts";
import { errors } from "../../resp/errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { type OpenTransaction, openTransactionsIn } from "../../shard-state/in-doubt.ts";
import {
  finalSuccessorOf,
  type LostShard,
  type ShardGossip,
  type ShardNode,
} from "../../shard-state/remote-shard.ts";
import { Shard } from "../../shard-state/shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import {
  planTakeover,
  type SlotFate,
  slotsPlannedFor,
  type Survey,
  type TakeoverFacts,
} from "../../shard-state/takeover-plan.ts";

/** The cluster is not as a takeover needs it. */
export class RejoinError extends Error {}

/** One command to the node at `host:port`: its reply, or why there is none. */
export type AskNode = (address: string, args: readonly string[]) => Promise<ReplyValue | string>;

export interface RejoinOptions {
  readonly ask: AskNode;
  /** Any node of a surviving shard. */
  readonly address: string;
  readonly sources: readonly Shard[];
  /** The shards that the operator calls lost, by the start of their id or by a node's address; the first is replaced. */
  readonly named: readonly string[];
}

export interface Takeover extends TakeoverFacts {
  readonly shardedClusterId: ShardId;
  readonly survivors: ReadonlyMap<ShardId, readonly ShardNode[]>;
  readonly fates: readonly SlotFate[];
}

/** Errors by which a node says that its shard has no leader, or that it is none of that shard's. An overloaded leader is present. */
const absencePattern = /^(?:CLUSTERDOWN|NOCLUSTER|TIMEOUT|TRYAGAIN|LOADING|MOVED)\b/;
const rerun = "Run the same command again: it continues safely.";

/** Finds out what a takeover would do, and changes nothing. Throws RejoinError. */
export async function prepareTakeover({ ask, address, sources, named }: RejoinOptions): Promise<Takeover> {
  const answer = await ask(address, ["RAFT.INTRODUCE"]);
  if (typeof answer === "string" || answer.kind === "error")
    throw new RejoinError(`${address}: ${typeof answer === "string" ? answer : answer.text}`);
  const first = introductionIn(answer);
  if (first === null || first.shardedClusterId === "")
    throw new RejoinError(`${address} is no node of a sharded cluster. Restore without --rejoin.`);
  const { shardedClusterId } = first;
  if (sources.some((source) => source.shardedClusterId !== shardedClusterId))
    throw new RejoinError(
      `the backup is not from the sharded cluster of ${address}, or is from before it had shards`,
    );
  const { known, surveys, lost } = await explore(ask, shardedClusterId, first.gossip);
  if (surveys.length === 0)
    throw new RejoinError(`the shard of ${address} has no leader. Name a node of a working shard.`);
  const survivors = new Map(surveys.map(({ id }) => [id, known.get(id) ?? []]));
  const silent = [...known].filter(([id]) => !survivors.has(id) && !lost.has(id));
  const chosen = named.map((name) => shardNamed(name, { known, survivors, lost }));
  const unnamed = silent.filter(([id]) => !chosen.includes(id));
  const waiting = [...lost].filter(([, { successor }]) => successor === "").map(([id]) => id);
  if (unnamed.length > (chosen.length + waiting.length === 0 ? 1 : 0))
    throw new RejoinError(
      `these shards have no leader: ${silent.map(([id, nodes]) => described(id, nodes)).join(", ")}. ` +
        "Repair those that are not lost for good, and name all others with --lost ID,ID; the first one is replaced.",
    );
  for (const [id, nodes] of silent) lost.set(id, { successor: "", nodes });
  const candidates = [...chosen, ...silent.map(([id]) => id), ...waiting];
  const saved = candidates.find((id) => sources.some((source) => finalSuccessorOf(lost, source.id) === id));
  const replaced = chosen[0] ?? saved ?? candidates[0];
  if (replaced === undefined)
    throw new RejoinError("every shard of the cluster has a leader, so none is lost");
  const facts = { surveys, sources, lost, replaced };
  return { ...facts, shardedClusterId, survivors, fates: planTakeover(facts) };
}

/** A shard with its addresses, for messages. */
export function described(id: ShardId, nodes: readonly ShardNode[]): string {
  return `${id} (${nodes.map(({ address }) => address).join(", ")})`;
}

interface Explored {
  readonly known: ReadonlyMap<ShardId, readonly ShardNode[]>;
  /** Of the shards that have a leader and are not lost, ordered by id. */
  readonly surveys: readonly Survey[];
  readonly lost: Map<ShardId, LostShard>;
}

/** Surveys the shard `first`, and every shard that any of them knows. */
async function explore(ask: AskNode, shardedClusterId: ShardId, first: ShardGossip): Promise<Explored> {
  const known = new Map([[first.id, first.nodes]]);
  const lost = new Map<ShardId, LostShard>();
  const surveys: Survey[] = [];
  for (const [id, nodes] of known) {
    const survey = lost.has(id) ? null : await surveyOfShard(ask, shardedClusterId, { id, nodes });
    if (survey === null) continue;
    surveys.push(survey);
    for (const other of survey.shards) if (!known.has(other.id)) known.set(other.id, other.nodes);
    for (const [other, one] of survey.lost) if (!lost.get(other)?.successor) lost.set(other, one);
  }
  return {
    known,
    lost,
    surveys: surveys.filter(({ id }) => !lost.has(id)).sort((a, b) => (a.id < b.id ? -1 : 1)),
  };
}

function shardNamed(
  name: string,
  { known, survivors, lost }: Pick<Explored, "known" | "lost"> & Pick<Takeover, "survivors">,
): ShardId {
  const matching = [...known].filter(
    ([id, nodes]) =>
      id.startsWith(name) || name.startsWith(id) || nodes.some(({ address }) => address === name),
  );
  const [id, ...others] = new Set(matching.map(([one]) => finalSuccessorOf(lost, one)));
  if (id === undefined || others.length > 0)
    throw new RejoinError(`--lost ${name} does not name exactly one shard`);
  if (survivors.has(id))
    throw new RejoinError(`shard ${described(id, known.get(id) ?? [])} has a leader, so it is not lost`);
  return id;
}

/** The users and functions of each survivor, for `adoptDefinitions`. Throws RejoinError. */
export async function currentDefinitions(
  ask: AskNode,
  takeover: Takeover,
): Promise<readonly (readonly string[])[]> {
  const args = [takeoverCommand.name, "definitions", takeover.shardedClusterId];
  return (await tellAll(ask, takeover, args)).map((answer) => itemsOf(answer).map(textOf));
}

/** The cross-shard transactions that the survivors have open with the replaced shard. A shard below feature level 12 has none. */
export async function openTransactions(
  ask: AskNode,
  takeover: Takeover,
): Promise<readonly OpenTransaction[]> {
  const { lost, replaced, shardedClusterId } = takeover;
  const askAnyLevel: AskNode = async (address, args) => {
    const answer = await ask(address, args);
    const isOld = typeof answer !== "string" && answer.kind === "error" && answer.text === errors.syntax;
    return isOld ? { kind: "array", items: [] } : answer;
  };
  const answers = await tellAll(askAnyLevel, takeover, [
    takeoverCommand.name,
    "transactions",
    shardedClusterId,
  ]);
  return answers
    .flatMap((answer) => openTransactionsIn(itemsOf(answer).map(textOf)))
    .filter(({ other }) => finalSuccessorOf(lost, other) === replaced);
}

/** Has all survivors record the takeover by the new shard `id`, and returns the state with which that begins. Throws RejoinError. */
export async function takeOver(
  ask: AskNode,
  takeover: Takeover,
  id: ShardId,
  node: ShardNode,
): Promise<Shard> {
  const { shardedClusterId, lost, replaced, survivors } = takeover;
  for (const [other, one] of lost)
    await tellAll(ask, takeover, declareLostArgs(shardedClusterId, other, one));
  // All survivors have barred the lost shards, so no slot can migrate to or from those any more. Survey again to verify the plan.
  const answers = await tellAll(ask, takeover, [takeoverCommand.name, "survey", shardedClusterId]);
  const surveys = answers.map((answer) => surveyFrom(answer));
  const fates = planTakeover({ ...takeover, surveys });
  const isUnknownShard = (other: ShardGossip): boolean => !survivors.has(other.id) && !lost.has(other.id);
  const differs = ({ owner }: SlotFate, slot: number): boolean =>
    (owner === replaced) !== (takeover.fates[slot]?.owner === replaced);
  if (fates.some(differs) || surveys.some(({ shards }) => shards.some(isUnknownShard)))
    throw new RejoinError(`the cluster's shards or slots have changed meanwhile. ${rerun}`);
  const nodesOfAll = [...survivors, ...[...lost].map(([other, { nodes }]) => [other, nodes] as const)];
  const owners = nodesOfAll
    .filter(([other]) => other !== replaced)
    .map(([other, nodes]) => ({ id: other, asOf: 0, nodes, slots: slotsPlannedFor(fates, other) }));
  const own = { id, asOf: 0, nodes: [node], slots: slotsPlannedFor(fates, replaced) };
  await tellAll(ask, takeover, [
    takeoverCommand.name,
    "replace",
    shardedClusterId,
    replaced,
    ...[own, ...owners].flatMap(gossipArgs),
  ]);

  const shard = new Shard(id, shardedClusterId);
  for (const [other, one] of lost)
    shard.lost.set(other, other === replaced ? { ...one, successor: id } : one);
  for (const [other, nodes] of survivors) shard.remoteShards.set(other, { asOf: 0, nodes });
  for (const { id: owner, slots } of [own, ...owners])
    for (const run of slots) shard.table.setRun({ ...run, owner, settledEpoch: 0 });
  return shard;
}

/** One survivor after the other, in the order of their ids: of two takeovers at once, the first survivor's log lets one through. */
async function tellAll(
  ask: AskNode,
  { survivors }: Takeover,
  args: readonly string[],
): Promise<readonly ReplyValue[]> {
  const answers: ReplyValue[] = [];
  for (const [id, nodes] of survivors) {
    const answer = await tell(ask, { id, nodes }, args);
    if (answer === null)
      throw new RejoinError(`shard ${described(id, nodes)} has stopped answering. ${rerun}`);
    answers.push(answer);
  }
  return answers;
}

type ShardPlace = Pick<ShardGossip, "id" | "nodes">;

/** Null when the shard has no leader. */
async function surveyOfShard(
  ask: AskNode,
  shardedClusterId: ShardId,
  place: ShardPlace,
): Promise<Survey | null> {
  const answer = await tell(ask, place, [takeoverCommand.name, "survey", shardedClusterId]);
  return answer === null ? null : surveyFrom(answer);
}

/** Has the shard write an entry, by any of its nodes. Null when none finds a leader. */
async function tell(
  ask: AskNode,
  { id, nodes }: ShardPlace,
  args: readonly string[],
): Promise<ReplyValue | null> {
  for (const { address } of nodes) {
    const answer = await ask(address, ["RAFT.RELAY", id, ...args]);
    if (typeof answer === "string") continue;
    if (answer.kind !== "error") return answer;
    if (absencePattern.test(answer.text) || answer.text === shardErrors.otherShard) continue;
    const isOld = answer.text === errors.syntax || answer.text.includes("feature level");
    const advice =
      "its shard runs below feature level 11. Upgrade it and release the level; stop it if it belongs to the lost shard";
    throw new RejoinError(`${address}: ${isOld ? advice : answer.text}`);
  }
  return null;
}

function surveyFrom(answer: ReplyValue): Survey {
  const survey = surveyIn(itemsOf(answer).map(textOf));
  if (survey === null) throw new RejoinError("a shard has described its slots in an unknown format");
  return survey;
}
