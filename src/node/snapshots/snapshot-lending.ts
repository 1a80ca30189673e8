// Snapshots that are exported to clients: for `vlot backup`, and for clients that ask for an RDB file. A client has one made, gets an id,
// and reads the file by that id in parts, at its own speed and over any number of connections. The file stays open here, so it does not
// matter if a newer snapshot replaces it meanwhile.
//
//   create ──► confirmed: it is up to date ─┬─► snapshot of all that is applied ─┬─► lent, until it is given back
//                                           └─► or an RDB file of it ────────────┘   or idle for long
//
// Only a few are exported at once, and only one is written at a time. An RDB file is unlinked while it is exported, so it never stays
// behind.

import type { Clock } from "../../base/clock.ts";
import { type Random, randomHex } from "../../base/random.ts";
import type { Logger } from "../../base/logger.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { type RunningTask, startTask, type Task } from "../../base/task.ts";
import type { CommandTable } from "../../engine/table.ts";
import { errors } from "../../resp/errors.ts";
import { witnessErrors } from "../../resp/witness-errors.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { type Disk, DiskError, type DiskFile } from "../../storage/disk/disk.ts";
import type { SnapshotSize } from "../../storage/snapshots/snapshot-file.ts";
import { confirmState } from "../../engine/requests/read-barrier.ts";
import type { Replica } from "../replica/replica.ts";
import type { Tiering } from "../tier/tiering.ts";
import type { Compactor } from "./compactor.ts";
import { type ExportedFile, exportNewest, isSnapshotInDoubt } from "./snapshot-export.ts";
import { LiveSnapshot, type ChunkFile } from "./live-snapshot.ts";
import { writeRdb } from "../../rdb/rdb-writer.ts";
import type { ExportedSnapshot, SnapshotFormat } from "../../engine/ports/snapshots-port.ts";
import { CorruptValueError } from "../../base/corrupt-value.ts";

/** The member whose state is lent. */
export interface LendingMember {
  readonly disposition: "serve" | "proxy" | "redirect" | "wait" | "refuse";
  /** The error reply while it does not serve. */
  readonly waitRefusal: string;
  readonly witness: object | null;
  readonly replica: Replica;
  readonly compactor: Compactor;
  readonly tiering: Pick<Tiering, "corruption" | "directory">;
  /** See followers/catch-up.ts. */
  readonly catchUp: { wait(done: (hasCaughtUp: boolean) => void): boolean };
}

export interface SnapshotLendingOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly disk: Disk;
  readonly memoryBudget: MemoryBudget;
  readonly commands: CommandTable;
  readonly files: NodeFiles;
  readonly member: LendingMember;
}

type Done = (result: ExportedSnapshot | { readonly error: string }) => void;

interface Loan {
  readonly file: ExportedFile;
  usedAtMs: number;
  /** Reads whose bytes are being made. */
  readonly waiting: Set<() => void>;
}

/** Lent or being made. */
const loansMax = 8;
/** After so long without a read, the client counts as gone. */
const idleMsMax = 60_000;
/** An entry so long that it is applied in slices ends soon. */
const withinEntryPauseMs = 2;
/** Each takes half an election timeout at most. */
const catchUpAttemptsMax = 20;

export class SnapshotLending {
  readonly #options: SnapshotLendingOptions;
  readonly #loans = new Map<string, Loan>();
  /** The orders that are not fulfilled yet; the first is being worked on. */
  readonly #orders: { readonly format: SnapshotFormat; readonly done: Done; task?: RunningTask }[] = [];
  /** The RDB file that is being written. */
  #job: { readonly snapshot: LiveSnapshot; readonly path: string } | null = null;
  #isStopped = false;

