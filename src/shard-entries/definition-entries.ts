// The entries that give all shards the same users, function libraries and change feeds (keyspace/definition-versions.ts).
//
//   RAFT.DEFINE begin                                                   this shard starts to record a version for each definition
//   RAFT.DEFINE hear { kind name time shard present text } …            another shard's definitions; older ones than the local are ignored
//
// Once a database has been pinned, each `hear` begins with `pins epoch:mask`, for shards that own no slots and so took no part in that.

import { rulesAt } from "../base/level-rules.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { sharedDefinitionsLevel } from "../base/version.ts";
import { hasDatabaseRule } from "../engine/permissions/user.ts";
import { changeUser } from "../engine/permissions/users.ts";
import { definitionLevels, isSearchKind } from "../keyspace/definitions.ts";
import {
  type DefinitionVersion,
  DefinitionVersions,
  isShared,
  type SharedKind,
  sharedKinds,
} from "../keyspace/definition-versions.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";
import { abandonedStaging } from "../keyspace/staging-upkeep.ts";
import { errors } from "../resp/errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { formatPins, noPins, parsePins, type Pins } from "../shard-state/pins.ts";
import { levelOfShard } from "../shard-state/remote-levels.ts";
import { isBootstrapShard } from "../shard-state/sharded-cluster.ts";
import { type Command, dataCommand } from "../engine/command.ts";
import { compiledLibrary } from "../engine/scripts/programs.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { shardEntryFacts } from "./facts.ts";
import { addAllLibraries } from "../engine/effects/rewrites.ts";

/** A definition, or its deletion, as one shard sends it to another. */
interface GossipedDefinition extends DefinitionVersion {
  readonly kind: SharedKind;
  readonly name: string;
  /** Null for a deleted definition. */
  readonly text: string | null;
}

const wordsEach = 6;
const pinsWord = "pins";

export const defineCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.define",
  effects: "from-handler",
  summary: "Internal: applies ACL users and functions from another shard.",
  complexity: "O(N) with N users and libraries",
  level: sharedDefinitionsLevel,
  syntax: "word [argument...]",
  // The empty name conflicts with a lock on the whole shard, and with almost no other. Feeds alone pass that lock.
  footprint([, word, ...rest], { queuesDefinitions }) {
    const told = word === "hear" && queuesDefinitions ? gossipedIn(splitPins(rest).rows) : null;
    return { keys: told?.some(({ kind }) => kind !== "feed") === true ? [""] : [], isWhole: false };
  },
  run(context, [, word, ...rest]) {
    const { keyspace, reply } = context;
    if (keyspace.shard === null) return reply.error(shardErrors.notOneOfSeveral);
    if (word === "begin") keyspace.editions ??= firstVersions(keyspace);
    else {
      const { pins, rows } = keyspace.rules.pinsDatabases ? splitPins(rest) : { pins: noPins, rows: rest };
      const told = word === "hear" ? gossipedIn(rows) : null;
      const { editions } = keyspace;
      const isUnknown = told?.some(({ kind }) => keyspace.level < definitionLevels[kind]) === true;
      if (told === null || isUnknown) return reply.error(errors.syntax);
      if (editions === null) return reply.error(shardErrors.notListening);
      if (told.some((each) => isUnreadable(each, keyspace.level)))
        return reply.error(shardErrors.libraryTooNew);
      // The lock may be that of the transaction which made the change, and whose part has yet to run here.
      const mayBePrepared = (each: GossipedDefinition): boolean =>
        (isSearchKind(each.kind) || (keyspace.rules.locksDefinitions && each.kind !== "feed")) &&
        editions.isNewer(each.kind, each.name, each);
      const hasNewPins = keyspace.rules.pinsPrefixes && pins.epoch > keyspace.pins.epoch;
      if (keyspace.shard.transactions.locks.isWhole && (hasNewPins || told.some(mayBePrepared)))
        return reply.error(crossShardErrors.keysLocked);
      if (hasNewPins && hasKeysToRemove(keyspace)) return reply.error(crossShardErrors.pinsWhileShardsChange);
      const revision = keyspace.definitions.revision("library");
      for (const definition of told) {
        const { kind, name, text } = definition;
        // Gossip can arrive before this shard's part of CHANGEFEED DROP.
        if (kind === "feed" && text === null && editions.isNewer(kind, name, definition))
          context.feedWriter.markDropped(name);
        const feedBefore = keyspace.feeds.get(name);
        if (kind === "user") changeUser(context, name, () => hear(keyspace, editions, definition));
        else hear(keyspace, editions, definition);
        if (kind === "feed") context.feedWriter.markJoined(name, feedBefore);
      }
      if (keyspace.definitions.revision("library") !== revision) addAllLibraries(context);
      adoptPins(keyspace, pins);
    }
    reply.ok();
  },
});

/**
 * The versions of the definitions that exist before `begin`. They count as old, except on the bootstrap shard, so a joining
 * cluster adopts the bootstrap shard's definition of the same name.
 */
function firstVersions({ clockMs, definitions, pins, shard }: Keyspace): DefinitionVersions {
  const editions = new DefinitionVersions();
  if (shard === null) return editions;
  if (pins.epoch > 0) editions.revision++;
  const atMs = isBootstrapShard(shard) ? clockMs : 1;
  for (const kind of sharedKinds)
    for (const [name] of definitions.entries(kind)) editions.take(kind, name, { atMs, shardId: shard.id });
  return editions;
}

