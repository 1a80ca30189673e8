// From feature level 16 on, a transaction that lacks keys runs in rounds. A round that is rolled back keeps its locks until the next one
// has taken them over, so what it has read stays as it was, and each round gets further than the one before. That takes locks out of their
// order, so a round that waits too long releases all of them, and the transaction begins again with the keys that it knows by then.

import { randomHex } from "../../base/random.ts";
import { idOfKey } from "../../engine/slots/footprint.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { Needs } from "../../shard-entries/cross-shard/messages.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { roundId } from "../../shard-state/transactions.ts";
import { Guesses } from "./guesses.ts";
import { LockRenewal, RenewalPace } from "./lock-renewal.ts";
import { abortOn, type Session } from "./session.ts";

export const roundsMax = 1000;
export const idDigits = 16;
/** From this round on, all have the same time, or a script that builds names from TIME would never have its keys. */
const sameTimeFrom = 3;
/** A later round may wait this long for its locks, plus twice the time of the round before. That doubles whenever it was too short. */
const graceMs = 20;
/** At feature level 16, so often keys that were only guessed are dropped because the values are too large. */
const dropsMax = 2;

/** The rounds of one transaction. */
export class Rounds {
  /** What the next round gets beside the declared keys; null until something was lacking. */
  needs: Needs | null = null;
  /** How often something was lacking. */
  lackCount = 0;
  /** The time of the next round; 0 if that is the time at which it has its locks. */
  atMs = 0;
  /** All shards have been locked since `atMs`, so the next round can see the same keys as the last, whatever has expired since. */
  isTimeFrozen = false;
  readonly guesses = new Guesses();
  readonly #session: Session;
  #series = "";
  #number = 0;
  /** The last round, and the shards on which it still has locks. */
  #kept: { readonly id: string; readonly shardIds: Set<ShardId>; readonly renewal: LockRenewal } | null =
    null;
  #lastRoundMs = 0;
  #patience = 1;
  #dropCount = 0;

  constructor(session: Session) {
    this.#session = session;
  }

  /** How long the next round may wait for its locks; null if it is the first, which waits in the order of the shards. */
  get waitMsMax(): number | null {
    return this.#kept === null ? null : (graceMs + 2 * this.#lastRoundMs) * this.#patience;
  }

  nextId(startMs: number): string {
    if (this.#kept === null) {
      this.#series = randomHex(this.#session.random, idDigits);
      this.#number = this.atMs = 0;
      this.isTimeFrozen = false;
    }
    return roundId(startMs, { series: this.#series, number: this.#number++ });
  }

  /** The undeclared keys are those that the last round has used. Without details, patterns add up, because it names only those that it has lacked. */
  lacked(needs: Needs): void {
    const earlier = needs.details == null ? this.needs : null;
    const listings = new Map<string, NamedKey>();
    for (const each of [...(earlier?.listings ?? []), ...needs.listings]) listings.set(idOfKey(each), each);
    this.needs = {
      ...needs,
      isWhole: needs.isWhole || earlier?.isWhole === true,
      listings: [...listings.values()],
    };
    this.lackCount++;
  }

  /** False if there is nothing to drop. */
  dropGuesses(): boolean {
    const { needs } = this;
    if (needs === null || needs.details != null) return false;
    if (needs.certainCount >= needs.keys.length || ++this.#dropCount > dropsMax) return false;
    this.needs = { ...needs, keys: needs.keys.slice(0, needs.certainCount) };
    return true;
  }

  /** The running round has replaced the locks of the last one on that shard. */
  takenOver(shardId: ShardId): void {
    this.#kept?.shardIds.delete(shardId);
  }

  /** The round cannot commit any more, and keeps its locks. It has taken `tookMs` without its longest wait for a shard, and ends at `clockMs` of the shards. */
  keep(id: string, shardIds: Iterable<ShardId>, tookMs: number, clockMs: number): void {
    this.release();
    this.#kept = {
      id,
      shardIds: new Set(shardIds),
      renewal: new LockRenewal(this.#session, id, new RenewalPace()),
    };
    for (const shardId of this.#kept.shardIds) this.#kept.renewal.add(shardId, []);
    this.#lastRoundMs = tookMs;
    if (this.#number > sameTimeFrom) this.atMs ||= clockMs;
  }

  /** To be called after `keep` for a round with stubs. `isWhole`: it has locked all shards. */
  freezeTime(isWhole: boolean, clockMs: number): void {
    if (isWhole && !this.isTimeFrozen) this.atMs = clockMs;
    this.isTimeFrozen = isWhole;
  }

  waitedTooLong(): void {
    this.#patience *= 2;
  }

  /** Releases the locks that the last round still has. */
  release(): void {
    if (this.#kept !== null) abortOn(this.#session, this.#kept.shardIds, this.#kept.id, 0);
    this.#kept?.renewal.stop();
    this.#kept = null;
  }
}
