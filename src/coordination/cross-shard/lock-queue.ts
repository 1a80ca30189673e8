// A leader holds a command back, before it enters the log or is read, while a cross-shard transaction has locked its keys or is about to.
// When locks are released, the ordinary commands go first, and then the PREPAREs in the order of their arrival. A PREPARE also waits for
// ordinary commands that wait for its keys, so neither kind starves the other. Commands wait here only for this shard's locks.
// A later round of a transaction passes all that wait, because they may wait for its locks (rounds.ts).
// A PREPARE does not wait for an abandoned lock, whose home may be down: its transaction would keep its locks on other shards meanwhile.

import { awaitsLocks, type CallFootprint, footprintOf, lockedNamesOf } from "../../engine/slots/footprint.ts";
import { keysTakenByCall } from "../../engine/slots/reserved-keys.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { renewCommand } from "../../shard-entries/cross-shard/decisions.ts";
import { prepareCommand } from "../../shard-entries/cross-shard/prepare.ts";
import { type Footprint, LockSet } from "../../shard-state/lock-set.ts";
import type { Request, Requester } from "../../engine/requests/request.ts";
import { roundOf, type Transactions } from "../../shard-state/transactions.ts";
import type { ShardEnvironment } from "../member.ts";
import type { LockWaits } from "./status.ts";
import { withLinkedKeys } from "../../engine/slots/linked-keys.ts";
import { CorruptValueError, orCorrupt } from "../../base/corrupt-value.ts";
import { PipelineLocks } from "./pipeline-locks.ts";
import { rulesOfAllShards } from "./session.ts";

export interface LockQueueOptions extends Pick<ShardEnvironment, "clock" | "commands" | "config"> {
  readonly keyspace: () => Keyspace;
  /** Offers all commands that are held again, before it returns. */
  readonly offerHeld: () => void;
}

interface WaitingPrepare {
  readonly footprint: Footprint;
  /** It has been offered since the last release, so its sender still wants it. */
  isOffered: boolean;
}

/** Held commands are offered at this interval even if no lock was released, because some may have been abandoned. */
const offerIntervalMs = 50;

export class LockQueue {
  readonly waits: LockWaits = { count: 0, totalMs: 0 };
  readonly #options: LockQueueOptions;
  /** PREPAREs on their way through the log. */
  readonly #proposed = new Map<Request, Footprint>();
  readonly #proposedKeys = new LockSet();
  readonly #pipelineLocks = new PipelineLocks();
  /** By id, oldest first. */
  readonly #waiting = new Map<string, WaitingPrepare>();
  /** The keys of the ordinary commands that are held, and can expect their locks soon. */
  #wanted = new LockSet();
  /** The senders of those commands. */
  readonly #waitingClients = new Set<Requester>();
  #hasHeldCommands = false;
  #isOthersTurn = false;
  #seenRevision = 0;
  #offeredMs = 0;
  /** When locks were last taken or released while a command was held. */
  #changedMs = -Infinity;
  /** Until when `waits` includes the time of the held commands; null while none is held. */
  #countedMs: number | null = null;

  constructor(options: LockQueueOptions) {
    this.#options = options;
  }

