// How data commands run on a keyspace: one after the other, each seeing the time, the chance and the caller that its log entry
// gives it, and what follows from each at once: who waits for a key that it changed is served before the next one runs. The
// same entries in the same order do the same on every replica. Commands may run others (transactions, scripts).

import { assert } from "../base/assert.ts";
import { type Budget, BudgetError } from "../base/budget.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { LogLevel } from "../base/logger.ts";
import { SeededRandom } from "../base/random.ts";
import type { ValueBytes } from "../base/value-bytes.ts";
import { someCollectionsAreLarge } from "../values/collections/text-limits.ts";
import type { Database } from "../keyspace/database.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { isOutOfMemory } from "../keyspace/memory-limit.ts";
import { RemovedKeys } from "../keyspace/removed-keys.ts";
import {
  argsForTheRest,
  type Caller,
  type Claim,
  countedIdsFrom,
  type Wait,
  Waiter,
} from "../keyspace/waiters.ts";
import { errors } from "../resp/errors.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";
import { noReply } from "../resp/no-reply.ts";
import type { Reply } from "../resp/reply.ts";
import { refusalOfCalls } from "./call-refusal.ts";
import {
  type CallReport,
  type DeniedCall,
  type ReportedCall,
  reportDenial,
  reportMessage,
} from "./call-report.ts";
import { type Call, nobody, type ReadOptions } from "./call.ts";
import { hasRoomForArguments } from "./collection-room.ts";
import type { DataCommand } from "./command.ts";
import type { DataContext } from "./context.ts";
import { CommandBudgets, refusalFor } from "./costs/command-budget.ts";
import { isLocked } from "./cross-shard/footprint.ts";
import type { PartScope } from "./cross-shard/part-scope.ts";
import { EffectRecorder } from "./effects/recorder.ts";
import { type ExecutionEvents, noEvents, type ScriptStops } from "./execution-events.ts";
import { FeedWriter } from "./feeds/writer.ts";
import { unheardCalls } from "./inner-calls.ts";
import { keysOf } from "./keys-of.ts";
import { MemoryGuard, needsMemory } from "./memory-guard.ts";
import { refusalOfAllKeys } from "./scripting/all-keys.ts";
import { runWatched } from "./shard-entries/departure-watcher.ts";
import { refusalByShard, refusalOfInnerCall } from "./shard-entries/ownership.ts";
import { denialOfWaiter } from "./waiting/denial.ts";
import { isWokenBy, mayHaveNews } from "./waiting/news.ts";
import { commandsPerEntryMax } from "./waiting/waiter-ids.ts";
import type { CommandTable } from "./table.ts";
import { refusalOfWork } from "./costs/limit.ts";
import { levelOfAllShards } from "../shard-state/remote-levels.ts";

const ownLink = {};

/** One object for all commands, filled anew for each. Its random numbers are seeded only when a command asks for them. */
export class Execution implements DataContext {
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
  readonly effects: EffectRecorder;
  readonly feedWriter: FeedWriter;
  reply: Reply = noReply;
  db: Database;
  dbIndex = 0;
  nowMs = 0;
  caller: Caller = nobody;
  value: ValueBytes | null = null;
  readonly #events: ExecutionEvents;
  readonly #memory: MemoryGuard;
  readonly #budgets: CommandBudgets;
  /** The running command is logged, and there is a memory limit. */
  #isLimited = false;
  #index = 0;
  /** Place of the running command among those of its entry, from 1. Reads must not move it: only one node runs them. */
  #ordinal = 0;
  #reads = 0;
  /** The running command is a read. */
  #isRead = false;
  /** Whose it is then. */
  #reader = "";
  #seeded = false;
  readonly #random = new SeededRandom(0);
  /** How many commands run within others. */
  #depth = 0;
  /** The innermost that runs is a script or a function. */
  #isScript = false;
  /** It was called by one. */
  #isOfScript = false;
  innerCalls = unheardCalls;
  /** The one that is tried again. */
  #retried: Waiter | null = null;
  /** The waiter that the running command has become, or still is; 0 while it is none. */
  #waiterId = 0;
  /** The running command brings the data of another server. */
  #isFollowing = false;
  /** As the leader has logged it with the running command: from feature level 9 on, that is all that `noMemory` means in the log. */
  #someDatabaseIsFull = false;
  /** The running command, if it runs others and its reply is heard. */
  #reported: ReportedCall | null = null;
  /** Its report, if that is to have the keys that are read. */
  #readsReport: CallReport | null = null;
  /** A client gets the reply of the running command through this node. */
  #isHeard = false;
  part: PartScope | null = null;
  /** The running command, not counting those within it. */
  #call: Call | null = null;
  /** It is one of a pipeline's part. */
  #isSeparate = false;

