// The replicated state machine: the keyspace, and the one way in which committed entries change it. Every replica comes
// through `run`, with the entry's stamp for time and randomness seeded from the entry's position, so the same log gives
// the same state bit for bit. It knows no clients: whoever wants a reply says where it goes.

import { assert } from "../base/assert.ts";
import type { Call, ReadOptions } from "../engine/call.ts";
import { Execution } from "../engine/execution.ts";
import { type ExecutionEvents, noEvents } from "../engine/execution-events.ts";
import { awaitsLocks, footprintOf, type FoundCall } from "../engine/slots/footprint.ts";
import type { CommandTable } from "../engine/table.ts";
import { type Unblocking, unblockedAnswers } from "../commands/waiting/unblock.ts";
import { isFutureWaiter } from "../engine/waiting/waiter-ids.ts";
import type { LoggedOutcomes } from "../forwarding/logged-outcomes.ts";
import { databaseCount } from "../keyspace/database-count.ts";
import type { Definitions } from "../keyspace/definitions.ts";
import { lookAheadMax } from "../keyspace/table/key-table.ts";
import { type DatabaseKey, Keyspace } from "../keyspace/keyspace.ts";
import { limitForks } from "../keyspace/snapshots/fork-holders.ts";
import { abandonedStaging } from "../keyspace/staging-upkeep.ts";
import { argsForTheRest } from "../keyspace/waiters.ts";
import {
  type CommandPosition,
  type Entry,
  isAfter,
  levelOf,
  type Loss,
  type LogIndex,
  type Term,
} from "../raft/types.ts";
import { haltErrors } from "../resp/halt-errors.ts";
import { noReply } from "../resp/no-reply.ts";
import type { Reply } from "../resp/reply.ts";
import { stateDiverged } from "../storage/errors.ts";
import { allowanceIn, batchProblem, bodyStartOf } from "./batch-reader.ts";
import { isOfOtherShard, type KeptReplies } from "../forwarding/kept-replies.ts";
import { CallInEntry } from "./call-in-entry.ts";
import { CommandFailure, type NamedCommand, namedCommand } from "./command-failure.ts";
import { prefetch } from "./key-prefetch.ts";
import type { LoadedState } from "./state-loader.ts";
import { StreamConsumer } from "./stream-consumer.ts";
import { resetTime } from "../engine/time-reset.ts";
import { errors } from "../resp/errors.ts";
import { newAllowance } from "../engine/limits/allowance.ts";
import { guardLoggedReply, takeBackReply } from "../engine/interrupted-reply.ts";

/** What the state machine asks of an entry before its commands. */
export type EntryHead = Pick<Entry, "index" | "stampMs" | "term"> & Partial<Pick<Entry, "membership">>;

/** How to apply an entry that is not applied as usual. */
export interface EntryPlan {
  /** Positions of the commands to leave out, from 1. */
  readonly skipped: readonly number[];
  /** They take effect before the entry. */
  readonly losses: readonly Loss[];
  /** Is called for each of the other commands. */
  readonly watcher: { began(index: LogIndex, position: number): void; ended(): void } | null;
}

/** After a longer body, the reused calls drop their references to it. */
const keptBodyBytesMax = 1024 * 1024;

const never = (): boolean => false;

/** Follows the commands of an entry that runs from its body. */
export interface BodyListener {
  /** Where the reply of the next command goes, unless another node has forwarded that. */
  readonly reply: Reply;
  /** The command has run, with the result of `StateMachine.run`. */
  hasRun(waiterId: number): void;
}

export class StateMachine {
  #begunIndex: LogIndex = 0;
  /** Of that entry. The keyspace's clock may be ahead of it, by that of another shard whose keys have come. */
  stampMs = 0;
  /** The entry begun last has more commands to run once other work has had its turn: it does not count as applied until then. */
  isWithinEntry = false;
  /** The state up to `appliedIndex` is there; false while it is being read from a snapshot, and nothing can be applied. */
  isLoaded = true;
  /** The keyspace's revision at the last snapshot. Later changes are only in the log. */
  savedRevision = 0;
  /** How often the replicated settings have changed in this process. */
  settingsRevision = 0;
  /** Null on a state machine that forwards no writes. */
  passed: Pick<LoggedOutcomes, "hasRun" | "node" | "replyTo"> | null = null;
  /** The same for writes from other shards. */
  kept: KeptReplies | null = null;
  /** How much of the replication stream is kept. */
  backlogBytes = (): number => 0;
  /** Is told of a command that may have been answered and cannot be repeated, and of the keys that are lost for it. */
  unrepeatable: (command: NamedCommand, keys: readonly DatabaseKey[], isScript: boolean) => void = () =>
    undefined;
  readonly #commands: CommandTable;
  readonly #events: ExecutionEvents;
  #keyspace = new Keyspace(databaseCount);
  #execution: Execution;
  /** Of the entry begun last, and the position of its newest command. */
  #plan: EntryPlan | null = null;
  #position = 0;
  readonly #allowance = newAllowance();
  /** Commands that were left out here, until their skips are applied. */
  #leftOut: CommandPosition[] = [];
  /** What is left to do of an entry that resets the time; null within any other. */
  #reset: Generator<void, void, undefined> | null = null;
  /** The last command that may have been answered before a loss; null once it has run. */
  #answered: CommandPosition | null = null;
  /** With `#answered`: the last command whose first run cannot have met a lost value. */
  #unrefused: CommandPosition = { index: 0, position: 0 };
  /** The next commands of the body that is being run, whose keys are prefetched together. */
  readonly #calls: CallInEntry[] = [];

