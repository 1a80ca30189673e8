// Puts the keys of Redis' and Valkey's files into a keyspace while their bytes arrive, and counts what has no place there, so that
// the user can decide whether to go on without it.

import { keySlot } from "../base/key-slot.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { isString } from "../values/value.ts";
import type { LoggedCommand } from "./logged-commands.ts";
import { RdbError, shownKey } from "../values/rdb/rdb-error.ts";
import { type RdbKey, RdbReader, type RdbRecord, type ResumePoint } from "./rdb-reader.ts";
import { LeftOut } from "../values/rdb/value-format.ts";

/** What has been read so far. */
export interface ImportReport {
  /** The server that wrote the file, as `Redis 7.2.4`; "" when it does not say. */
  writtenBy: string;
  /** Keys that were put into the keyspace. */
  stored: number;
  /** Keys whose deadline had come. */
  expired: number;
  /** Count of keys that have no place in vlot, by their type as TYPE names it. */
  readonly leftOut: Map<string, number>;
  /** Count of keys by their database, of those that vlot does not have. */
  readonly otherDatabases: Map<number, number>;
  /** Sources of libraries of functions, which are not in the keyspace: that is for whoever can compile them. */
  libraries: readonly string[];
  /** Modules that had data of their own beside keys; none is kept. */
  readonly modules: Set<string>;
  /**
   * The file is the base of an append-only file: what was written after it was made is in other files (`*.incr.aof`), and
   * is missing here.
   */
  isAppendOnlyBase: boolean;
}

export interface ImportOptions {
  /** The only database to take: the keys of all others are passed over, uncounted. Null for all. */
  readonly database?: number | null;
  /** The time by which keys have expired; the keyspace's clock when left out. */
  readonly nowMs?: number;
  /** Runs the commands of append-only files, which are refused without it. */
  readonly run?: (command: LoggedCommand) => void;
}

/** One of the files. */
export interface ImportedFile {
  /** Where to begin; left out for the beginning. */
  readonly from?: ResumePoint;
  /** Left out when it is not known. */
  readonly sizeBytes?: number;
  /** Whether a key is to be taken; left out for all. */
  readonly isWanted?: (key: string) => boolean;
}

/**
 * An import under way, of one file or of several, each of which `begin` announces. None of the keys may be there yet. `push` and
 * `finish` throw {@link RdbError} for a file that is damaged or cut; what was read before stays in the keyspace.
 */
export class KeyspaceImport {
  /** When the last file was written, in whole seconds on its server's clock; null when no file says. */
  writtenAtMs: number | null = null;
  readonly report: ImportReport = {
    writtenBy: "",
    stored: 0,
    expired: 0,
    leftOut: new Map(),
    otherDatabases: new Map(),
    libraries: [],
    modules: new Set(),
    isAppendOnlyBase: false,
  };
  readonly #keyspace: Keyspace;
  readonly #options: ImportOptions;
  #reader = new RdbReader();
  #isWanted: ImportedFile["isWanted"];
  /** Commands will follow, which may prolong the life of any key. */
  #keepsExpired = false;

  constructor(keyspace: Keyspace, options: ImportOptions = {}) {
    this.#keyspace = keyspace;
    this.#options = options;
  }

  /** Tells where reading stands, for whoever wants to go on behind damage. */
  get reader(): Pick<
    RdbReader,
    "isAtCommands" | "key" | "offset" | "record" | "recordOffset" | "unpackedBytes"
  > {
    return this.#reader;
  }

  /** Begins another file, or the same one elsewhere. */
  begin({ from, sizeBytes, isWanted }: ImportedFile): void {
    this.#reader = new RdbReader(from ?? null, sizeBytes);
    this.#isWanted = isWanted;
    if (from === undefined) this.#keepsExpired = false;
  }

