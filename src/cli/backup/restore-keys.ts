// `vlot restore --keys PATTERN --into HOST`: copies some keys from snapshots into a running cluster, in batches of RESTORE commands.
//
// Each batch begins with EXISTS, so that the values of keys that stay as they are never enter the log. RESTORE without REPLACE checks
// again, so a key that a client creates in between is not overwritten either.

import { utf8Of } from "../../base/byte-strings.ts";
import { matchesKeyPattern } from "../../base/glob.ts";
import { startExitStatus } from "../../config/config-error.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { stringBytesMax } from "../../values/value.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { dumpOf } from "../../rdb/dump.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import type { NodeTarget } from "../connection-flags.ts";
import type { Progress } from "../progress.ts";
import { counted, printable } from "../terminal.ts";
import { backupFormatOf } from "./backup-format.ts";
import { RelatedRestore } from "./restore-related.ts";
import { ClusterError, type KeyCommand, RefusalError, RoutedClient } from "./routed-client.ts";
import { oneShardText } from "./slot-sources.ts";
import { type SnapshotKey, SnapshotKeys } from "./snapshot-keys.ts";

export interface KeyRestore {
  /** Local snapshot files: a single one, or one or more per shard. */
  readonly files: readonly string[];
  /** A glob pattern as for KEYS, as the user typed it. */
  readonly pattern: string;
  /** From `nodeTarget`, which also sets up TLS. */
  readonly target: NodeTarget;
  /** Overwrites keys that exist. */
  readonly replace: boolean;
  /** Restores no index or alias, and treats the stream of a change feed as any other key. */
  readonly keysOnly: boolean;
  /** Writes nothing; the cluster is still asked which keys exist. */
  readonly dryRun: boolean;
  readonly progress: Progress;
}

interface DumpedKey {
  readonly key: string;
  readonly payload: string;
  /** A Unix time in milliseconds; "0" without a TTL. */
  readonly expireAt: string;
}

const batchKeysMax = 512;
const batchBytesMax = 1024 * 1024;
/** How many keys each list of the summary names. */
const shownKeysMax = 10;
const longMax = 2n ** 63n - 1n;

/**
 * Restores the keys, prints a summary, and returns the exit status: 0, or 1 after an error message if the cluster is unavailable or has
 * not taken every key. Throws StorageError or DiskError for a file; checksums are verified before the first write.
 */
export async function restoreKeys(options: KeyRestore): Promise<number> {
  const { files, target, progress } = options;
  if (files.some((path) => backupFormatOf(path) === "rdb")) {
    console.error(
      "vlot restore: --keys cannot read an RDB file. Restore the file with --dir, start a node on it, and use a backup of that node.",
    );
    return startExitStatus;
  }
  const run = new KeyRun(options);
  let client: RoutedClient | null = null;
  let failure: string | null = null;
  try {
    client = await RoutedClient.connect(target);
    const keys = new SnapshotKeys(files);
    if (keys.missingSlots !== "") console.log(oneShardText(keys.missingSlots));
    await run.copy(keys, client);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    failure = error.message;
  } finally {
    client?.close();
    progress.clear();
  }
  if (client !== null) for (const line of run.summary(failure === null)) console.log(printable(line));
  const problems = [...run.oversized(), ...run.relatedProblems, ...(failure === null ? [] : [failure])];
  for (const problem of problems) console.error(printable(`vlot restore: ${problem}`));
  return problems.length === 0 ? 0 : startExitStatus;
}

class KeyRun {
  readonly #options: KeyRestore;
  readonly #counts = { matched: 0, written: 0, replaced: 0, kept: 0, expired: 0, oversized: 0 };
  /** The first keys that a dry run would write, that are left unchanged, and that are too large. */
  readonly #examples: string[] = [];
  readonly #kept: string[] = [];
  readonly #oversized: string[] = [];
  #payloadBytesMax = stringBytesMax;
  #related: RelatedRestore | null = null;

