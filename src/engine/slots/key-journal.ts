// The changes to one large collection since it was copied for a slot migration, as calls that the target replays on its copy
// (staged-pieces.ts). Only the source's leader keeps journals; its successor copies the key again.

import type { RandomState } from "../../base/random.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { ListValue } from "../../values/list/list-value.ts";
import { attachValue, freeValue } from "../../values/pages/forkable.ts";
import { streamSettingValues } from "../../values/stream/stream-settings.ts";
import { collectionTypeOfGroup, collectionTypes } from "../../values/table.ts";
import { isString, type Value } from "../../values/value.ts";
import type { DataCommand } from "../command.ts";
import { keysOf } from "../keys-of.ts";
import { duplicatePolicies } from "../../values/time-series/settings.ts";
import { defaultDuplicatePolicy } from "../series-options.ts";

/** One change. Without arguments it is a change of the key's TTL, or with `isFieldExpiry` the expiry of the earliest hash field. */
export interface JournalEntry {
  readonly args: readonly string[];
  readonly isFieldExpiry?: boolean;
  readonly random?: RandomState | null;
}

/** A journal that grows beyond this size is dropped. */
export const journalBytesMax = 256 * 1024 * 1024;
/** With a tier its pages go to disk, so it may also grow to this multiple of the key's size. */
const keySizesOnDiskMax = 4;
/** What an entry counts in addition to the bytes of its arguments. */
const entryBytes = 128;
const argumentBytes = 32;

/** It has to be freed. */
export class KeyJournal {
  readonly dbIndex: number;
  readonly key: string;
  /** A change could not be recorded, so the key must be copied again. */
  isBroken = false;
  /** The size of the entries that have yet to be taken. */
  bytes = 0;
  readonly #keyspace: Keyspace;
  readonly #rules: string;
  readonly #bytesMax: number;
  /**
   * For each entry that has yet to be taken: "version size dataBytes" of the key after it; its head (the count of arguments, the time, 1
   * for a field's expiry, and the state of the random numbers if they were used); its arguments.
   */
  readonly #texts = new ListValue();
  /** The version of the target's copy after the entries taken so far. */
  #takenVersion: number;

  constructor(keyspace: Keyspace, dbIndex: number, { key, recordBytes, version }: KeyEntry) {
    this.#keyspace = keyspace;
    this.#rules = rulesOf(keyspace);
    this.dbIndex = dbIndex;
    this.key = key;
    this.#takenVersion = version;
    this.#bytesMax = Math.max(journalBytesMax, keyspace.tier === null ? 0 : keySizesOnDiskMax * recordBytes);
  }

  /** To be called after the change. `change` is null if it cannot be replayed. */
  record(change: JournalEntry | null): void {
    if (this.isBroken) return;
    const keyspace = this.#keyspace;
    const entry = keyspace.db(this.dbIndex).peekStored(this.key);
    const value = entry === undefined || entry.isLost ? null : entry.object;
    if (change === null || entry === undefined || value === null || isString(value)) return this.free();
    if (this.bytes > this.#bytesMax || rulesOf(keyspace) !== this.#rules) return this.free();
    const { args, isFieldExpiry = false, random = null } = change;
    const texts = this.#texts;
    texts.pushBack(`${entry.version} ${value.size} ${value.dataBytes}`);
    texts.pushBack(`${args.length} ${keyspace.clockMs} ${Number(isFieldExpiry)} ${random?.join(" ") ?? ""}`);
    for (const arg of args) texts.pushBack(arg);
    this.bytes += bytesOfEntry(args);
    if (keyspace.tier !== null) attachValue(texts, keyspace.tier.pages);
    keyspace.savepoint?.onRollback(() => this.#removeNewest(args));
  }

  #removeNewest(args: readonly string[]): void {
    if (this.isBroken) return;
    for (let left = 2 + args.length; left > 0; left--) this.#texts.popBack();
    this.bytes -= bytesOfEntry(args);
  }

  /** The oldest entries, of about `bytesMax`, as the texts of a `replay` section; null when there are none. */
  take(bytesMax: number, expireAtMs: number): string[] | null {
    const texts = this.#texts;
    const calls: string[] = [];
    const until = Math.max(0, this.bytes - bytesMax);
    let keyAfter: string | null = null;
    while (this.bytes > until) {
      keyAfter = texts.popFront();
      const head = texts.popFront();
      const args = Array.from({ length: parseInt(head, 10) }, () => texts.popFront());
      this.bytes -= bytesOfEntry(args);
      calls.push(head);
      for (const arg of args) calls.push(arg);
    }
    if (keyAfter === null) return null;
    const facts = `${this.dbIndex} ${this.#takenVersion} ${keyAfter} ${expireAtMs}`;
    this.#takenVersion = parseInt(keyAfter, 10);
    return [this.key, facts, this.#rules].concat(calls);
  }

  /** It is broken from now on. */
  free(): void {
    if (!this.isBroken) freeValue(this.#texts);
    this.isBroken = true;
    this.bytes = 0;
  }
}

function bytesOfEntry(args: readonly string[]): number {
  return args.reduce((sum, { length }) => sum + length + argumentBytes, entryBytes);
}

/** The replicated state, apart from the key, on which a command's effect depends. */
function rulesOf(keyspace: Keyspace): string {
  const { level, rules, streamSettings } = keyspace;
  const policy = rules.replicatesSeriesOptions ? defaultDuplicatePolicy(keyspace) : "block";
  const last = policy === "block" ? "" : ` ${duplicatePolicies.indexOf(policy)}`;
  return `${level} ${streamSettingValues(streamSettings).join(" ")}${last}`;
}

/** Whether the command's effect follows from its keys, its arguments, the time and the random numbers. */
export function isReplayable({ group, flags }: DataCommand): boolean {
  return collectionTypeOfGroup(group) !== undefined && flags.includes("write");
}

/**
 * The call that repeats, on a copy of one collection alone, what a command has done to it. `value` is what `key` holds after the command.
 * Null when the change depends on other keys.
 */
export function replayedCall(
  command: DataCommand,
  args: readonly string[],
  key: string,
  value: Value,
): readonly string[] | null {
  const places = keysOf(command, args);
  const links = isString(value) ? undefined : collectionTypes[value.type].links?.of(value);
  if (command.readsLinkedKeys === true && links !== undefined && links.length > 0) return null;
  if (places.length > 0 && places.every((at) => args[at] === key)) return args;
  return command.replayOn?.({ command, args }, key, value) ?? null;
}
