// Converts a server's replication stream into commands for the cluster: first the keys of the RDB file, then the writes of its clients.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { featureLevel } from "../../base/version.ts";
import { dependsOnData, knownCommands } from "../../commands/later-commands.ts";
import { compiledLibrary } from "../../engine/scripts/programs.ts";
import { allCommands } from "../../commands/all-commands.ts";
import { linksOf } from "../../engine/slots/linked-keys.ts";
import { CommandTable } from "../../engine/table.ts";
import type { InnerCall } from "../../engine/transactions/codec.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import { stringOf } from "../../values/string/string-value.ts";
import { isString } from "../../values/value.ts";
import { dumpOf } from "../../rdb/dump.ts";
import { KeyspaceImport } from "../../rdb/keyspace-import.ts";
import { RdbReader, type RdbRecord } from "../../rdb/rdb-reader.ts";
import { int64DoubleMax } from "../../rdb/rdb-writer.ts";
import { FollowError } from "./import-errors.ts";
import { leftOut } from "./rdb-import.ts";

/** Clears the target before all keys of the source are loaded. */
export const clearingCalls: readonly InnerCall[] = [
  { dbIndex: 0, args: ["FLUSHALL"] },
  { dbIndex: 0, args: ["FUNCTION", "FLUSH"] },
];

/** An RDB file, or the records of a scan. Expired keys are kept, because later commands may extend their TTL. */
export class ImportedFile {
  /** Holds the keys of one chunk until they are converted to commands. */
  readonly #keyspace = new Keyspace(databaseCount);
  readonly #import = new KeyspaceImport(this.#keyspace, { nowMs: 0 });
  readonly #shardOf: (key: string) => number;
  #librariesSeen = 0;
  #librariesRefused = 0;

  /** `isWanted` tells which keys of a file to take; all without it. `shardOf` gives a key's shard in the target. */
  constructor(isWanted?: (key: string) => boolean, shardOf: (key: string) => number = () => 0) {
    this.#shardOf = shardOf;
    if (isWanted !== undefined) this.#import.begin({ isWanted });
  }

  /** Keys that were read. */
  get keyCount(): number {
    return this.#import.report.stored;
  }

  get writtenBy(): string {
    return this.#import.report.writtenBy;
  }

  /** What has no place in vlot so far, in words; "" when there is nothing. */
  get leftOut(): string {
    return leftOut(this.#import.report, this.#librariesRefused, new Map());
  }

  /** The commands for the next bytes of the file. Throws RdbError, or FollowError for a value that vlot cannot store. */
  take(chunk: Uint8Array): readonly InnerCall[] {
    this.#import.push(chunk);
    return this.#newCalls();
  }

  /** As `take`, for records that come from no file. A key may come twice. */
  takeRecords(records: readonly RdbRecord[]): readonly InnerCall[] {
    for (const record of records) this.#import.put(record);
    return this.#newCalls();
  }

  #newCalls(): readonly InnerCall[] {
    const calls: InnerCall[] = [];
    for (const source of this.#import.report.libraries.slice(this.#librariesSeen)) {
      this.#librariesSeen += 1;
      if (typeof compiledLibrary(source, featureLevel) === "string") this.#librariesRefused += 1;
      else calls.push({ dbIndex: 0, args: ["FUNCTION", "LOAD", source] });
    }
    for (const database of this.#keyspace.databases) {
      if (database.size === 0) continue;
      for (const entry of database.listing.entries()) {
        this.#checkLinks(entry);
        calls.push({ dbIndex: database.index, args: creationOf(entry) });
      }
      database.clear();
    }
    return calls;
  }

  /** The target would refuse every write to the source of a rule whose destination is in another shard. */
  #checkLinks(entry: KeyEntry): void {
    const link = linksOf(entry).find((key) => this.#shardOf(key) !== this.#shardOf(entry.key));
    if (link === undefined) return;
    throw new FollowError(
      `a compaction rule links ${shownKey(entry.key)} and ${shownKey(link)}, which are in different shards here. Import into one shard, or give the keys of each rule the same {hash tag}. The data in the cluster is incomplete.`,
    );
  }

  /** To be called at the end of the file; throws RdbError unless it was complete. */
  finish(): void {
    this.#import.finish();
  }
}

