// Runs the attempts (attempts.ts) of one `Execution`, and checks each call within another command against the shard.

import { type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import type { Obstacle } from "./attempts.ts";
import { type MissingKey, refuseForKey } from "./missing-keys.ts";
import { foundCalls } from "./named-keys.ts";
import { keysTouched } from "./ownership.ts";
import { innerRefusalOf } from "./refusals.ts";

/** Attempts do not nest. */
export class AttemptRunner {
  readonly #context: DataContext;
  /** What has stopped the running attempt. */
  #obstacle: Obstacle | null = null;

  constructor(context: DataContext) {
    this.#context = context;
  }

  /** The running attempt has met an obstacle, so no further call runs. */
  get isStopped(): boolean {
    return this.#obstacle !== null;
  }

  /**
   * What `work` executes stops at the first call that has an obstacle, which is returned. All of it is rolled back unless `keeps` holds,
   * which by default is when there was none.
   */
  run(work: () => void, keeps?: (obstacle: Obstacle | null) => boolean): Obstacle | null {
    const { effects, feedWriter, innerCalls, keyspace } = this.#context;
    const { counters } = keyspace;
    const { hits, misses } = counters;
    const savepoint = keyspace.beginSavepoint();
    innerCalls.attemptBegan();
    let isKept = false;
    try {
      work();
      isKept = keeps?.(this.#obstacle) ?? this.#obstacle === null;
      return this.#obstacle;
    } finally {
      this.#obstacle = null;
      if (isKept || keyspace.savepoint === null) this.keep();
      else {
        innerCalls.attemptEnded(false);
        savepoint.rollBack();
        effects.dropStep();
        feedWriter.stepDropped();
        counters.hits = hits;
        counters.misses = misses;
      }
    }
  }

  /** Ends the running attempt, if there is one: its changes stay, and so do those of the rest of its work. */
  keep(): void {
    const { innerCalls, keyspace } = this.#context;
    if (keyspace.savepoint === null) return;
    innerCalls.attemptEnded(true);
    keyspace.savepoint.release();
  }

  /** Gives the running attempt an obstacle. Does nothing outside of one. */
  stop(obstacle: Obstacle): void {
    if (this.#context.keyspace.savepoint !== null) this.#obstacle ??= obstacle;
  }

  /** To be called before a key is read that the arguments do not name. Without `needsValue`, its type is enough. */
  reach(key: string, needsValue: boolean = true): void {
    const context = this.#context;
    if (!context.spansShards || this.#obstacle !== null) return;
    const name = needsValue && context.part?.stubTypeOf !== undefined ? "dump" : "type";
    const [call] = foundCalls(context.commands, [{ dbIndex: context.dbIndex, args: [name, key] }]);
    this.#obstacle = innerRefusalOf(context, call!, true);
  }

  /** To be called before each call within another command. Null if it may run. */
  obstacleTo(command: DataCommand, args: GivenArguments, isOfScript: boolean): Obstacle | null {
    const context = this.#context;
    const { savepoint, shard } = context.keyspace;
    if (savepoint !== null) savepoint.onlyReads = false;
    const obstacle =
      shard === null ? null : innerRefusalOf(context, { command, args: stringsOf(args) }, isOfScript);
    if (savepoint !== null)
      savepoint.onlyReads = command.flags.includes("readonly") && command.mayReplicate !== true;
    return obstacle;
  }

  /** Replies to a call within `outer` that has an obstacle. Returns as `DataContext.execute`. */
  refuse(obstacle: Obstacle, outer: Invocation): MissingKey | null {
    const { commands, keyspace, reply, spansShards } = this.#context;
    const missing = typeof obstacle === "object" ? obstacle : null;
    if (spansShards || (keyspace.savepoint !== null && missing?.reason === "locked")) {
      this.#obstacle = obstacle;
      reply.error(crossShardErrors.scriptNeedsShards);
      return null;
    }
    if (missing === null) reply.error(String(obstacle));
    else reply.error(refuseForKey(keyspace, missing, keysTouched(commands, outer.command, outer.args)));
    return missing;
  }
}