function hear({ definitions }: Keyspace, editions: DefinitionVersions, told: GossipedDefinition): void {
  const { kind, name, text } = told;
  if (!editions.isNewer(kind, name, told)) return;
  if (text === null) definitions.delete(kind, name);
  else definitions.set(kind, name, text);
  editions.take(kind, name, told);
}

/** Whether the definition is a library that needs a newer build. */
function isUnreadable({ kind, text }: GossipedDefinition, level: number): boolean {
  return kind === "library" && text !== null && typeof compiledLibrary(text, level) === "string";
}

/** The arguments of `hear` for the changes after `revision`, as many as fit in one entry, and the revision that they reach. */
export function changesAfter(
  { definitions, editions, pins }: Pick<Keyspace, "definitions" | "editions" | "pins">,
  revision: number,
): { readonly words: readonly string[]; readonly revision: number } {
  const newest = editions?.revision ?? 0;
  const words = pins.epoch > 0 && revision < newest ? [pinsWord, formatPins(pins)] : [];
  let reached = revision;
  let size = 0;
  for (const version of editions?.after(revision) ?? []) {
    if (size >= entryBytes) return { words, revision: reached };
    const row = definitionWords({ definitions, editions }, version.kind, version.name);
    words.push(...row);
    reached = version.revision;
    size += version.name.length + row.at(-1)!.length;
  }
  return { words, revision: newest };
}

const entryBytes = 1024 * 1024;

/** The arguments of `hear` for one definition; none if it has never existed. */
export function definitionWords(
  { definitions, editions }: Pick<Keyspace, "definitions" | "editions">,
  kind: SharedKind,
  name: string,
): readonly string[] {
  const version = editions?.of(kind, name);
  const text = definitions.get(kind, name);
  if (version === undefined) return [];
  return [kind, name, String(version.atMs), version.shardId, text === undefined ? "0" : "1", text ?? ""];
}

/** Whether the arguments of `hear` have a user with rules that the shard may ignore, because it is below their feature level. */
export function isTooNewFor(keyspace: Keyspace, id: ShardId, words: readonly string[]): boolean {
  if (rulesAt(levelOfShard(keyspace, id)).restrictsDatabases) return false;
  const told = gossipedIn(splitPins(words).rows) ?? [];
  return told.some(({ kind, text }) => kind === "user" && text !== null && hasDatabaseRule(text));
}

/** The arguments of `hear` for all definitions, in one list. */
export function allDefinitionWords(keyspace: Keyspace): readonly string[] {
  const parts: (readonly string[])[] = [];
  for (
    let next = changesAfter(keyspace, 0);
    next.words.length > 0;
    next = changesAfter(keyspace, next.revision)
  )
    parts.push(parts.length === 0 ? next.words : splitPins(next.words).rows);
  return parts.flat();
}

/** Brings the users and functions of a restored shard up to date with `allDefinitionWords` of another shard. */
export function adoptDefinitions(keyspace: Keyspace, words: readonly string[]): void {
  const editions = (keyspace.editions ??= firstVersions(keyspace));
  const { pins, rows } = splitPins(words);
  for (const definition of gossipedIn(rows) ?? []) hear(keyspace, editions, definition);
  adoptPins(keyspace, pins);
}

/** Whether an entry with these arguments would change anything. */
export function hasNewDefinitions(keyspace: Keyspace, [, , ...rest]: readonly string[]): boolean {
  const { editions } = keyspace;
  const { pins, rows } = splitPins(rest);
  const told = gossipedIn(rows);
  return (
    pins.epoch > keyspace.pins.epoch ||
    editions === null ||
    told === null ||
    told.some((definition) => editions.isNewer(definition.kind, definition.name, definition))
  );
}

/** Takes over the pins of another shard if they are newer. */
export function adoptPins(keyspace: Keyspace, pins: Pins): void {
  if (pins.epoch > keyspace.pins.epoch) keyspace.pins = pins;
}

function splitPins(words: readonly string[]): { readonly pins: Pins; readonly rows: readonly string[] } {
  const pins = words[0] === pinsWord ? parsePins(words[1] ?? "") : null;
  return pins === null ? { pins: noPins, rows: words } : { pins, rows: words.slice(2) };
}

/** Parses the definitions of a `hear`; null if they are malformed. */
function gossipedIn(words: readonly string[]): readonly GossipedDefinition[] | null {
  const told: GossipedDefinition[] = [];
  for (let at = 0; at < words.length; at += wordsEach) {
    const [kind = "", name = "", time = "", shardId = "", isPresent = "", text] = words.slice(
      at,
      at + wordsEach,
    );
    const atMs = parseSafeInteger(time);
    if (!isShared(kind) || atMs === null || text === undefined) return null;
    told.push({ kind, name, atMs, shardId, text: isPresent === "1" ? text : null });
  }
  return told;
}

export const definitionEntryCommands: readonly Command[] = [defineCommand];

/** Keys that have migrated away, or those of a cancelled migration. They belong to slots by the pins that were valid during their migration. */
function hasKeysToRemove(keyspace: Keyspace): boolean {
  return keyspace.shard?.mayHaveMigratedKeys === true || abandonedStaging(keyspace) !== undefined;
}
