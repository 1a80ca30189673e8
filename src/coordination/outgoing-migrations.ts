// The outgoing slot migrations of this shard, while this node leads it. Each migration has a driver. Commands on a slot are held before it
// is fenced, so that no command is in progress at that moment.

import { assert } from "../base/assert.ts";
import { Backoff } from "../base/backoff.ts";
import { quoteArgument, quoted } from "../base/quoting.ts";
import { slotsOfCall } from "../engine/slots/ownership.ts";
import type { OutgoingMigration } from "../shard-state/migration.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { confirmState } from "../engine/requests/read-barrier.ts";
import { askAs, type LeadingMember, ownClientOf } from "../engine/requests/own-call.ts";
import type { Request } from "../engine/requests/request.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import { ConnectionPool } from "../calls/connection-pool.ts";
import { MigrationDriver, type MigrationWork, pauseMsAfter } from "./migration-driver.ts";
import { defaultMigrationLimits } from "./stepwise-copy.ts";
import type { ShardCalls } from "./shard-calls.ts";

export interface OutgoingMigrationsOptions extends Pick<
  ShardEnvironment,
  "clock" | "commands" | "logger" | "migrationLimits"
> {
  readonly calls: ShardCalls;
  readonly member: LeadingMember & Pick<ShardMember, "raft" | "replica">;
  /** A shard has what it needs for its first slots: users, functions and options. */
  readonly isInformed: (id: ShardId) => boolean;
  readonly lacksIndexChange: (id: ShardId) => boolean;
  /** Held commands may continue. */
  readonly slotsReopened: () => void;
}

/**
 * Each migration waits for the target's answer to a piece before it sends the next. So with a distant target, more are copied at the same
 * time, and the pieces of a stepwise one are larger. The pauses keep their share of the leader's time as it is.
 */
const copyingCounts = { min: 2, max: 16, msForOneMore: 4 } as const;
const pieceFactors = { min: 1, max: 4, msForOneMore: 15 } as const;
const lockPollMs = 2;
const changesMax = 5000;
const freeingDelayMsMax = 60_000;
const freeingPollMs = 200;

export class OutgoingMigrations {
  readonly #backoff = new Backoff("awaited");
  readonly #options: OutgoingMigrationsOptions;
  readonly #drivers = new Map<string, MigrationDriver>();
  readonly #pool = new ConnectionPool();
  /** Since the last time without a migration. */
  #hasWarned = false;
  /** Migrations whose slots are about to be fenced. */
  readonly #fencing = new Set<string>();
  /** Migrations whose slots' commands are held. */
  #held: ReadonlySet<string> = new Set();
  /** `outgoingRevision` at the last poll; -1 forces an update at the next poll. */
  #seenRevision = -1;
  /** The term in which this node leads and has applied all earlier entries; 0 while it does not. */
  #term = 0;
  #isConfirming = false;
  #pauseUntilMs = 0;
  /** The quickest answer of a target since the last time without a migration; null before the first. */
  #shortestAnswerMs: number | null = null;
  /** How often keys had been read or written when that pause began. */
  #keyUses = 0;
  /** A migration cannot begin, because its target lacks definitions. */
  #isWaiting = false;
  #isStopped = false;

  constructor(options: OutgoingMigrationsOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
    this.#pool.close();
  }