  constructor(commands: CommandTable, events: ExecutionEvents = noEvents) {
    this.#commands = commands;
    const settingsChanged: ExecutionEvents["settingsChanged"] = (settings) => {
      this.settingsRevision++;
      events.settingsChanged(settings);
    };
    this.#events = { ...events, settingsChanged };
    this.#execution = this.#newExecution();
  }

  /** Index of the newest applied entry. */
  get appliedIndex(): LogIndex {
    return this.isWithinEntry ? this.#begunIndex - 1 : this.#begunIndex;
  }

  /** The newest applied command; position 0 stands for the start of an entry. */
  get lastApplied(): CommandPosition {
    return { index: this.appliedIndex + 1, position: this.isWithinEntry ? this.#position : 0 };
  }

  get keyspace(): Keyspace {
    return this.#keyspace;
  }

  get definitions(): Definitions {
    return this.#keyspace.definitions;
  }

  /** The term of the newest applied entry. */
  get appliedTerm(): Term {
    return this.#keyspace.waiters.term;
  }

  /** The earliest time at which something is to happen without a command: a key expires, nobody waits any longer, or staged keys are removed. */
  get nextDeadlineMs(): number {
    if (this.#keyspace.stagings.size > 0 && abandonedStaging(this.#keyspace) !== undefined) return 0;
    return Math.min(this.#keyspace.nextDeadlineMs, this.#keyspace.waiters.nextDeadlineMs);
  }

  /** The state after the entry at `index` is being loaded, and will arrive by `restore`. */
  awaitState(index: LogIndex): void {
    this.#begunIndex = index;
    this.isLoaded = false;
  }

  /** The entry begun last may be half applied, so nothing is read or applied until `restore`. */
  discardState(index: LogIndex): void {
    this.isWithinEntry = false;
    this.#reset = null;
    this.awaitState(index);
    this.dropReads();
  }

  /** Ends this state machine between two entries. Its keyspace is then like one that was loaded, for `restore` of another. */
  release(): Keyspace {
    const keyspace = this.#keyspace;
    keyspace.changes.subscribe("effects", null);
    keyspace.resume(
      keyspace.clockMs,
      keyspace.revision,
      keyspace.databases.map(({ lastSequence }) => lastSequence),
    );
    return keyspace;
  }

  /** Continues from a loaded state. */
  restore({ keyspace, head, dropped, corruptCount = 0 }: Omit<LoadedState, "size">): void {
    // Blocked reads are not part of the new state.
    this.dropReads();
    // The counters for INFO, the observer and the access frequencies belong to this node, and carry over.
    keyspace.counters.takeOver(this.#keyspace.counters);
    keyspace.observer = this.#keyspace.observer;
    keyspace.frequency = this.#keyspace.frequency;
    keyspace.level = levelOf(head.membership.membership);
    this.#keyspace.tier?.close();
    this.#keyspace = keyspace;
    this.savedRevision = keyspace.revision;
    this.#execution = this.#newExecution();
    this.#begunIndex = head.point.index;
    this.stampMs = head.point.stampMs;
    this.isWithinEntry = false;
    this.isLoaded = true;
    this.#reset = null;
    this.#leftOut = dropped.length === 0 ? [] : [{ index: head.point.index + 1, position: 0 }];
    this.#answered = corruptCount > 0 ? { index: Infinity, position: 0 } : null;
    this.#unrefused = { index: keyspace.lostCount > corruptCount ? 0 : Infinity, position: 0 };
    this.kept?.restored(head.point.index, keyspace.waiters.shared());
    keyspace.observer?.stateReplaced?.();
    this.#events.settingsChanged(keyspace.settings);
  }

  /**
   * Starts an entry: moves the replicated clock, which ends what is due. Throws StorageError at the skip of a command that was applied here.
   * With `mayPause`, the caller runs `continueReset` while `isResetting`.
   */
  beginEntry(entry: EntryHead, plan: EntryPlan | null = null, mayPause: boolean = false): void {
    const { index, stampMs, term, membership = null } = entry;
    const isNext = index === this.#begunIndex + 1 && !this.isWithinEntry;
    assert(this.isLoaded && isNext, "entries applied in order, each once");
    if (membership?.skip !== undefined) this.#confirmSkip(membership.skip);
    this.#begunIndex = index;
    this.#plan = plan;
    this.#position = 0;
    this.stampMs = stampMs;
    this.#keyspace.replicationStream?.trim(this.backlogBytes());
    if (this.#answered !== null) this.#followAnswered(this.#answered);
    if (plan !== null) this.#lose(plan.losses);
    this.#execution.allowance.beginEntry(null, 0);
    this.#execution.beginEntry(index, membership?.timeReset?.fromMs ?? stampMs, term);
    if (membership === null) return;
    this.#execution.setLevel(levelOf(membership));
    if (membership.timeReset === undefined) return;
    this.#reset = resetTime(this.#execution, { ...membership.timeReset, toMs: stampMs });
    if (!mayPause) this.continueReset(never);
  }

  /** For a witness: the entries up to this one count as applied, and none of their commands runs. O(1). */
  passTo({ index, stampMs, term }: EntryHead, level: number): void {
    this.#begunIndex = index;
    this.stampMs = stampMs;
    this.#keyspace.waiters.term = term;
    this.#keyspace.level = level;
  }

  get isResetting(): boolean {
    return this.#reset !== null;
  }

  /** Pauses when `isLate` says so; true when the reset is complete. */
  continueReset(isLate: () => boolean): boolean {
    do if (this.#reset?.next().done !== false) this.#reset = null;
    while (this.#reset !== null && !isLate());
    return this.#reset === null;
  }

  /** To be called with the body of a `command` entry before the first `run`. */
  beginCommands(body: Uint8Array): void {
    this.#execution.allowance.beginEntry(allowanceIn(body, this.#allowance), body.length);
  }

  /**
   * Runs the commands of the entry begun last, from its body. Begins with the one at offset `from`, and pauses when `isLate` says so
   * after a command. Returns where to go on: at the body's length when all have run.
   */
  runBody(
    body: Uint8Array,
    from = bodyStartOf(body),
    isLate: () => boolean = never,
    listener: BodyListener | null = null,
  ): number {
    const calls = this.#calls;
    let at = from;
    if (from === bodyStartOf(body)) this.beginCommands(body);
    do {
      let count = 0;
      for (let next = at; next < body.length && count < lookAheadMax; next = calls[count++]!.item.end)
        (calls[count] ??= new CallInEntry()).read(body, next, this.#commands);
      prefetch(this.#keyspace, calls, 0, count);
      for (let index = 0; index < count && (index === 0 || !isLate()); index++) {
        const waiterId = this.#runLogged(calls[index]!, listener?.reply ?? noReply);
        listener?.hasRun(waiterId);
        at = calls[index]!.item.end;
      }
    } while (at < body.length && !isLate());
    if (body.length > keptBodyBytesMax) for (const { views } of calls) views.clear();
    return at;
  }

  /** Why the body of a `command` entry could not be executed here, null when it could: see `batchProblem`. */
  bodyProblem(body: Uint8Array): string | null {
    return batchProblem(body, this.#commands);
  }

  /** As `Execution.isSequenceStopped`. */
  get isSequenceStopped(): boolean {
    return this.#execution.isSequenceStopped;
  }

  /** Runs one command of the entry begun last. Returns as `Execution.run`. Throws CommandFailure. */
  run(call: Call, reply: Reply): number {
    this.#position++;
    if (this.#answered !== null) this.#followAnswered(this.#answered);
    const { sizeBytes } = reply;
    guardLoggedReply(reply, call, this.#keyspace, this.#events.memoryBudget);
    try {
      const waiterId =
        this.#plan === null ? this.#execution.run(call, reply) : this.#runAsPlanned(this.#plan, call, reply);
      reply.guard?.end();
      return waiterId;
    } catch (error) {
      reply.guard?.end();
      takeBackReply(error, this.#keyspace, call, { reply, sizeBytes });
      const at = { index: this.#begunIndex, position: this.#position };
      throw new CommandFailure(namedCommand(at, call, this.#commands, this.#keyspace.level), error);
    }
  }

  /** Runs a read on the applied state. Returns as `run`. */
  read(call: Call, reply: Reply, options: ReadOptions): number {
    if (!this.isLoaded) return (reply.error(errors.loading), 0);
    reply.guard?.begin(this.#events.memoryBudget, "read");
    const waiterId = this.#execution.read(call, reply, options);
    reply.guard?.end();
    return waiterId;
  }

  /** Whether a cross-shard transaction has locked a key that the call may use. */
  isLocked(call: FoundCall): boolean {
    const transactions = this.#keyspace.shard?.transactions;
    if (transactions === undefined || transactions.prepared.size === 0) return false;
    return awaitsLocks(transactions, footprintOf(this.#keyspace, this.#commands, call));
  }

  /**
   * Whether the command that the leader has reported as `waiterId` is still blocked here, or is in an entry that this node has not applied
   * yet.
   */
  isWaiting(waiterId: number): boolean {
    const keyspace = this.#keyspace;
    return (
      isFutureWaiter(waiterId, keyspace, this.appliedIndex) || keyspace.waiters.get(waiterId) !== undefined
    );
  }

  /** The arguments with which the blocked command of that id would be resent; empty if there is none. */
  argsOfWaiter(waiterId: number): readonly string[] {
    const waiter = this.#keyspace.waiters.get(waiterId);
    if (waiter === undefined) return [];
    return argsForTheRest(waiter.wait, Math.max(this.#events.waiting.wallMs(), this.#keyspace.clockMs));
  }

  /** Ends the waiting of a read of this node; false when it waits no more. */
  endRead(waiterId: number, how: Unblocking): boolean {
    return this.#execution.end(waiterId, unblockedAnswers[how]);
  }

  /** This node may not answer reads any more: those that wait are taken back. */
  dropReads(): void {
    this.#execution.dropReads();
  }

  #newExecution(): Execution {
    limitForks(this.#keyspace, this.#events.memoryBudget);
    const execution = new Execution(this.#keyspace, this.#commands, this.#events);
    execution.effects.consumers.push(new StreamConsumer(this.#keyspace));
    execution.lostKeys.leftOut = ({ args, dbIndex }, keys, hasScript) => {
      const at = { index: this.#begunIndex, position: this.#position };
      const named = namedCommand(
        at,
        { args, dbIndex, caller: execution.caller },
        this.#commands,
        this.#keyspace.level,
      );
      this.unrepeatable(named, keys, hasScript);
    };
    return execution;
  }

  #lose(losses: readonly Loss[]): void {
    for (const { answered, keys } of losses) {
      this.#leftOut.push({ index: this.#begunIndex, position: 0 });
      if (this.#answered === null)
        this.#unrefused = this.#keyspace.hasLostKeys ? { index: 0, position: 0 } : answered;
      else if (isAfter(this.#unrefused, answered)) this.#unrefused = answered;
      if (this.#answered === null || isAfter(answered, this.#answered)) this.#answered = answered;
      this.#followAnswered(this.#answered);
      this.#execution.lostKeys.lose(keys);
    }
  }

  #followAnswered(answered: CommandPosition): void {
    const { lostKeys } = this.#execution;
    const at = { index: this.#begunIndex, position: this.#position };
    lostKeys.wasAnswered = !isAfter(at, answered);
    lostKeys.mayHaveBeenRefused = isAfter(at, this.#unrefused);
    if (lostKeys.wasAnswered) return;
    // A replica that has loaded a later snapshot knows neither.
    this.#answered = lostKeys.exactRevision = null;
  }

  #runAsPlanned({ skipped, watcher }: EntryPlan, call: Call, reply: Reply): number {
    const index = this.#begunIndex;
    const position = this.#position;
    if (skipped.includes(position)) {
      this.#leftOut.push({ index, position });
      // A node that did apply the command may have sent its effects to a Redis replica.
      this.#keyspace.replicationStream = null;
      reply.error(haltErrors.skipped);
      return 0;
    }
    watcher?.began(index, position);
    const waiterId = this.#execution.run(call, reply);
    watcher?.ended();
    return waiterId;
  }

  #confirmSkip(skip: CommandPosition): void {
    const at = this.#leftOut.findIndex(
      ({ index, position }) => index === skip.index && position === skip.position,
    );
    if (at === -1) throw stateDiverged(skip);
    this.#leftOut.splice(at, 1);
    // Such a node may also have started a stream since, with the same id as here.
    this.#keyspace.replicationStream = null;
  }

  /** As `run`. */
  #runLogged(call: CallInEntry, reply: Reply): number {
    const { hasOrigin, originNode, requestId } = call.item;
    const { kept, passed } = this;
    let waiterId: number;
    if (hasOrigin && kept !== null && isOfOtherShard(originNode)) {
      waiterId = this.run(call, kept.begin(originNode));
      kept.end(call.item.origin!, waiterId);
    } else if (hasOrigin && passed !== null && originNode === passed.node) {
      waiterId = this.run(call, passed.replyTo(requestId));
      passed.hasRun(requestId, waiterId);
    } else waiterId = this.run(call, reply);
    return waiterId;
  }
}
