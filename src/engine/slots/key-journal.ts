// The changes to one large collection since it was copied for a slot migration, as calls that the target replays on its copy
// (staged-pieces.ts). Only the source's leader keeps journals; its successor copies the key again.

import type { RandomState } from "../../base/random.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { isString } from "../../values/value.ts";
import { streamSettingValues } from "../../values/stream/stream-settings.ts";

/** One change. Without arguments it is a change of the key's TTL, or with `isFieldExpiry` the expiry of the earliest hash field. */
export interface JournalEntry {
  readonly args: readonly string[];
  readonly isFieldExpiry?: boolean;
  readonly random?: RandomState | null;
}

interface Recorded {
  /** Count of arguments, time, 1 for a field's expiry, and the state of the random numbers if they were used. */
  readonly head: string;
  readonly args: readonly string[];
  readonly bytes: number;
  /** The key's version after the change. */
  readonly version: number;
  readonly size: number;
  readonly dataBytes: number;
}

/** A journal that grows beyond this size is dropped. */
const journalBytesMax = 256 * 1024 * 1024;
/** The memory of an entry in addition to the bytes of its arguments. */
const entryBytes = 128;
const argumentBytes = 32;

export class KeyJournal {
  readonly dbIndex: number;
  readonly key: string;
  /** A change could not be recorded, so the key must be copied again. */
  isBroken = false;
  /** The size of the entries that have yet to be taken. */
  bytes = 0;
  readonly #keyspace: Keyspace;
  readonly #rules: string;
  /** The entries that have yet to be taken: `#older` in reverse, then `#newer`. */
  #older: Recorded[] = [];
  #newer: Recorded[] = [];
  /** The version of the target's copy after the entries taken so far. */
  #takenVersion: number;

  constructor(keyspace: Keyspace, dbIndex: number, { key, version }: KeyEntry) {
    this.#keyspace = keyspace;
    this.#rules = rulesOf(keyspace);
    this.dbIndex = dbIndex;
    this.key = key;
    this.#takenVersion = version;
  }

  /** To be called after the change. `change` is null if it cannot be replayed. */
  record(change: JournalEntry | null): void {
    if (this.isBroken) return;
    const keyspace = this.#keyspace;
    const entry = keyspace.db(this.dbIndex).peekStored(this.key);
    const value = entry?.object ?? null;
    if (change === null || entry === undefined || value === null || isString(value)) return this.#break();
    if (this.bytes > journalBytesMax || rulesOf(keyspace) !== this.#rules) return this.#break();
    const { args, isFieldExpiry = false, random = null } = change;
    const head = `${args.length} ${keyspace.clockMs} ${Number(isFieldExpiry)} ${random?.join(" ") ?? ""}`;
    const bytes = args.reduce((sum, { length }) => sum + length + argumentBytes, entryBytes);
    const { size, dataBytes } = value;
    this.#newer.push({ head, args: args.slice(), bytes, version: entry.version, size, dataBytes });
    this.bytes += bytes;
  }

  /** The oldest entries, of about `bytesMax`, as the texts of a `replay` section; null when there are none. */
  take(bytesMax: number, expireAtMs: number): string[] | null {
    const calls: string[] = [];
    const until = Math.max(0, this.bytes - bytesMax);
    let last: Recorded | undefined;
    while (this.bytes > until) {
      if (this.#older.length === 0) [this.#older, this.#newer] = [this.#newer.reverse(), []];
      last = this.#older.pop() as Recorded;
      this.bytes -= last.bytes;
      calls.push(last.head);
      for (const arg of last.args) calls.push(arg);
    }
    if (last === undefined) return null;
    const facts = [this.dbIndex, this.#takenVersion, last.version, last.size, last.dataBytes, expireAtMs];
    this.#takenVersion = last.version;
    return [this.key, facts.join(" "), this.#rules].concat(calls);
  }

  #break(): void {
    this.isBroken = true;
    this.#older = [];
    this.#newer = [];
    this.bytes = 0;
  }
}

/** The replicated state, apart from the key, on which a command's effect depends. */
function rulesOf({ level, streamSettings }: Keyspace): string {
  return `${level} ${streamSettingValues(streamSettings).join(" ")}`;
}