  /** To be called after entries have been applied, and periodically. Cheap while no slot is migrating. */
  tick(): void {
    const shard = this.#shard;
    if (shard === null || (shard.outgoingMigrations.size === 0 && this.#drivers.size === 0)) return;
    const { member } = this.#options;
    if (member.disposition !== "serve" || this.#isStopped) this.#dropAll();
    else if (this.#term !== member.raft.currentTerm) this.#confirm();
    if (this.#seenRevision !== shard.outgoingRevision || this.#isWaiting) {
      this.#isWaiting = false;
      this.#seenRevision = shard.outgoingRevision;
      if (this.#term !== 0) this.#chooseDrivers(shard);
      this.#updateHeldSlots(shard);
    }
    for (const driver of this.#drivers.values()) driver.go();
  }

  #chooseDrivers(shard: Shard): void {
    const { outgoingMigrations } = shard;
    for (const id of this.#drivers.keys()) if (!outgoingMigrations.has(id)) this.#drop(id);
    if (outgoingMigrations.size === 0) this.#pool.close();
    else if (!this.#hasWarned && shard.servesAllSlots) this.#warnOfPrefixes();
    this.#hasWarned = outgoingMigrations.size > 0;
    if (outgoingMigrations.size === 0) this.#shortestAnswerMs = null;
    const copyingMax = this.#forDelay(copyingCounts);
    let copying = 0;
    for (const { id, stage, target } of outgoingMigrations.values()) {
      // The takeover decides about these slots.
      if (stage === "fenced" && shard.lost.has(target)) {
        this.#drop(id);
        continue;
      }
      if (stage === "copying" && (this.#waitsForDefinitions(shard, target) || this.#waitsForLock(shard, id)))
        continue;
      // The other migrations wait: keys that are copied early would have to be copied again.
      if (stage === "copying" && ++copying > copyingMax) continue;
      if (!this.#drivers.has(id)) this.#newDriver(id);
    }
  }

  #forDelay({ max, min, msForOneMore }: typeof copyingCounts | typeof pieceFactors): number {
    return Math.min(max, min + Math.floor((this.#shortestAnswerMs ?? 0) / msForOneMore));
  }

  /** The cluster's only shard with slots is about to give some away. */
  #warnOfPrefixes(): void {
    const { logger, member } = this.#options;
    const { counters, pins } = member.replica.stateMachine.keyspace;
    for (const { prefix } of counters.prefixes.unpinned(pins))
      logger.warning(
        `Slots are leaving this shard, and scripts use keys of several slots with the prefix ${quoted(prefix)}. ` +
          `They may fail or become slow. To keep these keys on one shard: CLUSTER PINPREFIX ${quoteArgument(prefix)}`,
      );
  }

  #waitsForDefinitions({ table }: Shard, target: ShardId): boolean {
    if (table.ownsSlots(target) || this.#options.isInformed(target)) return false;
    this.#isWaiting = true;
    return true;
  }

  /** No key is copied for a migration that has begun under a lock of the whole shard: that may be for a change of the pins. */
  #waitsForLock({ transactions }: Shard, id: string): boolean {
    if (this.#drivers.has(id) || !transactions.locks.isWhole) return false;
    this.#isWaiting = true;
    return true;
  }

  /** A slot of the command that is held until another shard has decided who owns it; undefined if there is none. */
  heldSlotOf(request: Request): number | undefined {
    return this.#held.size === 0 ? undefined : this.#findHeldSlot(request);
  }

  get holdsSlots(): boolean {
    return this.#held.size > 0;
  }

  #findHeldSlot(request: Request): number | undefined {
    const shard = this.#shard;
    if (request.command.usedKeys?.(request.args).isWhole === true)
      return [...this.#held].map((id) => shard?.outgoingMigrations.get(id)?.slots[0]?.first)[0];
    const { pins } = this.#options.member.replica.stateMachine.keyspace;
    return slotsOfCall(this.#options.commands, request, pins).find((slot) =>
      this.#held.has(shard?.outgoingMigrationOf(slot)?.id ?? ""),
    );
  }

  get #shard(): Shard | null {
    return this.#options.member.replica.stateMachine.keyspace.shard;
  }

  #updateHeldSlots({ outgoingMigrations }: Shard): void {
    const held = new Set<string>();
    for (const { id, stage } of outgoingMigrations.values()) {
      if (stage !== "copying") this.#fencing.delete(id);
      if (stage === "fenced" || this.#fencing.has(id)) held.add(id);
    }
    const hasReleased = [...this.#held].some((id) => !held.has(id));
    this.#held = held;
    if (hasReleased) this.#options.slotsReopened();
  }

  /** A new leader may have yet to apply what its predecessor did and reported to the target. */
  #confirm(): void {
    if (this.#isConfirming) return;
    this.#dropAll();
    this.#seenRevision = -1;
    this.#isConfirming = true;
    const { member, commands } = this.#options;
    const { currentTerm } = member.raft;
    confirmState(member.replica, commands, (isConfirmed) => {
      this.#isConfirming = false;
      if (isConfirmed) this.#term = currentTerm;
      this.#seenRevision = -1;
      this.#options.clock.after(this.#backoff.pauseAfter(isConfirmed), () => this.tick());
    });
  }

  #dropAll(): void {
    if (this.#term === 0) return;
    this.#term = 0;
    this.#seenRevision = -1;
    for (const id of this.#drivers.keys()) this.#drop(id);
    this.#fencing.clear();
  }

  #drop(id: string): void {
    this.#drivers.get(id)?.close();
    this.#drivers.delete(id);
  }

  #newDriver(id: string): void {
    const { clock, member, commands, logger } = this.#options;
    const isCurrent = (): boolean => this.#drivers.get(id) === driver && !this.#isStopped;
    const later =
      <Args extends readonly unknown[]>(callback: (...args: Args) => void) =>
      (...args: Args): void => {
        if (isCurrent()) clock.endOfTurn(() => isCurrent() && callback(...args));
      };
    const driver = new MigrationDriver(id, {
      keyspace: () => member.replica.stateMachine.keyspace,
      changesMax,
      // A shard that owns slots has taken part in each change itself.
      lacksDefinitions: ({ target }) =>
        this.#options.lacksIndexChange(target) && !this.#shard!.table.ownsSlots(target),
      limits: this.#options.migrationLimits ?? defaultMigrationLimits,
      pieceFactor: () => this.#forDelay(pieceFactors),
      write: (args, done) => {
        logger.verbose(`Slots: ${args.slice(1, 3).join(" ")}`);
        askAs(ownClientOf(member), commands, { args, dbIndex: 0 }, (answer) => {
          // The log takes no entries now, because the disk is full or no majority answers.
          const pauseMs = this.#backoff.pauseAfter(answer.kind !== "error");
          if (pauseMs > 0) clock.after(pauseMs, later(done));
          else later(done)();
        });
      },
      cancelled: ({ message }) => logger.warning(`Cancelling the slot migration ${id}: ${message}`),
      tell: (outgoing, args, done) => this.#tell(outgoing, args, later(done)),
      holdSlots: (outgoing, done) => {
        this.#fencing.add(outgoing.id);
        const shard = this.#shard;
        if (shard !== null) this.#updateHeldSlots(shard);
        const whenUnlocked = (): void => {
          if (this.#shard?.hasLocksIn(outgoing.slots) === true) clock.after(lockPollMs, later(whenUnlocked));
          else done();
        };
        confirmState(member.replica, commands, later(whenUnlocked));
      },
      awaitTurn: (work, callback) => {
        const sinceMs = clock.monotonicMs();
        const attempt = (): void => {
          const waitMs = this.#waitMs(work, sinceMs);
          if (waitMs > 0) return void clock.after(waitMs, later(attempt));
          const begunMs = clock.monotonicMs();
          callback();
          this.#pauseAfter(work, begunMs);
        };
        attempt();
      },
      after: (delayMs, callback) => {
        if (delayMs === 0) later(callback)();
        else clock.after(delayMs, later(callback));
      },
    });
    this.#drivers.set(id, driver);
  }

  #pauseAfter(work: MigrationWork, begunMs: number): void {
    const { clock, member } = this.#options;
    const { counters, revision } = member.replica.stateMachine.keyspace;
    const keyUses = revision + counters.hits + counters.misses;
    const nowMs = clock.monotonicMs();
    this.#pauseUntilMs = nowMs + pauseMsAfter(work, nowMs - begunMs, keyUses !== this.#keyUses);
    this.#keyUses = keyUses;
  }

  /** How much longer background work has to wait that has been ready since `sinceMs`. */
  #waitMs(work: MigrationWork, sinceMs: number): number {
    const nowMs = this.#options.clock.monotonicMs();
    // Copying has priority over freeing, unless it is blocked.
    if (work === "freeing" && nowMs - sinceMs < freeingDelayMsMax && this.#isCopying()) return freeingPollMs;
    return this.#pauseUntilMs - nowMs;
  }

  /** A migration whose target has yet to free keys of the same slots does not count: the two shards would wait for each other. */
  #isCopying(): boolean {
    const outgoingMigrations = this.#shard?.outgoingMigrations;
    for (const [id, { isHeldUp }] of this.#drivers)
      if (!isHeldUp && outgoingMigrations?.get(id)?.stage === "copying") return true;
    return false;
  }

  #tell(
    { stage, target }: OutgoingMigration,
    args: readonly string[],
    done: (answer: string | null) => void,
  ): void {
    const shard = this.#shard;
    assert(shard !== null, "one of several shards");
    // The target has left the cluster after deciding all its migrations, or is lost.
    if (shard.departed.has(target) || shard.lost.has(target)) return done("gone 0 ");
    const isUrgent = stage === "fenced";
    const { calls, clock } = this.#options;
    const sentMs = clock.monotonicMs();
    calls.relay({ shardId: target, args, isUrgent, pool: this.#pool }, (answer) => {
      // More migrations may begin.
      if (this.#shortestAnswerMs === null) this.#seenRevision = -1;
      if (answer !== null)
        this.#shortestAnswerMs = Math.min(this.#shortestAnswerMs ?? Infinity, clock.monotonicMs() - sentMs);
      done(answer?.kind === "bulk" ? answer.text : null);
    });
  }
}
