// What the source's leader derives from each change to the keys of a stepwise slot migration: the digest of all keys, so that it is ready
// at FENCE, and the journals of the large ones.

import type { RandomState } from "../../base/random.ts";
import type { ChangeEvent, ChangeSubscriber } from "../../keyspace/change-events.ts";
import { KeyDigest } from "../../keyspace/key-digest.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { SlotRange } from "../../shard-state/slots.ts";
import type { DataCommand } from "../command.ts";
import type { Execution } from "../execution.ts";
import { keysOf } from "../keys-of.ts";
import { isReplayable, journalBytesMax, KeyJournal, replayedCall } from "./key-journal.ts";
import { SlotWalk, type WalkPlace, walkStart } from "./slot-keys.ts";

/** Runs a command while some migration is watched. */
export function runWatched(context: Execution, command: DataCommand, args: readonly string[]): void {
  if (!isReplayable(command)) return command.run(context, args);
  const watchers = [...context.keyspace.watchers.values()].filter((each) => each instanceof MigrationWatcher);
  const random = command.drawsRandom === true ? context.random.state : null;
  // A stream command may create a consumer, or record that it was seen, and leave the key's version as it is.
  const places = command.group === "stream" ? keysOf(command, args) : [];
  const stream = places.length === 1 ? args[places[0] ?? 0] : undefined;
  for (const watcher of watchers) watcher.commandBegins(context.dbIndex, stream);
  let hasEnded = false;
  try {
    command.run(context, args);
    hasEnded = true;
  } finally {
    for (const watcher of watchers) watcher.commandEnds(hasEnded ? command : null, args, random);
  }
}

/** Correct only while it is among the keyspace's `watchers`. A change costs O(1). */
export class MigrationWatcher implements ChangeSubscriber {
  /** Some journal has reached a quarter of its least limit. */
  hasLongJournal = false;
  readonly #keyspace: Keyspace;
  readonly #slots: readonly SlotRange[];
  /** By `database:key`. */
  readonly #journals = new Map<string, KeyJournal>();
  /** The journals whose keys the running command has changed; null unless a replayable command runs. */
  #touched: KeyJournal[] | null = null;
  /** Covers the keys that the walk has passed, and those that have changed after `#revision`. */
  #digest = new KeyDigest();
  #revision: number;
  #walk: SlotWalk;
  /** Null at the end. */
  #place: WalkPlace | null = walkStart;

  constructor(keyspace: Keyspace, slots: readonly SlotRange[]) {
    this.#keyspace = keyspace;
    this.#slots = slots;
    this.#revision = keyspace.revision;
    this.#walk = new SlotWalk(slots);
  }

  /** The digest of all stored keys in the slots; null until `walkOn` has passed all of them. */
  get digest(): string | null {
    return this.#place === null ? this.#digest.text : null;
  }

  /** Adds some more keys to the digest. */
  walkOn(): void {
    const place = this.#place;
    if (place === null) return;
    const keyspace = this.#keyspace;
    // Expired keys count until they are freed, and at time 0 the walk sees them.
    const { dbIndex, found, next } = keyspace.atTime(0, () => this.#walk.step(keyspace, place));
    for (const { key, version } of found)
      if (version <= this.#revision) this.#digest.add(dbIndex, key, version);
    this.#place = next;
  }

  /** The size of all journals. O(journals). */
  get journalBytes(): number {
    return this.#journals.values().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  journalOf(dbIndex: number, key: string): KeyJournal | undefined {
    return this.#journals.size === 0 ? undefined : this.#journals.get(`${dbIndex}:${key}`);
  }

  /** Records the key's changes from now on. */
  beginJournal(dbIndex: number, entry: KeyEntry): void {
    this.endJournal(dbIndex, entry.key);
    this.#journals.set(`${dbIndex}:${entry.key}`, new KeyJournal(this.#keyspace, dbIndex, entry));
  }

  endJournal(dbIndex: number, key: string): void {
    const journal = this.journalOf(dbIndex, key);
    if (journal === undefined) return;
    journal.free();
    this.#journals.delete(`${dbIndex}:${key}`);
  }

  endJournals(): void {
    for (const journal of this.#journals.values()) journal.free();
    this.#journals.clear();
  }

  /** The command is recorded for `key` even if it does not change the key's version. */
  commandBegins(dbIndex: number, key: string | undefined): void {
    const journal = key === undefined ? undefined : this.journalOf(dbIndex, key);
    this.#touched = journal === undefined ? [] : [journal];
  }

  /** `command` is null when it was interrupted. */
  commandEnds(command: DataCommand | null, args: readonly string[], random: RandomState | null): void {
    for (const journal of this.#touched ?? []) {
      const entry = this.#keyspace.db(journal.dbIndex).peekStored(journal.key);
      const value = entry === undefined || entry.isLost ? null : entry.object;
      const call =
        command === null || value === null ? null : replayedCall(command, args, journal.key, value);
      journal.record(call === null ? null : { args: call, random });
      this.hasLongJournal ||= journal.bytes > journalBytesMax / 4;
    }
    this.#touched = null;
  }

  keyChanged({ change, dbIndex, event, key, oldVersion, sequence }: ChangeEvent): void {
    this.#saveDigest();
    if (change !== "created" && (oldVersion > this.#revision || this.#hasPassed(dbIndex, sequence)))
      this.#digest.remove(dbIndex, key, oldVersion);
    const isDeadline = change === "deadlineSet" || change === "deadlineCleared";
    if (change === "created" || change === "changed" || isDeadline)
      this.#digest.add(dbIndex, key, this.#keyspace.revision);
    const journal = this.journalOf(dbIndex, key);
    if (journal === undefined) return;
    const touched = this.#touched;
    const isTouched = touched?.includes(journal) === true;
    if (isDeadline) journal.record(isTouched ? null : { args: [] });
    else if (change !== "changed") journal.record(null);
    else if (event === "hexpired") journal.record(isTouched ? null : { args: [], isFieldExpiry: true });
    else if (touched === null) journal.record(null);
    else if (!isTouched) touched.push(journal);
  }

  databaseChanged(): void {
    this.#saveDigest();
    for (const journal of this.#journals.values()) journal.record(null);
    this.#digest = new KeyDigest();
    this.#revision = this.#keyspace.revision;
    this.#walk = new SlotWalk(this.#slots);
    this.#place = walkStart;
  }

  /** To be called before the digest or its walk changes. */
  #saveDigest(): void {
    const { savepoint } = this.#keyspace;
    if (savepoint === null) return;
    const digest = new KeyDigest(this.#digest.count, this.#digest.sum);
    const saved = [digest, this.#revision, this.#walk, this.#place] as const;
    savepoint.onRollback(() => ([this.#digest, this.#revision, this.#walk, this.#place] = saved));
  }

  #hasPassed(dbIndex: number, sequence: number): boolean {
    const place = this.#place;
    if (place === null || dbIndex < place.dbIndex) return true;
    return dbIndex === place.dbIndex && place.cursor !== 0 && sequence > place.cursor;
  }
}
