// Data of Redis or Valkey on their way into a new cluster: from files or running servers into a keyspace, with a report of what has no
// place there.

import { featureLevel } from "../../base/version.ts";
import { defineLibraries } from "../../commands/scripting/libraries.ts";
import { compiledLibrary } from "../../engine/scripts/programs.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { type ImportReport, KeyspaceImport } from "../../rdb/keyspace-import.ts";
import type { ChainPoint } from "../../storage/log/record.ts";
import { counted } from "../terminal.ts";
import { CommandHistory } from "./command-history.ts";
import { sizeOf } from "../founding.ts";
import { YoungGarbage } from "./young-garbage.ts";

export interface Imported {
  readonly keyspace: Keyspace;
  /** The log position of the imported state, after which the new cluster's log begins. */
  readonly point: ChainPoint;
  /** The time of the source's state; null if the source does not tell. */
  readonly asOfMs: number | null;
  /** Lines for the report: the source of the data, their amount, and warnings. */
  readonly findings: readonly string[];
  /** What has no place in vlot, in words; "" when there is nothing. */
  readonly leftOut: string;
  /** One line for each corrupt part that was left out. */
  readonly losses: readonly string[];
}

/**
 * One import from any number of files and servers. The keyspace's clock is stopped until `finish`, because a command of an
 * append-only file may extend the TTL of a key that has expired by now.
 */
export class DataImport {
  readonly keyspace = new Keyspace(databaseCount);
  readonly history: CommandHistory;
  readonly running: KeyspaceImport;
  readonly findings: string[] = [];
  readonly losses: string[] = [];
  readonly #garbage = new YoungGarbage();
  readonly #nowMs = Math.floor(systemClock.wallMs());
  /** How many of the report's function libraries have been processed. */
  #librariesSeen = 0;
  readonly #refusedLibraries: string[] = [];

  /** If `database` is given, only that database is imported. */
  constructor(database: number | null = null) {
    this.history = new CommandHistory(this.keyspace, this.#nowMs);
    this.running = new KeyspaceImport(this.keyspace, {
      database,
      nowMs: this.#nowMs,
      run: (command) => {
        this.#defineLibraries();
        this.history.run(command);
      },
    });
  }

  /** Takes the next bytes of the file that `running` has begun. */
  push(chunk: Uint8Array): void {
    const { reader } = this.running;
    const before = reader.unpackedBytes;
    this.running.push(chunk);
    this.#garbage.passed(chunk.length + reader.unpackedBytes - before);
  }

  /** Removes the expired keys, and returns the data with a report. `source` is what the user named, without a password. */
  finish(source: string): Imported {
    this.#defineLibraries();
    const { keyspace, running, history, losses } = this;
    const { report } = running;
    while (keyspace.nextDeadlineMs <= this.#nowMs) keyspace.beginEntry(this.#nowMs);
    keyspace.beginEntry(this.#nowMs);
    const writer = report.writtenBy === "" ? "" : `, written by ${report.writtenBy}`;
    const commands = history.count === 0 ? "" : `, after ${counted(history.count, "command", "commands")}`;
    const expired = report.expired + keyspace.counters.expired;
    const gone = expired === 0 ? "" : `; ${expired} had expired`;
    return {
      keyspace,
      point: { index: 1, term: 1, stampMs: this.#nowMs, crc: 0 },
      asOfMs: history.count === 0 ? running.writtenAtMs : null,
      findings: [
        `${source}${writer}: ${counted(sizeOf(keyspace), "key", "keys")}${commands}${gone}`,
        ...this.findings,
      ],
      leftOut: leftOut(report, this.#refusedLibraries.length, history.missing),
      losses,
    };
  }

  /** The libraries of an RDB file must be defined before the commands that follow it can change them. */
  #defineLibraries(): void {
    const { libraries } = this.running.report;
    for (; this.#librariesSeen < libraries.length; this.#librariesSeen++) {
      const source = libraries[this.#librariesSeen]!;
      const library = compiledLibrary(source, featureLevel);
      if (typeof library === "string" || defineLibraries(this.keyspace.definitions, [library]) !== null)
        this.#refusedLibraries.push(source);
    }
  }
}

/** What of `report` has no place in vlot, in words; "" when there is nothing. */
export function leftOut(
  { leftOut: keys, otherDatabases, modules }: ImportReport,
  libraries: number,
  commands: ReadonlyMap<string, number>,
): string {
  const parts = [...keys].map(([type, count]) => `${count} of type ${type}`);
  for (const [index, count] of otherDatabases)
    parts.push(`${counted(count, "key", "keys")} in database ${index}`);
  if (libraries > 0) parts.push(`${counted(libraries, "library", "libraries")} of functions`);
  if (modules.size > 0) parts.push(`data of the modules ${[...modules].join(", ")}`);
  for (const [what, count] of commands) parts.push(`${counted(count, "command", "commands")} ${what}`);
  return parts.join(", ");
}
