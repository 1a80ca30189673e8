// One shard's replicated state of cross-shard transactions (docs/internals/safety.md has the protocol).
//
//   prepared    parts whose keys are locked, and reservations. Only the decision of the transaction's home ends one, or its next round.
//   decisions   at the home: commits that some participant may not have finished
//   ended       ids that must not be prepared again, until they are too old for that anyway

import { type Footprint, LockSet } from "./lock-set.ts";
import type { ShardId } from "./slot-table.ts";
import { RecentReplies } from "./recent-replies.ts";

// The id of a cross-shard transaction begins with the time at which it began, in milliseconds since 1970:
//
//   time-random           below feature level 16, and for the commands of pipelines
//   time-random-number    a round. It takes over the locks of the earlier rounds with the same random part, and aborts those.
//   time-random-r         a reservation of a key for a blocked command

interface Round {
  /** The random part, in hexadecimal. */
  readonly series: string;
  /** From 0. */
  readonly number: number;
}

/** For an id of any kind. */
export function startMsOf(id: string): number {
  return Number.parseInt(id, 10) || 0;
}

/** Null for an id of another kind. */
export function roundOf(id: string): Round | null {
  const [, series, number] = /^\d+-([\da-f]+)-(\d+)$/.exec(id) ?? [];
  return series === undefined ? null : { series, number: Number(number) };
}

/** The inverse of `roundOf`. */
export function roundId(startMs: number, { series, number }: Round): string {
  return `${startMs}-${series}-${number}`;
}

/** `random` is in hexadecimal. */
export function reservationId(startMs: number, random: string): string {
  return `${startMs}-${random}-r`;
}

/** Whether the id is from `reservationId`. */
export function isReservation(id: string): boolean {
  return id.endsWith("-r");
}

/** A PREPARE is void if its transaction began more than this before or after the shard's clock. Changing it needs a feature level. */
export const transactionAgeMsMax = 10_000;
const prunedAtOnceMax = 1000;
const keptRepliesBytesMax = 16 * 1024 * 1024;
const keptPopBytesMax = 4 * 1024 * 1024;

export interface PreparedPart extends Footprint {
  readonly home: ShardId;
  /** The user, a number for `saysNoMemory` and `reserveMemory`, and what to run on commit (shard-entries/cross-shard/messages.ts). */
  readonly texts: readonly string[];
}

/** Memory is reserved for a part in whole units of this size. Part of feature level 20. */
const reservedUnitBytes = 1024 * 1024;

/** Whether the memory was full when a part with this second text was prepared. */
export function saysNoMemory(text: string): boolean {
  return Number(text) % 2 === 1;
}

function reservedBytesOf(id: string, { texts }: PreparedPart): number {
  return isReservation(id) ? 0 : Math.floor(Number(texts[1] ?? 0) / 2) * reservedUnitBytes;
}

/** For each participant except the home, the texts with which it is to finish. */
export type Decision = ReadonlyMap<ShardId, readonly string[]>;

/** Replicated state, except where a member says otherwise. */
export class Transactions {
  readonly prepared = new Map<string, PreparedPart>();
  readonly decisions = new Map<string, Decision>();
  /** Whether each was committed; in the order in which they ended. */
  readonly ended = new Map<string, boolean>();
  /** How many parts were ever prepared here. Backups compare it (shard-entries/cross-shard/quiesce.ts). */
  preparedCount = 0;
  /** What the prepared parts will need when they run. Other operations cannot use it. */
  memoryBytes = 0;
  /** The locks of all prepared parts. */
  readonly locks = new LockSet();
  /** The keys of all reservations (commands/waiting/reservations.ts). */
  readonly reserved = new LockSet();
  /** The locks whose coordinator no longer renews them, as this node has found while it leads. Not replicated. */
  readonly abandonedLocks = new LockSet();
  readonly #abandonedIds = new Set<string>();
  /** The prepared parts that were renewed since this node last asked. Not replicated. */
  readonly #renewedIds = new Set<string>();
  /** For how many clients this node holds a command back because of the locks, while it leads. Not replicated. */
  waitingCount = 0;
  /** Rises whenever locks are taken, released, or found abandoned. Not replicated. */
  revision = 0;
  /** The replies of a part are kept for as long as its id is in `ended`. */
  readonly #replies = new RecentReplies(keptRepliesBytesMax);
  /** The replies of blocking pops are kept longer, because their elements are nowhere else. */
  readonly #popReplies = new RecentReplies(keptPopBytesMax);

  /** Whether a transaction is prepared or unfinished, so that another shard may still need this shard. */
  get isOpen(): boolean {
    return this.prepared.size + this.decisions.size > 0;
  }