/** The command that creates a key with its value and deadline. */
function creationOf({ key, value, expireAtMs }: KeyEntry): readonly string[] {
  const expiry = String(BigInt(Math.min(expireAtMs, int64DoubleMax)));
  // For a string of 100 bytes, SET takes 1 µs on each node, and RESTORE 7 µs.
  if (isString(value)) return ["SET", key, stringOf(value), ...(expireAtMs === 0 ? [] : ["PXAT", expiry])];
  const payload = dumpOf(value);
  if (payload === null) throw new FollowError(`a value is too large: ${JSON.stringify(key)}`);
  return ["RESTORE", key, expiry, payload, "ABSTTL", "REPLACE"];
}

/** Commands up to a position from which an import can continue. */
export interface ImportedBatch {
  readonly calls: readonly InnerCall[];
  /** The offset of the first byte after them. */
  readonly offset: number;
  /** The database that is selected there. */
  readonly dbIndex: number;
  /** The server has asked for an immediate acknowledgement of the offset. */
  readonly isAsked: boolean;
}

/** The commands to run in the place of one. */
export type Rewrite = (args: readonly string[]) => readonly (readonly string[])[];

/** Parses the commands that a server replicates. It yields only whole transactions, and only commands that change data. */
export class ImportedCommands {
  /** Commands that were left out, and how often. */
  readonly missing = new Map<string, number>();
  readonly #reader = new RdbReader();
  readonly #table = new CommandTable(allCommands);
  readonly #skipsUnsupported: boolean;
  readonly #startOffset: number;
  readonly #rewrite: Rewrite;
  /** An empty database, for translating commands whose translation does not depend on data. */
  readonly #noData = new Keyspace(1).db(0);
  #calls: InnerCall[] = [];
  /** The commands after a MULTI whose EXEC has not arrived yet. */
  #queue: InnerCall[] | null = null;
  #dbIndex: number;
  /** The stream offset after the last complete transaction, or the last command outside a transaction. */
  #offset: number;
  #offsetDbIndex: number;
  #isAsked = false;

  /** `offset` and `dbIndex` are those at the first byte. `rewrite` sees each command before it is looked up. */
  constructor(
    offset: number,
    dbIndex: number,
    skipsUnsupported: boolean,
    rewrite: Rewrite = (args) => [args],
  ) {
    this.#rewrite = rewrite;
    this.#startOffset = offset;
    this.#offset = offset;
    this.#dbIndex = dbIndex;
    this.#offsetDbIndex = dbIndex;
    this.#skipsUnsupported = skipsUnsupported;
  }

  /**
   * Takes the next bytes, and returns the commands that are complete now; null if there are none. Throws RdbError for malformed input, and
   * FollowError for a command that vlot does not support.
   */
  take(chunk: Uint8Array): ImportedBatch | null {
    const before = this.#offset;
    this.#reader.push(chunk);
    for (let record = this.#reader.next(); record !== null; record = this.#reader.next()) {
      if (record.kind === "command") this.#takeCommand(record.args);
      if (this.#queue !== null) continue;
      this.#offset = this.#startOffset + this.#reader.offset;
      this.#offsetDbIndex = this.#dbIndex;
    }
    if (this.#offset === before) return null;
    const batch = {
      calls: this.#calls,
      offset: this.#offset,
      dbIndex: this.#offsetDbIndex,
      isAsked: this.#isAsked,
    };
    this.#calls = [];
    this.#isAsked = false;
    return batch;
  }

  #takeCommand(args: readonly string[]): void {
    switch (args[0]!.toLowerCase()) {
      case "ping":
        return;
      case "replconf":
        this.#isAsked = true;
        return;
      case "select":
        this.#dbIndex = parseSafeInteger(args[1] ?? "") ?? -1;
        return;
      case "multi":
        this.#queue = [];
        return;
      case "exec":
        this.#calls = this.#calls.concat(this.#queue ?? []);
        this.#queue = null;
        return;
      default:
        for (const known of dependsOnData(args) ? [args] : knownCommands(args, this.#noData))
          for (const rewritten of this.#rewrite(known)) this.#takeKnown(rewritten);
    }
  }

  #takeKnown(args: readonly string[]): void {
    const found = this.#table.lookup(args);
    const isKnown =
      found.kind === "command" && found.command.scope === "data" && found.command.group !== "raft";
    if ((isKnown || dependsOnData(args)) && this.#dbIndex >= 0 && this.#dbIndex < databaseCount) {
      (this.#queue ?? this.#calls).push({ dbIndex: this.#dbIndex, args });
      return;
    }
    const name = isKnown ? `commands in database ${this.#dbIndex}` : args[0]!.toUpperCase();
    if (!this.#skipsUnsupported)
      throw new FollowError(
        `vlot does not support ${name}, which the source ran: use --skip-unsupported to continue without it`,
      );
    this.missing.set(name, (this.missing.get(name) ?? 0) + 1);
  }
}