  constructor(keyspace: Keyspace, commands: CommandTable, events: ExecutionEvents = noEvents) {
    this.keyspace = keyspace;
    this.commands = commands;
    this.#events = events;
    this.effects = new EffectRecorder(keyspace, commands);
    this.#memory = new MemoryGuard(keyspace);
    this.#budgets = new CommandBudgets(keyspace);
    this.db = keyspace.db(0);
    this.feedWriter = new FeedWriter(keyspace, commands, (args) => this.#performForFeed(args));
    this.effects.consumers.push(this.feedWriter);
  }

  get random(): SeededRandom {
    if (!this.#seeded) {
      // Reads have the negative seeds.
      if (this.#isRead) this.#random.reseed(-this.#index, this.#reads);
      else if (this.keyspace.rules.countsWaiters) this.#random.reseed(this.#index, this.#ordinal);
      else this.#random.reseed(this.#packedPosition);
      this.#seeded = true;
    }
    return this.#random;
  }

  /** Starts the entry at `index`: moves the clock, ends what it ends, and drops who has waited since an earlier term. */
  beginEntry(index: number, stampMs: number, term: number): void {
    const { waiters } = this.keyspace;
    this.#index = index;
    this.#ordinal = 0;
    this.effects.beginStep();
    this.keyspace.beginEntry(stampMs);
    if (this.feedWriter.isOn) this.feedWriter.write(null);
    if (this.effects.isOn) this.effects.endStep();
    if (term !== waiters.term) {
      waiters.term = term;
      for (const waiter of [...waiters.shared()]) this.#drop(waiter);
    }
    if (waiters.count === 0) return;
    const { clockMs } = this.keyspace;
    for (let due = waiters.dueBy(clockMs); due !== undefined; due = waiters.dueBy(clockMs)) {
      if (due.claim !== null && due.claim.atMs <= due.wait.deadlineMs) {
        waiters.setClaim(due, { ...due.claim, atMs: Infinity });
        this.#retry(due);
      } else if (!this.end(due.id, (reply) => reply.nilArray())) waiters.forgetShadowed();
    }
    // Keys that have expired.
    if (waiters.hasReady) this.#serve();
  }

  /** The entry begun last sets the cluster's feature level. */
  setLevel(level: number): void {
    const { keyspace } = this;
    const startsCounting = !keyspace.rules.countsWaiters && rulesAt(level).countsWaiters;
    keyspace.level = level;
    if (!startsCounting) return;
    // In a log of more than 2^32 entries the old ids are not below the new ones. Their clients ask again.
    for (const waiter of [...keyspace.waiters.shared()]) if (waiter.id > countedIdsFrom) this.#drop(waiter);
    keyspace.waiters.forgetShadowed();
  }

  /** Runs one command of the entry begun last. Returns 0, or its number as a waiter when its answer is yet to come. */
  run(call: Call, reply: Reply): number {
    this.#beginCommand(call, reply);
    const refusal = this.#isBarred(call.command)
      ? errors.following
      : (this.#shardRefusal(call) ?? this.#lockRefusal(call) ?? refusalOfWork(this, call));
    if (refusal !== null) reply.error(refusal);
    else if (this.keyspace.limits.memoryBytes === 0) this.#perform(call.command, call.args);
    else this.#performWithinLimit(call);
    if (this.effects.isOn) this.effects.endStep();
    const report = this.#readsReport;
    this.#endReport();
    const waiterId = this.#waiterId;
    if (!this.keyspace.waiters.hasReady) return waiterId;
    this.#serve();
    report?.checkReads(this.keyspace);
    return waiterId;
  }

  /**
   * Runs a command that another server has logged at a time that is not known. The clock stands still meanwhile, so that keys and
   * fields end by that server's commands alone; what counts from now does so from `nowMs`.
   */
  replay(call: Call, nowMs: number, reply: Reply): void {
    this.#beginCommand(call, reply);
    this.keyspace.beginRead(nowMs);
    this.nowMs = nowMs;
    this.#isFollowing = true;
    this.#perform(call.command, call.args);
    if (this.effects.isOn) this.effects.endStep();
    // It did not wait there.
    if (this.#waiterId !== 0) this.end(this.#waiterId, null);
  }

  /**
   * Runs a read on the state as it is; `nowMs` is the wall clock, used for remaining times only. Returns as `run`: who waits
   * is tried again on this node only.
   */
  read(call: Call, reply: Reply, { nowMs, noTouch = false, user = "" }: ReadOptions): number {
    this.keyspace.beginRead(nowMs, noTouch);
    this.#reads++;
    this.#isRead = true;
    this.#begin(call, reply);
    this.#reader = user;
    this.nowMs = Math.max(nowMs, this.keyspace.clockMs);
    const refusal = this.#shardRefusal(call) ?? refusalOfWork(this, call);
    if (refusal !== null) reply.error(refusal);
    else {
      if (this.#readsReport !== null) this.#trackKeys(call.command, call.args);
      try {
        call.command.run(this, call.args);
      } catch (error) {
        reply.error(refusalFor(error));
      }
    }
    this.#endReport();
    return this.#waiterId;
  }

  // ── What commands see ───────────────────────────────────────────────────────────────────────────────────────────

  get budget(): Budget {
    return this.#budgets.current(!this.#isRead);
  }

  get mayWait(): boolean {
    return this.#depth === 0;
  }

  get isForScript(): boolean {
    return this.#isOfScript && this.caller.mayRunLong;
  }

  get isImported(): boolean {
    return this.#isFollowing;
  }

  get isRetried(): boolean {
    return this.#retried !== null;
  }

  get isLogged(): boolean {
    return !this.#isRead;
  }

  get user(): string {
    return this.caller.user || (this.#isRead ? this.#reader : "");
  }

  monotonicMs(): number {
    return this.#events.monotonicMs?.() ?? 0;
  }

  get stoppedScripts(): ScriptStops {
    return this.#events.stoppedScripts;
  }

  get isTracked(): boolean {
    return this.#readsReport !== null;
  }

  tracked(key: string): void {
    this.#readsReport?.noteRead(this.keyspace, this.dbIndex, key);
  }

  denied(call: DeniedCall): void {
    const heard = this.#reported ?? (this.#isHeard ? this.#call : null);
    if (heard !== null) reportDenial(heard, call);
  }

  execute(command: DataCommand, args: readonly string[], dbIndex: number, reply: Reply): void {
    const outerReply = this.reply;
    const outerDbIndex = this.dbIndex;
    const outerIsScript = this.#isScript;
    const outerIsOfScript = this.#isOfScript;
    const { errorCount } = reply;
    this.#select(dbIndex, reply);
    this.keyspace.observer?.commandBegins(command, null);
    this.#events.progressed();
    this.innerCalls.began(command, args, dbIndex, outerIsScript);
    if (this.#readsReport !== null) this.#trackKeys(command, args);
    this.#depth++;
    this.#budgets.next();
    this.#isScript = command.group === "scripting";
    this.#isOfScript = outerIsScript;
    try {
      const refusal = this.keyspace.shard === null ? null : this.#innerRefusal(command, args);
      if (this.#isBarred(command)) reply.error(errors.following);
      else if (refusal !== null) reply.error(refusal);
      else if (this.#isOfScript && this.#mayOverfill(command)) reply.error(errors.outOfMemory);
      else if (this.#isLimited && this.#memory.isAllowanceUsed) this.#performUnlessGrowing(command, args);
      else this.#perform(command, args);
    } finally {
      this.#depth--;
      this.#isScript = outerIsScript;
      this.#isOfScript = outerIsOfScript;
      this.#select(outerDbIndex, outerReply);
    }
    this.innerCalls.ended(command, reply.errorCount === errorCount ? null : reply.lastError);
  }

  executeSeparately(call: Call, reply: Reply): void {
    const outerReply = this.reply;
    const outer = this.#call!;
    const isRead = this.#isRead;
    this.#isSeparate = true;
    if (isRead) this.read(call, reply, { nowMs: this.nowMs, user: this.#reader });
    else this.run(call, reply);
    this.#isSeparate = false;
    // A blocked read may have been served on this node alone.
    this.#isRead = isRead;
    this.#begin(outer, outerReply);
    // The commands have answered for their own memory.
    this.#memory.begin();
  }

  within<Result>(scope: PartScope, run: () => Result): Result {
    const { atMs, caller } = scope;
    const outer = { nowMs: this.nowMs, caller: this.caller };
    this.nowMs = atMs;
    this.caller = caller;
    this.part = scope;
    const result = this.keyspace.atTime(atMs, run);
    this.part = null;
    ({ nowMs: this.nowMs, caller: this.caller } = outer);
    return result;
  }

  waitFor(wait: Wait, claim?: Claim): void {
    const retried = this.#retried;
    this.#waiterId = retried === null ? this.#newWaiterId() : retried.id;
    const caller = this.#isRead ? { ...nobody, user: this.#reader } : this.caller;
    const waiter = retried ?? new Waiter(this.#waiterId, this.dbIndex, wait, caller);
    if (retried === null) this.keyspace.waiters.add(waiter);
    if (claim !== undefined) this.keyspace.waiters.setClaim(waiter, claim);
  }

  publish(channel: string, message: string, isSharded: boolean, isRelayed = false): number {
    const { level, shard } = this.keyspace;
    const staysHere = isRelayed || this.#isSeparate;
    if (shard === null || isSharded || staysHere || !rulesAt(level).numbersMessages)
      return this.#events.published(channel, message, isSharded, staysHere);
    if (this.#isHeard) reportMessage(this.#call!, shard.id, this.#index);
    const count = this.#events.published(channel, message, false, false);
    if (rulesAt(levelOfAllShards(this.keyspace)).numbersMessages) shard.notePublished(this.#index);
    return count;
  }

  settingsChanged(): void {
    this.#events.settingsChanged(this.keyspace.settings);
  }

  log(level: LogLevel, text: string): void {
    if (this.#isHeard && this.reply !== noReply) this.#events.logged(level, text);
  }

  end(waiterId: number, write: ((reply: Reply) => void) | null): boolean {
    const { waiters } = this.keyspace;
    const waiter = waiters.get(waiterId);
    if (waiter === undefined) return false;
    if (write === null) {
      this.#drop(waiter);
      return true;
    }
    waiters.remove(waiter);
    write(this.#events.waiting.replyTo(waiterId));
    this.#events.waiting.resolved(waiterId);
    return true;
  }

  /** The node may not answer reads any more: drops those that wait. */
  dropReads(): void {
    for (const waiter of this.keyspace.waiters.all()) if (!waiter.isShared) this.#drop(waiter);
  }

  // ── Inside ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** As in Redis, a script counts by the commands that it calls, and not by the keys that it is given. */
  #trackKeys(command: DataCommand, args: readonly string[]): void {
    if (command.runsOthers === true || !command.flags.includes("readonly")) return;
    for (const at of keysOf(command, args)) this.tracked(args[at] ?? "");
  }

  #endReport(): void {
    this.#readsReport?.endReads(this.keyspace);
    this.#readsReport = null;
    this.#reported = null;
    this.#call = null;
  }

  #performWithinLimit(call: Call): void {
    const { command, args, caller } = call;
    if (isOutOfMemory(this.keyspace, this.keyspace.limits)) {
      const refusal = refusalOfCalls(call, this.commands, errors.outOfMemory, needsMemory);
      if (refusal !== null) return this.reply.error(refusal);
      if (command.runsOthers === true) this.caller = { ...caller, noMemory: true };
    }
    this.#memory.begin();
    // A live import has to start over when one of its commands fails. It is refused as a whole, before it begins.
    this.#isLimited = command.bringsData !== true;
    this.#perform(command, args);
    this.#isLimited = false;
    this.#memory.end(call);
    if (this.feedWriter.isOn) this.feedWriter.write(null);
  }

  #performUnlessGrowing(command: DataCommand, args: readonly string[]): void {
    const hasRun = this.#memory.runUnlessGrowing(command, () => this.#perform(command, args));
    if (!hasRun) this.reply.error(errors.outOfMemory);
  }

  /** Every replica refuses the same, as it follows from what the collections hold. */
  #perform(command: DataCommand, args: readonly string[]): void {
    if (someCollectionsAreLarge() && !hasRoomForArguments(this.db, command, args))
      return this.reply.error(errors.collectionTooLarge);
    const isRecorded = this.effects.isOn && !this.#isRead;
    if (isRecorded) this.effects.beginCommand();
    try {
      if (this.keyspace.watchers.size === 0) command.run(this, args);
      else runWatched(this, command, args);
      if (isRecorded) this.effects.endCommand(this, command, args);
    } catch (error) {
      const refusal = refusalFor(error);
      // Only a full collection stops a command after it has changed something.
      if (isRecorded && error instanceof BudgetError) this.effects.endCommand(this, command, args);
      else if (isRecorded) this.effects.abortCommand(this, command, args);
      this.reply.error(refusal);
    }
    if (this.feedWriter.isOn && !this.#isRead) this.feedWriter.write(command, args);
  }

  /** Also between commands, where the fields of this object may be those of a read that only this node has run. */
  #performForFeed(args: readonly string[]): void {
    const found = this.commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    const { dbIndex, nowMs, reply, value } = this;
    this.#isRead = false;
    this.nowMs = this.keyspace.clockMs;
    this.value = null;
    this.#select(0, noReply);
    this.keyspace.observer?.commandBegins(found.command, this.#depth === 0 ? noReply : null);
    this.#perform(found.command, args);
    this.#select(dbIndex, reply);
    this.nowMs = nowMs;
    this.value = value;
  }

  /** Whose the slots are is decided here, at the command's place in the log, and not where it came in. */
  #shardRefusal(call: Call): string | null {
    const { keyspace } = this;
    if (keyspace.shard === null) return null;
    return refusalByShard(keyspace, this.commands, call, this.reply.link ?? ownLink);
  }

  /** The leader holds such a command back, so this is only for what has slipped past it. */
  #lockRefusal(call: Call): string | null {
    return isLocked(this.keyspace, this.commands, call) ? crossShardErrors.keysLocked : null;
  }

  #innerRefusal(command: DataCommand, args: readonly string[]): string | null {
    const asLogged = this.keyspace.rules.checksLoggedForm ? command.beforeLogging?.(args) : undefined;
    const call = { command, args: asLogged ?? args, dbIndex: this.dbIndex };
    const refusalOf = this.part?.refusalOf ?? null;
    if (refusalOf !== null) return refusalOf(call);
    const needsAll = this.#isOfScript && this.caller.seesOneServer === true;
    return (
      (needsAll ? refusalOfAllKeys(this.keyspace, call) : null) ?? refusalOfInnerCall(this.keyspace, call)
    );
  }

  /** Whether the data are another server's, and the command would change them for somebody else than that one. */
  #isBarred({ flags, group }: DataCommand): boolean {
    if (this.keyspace.following === null || this.#isFollowing) return false;
    return flags.includes("write") && group !== "raft";
  }

  /** The leader cannot know into which database a script will move keys, so none may while any database is full. */
  #mayOverfill({ fills }: DataCommand): boolean {
    return this.#someDatabaseIsFull && fills !== undefined && this.keyspace.rules.refusesScriptsWhenFull;
  }

  #newWaiterId(): number {
    if (this.#isRead) return -this.#reads;
    const { level, waiters } = this.keyspace;
    return rulesAt(level).countsWaiters ? waiters.nextId() : this.#packedPosition;
  }

  /** Exact up to index 2^33 only, and kept as it is for the entries of clusters below feature level 9. */
  get #packedPosition(): number {
    return this.#index * commandsPerEntryMax + (this.#ordinal - 1);
  }

  #drop(waiter: Waiter): void {
    this.keyspace.waiters.remove(waiter);
    const { waiting } = this.#events;
    waiting.dropped(
      waiter.id,
      argsForTheRest(waiter.wait, Math.max(waiting.wallMs(), this.keyspace.clockMs)),
    );
  }

  #beginCommand(call: Call, reply: Reply): void {
    const { effects, keyspace } = this;
    if (keyspace.removedKeys?.isReplicated !== true && keyspace.rules.recordsRemovedKeys)
      keyspace.removedKeys = new RemovedKeys(keyspace.databases.length, keyspace.revision, true);
    effects.beginStep();
    keyspace.beginCommand();
    if (this.feedWriter.isOn) this.feedWriter.write(null);
    // The keys that were freed just now are a step of their own.
    if (effects.isOn) effects.endStep();
    this.#ordinal++;
    this.#isRead = false;
    this.#begin(call, reply);
    this.nowMs = this.keyspace.clockMs;
  }

  #begin(call: Call, reply: Reply): void {
    const { command, dbIndex, caller, report } = call;
    this.#call = call;
    this.#isHeard = reply !== noReply && reply.isUnheard !== true;
    const hasHeardCalls = command.runsOthers === true && this.#isHeard;
    this.keyspace.observer?.commandBegins(command, reply);
    this.#seeded = false;
    this.#budgets.next();
    this.#isScript = command.group === "scripting";
    this.#isOfScript = false;
    this.innerCalls = hasHeardCalls ? this.#events.innerCalls() : unheardCalls;
    this.#reported = hasHeardCalls ? call : null;
    this.#readsReport = report?.wantsReads === true ? report : null;
    this.#waiterId = 0;
    this.caller = caller;
    this.value = call.value ?? null;
    this.#someDatabaseIsFull = caller.noMemory;
    this.#isFollowing = command.bringsData === true;
    this.#select(dbIndex, reply);
  }

  #select(dbIndex: number, reply: Reply): void {
    this.reply = reply;
    this.dbIndex = dbIndex;
    this.db = this.keyspace.db(dbIndex);
  }

  /** Tries the commands again whose keys have changed, until nothing more follows from it. */
  #serve(): void {
    const { waiters } = this.keyspace;
    for (let ready = waiters.takeReady(); ready !== undefined; ready = waiters.takeReady()) {
      const { dbIndex, key, newestId, createdAs } = ready;
      // Who is served leaves the set meanwhile; nobody comes to it.
      for (const waiter of waiters.waitingFor(ready)) {
        const entry = this.keyspace.db(dbIndex).peek(key);
        if (entry === undefined && !waiters.someNeedKey) break;
        if (waiter.id > newestId || !isWokenBy(waiter.wait, createdAs, this.keyspace.level)) continue;
        if (mayHaveNews(waiter, entry?.value)) this.#retry(waiter);
      }
    }
  }

  #retry(waiter: Waiter): void {
    const { wait, dbIndex, caller } = waiter;
    const found = this.commands.lookup(wait.args);
    if (found.kind === "error" || found.command.scope !== "data") return;
    const denial = denialOfWaiter(this.keyspace, this.commands, waiter, found);
    if (denial !== null) {
      this.#events.waiting.denied(waiter.id, { context: "toplevel", denial, found, args: wait.args });
      if (this.end(waiter.id, (reply) => reply.error(denial.text))) return;
    }
    const call: Call = { command: found.command, args: wait.args, dbIndex, caller };
    // The destination of a move may have been locked, or have migrated, while the command waited for its source.
    const hasMigrated = this.keyspace.rules.spansSlots && this.#shardRefusal(call) !== null;
    if (hasMigrated || isLocked(this.keyspace, this.commands, call)) return this.#drop(waiter);
    const reply = this.#events.waiting.replyTo(waiter.id);
    this.#retried = waiter;
    if (waiter.isShared) {
      this.#beginCommand(call, reply);
      this.#perform(call.command, call.args);
      if (this.effects.isOn) this.effects.endStep();
    } else this.read(call, reply, { nowMs: this.keyspace.clockMs });
    this.#retried = null;
    if (this.#waiterId !== 0) return;
    this.keyspace.waiters.remove(waiter);
    this.#events.waiting.resolved(waiter.id);
  }
}