  /** Requires that the id is neither prepared nor ended, and that the keys are not locked. */
  prepare(id: string, part: PreparedPart): void {
    this.prepared.set(id, part);
    this.memoryBytes += reservedBytesOf(id, part);
    if (!isReservation(id)) this.preparedCount++;
    (isReservation(id) ? this.reserved : this.locks).add(part);
    this.revision++;
  }

  /** Keeps `bytes` for a prepared part until it ends. */
  reserveMemory(id: string, bytes: number): void {
    const part = this.prepared.get(id);
    if (part === undefined || bytes < reservedUnitBytes) return;
    const number = Number(saysNoMemory(part.texts[1]!)) + 2 * Math.floor(bytes / reservedUnitBytes);
    const next = { ...part, texts: part.texts.with(1, String(number)) };
    this.prepared.set(id, next);
    this.memoryBytes += reservedBytesOf(id, next) - reservedBytesOf(id, part);
  }

  /** Releases the locks of a part, and returns it; undefined if none is prepared. A later PREPARE of the id is void. */
  end(id: string, isCommitted: boolean, clockMs: number): PreparedPart | undefined {
    const part = this.prepared.get(id);
    const isTooNew = part === undefined && startMsOf(id) > clockMs + transactionAgeMsMax;
    if (!this.ended.has(id) && !isTooNew) this.ended.set(id, isCommitted);
    if (part === undefined) return undefined;
    this.prepared.delete(id);
    this.memoryBytes -= reservedBytesOf(id, part);
    (isReservation(id) ? this.reserved : this.locks).delete(part);
    if (this.#abandonedIds.delete(id)) this.abandonedLocks.delete(part);
    this.#renewedIds.delete(id);
    this.revision++;
    return part;
  }

  /** At the home: aborts a prepared part, and keeps its locks for the transaction's next round. */
  abortRound(id: string): void {
    this.ended.set(id, false);
  }

  /** The prepared part of an earlier round of the same transaction; undefined if there is none. O(prepared parts). */
  earlierRoundOf(id: string): string | undefined {
    const round = roundOf(id);
    if (round === null || round.number === 0) return undefined;
    return this.prepared.keys().find((other) => {
      const earlier = other.includes(round.series) ? roundOf(other) : null;
      return earlier?.series === round.series && earlier.number < round.number;
    });
  }

  /** Whether a PREPARE with this id and footprint meets the locks of another transaction. */
  isLockedFor(id: string, footprint: Footprint): boolean {
    const own = this.prepared.get(this.earlierRoundOf(id) ?? "");
    if (own === undefined) return this.locks.overlaps(footprint);
    this.locks.delete(own);
    const isLocked = this.locks.overlaps(footprint);
    this.locks.add(own);
    return isLocked;
  }

  /** Adds the locks of a prepared part to `abandonedLocks`. */
  markAbandoned(id: string): void {
    const part = this.prepared.get(id);
    if (part === undefined || isReservation(id) || this.#abandonedIds.has(id)) return;
    this.#abandonedIds.add(id);
    this.abandonedLocks.add(part);
    this.revision++;
  }

  /** The coordinator of the transaction is alive. */
  renew(id: string): void {
    if (this.prepared.has(id)) this.#renewedIds.add(id);
  }

  /** Whether the part was renewed since the last call. */
  takeRenewal(id: string): boolean {
    return this.#renewedIds.delete(id);
  }

  /** Forgets some of the ended ids that are too old to be prepared. */
  prune(clockMs: number): void {
    let left = prunedAtOnceMax;
    for (const id of this.ended.keys()) {
      if (left-- === 0) return;
      if (startMsOf(id) > clockMs + transactionAgeMsMax) {
        // The id is from before a reset of the time. Move it to the end, so that it does not keep the later ids from being forgotten.
        const outcome = this.ended.get(id)!;
        this.ended.delete(id);
        this.ended.set(id, outcome);
        continue;
      }
      if (startMsOf(id) >= clockMs - transactionAgeMsMax) return;
      if (this.prepared.has(id)) continue;
      this.ended.delete(id);
      this.#replies.delete(id);
    }
  }

  /** Of a part that has committed; undefined if this replica does not have them. */
  repliesOf(id: string): readonly string[] | undefined {
    return this.#replies.get(id) ?? this.#popReplies.get(id);
  }

  keepReplies(id: string, replies: readonly string[], isBlockingPop: boolean = false): void {
    this.#replies.add(id, replies);
    if (isBlockingPop) this.#popReplies.add(id, replies);
  }
}