  constructor(options: SnapshotLendingOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
    this.#job?.snapshot.cancel();
    this.#orders[0]?.task?.cancel();
    for (const { file } of this.#loans.values()) file.close();
    this.#loans.clear();
  }

  /** Has a snapshot made that covers every write acknowledged before now, and lends it. */
  create(format: SnapshotFormat, done: Done): void {
    if (this.#options.member.witness !== null) return done({ error: witnessErrors.noData(null) });
    if (this.#loans.size + this.#orders.length >= loansMax) return done({ error: errors.snapshotsLent });
    this.#orders.push({ format, done });
    if (this.#orders.length === 1) this.#begin();
  }

  /** Whether `read` can be called for these bytes now. If not, `ready` is called later, and this is to be asked again. */
  isReadable(id: string, offset: number, count: number, ready: () => void): boolean {
    const loan = this.#loans.get(id);
    if (loan === undefined) return true;
    loan.usedAtMs = this.#options.clock.monotonicMs();
    const woken = (): void => {
      if (loan.waiting.delete(ready)) ready();
    };
    if (loan.file.isReadable?.(offset, count, woken) !== false) return true;
    loan.waiting.add(ready);
    return false;
  }

  /** Up to `count` bytes from `offset` on, as a byte string; "" at the end. Null when it is not lent any more. */
  read(id: string, offset: number, count: number): string | null {
    const loan = this.#loans.get(id);
    if (loan === undefined) return null;
    loan.usedAtMs = this.#options.clock.monotonicMs();
    const bytes = Buffer.allocUnsafe(count);
    try {
      return bytes.latin1Slice(0, loan.file.read(bytes, offset));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.giveBack(id);
      return null;
    }
  }

  /** The client needs it no more. False when it was not lent. */
  giveBack(id: string): boolean {
    const loan = this.#loans.get(id);
    this.#loans.delete(id);
    loan?.file.close();
    for (const ready of loan?.waiting ?? []) ready();
    return loan !== undefined;
  }

  /** A leader's snapshot has replaced the data: an RDB file that is being written begins again. */
  restored(): void {
    const job = this.#job;
    if (job === null) return;
    job.snapshot.cancel();
    this.#job = null;
    this.#useDisk(() => {
      this.#options.disk.remove(job.path);
      this.#options.clock.after(0, () => this.#writeRdb());
    });
  }

  /** Time has passed. */
  tick(): void {
    if (this.#loans.size === 0) return;
    const idleSinceMs = this.#options.clock.monotonicMs() - idleMsMax;
    for (const [id, { usedAtMs, waiting }] of this.#loans)
      if (usedAtMs < idleSinceMs && waiting.size === 0) this.giveBack(id);
  }

  // ── One order after the other ───────────────────────────────────────────────────────────────────────────────────

  #begin(): void {
    const { member, commands } = this.#options;
    if (this.#orders[0]!.format === "member") return this.#make();
    if (member.disposition !== "serve") return this.#catchUp(1);
    confirmState(member.replica, commands, (isConfirmed) =>
      isConfirmed ? this.#make() : this.#end({ error: errors.clusterDown }),
    );
  }

  /** A follower first applies all that the leader has committed. */
  #catchUp(attempt: number): void {
    if (this.#isStopped) return;
    const { member } = this.#options;
    const isWaiting =
      attempt <= catchUpAttemptsMax &&
      member.catchUp.wait((hasCaughtUp) => (hasCaughtUp ? this.#make() : this.#catchUp(attempt + 1)));
    if (!isWaiting) this.#end({ error: member.waitRefusal });
  }

  #make(): void {
    if (this.#orders[0]?.format === "rdb") return this.#writeRdb();
    this.#options.member.compactor.request((error) => {
      if (error !== null) return this.#end({ error });
      // If it ends at once, the next order may have begun on return.
      const order = this.#orders[0]!;
      order.task = startTask(this.#export());
    });
  }

  /** The snapshot in force covers what was asked for. */
  *#export(): Task<void> {
    const { clock, files, member } = this.#options;
    try {
      const exported = yield* exportNewest({
        clock,
        snapshots: files.snapshots,
        tiering: member.tiering,
        losesCorruptValues: this.#orders[0]!.format === "snapshot",
      });
      if (exported === null) return this.#end({ error: errors.snapshotFailed });
      const mayLackValues =
        exported.hasCorruptValues === true || member.replica.stateMachine.keyspace.mayHaveLostKeys;
      this.#lend(exported.file, exported.point.index, { ...exported.size, mayLackValues });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (isSnapshotInDoubt(error)) member.compactor.renew();
      this.#fail(error);
    }
  }

  #writeRdb(): void {
    const { clock, disk, files, member } = this.#options;
    const { appliedIndex, isLoaded, isWithinEntry, keyspace } = member.replica.stateMachine;
    if (this.#isStopped) return;
    if (!isLoaded) return this.#end({ error: errors.loading });
    if (isWithinEntry) return void clock.after(withinEntryPauseMs, () => this.#writeRdb());
    this.#useDisk(() => {
      const path = files.snapshots.newPath("rdb");
      const done = (result: SnapshotSize | Error): void => {
        this.#job = null;
        this.#useDisk(() => {
          if (!(result instanceof Error)) return this.#lend(openUnnamed(disk, path), appliedIndex, result);
          disk.remove(path);
          this.#fail(result);
        });
      };
      const chunks = writeRdb(keyspace, { nowMs: keyspace.clockMs, usedMemoryBytes: keyspace.dataBytes });
      const file = new RdbFile(disk, path);
      this.#job = { path, snapshot: new LiveSnapshot({ ...this.#options, keyspace, chunks, file, done }) };
    });
  }

  #lend(file: ExportedFile, index: number, size: Omit<ExportedSnapshot, "id" | "index">): void {
    const { clock, random } = this.#options;
    const id = randomHex(random, 16);
    this.#loans.set(id, { file, usedAtMs: clock.monotonicMs(), waiting: new Set() });
    this.#end({ ...size, id, index });
  }

