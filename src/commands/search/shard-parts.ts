// RAFT.SEARCH: one shard's part of a command that reads an index. Like RAFT.KEYS it names the slots that its answer covers, so that the
// coordinator counts each document once while slots migrate.
//
//   request   RAFT.SEARCH pins slots [defaults] command argument …
//   reply     covered slots, the index's name and definition, record …
//
// `defaults` is the coordinator's `QueryDefaults` as JSON, so that all shards read the query alike. Feature level 14 has only the built-in ones.

import type { Budget } from "../../base/budget.ts";
import { completed, mapInSlices, type Sliced } from "../../base/slices.ts";
import { documentsLevel } from "../../base/version.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { encodeRows } from "../../search/aggregation/resources.ts";
import { decodeCells } from "../../search/aggregation/values.ts";
import { hasFencedSlots, slotFlagsOf } from "../../search/index-view.ts";
import { formatSlots, parseSlots, type SlotRange } from "../../shard-state/slots.ts";
import { dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { builtInQueryDefaults, type QueryDefaults } from "../../engine/query-defaults.ts";
import { eachTextIn } from "../../engine/slots/encoded-replies.ts";
import { denialOf, readFacts } from "../../shard-entries/cross-shard/parts.ts";
import {
  type WantedSlots,
  wantedSlotsArgs,
  wantedSlotsIn,
} from "../../shard-entries/cross-shard/wanted-slots.ts";
import { answeringErrors } from "./access.ts";
import { type Records, writeTexts } from "./queries.ts";
import { type PartWriter, shardReadOf } from "./shard-reads.ts";
import { resolveName } from "../../search/index-names.ts";

export interface SearchPart {
  readonly slots: readonly SlotRange[];
  /** Equal for two shards that have read the same index with the same definition. */
  readonly version: string;
  /** Encoded; they can be read once. */
  readonly records: Iterable<string>;
}

const defaultsAt = 3;

/** The RAFT.SEARCH that runs a client's command `args` on a shard's `wanted` slots. */
export function searchPartArgs(
  wanted: WantedSlots,
  args: readonly string[],
  defaults: Partial<QueryDefaults> | null = null,
): readonly string[] {
  return [
    searchPartCommand.name,
    ...wantedSlotsArgs(wanted),
    ...(defaults === null ? [] : [JSON.stringify(defaults)]),
    ...args,
  ];
}

/** Decodes a shard's reply, which must not be an error. */
export function searchPartOf(reply: string): SearchPart {
  const texts = eachTextIn(reply);
  return { slots: parseSlots(texts.next().value!) ?? [], version: texts.next().value!, records: texts };
}

/** Decodes the records. */
export function recordsOf({ records }: SearchPart, budget: Budget): Sliced<Records> {
  return mapInSlices(records, budget, (text) => {
    budget.spend(100 + text.length);
    return decodeCells(text);
  });
}

export const searchPartCommand = dataCommand({
  ...readFacts,
  name: "raft.search",
  since: "0.14.0",
  summary: "Internal: reads an index for those of the given slots that the shard serves.",
  arity: -4,
  complexity: "As the command in it.",
  level: documentsLevel,
  followsEviction: true,
  runsOthers: true,
  usedKeys: () => ({ keys: [], isWhole: true }),
  permitsGateway(all, rights, dbIndex) {
    const commandAt = commandAtIn(all);
    return (
      (commandAt === defaultsAt || JSON.parse(all[defaultsAt]!) !== null) &&
      rights.mayRun({ args: all.slice(commandAt), dbIndex })
    );
  },
  // FT.INFO does not wait for an index that is being built.
  queriedIndex(all) {
    const [name = "", index] = all.slice(commandAtIn(all));
    return name.toLowerCase() === "ft.info" ? undefined : index;
  },
  run: answeringErrors((context, all) => {
    const { commands, dbIndex, keyspace, reply } = context;
    const { shard } = keyspace;
    const args = all.slice(commandAtIn(all));
    const defaults =
      commandAtIn(all) === defaultsAt
        ? builtInQueryDefaults
        : { ...context.queryDefaults, ...(JSON.parse(all[defaultsAt]!) as Partial<QueryDefaults>) };
    const wanted = wantedSlotsIn(keyspace, all[1]!, all[2]!);
    const read = shardReadOf(args[0]?.toLowerCase() ?? "");
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    if (wanted === null || read === undefined || commands.lookup(args).kind === "error")
      return reply.error(errors.syntax);
    const denial = denialOf(context, [{ args, dbIndex }]);
    if (denial !== null) return reply.error(denial);
    if (hasFencedSlots(keyspace)) return reply.error(shardErrors.slotWaits);
    const own = shard.table.runs().filter(({ owner }) => owner === shard.id);
    const covered = intersection(own, wanted);
    const head = [formatSlots(covered), versionOf(context, args[1])];
    const write: PartWriter = function* (records, to) {
      yield* writeTexts(head.concat(yield* encodeRows(records, to.budget)), to);
    };
    // A shard without slots may not have the definition yet.
    const records =
      covered.length === 0 ? [] : read.part(context, { args, defaults, slots: slotFlagsOf(covered) }, write);
    if (records !== null) completed(write(records, context));
  }),
});

function commandAtIn(args: readonly string[]): number {
  return defaultsAt + Number(args[defaultsAt]!.startsWith("{"));
}

/** Both lists are in ascending order. Ranges that touch are joined. */
function intersection(one: readonly SlotRange[], other: readonly SlotRange[]): readonly SlotRange[] {
  const ranges: SlotRange[] = [];
  for (let at = 0, otherAt = 0; at < one.length && otherAt < other.length;) {
    const first = Math.max(one[at]!.first, other[otherAt]!.first);
    const last = Math.min(one[at]!.last, other[otherAt]!.last);
    if (first <= last)
      ranges.push({ first: ranges.at(-1)?.last === first - 1 ? ranges.pop()!.first : first, last });
    if (one[at]!.last === last) at++;
    else otherAt++;
  }
  return ranges;
}

function versionOf({ dbIndex, keyspace: { definitions } }: DataContext, given: string | undefined): string {
  const name = given === undefined ? undefined : resolveName(definitions, dbIndex, given);
  return name === undefined ? "" : `${name} ${definitions.get("index", name)}`;
}
