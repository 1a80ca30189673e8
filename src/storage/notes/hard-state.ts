// Term and vote (Figure 3.1, persistent state): what a node must never forget, or it could vote twice in a term and help
// to elect two leaders. One small file that never changes its size, with four copies in two blocks of 4 KiB:
//
//   offset  size                                       (main copies at 0 and 4096, extra copies at 2048 and 6144)
//        0     8  "vlothard"
//        8     4  format version: the feature level (base/version.ts) that the node's files ask for
//       12     4  votedFor, 0 for none
//       16     8  sequence number of the write
//       24     8  currentTerm
//       32     8  secured index: all entries up to here were durable on this node and committed
//       40    72  owner (owner.ts)
//      112     8  claimed index: what this node had vouched for when it found its log damaged; 0 for a sound one
//      120     4  milliseconds for which this node may have promised to vote for nobody (raft/lease-grant.ts); 0 for none
//      124     4  CRC-32 of all before
//
// A vote must survive both a torn write and one corrupt sector, at the cost of one sync. So the copies form two pairs, (0, 6144) and
// (4096, 2048), each with a copy in either block. A change writes one pair and syncs; only then may a message leave that depends on it. A
// torn write leaves the other pair, with the newest state that anybody was told of; a corrupt sector or block leaves the twin. After the sync
// the other pair is written too, without a sync, so that no old vote lingers; the next change goes to that pair.
//
// Builds before feature level 9 know only the main copies. Each pair holds one of them, so those builds find the newest state, and their
// files open here. They leave the extra copies stale, so a file in which both main copies are corrupt is refused. As in the log, writing
// one sector is assumed not to destroy the other sectors of its page, whatever the page size.
//
// The secured index tells recovery that entries must be there (recovery.ts). Committed entries are never truncated, so
// it never has to go back. It is noted in memory as it moves and reaches the disk with the next write.
//
// The claimed index does the same for a log that was found damaged while the node was at work: the next start might take
// the damage for a torn end otherwise. It covers entries that may yet be truncated, so a start that finds them all clears it.
//
// The format version is raised before anything gets into the log that older builds cannot read: they refuse to start, where
// they would have taken the log for damaged. This file is opened first, and needs no space on the disk to change.

import { assert } from "../../base/assert.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import { featureLevel } from "../../base/version.ts";
import type { HardState, LogIndex, NodeId, Term } from "../../raft/types.ts";
import { type Disk, DiskError, type DiskFile, failureOf, type SyncEnded } from "../disk/disk.ts";
import { HardStateDamagedError, newerFormat, rejoinAdvice, StorageError } from "../errors.ts";
import { checkOwner, type Owner, readOwner, writeOwner } from "../owner.ts";
import { getUint53, setUint53 } from "../uint53.ts";

const fileBytes = 8192;
const mainOffsets: readonly number[] = [0, 4096];
const extraOffsets: readonly number[] = [2048, 6144];
const firstPair: readonly number[] = [0, 6144];
const secondPair: readonly number[] = [4096, 2048];
const copyBytes = 128;
const magic = bytesOf("vlothard");
const ownerOffset = 40;
const claimedOffset = 112;
const promisedOffset = 120;
const crcOffset = 124;

/** The open file; see the file's header. */
export class HardStateFile {
  readonly #file: DiskFile;
  readonly #copy: Uint8Array;
  readonly #view: DataView;
  #sequence: number;
  #currentTerm: Term;
  #votedFor: NodeId;
  #promisedMs: number;
  #securedIndex: LogIndex;
  #storedSecuredIndex: LogIndex;
  #claimedIndex: LogIndex;
  /** The pair that takes the next change. The other pair is durable. */
  #nextPair = firstPair;
  #isSyncing = false;
  /** Callers whose changes came after the background sync began, and need another one. */
  #waiting: SyncEnded[] = [];
  #failure: DiskError | null = null;
  #isClosed = false;

  private constructor(file: DiskFile, copy: Uint8Array) {
    this.#file = file;
    this.#copy = copy;
    this.#view = viewOf(copy);
    this.#votedFor = this.#view.getUint32(12, true);
    this.#sequence = getUint53(this.#view, 16);
    this.#currentTerm = getUint53(this.#view, 24);
    this.#securedIndex = getUint53(this.#view, 32);
    this.#storedSecuredIndex = this.#securedIndex;
    this.#claimedIndex = getUint53(this.#view, claimedOffset);
    this.#promisedMs = this.#view.getUint32(promisedOffset, true);
  }

  /**
   * Makes the file of a new node, whose files ask for `level`: term 0, no vote. Durable on return but for its name in the
   * directory.
   */
  static create(disk: Disk, path: string, owner: Owner, level = 1): void {
    const copy = new Uint8Array(copyBytes);
    copy.set(magic);
    viewOf(copy).setUint32(8, level, true);
    writeOwner(copy, ownerOffset, owner);
    const file = new HardStateFile(disk.create(path, fileBytes), copy);
    try {
      file.#fillCopy();
      file.#writeAndSync([...mainOffsets, ...extraOffsets]);
    } finally {
      file.close();
    }
  }

