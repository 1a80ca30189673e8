// `vlot check` for a backup: loads every file as a restore would, one at a time, and checks that the shards together have all slots.

import { statSync } from "node:fs";
import { basename } from "node:path";
import { damagedExitStatus, foreignExitStatus } from "../../config/config-error.ts";
import { RdbError } from "../../values/rdb/rdb-error.ts";
import { Shard } from "../../shard-state/shard.ts";
import { formatSlots, rangesOf } from "../../shard-state/slots.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { isDamage, StorageError } from "../../storage/errors.ts";
import { statusOfFindings } from "../failures.ts";
import { sizeOf } from "../founding.ts";
import { importFile } from "../import/file-import.ts";
import { backupFormatOf, gzipText } from "./backup-format.ts";
import { fetchBackup, type FetchOptions } from "./fetch-backup.ts";
import { withScratchFolder } from "./scratch-folder.ts";
import { shardFiles } from "./shard-backups.ts";
import { slotSources } from "./slot-sources.ts";
import { loadedSnapshot } from "./snapshot-files.ts";
import type { DatabaseKey } from "../../keyspace/keyspace.ts";
import { leftOutLine } from "./left-out-keys.ts";

/** A file that has been loaded. */
export interface BackupFile {
  readonly name: string;
  readonly format: "snapshot" | "rdb";
  readonly sizeBytes: number;
  readonly keys: number;
  /** The last log entry that it covers, and that entry's time in ISO 8601. Null for an RDB file, as is `slots`. */
  readonly index: number | null;
  readonly time: string | null;
  /** The slots that its shard owned. */
  readonly slots: string | null;
  /** The keys whose values were corrupt when it was made, if there are any. They do not count among `keys`. */
  readonly leftOut?: readonly DatabaseKey[];
}

export interface BackupFinding {
  /** As for a data directory: corrupt, written by a newer version, or impossible to check. */
  readonly severity: "damage" | "foreign" | "unchecked";
  readonly text: string;
}

export interface BackupReport {
  /** The exit status. */
  readonly status: number;
  readonly path: string;
  readonly kind: "backup";
  readonly files: readonly BackupFile[];
  readonly findings: readonly BackupFinding[];
}

/** Checks the backup at a path, at a URL, or on standard input (`-`). Throws ConfigError, StoreError or DownloadError. */
export async function checkBackup(source: string, options: FetchOptions): Promise<BackupReport> {
  const check = new BackupCheck(source === "-" ? "standard input" : source, options);
  const facts = statSync(source, { throwIfNoEntry: false });
  await check.attempt(source, async () => {
    // A local backup that needs no unpacking is checked without a temporary folder.
    if (source !== "-" && facts !== undefined && (facts.isDirectory() || backupFormatOf(source) !== "tar"))
      return check.run(source);
    await withScratchFolder(async (folder) => check.run(await fetchBackup(source, folder, options)));
  });
  const { files, findings } = check;
  return { status: statusOfFindings(findings), path: source, kind: "backup", files, findings };
}

/** The report as text. */
export function backupReportText({ status, path, files, findings }: BackupReport): string {
  const verdicts: Readonly<Record<number, string>> = {
    0: "SOUND.",
    [damagedExitStatus]: "DAMAGED: this backup cannot be restored.",
    [foreignExitStatus]: "NOT USABLE HERE: this backup was written by a newer version.",
  };
  return [
    ...(files.length > 1 ? [`${path}: a backup of several shards`] : []),
    ...files.map(({ name, format, sizeBytes, keys, index, time, slots }) => {
      const contents = `${keys} ${keys === 1 ? "key" : "keys"} in ${sizeBytes} bytes`;
      if (format === "rdb") return `${name}: an RDB file, ${contents}`;
      return `${name}: a snapshot, ${contents}, up to index ${index} at ${time}, slots ${slots === "" ? "none" : slots}`;
    }),
    ...files.flatMap(({ leftOut = [] }) => leftOut.map(leftOutLine)),
    ...findings.map(({ severity, text }) => `${severity}: ${text}`),
    verdicts[status] ?? "UNKNOWN: the backup could not be verified.",
  ].join("\n");
}