  constructor(options: KeyRestore) {
    this.#options = options;
  }

  /** The error messages about indexes and feeds. */
  get relatedProblems(): readonly string[] {
    return this.#related?.problems ?? [];
  }

  async copy(keys: SnapshotKeys, client: RoutedClient): Promise<void> {
    const { dryRun, keysOnly, replace } = this.#options;
    const pattern = utf8Of(this.#options.pattern);
    const isWanted = (key: string): boolean => matchesKeyPattern(pattern, key);
    for (const limit of ["proto-max-bulk-len", "client-query-buffer-limit"])
      this.#payloadBytesMax = Math.min(this.#payloadBytesMax, (await client.option(limit)) ?? Infinity);
    const source = keysOnly ? new Keyspace(0) : keys.definitions();
    const related = new RelatedRestore({ client, source, pattern, replace, dryRun });
    this.#related = related;
    const isStream = (key: string, dbIndex: number): boolean =>
      dbIndex === 0 && source.feeds.ownerOf(key) !== undefined;
    // The streams come first, because each restored key appends to them, and would create a missing one.
    const streams =
      source.feeds.all.length === 0
        ? []
        : this.#read(
            keys,
            (key, dbIndex) => isStream(key, dbIndex) && (isWanted(key) || related.isRecording(key)),
          );
    for (const found of streams)
      if (!(await related.mergeStream(found)) && isWanted(found.key)) await this.#copyKeys([found], client);
    await this.#copyKeys(
      this.#read(keys, (key, dbIndex) => isWanted(key) && !isStream(key, dbIndex)),
      client,
    );
    await related.defineIndexes();
  }

  #read(keys: SnapshotKeys, isWanted: (key: string, dbIndex: number) => boolean): Iterable<SnapshotKey> {
    return keys.matching(isWanted, (done, total) => this.#options.progress.show(done, total));
  }

  async #copyKeys(keys: Iterable<SnapshotKey>, client: RoutedClient): Promise<void> {
    const batch: DumpedKey[] = [];
    let batchBytes = 0;
    let dbIndex = 0;
    for (const found of keys) {
      const dumped = this.#dump(found);
      if (dumped === null) continue;
      const sizeBytes = dumped.key.length + dumped.payload.length;
      if (
        found.dbIndex !== dbIndex ||
        batch.length === batchKeysMax ||
        batchBytes + sizeBytes > batchBytesMax
      ) {
        await this.#restore(client, dbIndex, batch.splice(0));
        batchBytes = 0;
      }
      dbIndex = found.dbIndex;
      batch.push(dumped);
      batchBytes += sizeBytes;
    }
    await this.#restore(client, dbIndex, batch);
  }

  /** The lines that say what was done; `isComplete` is false after a failure. */
  summary(isComplete: boolean): readonly string[] {
    const { pattern, dryRun } = this.#options;
    const { matched, written, replaced, kept, expired } = this.#counts;
    const verb = dryRun ? "Would restore" : "Restored";
    const total = isComplete
      ? ` of ${counted(matched, "key", "keys")}`
      : ` ${written === 1 ? "key" : "keys"}`;
    return [
      `${verb} ${written}${total} matching ${pattern}${isComplete ? "" : " before the error"}.`,
      ...(this.#examples.length > 0 ? [`  ${namesText(this.#examples, written)}`] : []),
      ...(replaced > 0 ? [`Existing keys ${dryRun ? "to be " : ""}overwritten: ${replaced}.`] : []),
      ...(kept > 0
        ? [
            `Existing keys left unchanged: ${kept}. Use --replace to overwrite them.`,
            `  ${namesText(this.#kept, kept)}`,
          ]
        : []),
      ...(expired > 0 ? [`Keys left out because their TTL has passed: ${expired}.`] : []),
      ...(this.#related?.lines ?? []),
    ];
  }

  /** The error message for keys that are too large, if there are any. */
  oversized(): readonly string[] {
    const count = this.#counts.oversized;
    if (count === 0) return [];
    const advice =
      this.#payloadBytesMax < stringBytesMax
        ? "Raise proto-max-bulk-len and client-query-buffer-limit on the cluster"
        : "Restore the whole source with --dir, and copy such a key in parts";
    const names = namesText(this.#oversized, count);
    return [
      `left out ${counted(count, "key", "keys")} of more than ${this.#payloadBytesMax} bytes: ${names}. ${advice}.`,
    ];
  }

  /** Null for a key that has expired or is too large, which is counted. */
  #dump({ key, value, expireAtMs }: SnapshotKey): DumpedKey | null {
    this.#counts.matched++;
    const nowMs = systemClock.wallMs();
    if (value instanceof HashValue) value.expireFields(nowMs);
    if ((expireAtMs !== 0 && expireAtMs <= nowMs) || (value instanceof HashValue && value.isSpent)) {
      this.#counts.expired++;
      return null;
    }
    const payload = dumpOf(value);
    if (payload === null || payload.length > this.#payloadBytesMax) {
      if (this.#counts.oversized++ < shownKeysMax) this.#oversized.push(shownKey(key));
      return null;
    }
    return { key, payload, expireAt: String(expireAtMs >= longMax ? longMax : BigInt(expireAtMs)) };
  }

  async #restore(client: RoutedClient, dbIndex: number, batch: readonly DumpedKey[]): Promise<void> {
    const { replace, dryRun } = this.#options;
    const counts = this.#counts;
    const writes: KeyCommand[] = [];
    const refusals: RefusalError[] = [];
    const plan = ({ key, payload, expireAt }: DumpedKey, exists: boolean): void => {
      const done = (): void => {
        counts.written++;
        if (exists) counts.replaced++;
      };
      const keep = (): void => {
        if (counts.kept++ < shownKeysMax) this.#kept.push(shownKey(key));
      };
      const answered = (reply: ReplyValue, isRepeated: boolean): void => {
        if (reply.kind !== "error") done();
        else if (!reply.text.startsWith("BUSYKEY")) refusals.push(refusal("RESTORE", key, reply.text));
        // The key did not exist just before, so the attempt with the unknown outcome has most likely created it.
        else if (isRepeated) done();
        else keep();
      };
      if (exists && !replace) keep();
      else if (dryRun) {
        done();
        if (this.#examples.length < shownKeysMax) this.#examples.push(shownKey(key));
      } else
        writes.push({
          args: ["RESTORE", key, expireAt, payload, "ABSTTL", ...(replace ? ["REPLACE"] : [])],
          answered,
        });
    };
    const lookups = batch.map((dumped): KeyCommand => ({
      args: ["EXISTS", dumped.key],
      answered: (reply) => {
        if (reply.kind === "error") refusals.push(refusal("EXISTS", dumped.key, reply.text));
        else plan(dumped, reply.kind === "integer" && Number(reply.value) > 0);
      },
    }));
    await client.run(dbIndex, lookups);
    if (refusals.length === 0) await client.run(dbIndex, writes);
    if (refusals.length > 0) throw refusals[0];
  }
}

/** Lists the first names of `count` keys. */
function namesText(names: readonly string[], count: number): string {
  return `${names.join(", ")}${count > names.length ? ", ..." : ""}`;
}

const advice: readonly (readonly [code: string, text: string])[] = [
  ["OOM", "Raise maxmemory or delete other keys, then run this command again."],
  ["NOPERM", "The user needs EXISTS, RESTORE and SELECT, and read and write access to the keys."],
  ["ERR Protocol error", "Raise proto-max-bulk-len on the cluster, then run this command again."],
];

function refusal(command: string, key: string, error: string): RefusalError {
  return new RefusalError([command, key], error, advice.find(([code]) => error.startsWith(code))?.[1]);
}
