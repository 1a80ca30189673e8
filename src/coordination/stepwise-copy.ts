// The source's side of a stepwise slot migration, which is used for large slots: makes the pieces (shard-entries/staged-pieces.ts),
// each in bounded time. A large key is copied once, in chunks, and then followed by its journal. All of this is the leader's alone:
// another leader continues from the target's progress, and copies again the large keys that change after that. So does a leader that has
// no memory for the old pages of the key that it is sending, or for the journals.

import { byteStringOf } from "../base/byte-strings.ts";
import { rulesAt } from "../base/level-rules.ts";
import { MigrationWatcher } from "../engine/slots/migration-watcher.ts";
import { copyOfKey, type KeyCopy, pieceKeysMax, pieceOf } from "../shard-entries/key-copies.ts";
import { SlotWalk } from "../engine/slots/slot-keys.ts";
import { recordPieceGarbage, type SectionKind } from "../shard-entries/staged-pieces.ts";
import type { KeyEntry } from "../keyspace/key-entry.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { holdForks } from "../keyspace/snapshots/fork-holders.ts";
import type { Change } from "../shard-state/change-record.ts";
import type { IncomingStatus, OutgoingMigration } from "../shard-state/migration.ts";
import type { Work } from "../shard-state/next-step.ts";
import { formatStepwise, parseProgress, type Progress } from "../shard-state/progress.ts";
import { firstProgress } from "./outgoing-keys.ts";

/** What counts as large, and how much a piece holds. Only the source's leader uses these limits. */
export interface MigrationLimits {
  readonly largeKeyBytes: number;
  /** A migration with a large key, or with more keys or bytes than these, is stepwise. */
  readonly keysMax: number;
  readonly bytesMax: number;
  readonly pieceKeys: number;
  readonly pieceBytes: number;
}

export const defaultMigrationLimits: MigrationLimits = {
  largeKeyBytes: 256 * 1024,
  keysMax: 10_000,
  bytesMax: 16 * 1024 * 1024,
  pieceKeys: 4000,
  pieceBytes: 1024 * 1024,
};

/** A key whose journal has broken so often is copied after FENCE, or the migration might never end. */
const copiesMax = 3;
/**
 * When the changes left to send have not shrunk in so many periods in a row, clients write faster than they are sent, and FENCE does not wait.
 * One period would not do: the target may only have paused, as for a snapshot.
 */
const stalledPeriodsMax = 2;
const piecesPerPeriod = 25;
/** The target takes about this many times longer for a byte of a chunk than for a byte of a journal. */
const chunkCost = 4;
/** The work before a pause among the chunks counts as so many bytes. */
const pauseCostBytes = 16 * 1024;

/** Whether the migration is to be stepwise. Reads at most `keysMax` keys. */
export function isLarge(
  { databases, level }: Keyspace,
  { slots }: OutgoingMigration,
  limits: MigrationLimits,
): boolean {
  if (!rulesAt(level).migratesStepwise) return false;
  let count = 0;
  let bytes = 0;
  for (const database of databases)
    for (const range of database.size === 0 ? [] : slots)
      for (const { recordBytes } of database.bySlot().entriesIn(range)) {
        bytes += recordBytes;
        if (++count > limits.keysMax || bytes > limits.bytesMax || recordBytes > limits.largeKeyBytes)
          return true;
      }
  return false;
}

/** A key to send, and the progress once it has been sent. */
interface Item extends Omit<Change, "revision"> {
  readonly after: Progress;
}

/** A large key whose chunks are being sent. */
interface Transfer extends KeyCopy {
  readonly after: Progress;
  /** Whether the key is no longer as it was copied. */
  readonly hasChanged: () => boolean;
  count: number;
  /** Its fork was released for lack of memory, so it has no further chunks. */
  isGivenUp: boolean;
}