class BackupCheck {
  readonly files: BackupFile[] = [];
  readonly findings: BackupFinding[] = [];
  readonly #name: string;
  readonly #options: FetchOptions;
  readonly #shards: Shard[] = [];

  constructor(name: string, options: FetchOptions) {
    this.#name = name;
    this.#options = options;
  }

  /** `path` is the local copy; null if there is no backup. */
  async run(path: string | null): Promise<void> {
    const name = this.#name;
    if (path === null)
      return this.#add(
        "unchecked",
        `there is no backup at ${name}; check an archive with vlot archive verify`,
      );
    if (!statSync(path).isDirectory()) return this.attempt(path, () => this.#loadFile(path), name);
    for (const file of shardFiles(path).toSorted()) {
      const member = `${name.replace(/\/$/, "")}/${basename(file)}`;
      await this.attempt(file, () => this.#loadSnapshot(file, member), member);
      // The keys of one shard are freed before those of the next are loaded.
      Bun.gc(true);
    }
    const sources = this.findings.length === 0 ? slotSources(this.#shards) : null;
    if (typeof sources === "string")
      this.#add("damage", `slots ${sources} are in none of the files: the file of a shard is missing`);
  }

  /** Turns a fault in the file at `path` into a finding that calls the file `name`. */
  async attempt(path: string, work: () => void | Promise<void>, name = path): Promise<void> {
    const add = (severity: BackupFinding["severity"], text: string): void =>
      this.#add(
        severity,
        text.replaceAll(path, () => name),
      );
    try {
      await work();
    } catch (error) {
      if (error instanceof StorageError) add(isDamage(error) ? "damage" : "foreign", error.finding);
      else if (error instanceof RdbError)
        add(error.code === "UNSUPPORTED" ? "unchecked" : "damage", error.message);
      else if (error instanceof DiskError) add("unchecked", error.message);
      else throw error;
    } finally {
      this.#options.progress.clear();
    }
  }

  #loadFile(path: string): void {
    const name = this.#name;
    const format = backupFormatOf(path);
    if (format === "snapshot") return this.#loadSnapshot(path, name);
    if (format === "gzip") return this.#add("unchecked", gzipText(name));
    if (format !== "rdb")
      return this.#add(
        "unchecked",
        `${name} is not a snapshot, an RDB file or a tar archive, or its first bytes are corrupt`,
      );
    const { keyspace, leftOut } = importFile(path, {
      progress: this.#options.progress,
      skipsCorruption: false,
    });
    const sizeBytes = statSync(path).size;
    this.files.push({
      name,
      format,
      sizeBytes,
      keys: sizeOf(keyspace),
      index: null,
      time: null,
      slots: null,
    });
    if (leftOut !== "") this.#add("unchecked", `vlot does not support ${leftOut}; see vlot import`);
  }

  #loadSnapshot(path: string, name: string): void {
    const { keyspace, head, size } = loadedSnapshot(path, this.#options.progress);
    const shard = keyspace.shard ?? Shard.first(path);
    const leftOut = keyspace.lostKeys;
    this.#shards.push(shard);
    this.files.push({
      name,
      format: "snapshot",
      sizeBytes: size.sizeBytes,
      keys: sizeOf(keyspace) - leftOut.length,
      ...(leftOut.length > 0 && { leftOut }),
      index: head.point.index,
      time: new Date(head.point.stampMs).toISOString(),
      slots: formatSlots(rangesOf((slot) => shard.table.ownerOf(slot) === shard.id)),
    });
  }

  #add(severity: BackupFinding["severity"], text: string): void {
    this.findings.push({ severity, text });
  }
}