  /** Takes the next bytes of the file, which may change again when this returns. */
  push(chunk: Uint8Array): void {
    this.#reader.push(chunk);
    for (let record = this.#reader.next(); record !== null; record = this.#reader.next()) this.#take(record);
  }

  /** Takes a record that comes from no file. A key replaces one of the same name. */
  put(record: RdbRecord): void {
    if (record.kind === "key" && this.#keyspace.databases[record.database]?.peek(record.key) !== undefined) {
      this.#keyspace.db(record.database).remove(record.key);
      this.report.stored -= 1;
    }
    this.#take(record);
  }

  /** To be called when there are no more bytes: throws unless the file was complete. */
  finish(): ImportReport {
    this.#reader.finish();
    return this.report;
  }

  #take(record: RdbRecord): void {
    const { report } = this;
    const { database = null, run } = this.#options;
    switch (record.kind) {
      case "key":
        if (database !== null && record.database !== database) break;
        if (this.#isWanted === undefined || this.#isWanted(record.key)) this.#takeKey(record);
        break;
      case "aux":
        this.#takeAux(record.name, record.text);
        break;
      case "functions":
        if (!report.libraries.includes(record.source))
          report.libraries = [...report.libraries, record.source];
        break;
      case "moduleData":
        report.modules.add(record.module);
        break;
      case "arrivingSlots": {
        const isWanted = this.#isWanted;
        const isElsewhere = (slot: number): boolean => slot >= record.from && slot < record.to;
        this.#isWanted = (key) => !isElsewhere(keySlot(key)) && (isWanted === undefined || isWanted(key));
        break;
      }
      case "command":
        if (run === undefined)
          throw new RdbError("UNSUPPORTED", record.offset, "commands, which only vlot import can run");
        run(record);
    }
  }

  #takeAux(name: string, text: string): void {
    const { report } = this;
    if (name === "redis-ver" && report.writtenBy === "") report.writtenBy = `Redis ${text}`;
    if (name === "valkey-ver") report.writtenBy = `Valkey ${text}`;
    if (name === "vlot-ver") report.writtenBy = `vlot ${text}`;
    if (name === "ctime" && /^\d{1,11}$/.test(text)) this.writtenAtMs = Number(text) * 1000;
    if (name === "aof-base") report.isAppendOnlyBase = text !== "0";
    // The latter until Redis 6.
    if (name === "aof-base" || name === "aof-preamble") this.#keepsExpired = text !== "0";
  }

  #takeKey({ database: index, key, value, expireAtMs, idleSeconds }: RdbKey): void {
    const { report } = this;
    const { clockMs, databases } = this.#keyspace;
    const { nowMs = clockMs } = this.#options;
    const endMs = this.#keepsExpired ? clockMs : nowMs;
    const database = databases[index];
    if (expireAtMs !== null && expireAtMs <= endMs) {
      report.expired += 1;
      return;
    }
    if (database === undefined) {
      report.otherDatabases.set(index, (report.otherDatabases.get(index) ?? 0) + 1);
      return;
    }
    if (value instanceof LeftOut) {
      report.leftOut.set(value.type, (report.leftOut.get(value.type) ?? 0) + 1);
      return;
    }
    if (value instanceof HashValue) value.expireFields(endMs);
    // Once in a while Redis wrote empty collections, and passes over them as well. Else all fields of a hash have expired.
    if (!isString(value) && value.isSpent) return;
    const { size } = database;
    const entry = database.set(key, value);
    if (database.size === size) {
      // Zeros in a damaged file read as keys without name and value.
      if (key === "") database.remove(key);
      const text = `duplicate key ${shownKey(key)} in database ${index}`;
      throw new RdbError("DAMAGED", this.#reader.offset, text);
    }
    if (expireAtMs !== null) database.setExpiry(entry, expireAtMs);
    entry.accessedMs = Math.max(0, nowMs - (idleSeconds ?? 0) * 1000);
    report.stored += 1;
    this.#keyspace.packCollections();
  }
}