/** Watches the keyspace until `close`. Pass each answer of the target to `receive` before any other call. */
export class StepwiseCopy {
  readonly #keyspace: Keyspace;
  readonly #outgoing: OutgoingMigration;
  readonly #limits: MigrationLimits;
  readonly #watcher: MigrationWatcher;
  /** How often each large key was copied, by `database:key`. */
  readonly #copies = new Map<string, number>();
  #walk: SlotWalk;
  #transfer: Transfer | null = null;
  /** Null while there is neither a transfer nor a journal that could give way. */
  #endHold: (() => void) | null = null;
  /** After the pieces that were made so far. */
  #progress: Progress;
  /** The target's last answer. */
  #targetStatus: Omit<IncomingStatus, "stage"> = { pieceCount: -1, progress: "" };
  /** The piece after that, with its progress first. It is sent unchanged until the target has it, or has another. */
  #pending: readonly string[] | null = null;
  /** The bytes that were left to send when the current period began, and its pieces so far. */
  #period = { bytes: Infinity, pieceCount: 0 };
  #stalledPeriods = 0;
  /** The texts of the piece that is being built. */
  #texts: string[] = [];
  #bytes = 0;
  #isMakingPiece = false;

  constructor(keyspace: Keyspace, outgoing: OutgoingMigration, limits: MigrationLimits) {
    this.#keyspace = keyspace;
    this.#outgoing = outgoing;
    this.#limits = limits;
    this.#walk = new SlotWalk(outgoing.slots);
    this.#progress = firstProgress(keyspace);
    this.#watcher = new MigrationWatcher(keyspace, outgoing.slots);
    keyspace.watchers.set(outgoing.id, this.#watcher);
  }

  close(): void {
    this.#endHold?.();
    this.#endTransfer();
    this.#watcher.endJournals();
    const { watchers } = this.#keyspace;
    if (watchers.get(this.#outgoing.id) === this.#watcher) watchers.delete(this.#outgoing.id);
  }

  /** What the target must have once nothing is left. */
  get digest(): string {
    return this.#watcher.digest ?? "";
  }

  /** Takes the target's answer. */
  receive({ pieceCount, progress }: IncomingStatus): void {
    this.#dropTransferIfGivenUp();
    if (pieceCount <= this.#targetStatus.pieceCount) return;
    const isOwn = pieceCount === this.#targetStatus.pieceCount + 1 && progress === this.#pending?.[0];
    this.#targetStatus = { pieceCount, progress };
    this.#pending = null;
    if (isOwn) return;
    // The target has taken another leader's piece, or has lost keys: nothing is known of its large keys.
    this.#watcher.endJournals();
    this.#endTransfer();
    this.#progress = parseProgress(progress) ?? firstProgress(this.#keyspace);
    this.#walk = new SlotWalk(this.#outgoing.slots);
  }

  get left(): Work["left"] {
    const isFenced = this.#outgoing.stage === "fenced";
    // Chunks and the walk are paced, unless clients wait or a journal may overflow. Changes never are, or they would not be caught up with.
    const paced = isFenced || this.#watcher.hasLongJournal ? "much" : "all";
    if (this.#pending !== null) return "much";
    if (this.#transfer !== null) return paced;
    const changes = this.#changes();
    if (changes.length >= this.#limits.pieceKeys) return "much";
    if (this.#progress.kind === "walk" || this.#watcher.digest === null) return paced;
    if (changes.length === 0) return "nothing";
    const bytes = this.#bytesOf(changes);
    const isStalled = this.#stalledPeriods >= stalledPeriodsMax && bytes < Infinity;
    return bytes <= this.#limits.pieceBytes || isStalled ? "little" : "much";
  }

  /** Whether the target has everything once it has the piece that was made last. */
  get isLastPiece(): boolean {
    if (this.#transfer !== null || this.#progress.kind === "walk") return false;
    return this.#watcher.digest !== null && this.#changes().length === 0;
  }

  /**
   * The count of pieces before the next one, its progress and its texts; null when this step has found nothing to send. A piece of the first
   * pass over the keys gets up to `factor` times the usual size.
   */
  nextPiece(factor: number = 1): readonly string[] | null {
    this.#dropTransferIfGivenUp();
    this.#isMakingPiece = true;
    this.#pending ??= this.#makePiece(factor);
    this.#isMakingPiece = false;
    return this.#pending === null ? null : [String(this.#targetStatus.pieceCount)].concat(this.#pending);
  }

  #makePiece(factor: number): readonly string[] | null {
    this.#texts = [];
    for (let count = 0; count < factor; count++) {
      // Changes fill a piece alone, because one that empties a database must.
      const hasChanges = factor > 1 && this.#transfer === null && this.#isNext(this.#changes());
      if (hasChanges && count > 0) break;
      this.#bytes = 0;
      this.#watcher.walkOn();
      if (this.#transfer === null) this.#addNextItems();
      if (this.#transfer !== null) this.#addChunks(this.#transfer);
      if (hasChanges) break;
    }
    if (this.#texts.length === 0) return null;
    recordPieceGarbage(this.#texts);
    const checksum = this.#texts.reduce((sum, text) => Bun.hash.xxHash32(text, sum), 0);
    return [formatStepwise(checksum, this.#progress)].concat(this.#texts);
  }

  /** Changes are also sent during the walk when they fill a piece, so that the source's record of them stays short. */
  #isNext(changes: readonly Change[]): boolean {
    return this.#progress.kind === "tail" || changes.length >= this.#limits.pieceKeys;
  }

  #addNextItems(): void {
    const progress = this.#progress;
    const changes = this.#changes();
    if (progress.kind === "tail") this.#recordBacklog(this.#bytesOf(changes));
    if (progress.kind === "tail" || this.#isNext(changes)) {
      this.#addItems(
        changes.map(({ dbIndex, key, revision }) => ({ dbIndex, key, after: { ...progress, revision } })),
      );
      return;
    }
    const { dbIndex, found, next } = this.#walk.step(this.#keyspace, progress);
    const end: Progress =
      next === null ? { kind: "tail", revision: progress.revision } : { ...progress, ...next };
    const items = found.map(({ key }, at) => {
      const cursor = found[at + 1]?.sequence;
      return { dbIndex, key, after: cursor === undefined ? end : { ...progress, cursor } };
    });
    if (items.length === 0) this.#progress = end;
    else this.#addItems(items.slice(0, this.#limits.pieceKeys));
  }

  /** Adds items until the piece is full, and moves the progress past them. */
  #addItems(items: readonly Item[]): void {
    const small: Item[] = [];
    for (const item of items) {
      const { dbIndex, key } = item;
      if (this.#bytes >= this.#limits.pieceBytes) break;
      if (key === null) {
        // The target may need several entries for this, so it goes alone.
        if (item !== items[0]) break;
        // It also removes the copies that the walk has sent since.
        this.#watcher.endJournals();
        this.#addSection("emptied", [String(dbIndex)]);
        this.#progress = item.after;
        break;
      }
      const entry = this.#keyspace.db(dbIndex).peek(key, true);
      const bytes = entry?.recordBytes ?? key.length;
      if (entry === undefined || bytes <= this.#limits.largeKeyBytes) {
        this.#watcher.endJournal(dbIndex, key);
        this.#bytes += bytes;
        small.push(item);
      } else if (!this.#addLargeKey(item, entry)) break;
      this.#progress = item.after;
    }
    for (let at = 0; at < small.length;) {
      const { texts, count } = pieceOf(this.#keyspace, small.slice(at, at + pieceKeysMax));
      this.#addSection("keys", texts);
      at += count;
    }
  }

  /** False when more pieces are needed for the key. */
  #addLargeKey({ dbIndex, after }: Item, entry: KeyEntry): boolean {
    const journal = this.#watcher.journalOf(dbIndex, entry.key);
    if (journal === undefined || journal.isBroken) {
      const name = `${dbIndex}:${entry.key}`;
      this.#copies.set(name, (this.#copies.get(name) ?? 0) + 1);
      this.#watcher.beginJournal(dbIndex, entry);
      this.#beginTransfer(dbIndex, entry, after);
      return false;
    }
    const { bytes } = journal;
    const texts = journal.take(this.#limits.pieceBytes - this.#bytes, entry.expireAtMs);
    if (texts !== null) this.#addSection("replay", texts);
    this.#bytes += bytes - journal.bytes;
    return journal.bytes === 0;
  }

  #beginTransfer(dbIndex: number, entry: KeyEntry, after: Progress): void {
    const { key, version } = entry;
    const hasChanged = (): boolean => this.#keyspace.db(dbIndex).peekStored(key, true)?.version !== version;
    this.#transfer = { ...copyOfKey(dbIndex, entry), after, hasChanged, count: 0, isGivenUp: false };
    this.#endHold ??= holdForks(this.#keyspace, {
      giveWay: () => this.#giveWay(),
      isRunning: () => this.#isMakingPiece,
      ownBytes: () => this.#watcher.journalBytes,
    });
  }

  #giveWay(): void {
    this.#endHold = null;
    this.#watcher.endJournals();
    if (this.#transfer === null) return;
    this.#transfer.isGivenUp = true;
    this.#transfer.release();
  }

  /**
   * A key that has changed is among the changes, so it is passed over for now, and its attempts count towards `copiesMax`. That cannot be
   * decided in `#giveWay`, whose command may yet be rolled back.
   */
  #dropTransferIfGivenUp(): void {
    const transfer = this.#transfer;
    if (transfer?.isGivenUp !== true) return;
    if (transfer.hasChanged()) this.#progress = transfer.after;
    this.#transfer = null;
  }

  #addChunks(transfer: Transfer): void {
    const chunks: string[] = [];
    let isLast = false;
    do {
      const { value } = transfer.chunks.next();
      if (value === undefined) isLast = true;
      else if (value.length === 0) this.#bytes += pauseCostBytes;
      else chunks.push(byteStringOf(value));
      this.#bytes += chunkCost * (value?.length ?? 0);
    } while (!isLast && this.#bytes < this.#limits.pieceBytes);
    this.#addSection("chunks", [String(transfer.count), isLast ? "1" : "0", ...chunks]);
    transfer.count += chunks.length;
    if (!isLast) return;
    this.#progress = transfer.after;
    this.#endTransfer();
  }

  #endTransfer(): void {
    this.#transfer?.release();
    this.#transfer = null;
  }

  #addSection(kind: SectionKind, texts: readonly string[]): void {
    this.#texts = this.#texts.concat(kind, String(texts.length), texts);
  }

  #changes(): readonly Change[] {
    return Array.from(this.#outgoing.changes.after(this.#progress.revision).take(this.#limits.pieceKeys));
  }

  #recordBacklog(bytes: number): void {
    const period = this.#period;
    if (bytes < Infinity && period.bytes < Infinity && ++period.pieceCount < piecesPerPeriod) return;
    this.#stalledPeriods = bytes < period.bytes || bytes === Infinity ? 0 : this.#stalledPeriods + 1;
    this.#period = { bytes, pieceCount: 0 };
  }

  #bytesOf(changes: readonly Change[]): number {
    return changes.reduce((sum, change) => sum + this.#bytesToSend(change), 0);
  }

  /** What a change adds to the work that is to be done before FENCE. */
  #bytesToSend({ dbIndex, key }: Change): number {
    if (key === null) return Infinity;
    const bytes = this.#keyspace.db(dbIndex).peek(key, true)?.recordBytes ?? 0;
    if (bytes <= this.#limits.largeKeyBytes) return bytes;
    const journal = this.#watcher.journalOf(dbIndex, key);
    if (journal?.isBroken === false) return journal.bytes;
    return (this.#copies.get(`${dbIndex}:${key}`) ?? 0) < copiesMax ? Infinity : 0;
  }
}
