// Runs data commands on a keyspace, one after the other. Each sees the time, the random numbers and the caller of its log entry, and the
// clients that are blocked on a key that it changed are served before the next one runs. So the same entries give the same state on every
// replica. Transactions and scripts run their commands through the same object.

import { type GivenArguments, stringsOf } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import type { Budget } from "../base/budget.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { LogLevel } from "../base/logger.ts";
import { SeededRandom } from "../base/random.ts";
import type { Database } from "../keyspace/database.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { isOutOfMemory } from "../keyspace/memory-limit.ts";
import { RemovedKeys } from "../keyspace/removed-keys.ts";
import { type Caller, type Claim, type Wait, Waiter } from "../keyspace/waiters.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";
import { errors } from "../resp/errors.ts";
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
import { type Call, isReturnable, nobody, type ReadOptions, returnedId } from "./call.ts";
import type { DataCommand } from "./command.ts";
import type { DataContext } from "./context.ts";
import { deferredBytes } from "../keyspace/savepoint/savepoint.ts";
import { Level19Room } from "./limits/level-19-room.ts";
import { Room } from "./limits/room.ts";
import { RunningCommand } from "./limits/running-command.ts";
import { CommandBudgets, refusalFor } from "./limits/command-budget.ts";
import { AttemptRunner } from "./slots/attempt-runner.ts";
import { needsOtherShards, type PartScope } from "./slots/attempts.ts";
import type { MissingKey } from "./slots/missing-keys.ts";
import { EffectRecorder } from "./effects/recorder.ts";
import { type ExecutionEvents, noEvents, type ScriptStops } from "./execution-events.ts";
import { FeedWriter } from "./feeds/writer.ts";
import { unheardCalls } from "./inner-calls.ts";
import { MemoryGuard, needsMemory, shortageError } from "./limits/memory-guard.ts";
import { CallPermissions } from "./permissions/call-permissions.ts";
import { defaultUserName } from "./permissions/user.ts";
import { lockRefusalOf, slotRefusalOf, takesReserved } from "./slots/refusals.ts";
import { BlockedCommands } from "./waiting/blocked-commands.ts";
import { commandsPerEntryMax } from "./waiting/waiter-ids.ts";
import type { CommandTable } from "./table.ts";
import { refusalOfValues } from "./limits/limit.ts";
import { levelOfAllShards } from "../shard-state/remote-levels.ts";
import type { Continuation } from "./ports/continuation.ts";
import { builtInQueryDefaults, type QueryDefaults } from "./query-defaults.ts";
import { callHandler, perform } from "./perform.ts";
import { LostKeys } from "./lost-keys.ts";
import { takeBackReply } from "./interrupted-reply.ts";

/** One object for all commands, filled anew for each. Its random numbers are seeded only when a command asks for them. */
export class Execution implements DataContext {
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
  readonly effects: EffectRecorder;
  readonly feedWriter: FeedWriter;
  readonly attempts: AttemptRunner;
  readonly lostKeys: LostKeys;
  readonly room: Room;
  isAboveMaxmemory = false;
  reply: Reply = noReply;
  db: Database;
  dbIndex = 0;
  nowMs = 0;
  caller: Caller = nobody;
  readonly events: ExecutionEvents;
  readonly #memory: MemoryGuard;
  readonly #level19Room: Level19Room;
  readonly #running: RunningCommand = new RunningCommand(this);
  readonly #budgets: CommandBudgets;
  readonly #blocked: BlockedCommands;
  readonly #permissions: CallPermissions;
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
  #continuation: Continuation | null = null;
  #seeded = false;
  readonly #random = new SeededRandom(0);
  /** How many commands run within others. */
  #depth = 0;
  /** The innermost that runs is a script or a function. */
  #isScript = false;
  /** It was called by one. */
  #isOfScript = false;
  innerCalls = unheardCalls;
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
  /** The rest of the newest sequence of returnable commands is not executed; also before the first sequence of an entry. */
  isSequenceStopped = true;