  /** Some transaction is prepared, or its PREPARE is on its way through the log. */
  get hasLocks(): boolean {
    return (this.#transactions?.prepared.size ?? 0) + this.#proposed.size > 0;
  }

  /** Commands wait only for transactions that are under way. */
  get isAdvancing(): boolean {
    const { clock, config } = this.#options;
    const transactions = this.#transactions;
    if (transactions === undefined || !transactions.abandonedLocks.isEmpty) return false;
    return (
      transactions.prepared.size > 0 || clock.monotonicMs() - this.#changedMs < config.get("election-timeout")
    );
  }

  /** Whether the request has to wait. If not, it is submitted or refused in the same turn. */
  holds(request: Request): boolean {
    const transactions = this.#transactions;
    if (transactions === undefined) return false;
    const isPrepare = request.command === prepareCommand;
    return (isPrepare ? !this.refuses(request) : this.hasLocks) && this.#waitsForLocks(transactions, request);
  }

  #waitsForLocks(transactions: Transactions, request: Request): boolean {
    const isPrepare = request.command === prepareCommand;
    this.#dropAnswered();
    if (request.command === renewCommand) return this.#holdsRenewal(request);
    const footprint = this.#awaitedBy(transactions, request);
    const parts = footprint.reach === null ? [footprint] : [footprint, footprint.reach];
    const isLocked =
      awaitsLocks(transactions, footprint) || parts.some((part) => this.#proposedKeys.overlaps(part));
    if (isPrepare) return this.#holdsPrepare(request, footprint, isLocked);
    if (!isLocked && !this.#givesWay(transactions, request)) return false;
    // A command that waits for an abandoned lock or a reservation must not keep PREPAREs from its keys.
    if (isLocked && !transactions.abandonedLocks.overlaps(footprint)) {
      for (const part of parts) this.#wanted.add(part);
      transactions.waitingCount = this.#waitingClients.add(request.requester).size;
    }
    this.#hasHeldCommands = true;
    this.#countWait();
    return true;
  }

  /** Whether a PREPARE needs a key whose lock is no longer renewed. */
  refuses(prepare: Request): boolean {
    const locks = this.#transactions?.abandonedLocks;
    return locks?.isEmpty === false && locks.overlaps(this.#footprintOf(prepare));
  }

  /** To be called after entries have been applied, and periodically. */
  tick(): void {
    if (this.#countedMs === null || this.#isOthersTurn) return;
    const { clock, offerHeld } = this.#options;
    const revision = this.#transactions?.revision ?? 0;
    const nowMs = clock.monotonicMs();
    this.waits.totalMs += nowMs - this.#countedMs;
    this.#countedMs = nowMs;
    const isChanged = this.#dropAnswered() || revision !== this.#seenRevision;
    if (!isChanged && nowMs - this.#offeredMs < offerIntervalMs) return;
    if (revision !== this.#seenRevision) this.#changedMs = nowMs;
    this.#seenRevision = revision;
    this.#offeredMs = nowMs;
    if (this.#hasHeldCommands) {
      this.#hasHeldCommands = false;
      this.#wanted = new LockSet();
      this.#waitingClients.clear();
      if (this.#transactions !== undefined) this.#transactions.waitingCount = 0;
      this.#isOthersTurn = true;
      offerHeld();
      this.#isOthersTurn = false;
    }
    while (this.#waiting.size > 0 && this.#offerPrepares());
    if (this.#waiting.size === 0 && !this.#hasHeldCommands) this.#countedMs = null;
  }

  get #transactions(): Transactions | undefined {
    return this.#options.keyspace().shard?.transactions;
  }

  #footprintOf(request: Request): CallFootprint {
    return footprintOf(this.#options.keyspace(), this.#options.commands, request);
  }

  /** The locks that the request waits for. Only the node of a client that sees one server sends a script again that has met a lock. */
  #awaitedBy(transactions: Transactions, request: Request): CallFootprint {
    const footprint = this.#footprintOf(request);
    const passes =
      footprint.reach?.isWhole === true &&
      request.caller.seesOneServer === true &&
      rulesOfAllShards(this.#options).triesPipelines &&
      this.#pipelineLocks.mayPass(footprint.keys, transactions, this.#proposed);
    return passes ? { ...footprint, reach: null } : footprint;
  }

  /** Whether the request may take an element that is reserved for a blocked client. */
  #givesWay({ reserved }: Transactions, request: Request): boolean {
    if (reserved.isEmpty || !request.isWrite) return false;
    return reserved.overlaps(
      keysTakenByCall(this.#options.commands, request, request.caller.seesOneServer === true),
    );
  }

  #countWait(): void {
    this.waits.count++;
    this.#countedMs ??= this.#options.clock.monotonicMs();
  }

  /** True if some requests were abandoned, for which others may have waited. */
  #offerPrepares(): boolean {
    for (const waiting of this.#waiting.values()) waiting.isOffered = false;
    this.#options.offerHeld();
    const { size } = this.#waiting;
    for (const [id, { isOffered }] of this.#waiting) if (!isOffered) this.#waiting.delete(id);
    return this.#waiting.size < size;
  }

  /** A renewal waits while its PREPARE, or one that it waits for, is in the log. A coordinator thus gives up a shard that cannot commit. */
  #holdsRenewal({ args }: Request): boolean {
    const id = args.at(-1)!;
    const waiting = this.#waiting.get(id);
    const awaitsLog =
      waiting === undefined
        ? this.#proposed.keys().some((prepare) => prepare.args.at(-1) === id)
        : this.#proposedKeys.overlaps(waiting.footprint);
    if (!awaitsLog) return false;
    this.#hasHeldCommands = true;
    this.#countedMs ??= this.#options.clock.monotonicMs();
    return true;
  }

  #holdsPrepare(request: Request, footprint: Footprint, isLocked: boolean): boolean {
    const id = request.args.at(-1)!;
    const { keys, isWhole } = prepareCommand.usedKeys!(request.args);
    const keyspace = this.#options.keyspace();
    const linked = orCorrupt(() => withLinkedKeys(keyspace, keys));
    const taken = {
      keys: lockedNamesOf(keyspace.pins, linked instanceof CorruptValueError ? keys : linked),
      isWhole,
    };
    const isFirstRound = (roundOf(id)?.number ?? 0) === 0;
    const isBehind = (): boolean => this.#wanted.overlaps(taken) || this.#isBehind(id, footprint);
    if (isLocked || this.#isOthersTurn || (isFirstRound && isBehind())) {
      if (!this.#waiting.has(id)) this.#countWait();
      this.#waiting.set(id, { footprint, isOffered: true });
      return true;
    }
    this.#waiting.delete(id);
    this.#proposed.set(request, taken);
    this.#proposedKeys.add(taken);
    return false;
  }

  /** Whether a PREPARE that came earlier waits for one of the keys. */
  #isBehind(id: string, footprint: Footprint): boolean {
    if (this.#waiting.size === 0) return false;
    const keys = new LockSet();
    keys.add(footprint);
    for (const [earlierId, earlier] of this.#waiting) {
      if (earlierId === id) return false;
      if (keys.overlaps(earlier.footprint)) return true;
    }
    return false;
  }

  /** Forgets the PREPAREs that were applied, refused or taken back: a requester has one request at a time. True if there were any. */
  #dropAnswered(): boolean {
    const { size } = this.#proposed;
    for (const [request, footprint] of this.#proposed) {
      if (request.requester.open.hasBatched) continue;
      this.#proposed.delete(request);
      this.#proposedKeys.delete(footprint);
    }
    return this.#proposed.size < size;
  }
}
