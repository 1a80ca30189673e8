// What a round has used after its first guess may not be needed at all, so it must never make the transaction fail. The next round gets as
// much of it as it can have without an error: no more keys than the limit allows, few bytes of values, and nothing from a shard that has
// refused. What is left out and needed after all is certain one round later. From feature level 17 on.

import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { Needs } from "../../shard-entries/cross-shard/messages.ts";
import { transactionKeysMax } from "../../shard-entries/cross-shard/plan.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { Session } from "./session.ts";

/** A shard sends so many bytes of guessed values at first. That grows while they are needed, up to `allBytesMax` for all shards together. */
const firstBytesMax = 256 * 1024;
const growth = 8;
const allBytesMax = 8 * 1024 * 1024;

/** For the rounds of one transaction. */
export class Guesses {
  /** The shards whose guessed keys are left out until a round has run. While there is one, so are guessed commands on all keys. */
  readonly #refusing = new Set<ShardId>();
  /** Of the last selection: the shards with keys that are certain, and with keys that are guessed. */
  #certainShards = new Set<ShardId>();
  #guessedShards = new Set<ShardId>();
  #isWholeCertain = false;
  #guessesAllKeys = false;
  #bytesMax = firstBytesMax;

  /** The part of `needs` that the next round gets beside its `declared` keys. */
  select(session: Session, needs: Needs, declared: readonly NamedKey[]): Needs {
    const { details } = needs;
    if (details == null) return needs;
    const { shardOf } = session.layout();
    const certain = needs.keys.slice(0, needs.certainCount);
    this.#certainShards = new Set([...declared, ...certain].map(shardOf));
    this.#isWholeCertain = details.isWholeCertain;
    const silent = [...session.silentShards].filter((shardId) => this.isGuessed(shardId));
    // "" stands for the slots without an owner.
    const avoided = new Set(["", ...silent, ...this.#refusing]);
    const guessed = needs.keys
      .slice(certain.length)
      .filter((key) => !avoided.has(shardOf(key)))
      .slice(0, Math.max(0, transactionKeysMax - declared.length - certain.length));
    this.#guessedShards = new Set(guessed.map(shardOf));
    const mayGuessAllKeys = silent.length + this.#refusing.size === 0;
    const isWhole = mayGuessAllKeys ? needs.isWhole : details.isWholeCertain;
    const listings = mayGuessAllKeys ? needs.listings : needs.listings.slice(0, details.certainListingCount);
    this.#guessesAllKeys =
      isWhole !== details.isWholeCertain || listings.length > details.certainListingCount;
    return { ...needs, keys: [...certain, ...guessed], isWhole, listings };
  }

  /** Whether nothing certain needs the shard. */
  isGuessed(shardId: ShardId): boolean {
    return !this.#isWholeCertain && !this.#certainShards.has(shardId);
  }

  /** The round cannot run because of that shard, or of all shards for "". True if a guess may be the cause; the next selection is without it. */
  retract(shardId: ShardId): boolean {
    if (!this.#guessesAllKeys && !this.#guessedShards.has(shardId)) return false;
    this.#refusing.add(shardId);
    return true;
  }

  /** A round has run, and has lacked something. `wantsMoreValues`: that includes guessed values which did not fit. */
  ran(wantsMoreValues: boolean): void {
    this.#refusing.clear();
    if (wantsMoreValues) this.#bytesMax = Math.min(this.#bytesMax * growth, allBytesMax);
  }

  /** For each of so many shards that send values. */
  bytesMaxFor(shardCount: number): number {
    return Math.min(this.#bytesMax, Math.floor(allBytesMax / shardCount));
  }
}
