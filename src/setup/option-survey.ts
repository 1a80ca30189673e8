// Asks the voters of a cluster for their options, and finds the values that most of them have. So a new node does not inherit the mistake
// of the one member whose address it was given.

import { textOf } from "../base/byte-strings.ts";
import { archiveAccessField, optionsCommand } from "../commands/raft/options.ts";
import { Config } from "../config/config.ts";
import { type ArchiveAccess, archiveAccessIn } from "../config/copied-options.ts";
import { type Address, isComparedOn, isCopiedBy } from "../config/option.ts";
import { type NamedRow, type OptionName, options } from "../config/options.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Ask } from "../health/cluster-poller.ts";
import { kindIn, membersIn } from "../health/member-roles.ts";
import { infoFields, optionsIn } from "../health/reply-values.ts";
import { isFirstNode, listeningOptions } from "../host/plan.ts";

/** What one voter has. */
export interface VoterOptions {
  readonly isWitness: boolean;
  readonly texts: ReadonlyMap<string, string>;
}

export interface ClusterOptions {
  /** Of the options that are compared or copied. Null where as many voters have one value as another. */
  readonly texts: ReadonlyMap<OptionName, string | null>;
  /** Null without an archive, or if no voter gives its secrets. */
  readonly archive: ArchiveAccess | null;
}

/** Asks the cluster of the first member among `addresses`. Gives the reason if no voter with data answers. `ask` must prove the token. */
export async function surveyOptions(
  addresses: readonly Address[],
  ask: Ask,
): Promise<ClusterOptions | string> {
  const lists = await Promise.all(addresses.map((address) => votersKnownAt(address, ask)));
  const voters = lists.find(({ length }) => length > 0) ?? [];
  const answers = await Promise.all(
    voters.map(async ({ address, isWitness }) => ({ isWitness, texts: await optionsAt(address, ask) })),
  );
  if (answers.some(({ isWitness, texts }) => !isWitness && texts.size > 0)) return optionsOfMost(answers);
  return `no data node of the cluster at ${addresses.map(formatAddress).join(", ")} has told its options`;
}

/** In a tie, a value that somebody has set goes before the default. */
export function optionsOfMost(voters: readonly VoterOptions[]): ClusterOptions {
  const defaults = new Config();
  const texts = new Map<OptionName, string | null>();
  for (const row of options) {
    const told = voters.flatMap((voter) => textIn(voter, row) ?? []);
    const most = mostFrequent(told);
    const chosen = most.length > 1 ? most.filter((text) => text !== defaults.text(row.name)) : most;
    if (told.length > 0) texts.set(row.name, chosen.length === 1 ? chosen[0]! : null);
  }
  const accesses = voters
    .filter((voter) => voter.texts.get("archive-url") === texts.get("archive-url"))
    .flatMap((voter) => archiveAccessIn(textOf(voter.texts.get(archiveAccessField) ?? "")) ?? []);
  const [keys = null] = mostFrequent(accesses.flatMap((access) => access.keys ?? []));
  const [json = ""] = mostFrequent(
    accesses.filter((access) => access.keys === keys).map((access) => JSON.stringify(access)),
  );
  return { texts, archive: archiveAccessIn(json) };
}

/** Only the first node of a machine tells how to run a whole machine: a node that joins another one is meant for that shard alone. */
function textIn({ isWitness, texts }: VoterOptions, row: NamedRow): string | undefined {
  if (!isComparedOn(row, isWitness) && !isCopiedBy(row, isWitness)) return undefined;
  return isAboutPorts(row.name) && !isFirstNode(texts.get("dir") ?? "") ? undefined : texts.get(row.name);
}

/** Whether the option decides which ports a machine opens. */
export function isAboutPorts(name: OptionName): boolean {
  return name === "processes" || listeningOptions.some((each) => each === name);
}

function mostFrequent(texts: readonly string[]): readonly string[] {
  const groups = [...Map.groupBy(texts, (text) => text)];
  const most = Math.max(...groups.map(([, { length }]) => length));
  return groups.filter(([, { length }]) => length === most).map(([text]) => text);
}

async function votersKnownAt(
  address: Address,
  ask: Ask,
): Promise<readonly { address: Address; isWitness: boolean }[]> {
  const fields = infoFields(await ask(address, ["INFO", "raft_general"]));
  if (!(Number(fields.get("raft_node_id")) > 0)) return [];
  return [{ address, kind: kindIn((name) => fields.get(name) ?? "") }, ...membersIn(fields, false)]
    .filter(({ kind }) => kind.isVoter)
    .map((member) => ({ address: member.address, isWitness: member.kind.isWitness }));
}

/** None if the node does not answer, or is an empty one at a member's address, as the asking node itself may be. */
async function optionsAt(address: Address, ask: Ask): Promise<ReadonlyMap<string, string>> {
  if ((await votersKnownAt(address, ask)).length === 0) return new Map();
  const reply = await ask(address, [optionsCommand.name]);
  if (reply.kind !== "error") return optionsIn(reply);
  // 0.18 lacks that command, and does not tell its own value of a cluster-wide option from the cluster's.
  const texts = new Map(optionsIn(await ask(address, ["CONFIG", "GET", "*"])));
  for (const { name, scope } of options) if (scope === "cluster") texts.delete(name);
  return texts;
}
