// Runs the attempts of one `Execution`: the operations that have a savepoint. One is rolled back if it exceeds a limit (limits/room.ts), or if it
// reaches a key that it cannot use on this shard (attempts.ts). Each call within another command is checked against the shard here.

import { type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import type { Obstacle } from "./attempts.ts";
import { type MissingKey, refuseForKey } from "./missing-keys.ts";
import { foundCalls } from "./named-keys.ts";
import { keysTouched } from "./ownership.ts";
import { innerRefusalOf } from "./refusals.ts";

/** For `AttemptRunner.run`. */
export interface AttemptOptions {
  readonly isForKeys?: boolean;
  readonly keeps?: (obstacle: Obstacle | null) => boolean;
}

const forKeys: AttemptOptions = { isForKeys: true };
const forLimits: AttemptOptions = { isForKeys: false };

/** Attempts do not nest. */
export class AttemptRunner {
  /** The running attempt stops at a key that it cannot use, and can be run again with that. */
  isForKeys = false;
  /** The running attempt stops at any limit: it is logged at feature level 20 or above, and not decided already. */
  isLimited = false;
  readonly #context: DataContext;
  readonly #memory: MemoryBudget;
  /** What has stopped the running attempt. */
  #obstacle: Obstacle | null = null;
  /** The error of the limit that has stopped the last attempt; null if none has. */
  #limitError: string | null = null;

  constructor(context: DataContext, memory: MemoryBudget) {
    this.#context = context;
    this.#memory = memory;
  }

  /** The running attempt has met an obstacle, so no further call runs. */
  get isStopped(): boolean {
    return this.#obstacle !== null;
  }

  /** Whether a command that begins now, and runs others, needs an attempt because of the limits. */
  get needsLimits(): boolean {
    const { isLogged, keyspace, room } = this.#context;
    return isLogged && keyspace.savepoint === null && keyspace.rules.undoesOperations && room.isLimited;
  }

  /**
   * What `work` executes stops at the first call that has an obstacle, which is returned. All of it is rolled back unless `keeps` holds,
   * which by default is when there was none.
   */
  run(work: () => void, { isForKeys = true, keeps }: AttemptOptions = {}): Obstacle | null {
    const { innerCalls, keyspace } = this.#context;
    const { counters } = keyspace;
    const { hits, misses } = counters;
    this.isForKeys = isForKeys;
    this.isLimited = this.needsLimits;
    this.#limitError = null;
    keyspace.beginSavepoint(this.#memory);
    innerCalls.attemptBegan();
    let isKept = false;
    try {
      work();
      this.checkEnd();
      isKept = keeps?.(this.#obstacle) ?? this.#obstacle === null;
      return this.#obstacle;
    } finally {
      this.#obstacle = null;
      if (isKept || keyspace.savepoint === null) this.keep();
      else {
        this.#rollBack();
        counters.hits = hits;
        counters.misses = misses;
      }
    }
  }

  /** As `run` for a command that is within no other. What it has written to its reply is taken back with its changes. */
  runCommand(work: () => void, isForKeys: boolean): Obstacle | null {
    const { reply } = this.#context;
    const { errorCount, sizeBytes = 0 } = reply;
    const obstacle = this.run(work, isForKeys ? forKeys : forLimits);
    if (obstacle !== null) reply.truncate?.(sizeBytes, errorCount);
    return obstacle;
  }

  /** Stops the running attempt if the data that it has added so far could not stay. */
  checkEnd(): void {
    if (!this.isLimited || this.#obstacle !== null) return;
    const { part, room } = this.#context;
    this.stopAtLimit(room.refusalAtEnd(part?.foreignBytes?.() ?? 0));
  }

  /** Ends the running attempt, if there is one: its changes stay, and so do those of the rest of its work. */
  keep(): void {
    const { innerCalls, keyspace, room } = this.#context;
    if (keyspace.savepoint === null) return;
    this.isForKeys = this.isLimited = false;
    innerCalls.attemptEnded(true);
    keyspace.savepoint.release();
    room.savepointEnded(true);
  }

  #rollBack(): void {
    const { effects, feedWriter, innerCalls, keyspace, room } = this.#context;
    if (this.isLimited) feedWriter.dropCommand();
    this.isForKeys = this.isLimited = false;
    innerCalls.attemptEnded(false);
    keyspace.savepoint!.rollBack();
    effects.dropStep();
    feedWriter.stepDropped();
    if (this.#context.isLogged) room.savepointEnded(false);
  }

  /** Gives the running attempt an obstacle. Does nothing unless it `isForKeys`. */
  stop(obstacle: Obstacle): void {
    if (this.isForKeys) this.#obstacle ??= obstacle;
  }

  /** The same for the error of a limit that Redis does not have, or null for none. Does nothing unless the attempt `isLimited`. */
  stopAtLimit(error: string | null): void {
    if (error !== null && this.isLimited && this.#obstacle === null)
      this.#obstacle = this.#limitError = error;
  }

  /** Replies to a command with such an error, which also stops the attempt that it is in. */
  refuseCall(error: string, reply: Pick<Reply, "error"> = this.#context.reply): void {
    this.stopAtLimit(error);
    reply.error(error);
  }

  /** Charges bytes of the operation's reply. False if they do not fit, which stops the attempt. */
  readonly admitsReply = (bytes: number): boolean => {
    if (this.isLimited) this.stopAtLimit(this.#context.room.addReply(bytes));
    return this.#obstacle === null;
  };

  /** Whether a limit was the obstacle of the last attempt. */
  isLimit(obstacle: Obstacle | null): obstacle is string {
    return obstacle !== null && obstacle === this.#limitError;
  }

  /** That obstacle as a transaction has it: after EXECABORT if it is a limit. */
  ofTransaction<Given extends Obstacle | null>(obstacle: Given): Given | string {
    return this.isLimit(obstacle) ? errorFor.transactionDiscarded(obstacle) : obstacle;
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
    if (context.keyspace.shard === null) return null;
    return innerRefusalOf(context, { command, args: stringsOf(args) }, isOfScript);
  }

  /** Replies to a call within `outer` that has an obstacle. Returns as `DataContext.execute`. */
  refuse(obstacle: Obstacle, outer: Invocation): MissingKey | null {
    const { commands, keyspace, reply, spansShards } = this.#context;
    const missing = typeof obstacle === "object" ? obstacle : null;
    if (spansShards || (this.isForKeys && missing?.reason === "locked")) {
      this.#obstacle = obstacle;
      reply.error(crossShardErrors.scriptNeedsShards);
      return null;
    }
    if (missing === null) reply.error(String(obstacle));
    else reply.error(refuseForKey(keyspace, missing, keysTouched(commands, outer.command, outer.args)));
    return missing;
  }
}