  #fail(error: Error): void {
    const corrupt = [error, error.cause].find((each) => each instanceof CorruptValueError);
    this.#options.logger.warning(`Could not export a snapshot to a client: ${error.message}`);
    this.#end({ error: corrupt?.reply ?? errors.snapshotFailed });
  }

  #end(result: Parameters<Done>[0]): void {
    const order = this.#orders.shift();
    order?.done(result);
    if (this.#orders.length > 0) this.#begin();
  }

  /** A disk error only makes this snapshot fail. */
  #useDisk(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#fail(error);
    }
  }
}

/** Opens a file and unlinks it. It can be read while it is open, and its space is freed when it is closed. */
function openUnnamed(disk: Disk, path: string): ExportedFile {
  try {
    return disk.open(path);
  } finally {
    disk.remove(path);
  }
}

// A file that Redis loads, for a client that has asked for one.

/** More unsynced bytes would delay the syncs of the log. */
const syncBytes = 1024 * 1024;

/** Any method may throw DiskError. */
class RdbFile implements ChunkFile {
  readonly #file: DiskFile;
  #sizeBytes = 0;
  #syncedBytes = 0;
  #checksum = 0;

  constructor(disk: Disk, path: string) {
    this.#file = disk.create(path, 0);
  }

  get isSyncDue(): boolean {
    return this.#sizeBytes - this.#syncedBytes >= syncBytes;
  }

  add(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#file.write(chunk, this.#sizeBytes);
    this.#sizeBytes += chunk.length;
    this.#checksum = Bun.hash.crc32(chunk, this.#checksum);
  }

  syncInBackground(done: (error: DiskError | null) => void): void {
    this.#syncedBytes = this.#sizeBytes;
    this.#file.syncInBackground(done);
  }

  end(): SnapshotSize {
    return { sizeBytes: this.#sizeBytes, checksum: this.#checksum };
  }

  close(): void {
    this.#file.close();
  }
}