  constructor(keyspace: Keyspace, commands: CommandTable, events: ExecutionEvents = noEvents) {
    this.keyspace = keyspace;
    this.commands = commands;
    this.events = events;
    this.effects = new EffectRecorder(keyspace, commands);
    this.#memory = new MemoryGuard(keyspace);
    this.attempts = new AttemptRunner(this, events.memoryBudget);
    this.room = new Room(keyspace, events.memoryBudget, this.#running);
    this.#level19Room = new Level19Room(keyspace, events.memoryBudget);
    this.#budgets = new CommandBudgets(keyspace, events.memoryBudget, () => this.allowance);
    this.#permissions = new CallPermissions(keyspace.definitions, commands);
    this.#blocked = new BlockedCommands(keyspace, commands, events, (call, reply, isShared) =>
      this.#rerun(call, reply, isShared),
    );
    this.lostKeys = new LostKeys(keyspace, commands, (key) => this.#blocked.lost(key));
    this.db = keyspace.db(0);
    this.feedWriter = new FeedWriter(keyspace, commands, (args) => this.#performForFeed(args));
    this.effects.consumers.push(this.feedWriter);
  }

  get allowance(): Room | Level19Room {
    return this.keyspace.rules.undoesOperations ? this.room : this.#level19Room;
  }

  get random(): SeededRandom {
    if (!this.#seeded) {
      if (this.part?.seed !== undefined) this.#random.reseed(...this.part.seed);
      // Reads have the negative seeds.
      else if (this.#isRead) this.#random.reseed(-this.#index, this.#reads);
      else if (this.keyspace.rules.countsWaiters) this.#random.reseed(this.#index, this.#ordinal);
      else this.#random.reseed(this.#packedPosition);
      this.#seeded = true;
    }
    return this.#random;
  }

  /** Starts the entry at `index`: moves the clock, ends what it ends, and drops who has waited since an earlier term. */
  beginEntry(index: number, stampMs: number, term: number): void {
    this.#index = index;
    this.#ordinal = 0;
    this.isSequenceStopped = true;
    this.advanceClock(stampMs);
    this.#blocked.beginEntry(term);
  }

  /** Also frees a bounded number of expired keys. */
  advanceClock(stampMs: number): void {
    this.effects.beginStep();
    this.keyspace.beginEntry(stampMs);
    if (this.feedWriter.isOn) this.feedWriter.write(null);
    if (this.effects.isOn) this.effects.endStep();
  }

  /** The entry begun last sets the cluster's feature level. */
  setLevel(level: number): void {
    const { keyspace } = this;
    const startsCounting = !keyspace.rules.countsWaiters && rulesAt(level).countsWaiters;
    keyspace.level = level;
    if (startsCounting) this.#blocked.beginCounting();
  }

  /** Runs one command of the entry begun last. Returns 0, its number as a waiter when its answer is yet to come, or `returnedId`. */
  run(call: Call, reply: Reply): number {
    const { openCollections } = this.keyspace;
    if (call.returnable === "first") this.isSequenceStopped = false;
    if (isReturnable(call) && (this.isSequenceStopped ||= takesReserved(this, call))) return returnedId;
    openCollections.beginCommand(false);
    const waiterId = this.#run(call, reply);
    openCollections.endCommand();
    return waiterId;
  }

  #run(call: Call, reply: Reply): number {
    this.#beginCommand(call, reply);
    const refusal = this.#conflictsWithImport(call.command)
      ? errors.following
      : ((call.isAdmitted === true ? null : this.#denialOf(call, this.#loggedUserOf(call))) ??
        slotRefusalOf(this, call) ??
        lockRefusalOf(this, call) ??
        refusalOfValues(this, call));
    if (refusal === crossShardErrors.keysLocked) this.refuseForNow(refusal);
    else if (refusal !== null) reply.error(refusal);
    else if (this.keyspace.limits.memoryBytes === 0)
      this.#performAllowed(call.command, call.views ?? call.args);
    else this.#performWithinLimit(call);
    this.lostKeys.end(call);
    if (this.effects.isOn) this.effects.endStep();
    const report = this.#readsReport;
    this.#endReport();
    const waiterId = this.#waiterId;
    if (!this.keyspace.waiters.hasReady) return waiterId;
    this.#blocked.serve();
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
    perform(this, call.command, call.args);
    if (this.effects.isOn) this.effects.endStep();
    // It did not wait there.
    if (this.#waiterId !== 0) this.end(this.#waiterId, null);
  }

  /**
   * Runs a read on the state as it is; `nowMs` is the wall clock, used for remaining times only. Returns as `run`: who waits
   * is tried again on this node only.
   */
  read(call: Call, reply: Reply, { nowMs, noTouch = false, user = "", continuation }: ReadOptions): number {
    this.keyspace.beginRead(nowMs, noTouch);
    this.#reads++;
    this.#isRead = true;
    this.#reader = user;
    this.#begin(call, reply);
    this.#continuation = continuation ?? null;
    this.nowMs = Math.max(nowMs, this.keyspace.clockMs);
    const { sizeBytes } = reply;
    this.keyspace.openCollections.beginCommand(true);
    try {
      const refusal = this.#denialOf(call, user) ?? slotRefusalOf(this, call) ?? refusalOfValues(this, call);
      if (refusal === null) this.#readsReport?.recordKeysOf(this.keyspace, call);
      if (refusal === null) callHandler(this, call.command, call.views ?? call.args);
      else reply.error(refusal);
    } catch (error) {
      reply.error(takeBackReply(error, this.keyspace, call, { reply, sizeBytes }) ?? refusalFor(error));
    } finally {
      this.keyspace.openCollections.endCommand();
    }
    this.#endReport();
    return this.#waiterId;
  }

  // ── What commands see ───────────────────────────────────────────────────────────────────────────────────────────

  get budget(): Budget {
    return this.#budgets.current(!this.#isRead, this.room.isTried);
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

  get retriedId(): number {
    return this.#blocked.retried?.id ?? 0;
  }

  get isReturnable(): boolean {
    return !this.#isRead && this.#call !== null && isReturnable(this.#call);
  }

  refuseForNow(error: string | null): void {
    if (this.isReturnable) this.isSequenceStopped = true;
    if (error === null) this.#waiterId = returnedId;
    else this.reply.error(error);
  }

  get isLogged(): boolean {
    return !this.#isRead;
  }

  get user(): string {
    return this.caller.user || (this.#isRead ? this.#reader : "");
  }

  monotonicMs(): number {
    return this.events.monotonicMs?.() ?? 0;
  }

  get queryDefaults(): QueryDefaults {
    return this.events.queryDefaults?.() ?? builtInQueryDefaults;
  }

  get continuation(): Continuation | null {
    return this.#depth === 0 ? this.#continuation : null;
  }

  get stoppedScripts(): ScriptStops {
    return this.events.stoppedScripts;
  }

  get isTracked(): boolean {
    return this.#readsReport !== null;
  }

  tracked(key: string): void {
    this.#readsReport?.recordRead(this.keyspace, this.dbIndex, key);
  }

  denied(call: DeniedCall): void {
    if (this.part?.trial !== undefined) this.attempts.stop(needsOtherShards);
    const heard = this.#reported ?? (this.#isHeard ? this.#call : null);
    if (heard !== null) reportDenial(heard, call);
  }

  execute(command: DataCommand, args: GivenArguments, dbIndex: number, reply: Reply): MissingKey | null {
    if (this.attempts.isStopped) return (reply.error(crossShardErrors.scriptNeedsShards), null);
    const outerReply = this.reply;
    const outerDbIndex = this.dbIndex;
    const outerIsScript = this.#isScript;
    const outerIsOfScript = this.#isOfScript;
    const { errorCount } = reply;
    this.keyspace.openCollections.beginInnerCommand();
    this.keyspace.tier?.makeRoom();
    this.#select(dbIndex, reply);
    this.keyspace.observer?.commandBegins(command, null);
    this.events.progressed();
    this.innerCalls.began(command, args, dbIndex, outerIsScript);
    this.#readsReport?.recordKeysOf(this.keyspace, { command, args: stringsOf(args), dbIndex });
    this.#depth++;
    this.#budgets.next();
    this.#isScript = command.group === "scripting";
    this.#isOfScript = outerIsScript;
    let missing: MissingKey | null = null;
    try {
      const refusal = this.attempts.obstacleTo(command, args, this.#isOfScript);
      if (this.#conflictsWithImport(command)) reply.error(errors.following);
      else if (refusal !== null) missing = this.attempts.refuse(refusal, this.#call!);
      else if (this.#isOfScript && this.#mayOverfill(command))
        this.attempts.refuseCall(shortageError(this.caller));
      else if (this.#isLimited && this.#memory.isAllowanceUsed && !this.room.isTried)
        this.#performUnlessGrowing(command, args);
      else this.#performAllowed(command, args);
    } finally {
      this.#depth--;
      this.#isScript = outerIsScript;
      this.#isOfScript = outerIsOfScript;
      this.#select(outerDbIndex, outerReply);
      this.innerCalls.ended(command, reply.errorCount === errorCount ? null : reply.lastError);
    }
    return missing;
  }

  get spansShards(): boolean {
    return this.attempts.isForKeys && this.keyspace.shard !== null && this.caller.seesOneServer === true;
  }

  executeSeparately(call: Call, reply: Reply): void {
    const outerReply = this.reply;
    const outer = this.#call!;
    const isRead = this.#isRead;
    const { part } = this.room;
    this.#isSeparate = true;
    if (part === "none") this.room.part = "open";
    if (isRead) this.read(call, reply, { nowMs: this.nowMs, user: this.#reader });
    else this.run(call, reply);
    this.#isSeparate = false;
    this.room.part = part;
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
    this.room.part = scope.isDecided === true ? "decided" : "open";
    if (scope.seed !== undefined) this.#random.reseed(...scope.seed);
    this.#seeded ||= scope.seed !== undefined;
    const result = this.keyspace.atTime(atMs, run);
    this.part = null;
    this.room.part = "none";
    ({ nowMs: this.nowMs, caller: this.caller } = outer);
    return result;
  }

  waitFor(wait: Wait, claim?: Claim): void {
    const { retried } = this.#blocked;
    const { rules, waiters } = this.keyspace;
    if (retried !== null) this.#waiterId = retried.id;
    else if (this.#isRead) this.#waiterId = -this.#reads;
    else this.#waiterId = wait.formerId ?? (rules.countsWaiters ? waiters.nextId() : this.#packedPosition);
    const caller = this.#isRead ? { ...nobody, user: this.#reader } : this.caller;
    const waiter = retried ?? new Waiter(this.#waiterId, this.dbIndex, wait, caller);
    if (retried === null) waiters.add(waiter);
    if (claim !== undefined) waiters.setClaim(waiter, claim);
  }

  publish(channel: string, message: string, isSharded: boolean, isRelayed = false): number {
    const { level, savepoint, shard } = this.keyspace;
    if (savepoint !== null) {
      savepoint.defer(() => this.publish(channel, message, isSharded));
      savepoint.heldBytes += deferredBytes + channel.length + message.length;
      return 0;
    }
    const staysHere = isRelayed || this.#isSeparate;
    if (shard === null || isSharded || staysHere || !rulesAt(level).numbersMessages)
      return this.events.published(channel, message, isSharded, staysHere);
    if (this.#isHeard) reportMessage(this.#call!, shard.id, this.#index);
    const count = this.events.published(channel, message, false, false);
    if (rulesAt(levelOfAllShards(this.keyspace)).numbersMessages) shard.recordPublished(this.#index);
    return count;
  }

  get innerCallEnded(): (() => void) | undefined {
    return this.#call?.requester?.innerCallEnded;
  }

  log(level: LogLevel, text: string): void {
    if (!this.#isHeard || this.reply === noReply) return;
    // A script that is run again would write its lines twice. Those of one that a limit stops may show why.
    if (this.attempts.isForKeys) this.keyspace.whenFinal(() => this.events.logged(level, text));
    else this.events.logged(level, text);
  }

  end(waiterId: number, write: ((reply: Reply) => void) | null): boolean {
    return this.#blocked.end(waiterId, write);
  }

  /** The node may not answer reads any more: drops those that wait. */
  dropReads(): void {
    this.#blocked.dropReads();
  }

  // ── Inside ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Whose permission a logged command needs; "" for none. */
  #loggedUserOf({ caller }: Call): string {
    if (caller.isNode === true || !this.keyspace.rules.checksPermissionsWhenApplied) return "";
    return caller.user || defaultUserName;
  }

  /** The error reply if `user` may not run the call. The commands of a pipeline's part were checked when it was prepared. */
  #denialOf(call: Call, user: string): string | null {
    const denied = this.#isSeparate ? null : this.#permissions.denialOf(call, user);
    if (denied === null) return null;
    this.denied(denied);
    return denied.denial.text;
  }

  #endReport(): void {
    this.events.running?.ended();
    this.#readsReport?.endReads(this.keyspace);
    this.#readsReport = null;
    this.#reported = this.#call = this.#continuation = null;
  }

  #performWithinLimit(call: Call): void {
    const { command, caller } = call;
    if (isOutOfMemory(this.keyspace, this.keyspace.limits) && call.isAdmitted !== true) {
      const refusal = refusalOfCalls(call, this.commands, errors.outOfMemory, needsMemory);
      if (refusal !== null) return this.reply.error(refusal);
      if (command.runsOthers === true) this.caller = { ...caller, noMemory: true };
      this.isAboveMaxmemory = true;
    }
    this.#memory.begin();
    // A live import has to start over when one of its commands fails. It is refused as a whole, before it begins.
    this.#isLimited = command.bringsData !== true;
    this.#performAllowed(command, call.views ?? call.args);
    this.#isLimited = false;
    this.#memory.end(call);
    if (isReturnable(call)) this.isSequenceStopped ||= this.#memory.endsSequence;
    if (this.feedWriter.isOn) this.feedWriter.write(null);
  }

  #performUnlessGrowing(command: DataCommand, args: GivenArguments): void {
    const hasRun = this.#memory.runUnlessGrowing(command, () => this.#performAllowed(command, args));
    if (!hasRun) this.attempts.refuseCall(errors.outOfMemory);
  }

  #performAllowed(command: DataCommand, args: GivenArguments): void {
    if (this.#isRead) return perform(this, command, args);
    const { allowance, attempts, dbIndex } = this;
    const place = this.#isOfScript ? "script" : this.part !== null || this.#isSeparate ? "part" : "other";
    const refusal = command.flags.includes("denyoom")
      ? allowance.refusalOf(args, place)
      : this.room.refusalOfFeeds(command, place);
    if (refusal !== null) return attempts.refuseCall(refusal);
    this.#running.begin(command, args);
    perform(this, command, args);
    this.#running.end();
    attempts.stopAtLimit(allowance.endCommand(command, args, dbIndex));
  }

  /** Also between commands, where the fields of this object may be those of a read that only this node has run. */
  #performForFeed(args: readonly string[]): void {
    const found = this.commands.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    const { dbIndex, nowMs, reply } = this;
    // The changes of the command that has caused this one are complete.
    this.#running.end();
    this.#isRead = false;
    this.nowMs = this.keyspace.clockMs;
    this.#select(0, noReply);
    this.keyspace.observer?.commandBegins(found.command, this.#depth === 0 ? noReply : null);
    perform(this, found.command, args);
    this.#select(dbIndex, reply);
    this.nowMs = nowMs;
  }

  /** Whether the data are another server's, and the command would change them for somebody else than that one. */
  #conflictsWithImport({ flags, group }: DataCommand): boolean {
    if (this.keyspace.following === null || this.#isFollowing) return false;
    return flags.includes("write") && group !== "raft";
  }

  /** The leader cannot know into which database a script will move keys, so none may while any database is full. */
  #mayOverfill({ targetDatabase }: DataCommand): boolean {
    return (
      this.#someDatabaseIsFull && targetDatabase !== undefined && this.keyspace.rules.refusesScriptsWhenFull
    );
  }

  /** Exact up to index 2^33 only, and kept as it is for the entries of clusters below feature level 9. */
  get #packedPosition(): number {
    return this.#index * commandsPerEntryMax + (this.#ordinal - 1);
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
    this.isAboveMaxmemory = false;
    this.allowance.beginOperation(call, this.#blocked.retried !== null);
    this.#begin(call, reply);
    this.nowMs = this.keyspace.clockMs;
  }

  #begin(call: Call, reply: Reply): void {
    const { command, dbIndex, caller, report } = call;
    this.#call = call;
    this.#isHeard = reply !== noReply && reply.isUnheard !== true;
    const hasHeardCalls = command.runsOthers === true && this.#isHeard;
    this.keyspace.observer?.commandBegins(command, reply, call);
    this.#seeded = false;
    this.#budgets.next();
    this.#isScript = command.group === "scripting";
    this.#isOfScript = false;
    this.innerCalls = hasHeardCalls && call.standsForRead !== true ? this.events.innerCalls() : unheardCalls;
    this.#reported = hasHeardCalls ? call : null;
    this.#readsReport = report?.wantsReads === true ? report : null;
    this.#waiterId = 0;
    this.caller = caller;
    this.events.running?.began(command.name, this.user);
    this.#someDatabaseIsFull = caller.noMemory;
    this.#isFollowing = command.bringsData === true;
    this.#select(dbIndex, reply);
  }

  #select(dbIndex: number, reply: Reply): void {
    this.reply = reply;
    this.dbIndex = dbIndex;
    this.db = this.keyspace.db(dbIndex);
  }

  #rerun(call: Call, reply: Reply, isShared: boolean): boolean {
    if (isShared) {
      this.#beginCommand(call, reply);
      this.lostKeys.run(call, reply, () => perform(this, call.command, call.args));
      this.allowance.endCommand(call.command, call.args, call.dbIndex);
      if (this.effects.isOn) this.effects.endStep();
    } else this.read(call, reply, { nowMs: this.keyspace.clockMs });
    return this.#waiterId !== 0;
  }
}
