// Drops a TEMPORARY index with its documents when it has not been used for its time. Only the leader decides that, so followers pass the
// queries of such an index to it, and a new leader starts the time again. With several shards no leader sees all uses, and nothing is dropped.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { CommandTable } from "../../engine/table.ts";
import { indexesOf } from "../../search/indexes.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { type LeadingMember, ownClientOf, writeAs } from "../../engine/requests/own-call.ts";
import { escapedBytes } from "../../base/byte-strings.ts";
import { describedName } from "../../search/index-names.ts";

export interface TemporaryIndexesOptions {
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly logger: Logger;
  readonly member: LeadingMember & Pick<ClusterMember, "raft" | "replica" | "wake">;
}

interface Idleness {
  /** `SearchIndex.activity` since `sinceMs`. */
  readonly activity: number;
  readonly term: number;
  sinceMs: number;
  /** Commands on the index that were admitted before `sinceMs` are in the log up to here; Infinity until the next check. */
  logIndex: number;
}

const checkMs = 250;
/** After a drop was refused, or while it is under way. */
const retryMs = 60_000;

/** One for each member. */
export class TemporaryIndexes {
  readonly #options: TemporaryIndexesOptions;
  readonly #idleness = new WeakMap<SearchIndex, Idleness>();
  #known: readonly SearchIndex[] = [];
  #temporary: readonly SearchIndex[] = [];
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(options: TemporaryIndexesOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** To be called when the indexes may have changed. */
  follow(all: readonly SearchIndex[]): void {
    if (all !== this.#known) this.#temporary = all.filter(({ schema }) => schema.idleSecondsMax !== null);
    this.#known = all;
    if (this.#temporary.length > 0 && !this.#isStopped)
      this.#timer ??= this.#options.clock.after(checkMs, this.#check);
  }

  readonly #check = (): void => {
    const { disposition, replica } = this.#options.member;
    const { keyspace } = replica.stateMachine;
    this.#timer = null;
    this.follow(indexesOf(keyspace).all);
    for (const index of this.#temporary)
      if (disposition === "serve" && isOnlyShard(keyspace.shard)) this.#checkOne(index);
      else this.#idleness.delete(index);
  };

  #checkOne(index: SearchIndex): void {
    const { clock, commands, logger, member } = this.#options;
    const { currentTerm: term, lastIndex } = member.raft;
    const { activity, name, schema } = index;
    const nowMs = clock.monotonicMs();
    const idle = this.#idleness.get(index);
    if (idle?.activity !== activity || idle.term !== term)
      return void this.#idleness.set(index, { activity, term, sinceMs: nowMs, logIndex: Infinity });
    idle.logIndex = Math.min(idle.logIndex, lastIndex);
    if (
      nowMs - idle.sinceMs < 1000 * schema.idleSecondsMax! ||
      member.replica.stateMachine.appliedIndex < idle.logIndex
    )
      return;
    idle.sinceMs = nowMs + retryMs;
    member.wake();
    writeAs(ownClientOf(member), commands, ["FT.DROPINDEX", name, "DD"], (error) => {
      if (error !== null)
        logger.warning(
          `Could not drop the temporary search index "${escapedBytes(describedName(name), 128)}", and will try again: ${error}`,
        );
    });
  }
}