  /** Throws StorageError when it is missing, damaged beyond doubt, another node's or newer; DiskError as ever. */
  static open(disk: Disk, path: string, owner: Owner): HardStateFile {
    const file = openExisting(disk, path);
    try {
      const { newest, copies } = copiesIn(file, owner);
      const state = new HardStateFile(file, newest);
      // What was read may be in the page cache only, and a copy may be corrupt or old. All are written again, in steps that each leave a
      // good main copy untouched, for any write may be torn.
      const corrupt = copies.filter((copy) => copy.state === "bad" && mainOffsets.includes(copy.offset));
      state.#fillCopy();
      for (const { offset } of corrupt) state.#writeAndSync([offset]);
      state.#writeAndSync(extraOffsets);
      state.#write();
      return state;
    } catch (error) {
      file.close();
      throw error;
    }
  }

  get currentTerm(): Term {
    return this.#currentTerm;
  }

  /** Who got this node's vote in the current term; 0 for nobody. */
  get votedFor(): NodeId {
    return this.#votedFor;
  }

  /** What `HardState.promisedMs` was when it was saved last; 0 when it was left out. */
  get promisedMs(): number {
    return this.#promisedMs;
  }

  get securedIndex(): LogIndex {
    return this.#securedIndex;
  }

  /** No entry up to here may be missing: all are known to have been durable. */
  get requiredIndex(): LogIndex {
    return Math.max(this.#securedIndex, this.#claimedIndex);
  }

  /** The feature level that the node's files ask for; a founder's is that of its cluster. */
  get level(): number {
    return this.#view.getUint32(8, true);
  }

  /** The node's files are about to hold what only builds of feature level `level` understand. Durable on return. */
  requireLevel(level: number): void {
    if (level <= this.level) return;
    this.#view.setUint32(8, level, true);
    this.#write();
  }

  /** Stores term and vote, durably on return. A DiskError is final: every later call throws it again. */
  save(state: HardState): void {
    this.#set(state);
    this.#write();
  }

  /**
   * The same without stopping the loop. `done` is called later, when the state is durable or the sync has failed; not after `close`.
   * Changes that come during a sync share the next one. Throws DiskError when the write fails.
   */
  saveInBackground(state: HardState, done: SyncEnded): void {
    this.#set(state);
    this.#writeInBackground(done);
  }

  #set(state: HardState): void {
    assert(state.currentTerm >= this.#currentTerm, "a term that never goes back");
    assert(
      state.currentTerm > this.#currentTerm || this.#votedFor === 0 || state.votedFor === this.#votedFor,
      "one vote a term",
    );
    this.#currentTerm = state.currentTerm;
    this.#votedFor = state.votedFor;
    this.#promisedMs = state.promisedMs ?? 0;
  }

  /** Notes that all entries up to `index` are durable on this node and committed. Stored with the next write. */
  noteSecured(index: LogIndex): void {
    this.#securedIndex = Math.max(this.#securedIndex, index);
  }

  /** Stores the secured index if it has moved; for a node that stops. */
  saveSecured(): void {
    if (this.#securedIndex !== this.#storedSecuredIndex) this.#write();
  }

  /** The same without stopping the loop, for one that is idle. `done` hears how it ended, unless there was nothing to do or the file is closed by then. */
  saveSecuredInBackground(done: SyncEnded): void {
    if (this.#securedIndex !== this.#storedSecuredIndex) this.#writeInBackground(done);
  }

  /** Notes durably that the log, found damaged, must not come back without the entries up to `index`; 0 takes it back. */
  claim(index: LogIndex): void {
    if (index === this.#claimedIndex) return;
    this.#claimedIndex = index;
    this.#write();
  }

  close(): void {
    this.#isClosed = true;
    this.#file.close();
  }

  /** Overtakes a background sync, whose pair it writes again. */
  #write(): void {
    this.#fillCopy();
    this.#writeAndSync(this.#nextPair);
    this.#switchPairs();
  }

  #writeInBackground(done: SyncEnded): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#isSyncing) this.#waiting.push(done);
    else this.#beginSync([done]);
  }

  #beginSync(callers: readonly SyncEnded[]): void {
    this.#fillCopy();
    this.#writeCopies(this.#nextPair);
    const sequence = this.#sequence;
    this.#isSyncing = true;
    this.#file.syncInBackground((error) => this.#syncEnded(error, sequence, callers), true);
  }

  #syncEnded(error: DiskError | null, sequence: number, callers: readonly SyncEnded[]): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#isSyncing = false;
    this.#failure ??= error;
    if (this.#isClosed) return;
    const failure =
      this.#failure ??
      failureOf(() => {
        // Unless a write on the loop has overtaken it.
        if (this.#sequence === sequence) this.#switchPairs();
        if (waiting.length > 0) this.#beginSync(waiting);
      });
    for (const done of failure === null ? callers : [...callers, ...waiting]) done(failure);
  }

  /** The pair that was written last is durable. */
  #switchPairs(): void {
    this.#storedSecuredIndex = getUint53(this.#view, 32);
    this.#nextPair = this.#nextPair === firstPair ? secondPair : firstPair;
    this.#writeCopies(this.#nextPair);
  }

  #writeAndSync(offsets: readonly number[]): void {
    this.#writeCopies(offsets);
    this.#failure = failureOf(() => this.#file.sync());
    if (this.#failure !== null) throw this.#failure;
  }

  #writeCopies(offsets: readonly number[]): void {
    for (const offset of offsets) this.#failure ??= failureOf(() => this.#file.write(this.#copy, offset));
    if (this.#failure !== null) throw this.#failure;
  }

  #fillCopy(): void {
    const view = this.#view;
    view.setUint32(12, this.#votedFor, true);
    setUint53(view, 16, ++this.#sequence);
    setUint53(view, 24, this.#currentTerm);
    setUint53(view, 32, this.#securedIndex);
    setUint53(view, claimedOffset, this.#claimedIndex);
    view.setUint32(promisedOffset, this.#promisedMs, true);
    view.setUint32(crcOffset, crcOf(this.#copy), true);
  }
}

/** What the file holds, and in which state each copy was found. */
export interface StoredHardState extends HardState {
  readonly securedIndex: LogIndex;
  /** As in HardStateFile. */
  readonly requiredIndex: LogIndex;
  readonly owner: Owner;
  /** As in HardStateFile. */
  readonly level: number;
  readonly copies: readonly StoredCopy[];
}

/** One of the copies. Extra copies that were never written are not listed. */
export interface StoredCopy {
  readonly offset: number;
  /** `older` when the power went before it was brought up to date, which is in order. */
  readonly state: "newest" | "older" | "bad";
}

/** Reads the file and changes nothing. Throws as `open` does; an `owner` of null is not looked at. */
export function readHardState(disk: Disk, path: string, owner: Owner | null): StoredHardState {
  const file = openExisting(disk, path);
  try {
    const { newest, copies } = copiesIn(file, owner);
    const view = viewOf(newest);
    const securedIndex = getUint53(view, 32);
    return {
      currentTerm: getUint53(view, 24),
      votedFor: view.getUint32(12, true),
      securedIndex,
      requiredIndex: Math.max(securedIndex, getUint53(view, claimedOffset)),
      owner: readOwner(newest, ownerOffset),
      level: view.getUint32(8, true),
      copies,
    };
  } finally {
    file.close();
  }
}

function openExisting(disk: Disk, path: string): DiskFile {
  try {
    return disk.open(path);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== "ENOENT") throw error;
    const finding = `term and vote are missing: no ${path}. ${rejoinAdvice}`;
    throw new StorageError("HARD_STATE_MISSING", path, finding);
  }
}

/** The newest good copy, and the state of each. */
function copiesIn(
  file: DiskFile,
  owner: Owner | null,
): { readonly newest: Uint8Array; readonly copies: readonly StoredCopy[] } {
  const { path } = file;
  const main = mainOffsets.map((offset) => ({ offset, bytes: readCopy(file, offset) }));
  const extra = extraOffsets.map((offset) => ({ offset, bytes: readCopy(file, offset) }));
  const found = [...main, ...extra.filter(({ bytes }) => bytes?.every((byte) => byte === 0) !== true)].map(
    ({ offset, bytes }) => ({ offset, bytes: isWhole(bytes) ? bytes : null }),
  );
  const good = found.flatMap(({ bytes }) => bytes ?? []).sort((a, b) => sequenceOf(b) - sequenceOf(a));
  const newest = good[0];
  if (newest === undefined || !main.some(({ bytes }) => isWhole(bytes)) || file.sizeBytes !== fileBytes)
    throw new HardStateDamagedError(path);
  const version = viewOf(newest).getUint32(8, true);
  if (version > featureLevel) throw newerFormat(path, 0, version);
  if (owner !== null) checkOwner(newest, ownerOffset, owner, path);
  const copies = found.map(({ offset, bytes }): StoredCopy => {
    if (bytes === null) return { offset, state: "bad" };
    return { offset, state: sequenceOf(bytes) === sequenceOf(newest) ? "newest" : "older" };
  });
  return { newest, copies };
}

/** Null for a copy in a sector that cannot be read: the others count then. */
function readCopy(file: DiskFile, offset: number): Uint8Array | null {
  const copy = new Uint8Array(copyBytes);
  try {
    file.read(copy, offset);
  } catch (error) {
    if (!(error instanceof DiskError) || error.leavesOpen) throw error;
    return null;
  }
  return copy;
}

function isWhole(copy: Uint8Array | null): boolean {
  if (copy === null || viewOf(copy).getUint32(crcOffset, true) !== crcOf(copy)) return false;
  return magic.equals(copy.subarray(0, magic.length));
}

function sequenceOf(copy: Uint8Array): number {
  return getUint53(viewOf(copy), 16);
}

function crcOf(copy: Uint8Array): number {
  return Bun.hash.crc32(copy.subarray(0, crcOffset));
}

function viewOf(copy: Uint8Array): DataView {
  return new DataView(copy.buffer, copy.byteOffset, copy.length);
}
