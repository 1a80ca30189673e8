// What a node does about corrupt values in its tier, and about a halt at an entry that needs one. It tries in this order:
//
//   a majority of the other voters is healthy   the process exits, and its next start repairs the node
//   no checkpoint names the file                the state is rebuilt from the node's own checkpoint and log
//   another member is healthy                   the state is rebuilt from that member's snapshot and the log
//   an entry needs the value                    the leader logs that the key is lost from that entry on (loss-decision.ts)
//
// Otherwise the keys stay corrupt, and the node serves the others. docs/internals/safety.md has the argument.

import { Backoff } from "../../base/backoff.ts";
import type { Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import { callback, type RunningTask, startTask, type Task } from "../../base/task.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { DatabaseKey, Keyspace } from "../../keyspace/keyspace.ts";
import type { CommandPosition, LogIndex, Member, NodeId } from "../../raft/types.ts";
import { DiskError, failureOf } from "../../storage/disk/disk.ts";
import { LogDamagedError, StorageError } from "../../storage/errors.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { MemberState } from "./halt-recovery.ts";
import { CommandFailure, commandText, type NamedCommand } from "../../state-machine/command-failure.ts";
import { planForSkips } from "../../state-machine/skipped-commands.ts";
import type { CallingNode } from "../../calls/node-call.ts";
import { keysText } from "../tier/checkpoint-files.ts";
import { answeredBeforeLoss, isMajority } from "./loss-decision.ts";
import { downloadState, noAnswer } from "./state-download.ts";
import {
  type BeforeEntry,
  type FailedCommand,
  StateRebuild,
  type StateRebuildOptions,
} from "./state-rebuild.ts";
import { filesOf } from "../tier/tiering.ts";

export interface ValueRepairOptions extends CallingNode, StateRebuildOptions {
  readonly logger: Logger;
  readonly member: ClusterMember;
  /** The process must end in `failed`. */
  readonly events: { failed(error: Error): void };
}

/** How often a halted leader asks whether a member with the value has come back. */
const sourcePollMs = 200;
/** In election timeouts: how long a halted leader waits for a member that may have the value. */
const patience = 10;
/** With more failures during one halt, all corrupt keys are declared lost: each failure costs a replay. */
const failuresMax = 4;
/** Of the names in one entry. */
const lossBytesMax = 256 * 1024;
const loggedCommandsMax = 100;
const firstCreateMsMax = 30_000;

/** One for each member. */
export class ValueRepair {
  readonly #options: ValueRepairOptions;
  #task: RunningTask | null = null;
  #isRunning = false;
  #timer: Timer | null = null;
  #nextMs = 0;
  /** Only attempts that load a state in vain count as failures. */
  readonly #backoff = new Backoff("load");
  /** Doubles, because a member with much data and one that has lost power are both silent. */
  #createMsMax = firstCreateMsMax;
  /** When the present halt was noticed; null without one. */
  #haltedMs: number | null = null;
  /** Of the rebuilds during that halt. */
  #failures: FailedCommand[] = [];
  #blockedIndex = Infinity;
  /** The members that were healthy when the present attempt began. */
  #sourceIds: readonly NodeId[] = [];
  /** Another member has become healthy since, so the attempt must end without a loss. */
  #hasNewSource = false;
  #needsCheckpoint = false;
  #hadKeys = false;
  /** The last attempt has left the keys corrupt. */
  #hasFailed = false;
  #unrepeatableCount = 0;
  #isStopped = false;

  constructor(options: ValueRepairOptions) {
    this.#options = options;
    options.member.replica.stateMachine.unrepeatable = (...args) => this.#reportUnrepeatable(...args);
  }

  /** Whether corrupt values may yet be repaired. */
  get isExpected(): boolean {
    return this.#isUnnamed || (this.#options.member.members.length > 1 && !this.#hasFailed);
  }

  /**
   * The entry that a rebuild cannot pass without a decision; Infinity if there is none. It can precede the entry at which the node has
   * halted, because a rebuild replays the log from the last checkpoint.
   */
  get blockedIndex(): number {
    return this.#blockedIndex;
  }

  /** Something was found, maybe within a command. `needsCheckpoint`: a replay of the log might need corrupt bytes. */
  wake(needsCheckpoint: boolean = false): void {
    const { clock, member } = this.#options;
    this.#needsCheckpoint ||= needsCheckpoint;
    this.#nextMs = 0;
    this.#timer ??= clock.after(0, () => {
      this.#timer = null;
      if (this.#isStopped) return;
      member.wake();
      member.settle();
      member.tiering.tick();
      this.tick();
    });
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    const { guard, stateMachine } = member.replica;
    this.#noticeHalt();
    if (this.#isRunning || this.#isStopped || (guard.corruption === null && !stateMachine.isLoaded)) return;
    const hasKeys = member.tiering.corruption.keys.length > 0;
    const isNeeded = guard.corruption !== null || this.#isUnnamed || (member.members.length > 1 && hasKeys);
    // The last checkpoint still has the corrupt pages of the keys that are gone.
    this.#needsCheckpoint ||= this.#hadKeys && !hasKeys;
    this.#hadKeys = hasKeys;
    this.#hasFailed &&= hasKeys;
    if (
      this.#needsCheckpoint &&
      guard.corruption === null &&
      !this.#isUnnamed &&
      member.compactor.making === null
    ) {
      this.#needsCheckpoint = false;
      member.compactor.renew(true);
    }
    if (!isNeeded || clock.monotonicMs() < this.#nextMs) return;
    this.#isRunning = true;
    this.#task = startTask(this.#run());
  }

  /** The node has another state now. */
  restored(): void {
    this.#options.member.replica.guard.corruption = null;
    this.#task?.cancel();
    this.#task = null;
    this.#isRunning = false;
    this.#backoff.reset();
    this.#blockedIndex = Infinity;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#task?.cancel();
  }

  get #isUnnamed(): boolean {
    const { tier } = this.#options.member.replica.stateMachine.keyspace;
    return tier !== null && filesOf(tier).hasUnnamedCorruption;
  }

  #noticeHalt(): void {
    const { clock, logger, member } = this.#options;
    const { corruption } = member.replica.guard;
    if (corruption === null) this.#haltedMs = null;
    if (corruption === null || this.#haltedMs !== null) return;
    const { command, keys, page } = corruption;
    this.#haltedMs = clock.monotonicMs();
    this.#backoff.reset();
    this.#failures = keys === null ? [{ index: command.index, position: command.position, page }] : [];
    const subject = command.position === 0 ? `the entry at log index ${command.index}` : commandText(command);
    logger.warning(
      `Halted: ${subject} needs the corrupt value of key "${command.corruptKey}". Looking for a good copy`,
    );
  }

  *#run(): Task<void> {
    const { clock, events, logger } = this.#options;
    try {
      yield* this.#repair();
    } catch (error) {
      if (error instanceof LogDamagedError || error instanceof CommandFailure) return events.failed(error);
      if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
      // Its own files would not let it start either.
      if (error instanceof StorageError && !this.#options.member.replica.stateMachine.isLoaded)
        return events.failed(error);
      logger.warning(`Could not rebuild the state: ${error.message}`);
    }
    this.#hasFailed = this.#options.member.tiering.corruption.keys.length > 0;
    this.#isRunning = false;
    this.#nextMs = clock.monotonicMs() + this.#backoff.pauseMs;
  }

  *#repair(): Task<void> {
    const { files, member } = this.#options;
    const { guard, raft, stateMachine } = member.replica;
    const states = yield* this.#askAll();
    // The corrupt pages may have been freed meanwhile.
    if (
      states === null ||
      (guard.corruption === null && stateMachine.keyspace.tier?.store.corrupt.size === 0)
    )
      return;
    const healthy = states.filter((each) => each.member.id !== member.id && isHealthy(each));
    if (isMajority(healthy, states) && member.tiering.corruption.lastError !== null) return this.#exit();
    const sources = member.rules.losesKeys ? healthy : [];
    this.#sourceIds = healthy.map((each) => each.member.id);
    this.#hasNewSource = false;
    if (this.#isUnnamed && stateMachine.isLoaded) {
      const failure = yield* this.#rebuild(files.snapshots.newest?.path ?? null, null, "its own files");
      if (typeof failure !== "object") return;
      // The log needs a second corrupt value, and this state has come past that entry.
      for (const { member: source } of sources) if (yield* this.#copyFrom(source)) return;
      return member.tiering.corruption.exit();
    }
    for (const { member: source } of sources) {
      // A halted follower is sent the leader's state (halt-recovery.ts).
      if (guard.halt !== null && source.id === raft.leaderId) return;
      if (yield* this.#copyFrom(source)) return;
    }
    const { corruption } = guard;
    if (corruption === null) return;
    if (corruption.keys !== null) return void (yield* this.#decide(corruption.command, corruption.keys));
    for (let failure: FailedCommand | boolean; ; this.#failures.push(failure)) {
      const before: BeforeEntry = (keyspace, index) => this.#decideFailures(keyspace, index);
      failure = yield* this.#rebuild(files.snapshots.newest?.path ?? null, before, "its own files");
      if (typeof failure !== "object") return;
    }
  }

  #askAll(): Task<readonly MemberState[] | null> {
    return callback((done) => this.#options.member.haltRecovery.askAll(done));
  }

  #exit(): void {
    const { corruption } = this.#options.member.tiering;
    const { keys, lastError } = corruption;
    if (this.#isUnnamed) return corruption.exit();
    const names = keys.length === 0 ? "" : `; the keys are ${keysText(keys)}`;
    const text = `values of the checkpoint are corrupt (${lastError!.message})${names}. The other members have them.`;
    this.#options.events.failed(new StorageError("VALUES_CORRUPT", lastError!.path, text));
  }

  *#copyFrom(source: Member): Task<boolean> {
    const { disk, files, logger, member } = this.#options;
    const address = member.transport.addressOf(source.id) ?? source;
    const name = `node ${source.id} at ${formatAddress(address)}`;
    const path = files.snapshots.newPath("repair");
    let problem: string | null;
    try {
      problem = yield* downloadState(this.#options, address, path, this.#createMsMax);
      if (problem === noAnswer) this.#createMsMax *= 2;
      if (problem === null) return (yield* this.#rebuild(path, null, `the state of ${name}`)) === true;
    } catch (error) {
      if (error instanceof LogDamagedError || !(error instanceof DiskError || error instanceof StorageError))
        throw error;
      problem = error instanceof StorageError ? error.finding : error.message;
    } finally {
      failureOf(() => disk.remove(path));
    }
    this.#backoff.failed();
    logger.warning(`Could not copy the state of ${name}: ${problem}`);
    return false;
  }

  /** True if the node has the new state, and false if the attempt was given up. */
  *#rebuild(path: string | null, before: BeforeEntry | null, source: string): Task<FailedCommand | boolean> {
    const { logger, member } = this.#options;
    const rebuild = new StateRebuild(this.#options);
    this.#backoff.failed();
    try {
      yield* rebuild.load(path);
      const outcome = yield* rebuild.catchUp(before);
      if (outcome === null || "page" in outcome) return outcome ?? false;
      this.#task = null;
      member.replica.resumeFrom(outcome);
      logger.notice(`Rebuilt the state at index ${outcome.head.point.index} from ${source}`);
      this.wake(true);
      return true;
    } finally {
      rebuild.close();
    }
  }

  /** As `BeforeEntry`: has the keys declared lost at which an earlier attempt has failed in this entry. */
  *#decideFailures(keyspace: Keyspace, index: LogIndex): Task<boolean> {
    if (index > this.#blockedIndex) this.#blockedIndex = Infinity;
    if (!this.#failures.some((failure) => failure.index === index)) return true;
    const plan = planForSkips(this.#options.member.replica.guard.skips, index);
    const failures = this.#failures.filter(
      (each) => each.index === index && plan?.skipped.includes(each.position) !== true,
    );
    const last = failures.at(-1);
    if (last === undefined) return true;
    const lost = plan?.losses.flatMap(({ keys }) => keys) ?? [];
    const keys = (yield* this.#corruptKeysAt(keyspace, failures)).filter(
      ({ dbIndex, key }) => !lost.some((each) => each.dbIndex === dbIndex && each.key === key),
    );
    // The first failure was in another tier, whose page this one may not need.
    const repeatCount = failures.filter(
      ({ page, position }) => page === last.page && position === last.position,
    ).length;
    if (keys.length === 0 && repeatCount < 3) return true;
    this.#blockedIndex = index;
    for (
      let isDecided = yield* this.#decide(last, keys);
      !isDecided;
      isDecided = yield* this.#decide(last, keys)
    ) {
      if (this.#hasWaited || this.#hasNewSource || this.#options.member.raft.role !== "leader") return false;
      yield* this.#pause(sourcePollMs);
    }
    return true;
  }

  *#corruptKeysAt({ tier }: Keyspace, failures: readonly FailedCommand[]): Task<DatabaseKey[]> {
    if (tier === null) return [];
    const files = filesOf(tier);
    const pages = failures
      .map(({ page }) => page)
      .filter((page) => !files.pages.check(page) && files.isNamed(page));
    if (pages.length === 0) return [];
    const takesAll = this.#failures.length > failuresMax;
    for (const segment of takesAll ? [...files.segments.all] : [])
      if (segment.isDurable && files.directory.suspects.has(segment.number))
        yield* callback<void>((done) => files.check(segment, 0, done));
    for (const _ of tier.corruptKeys.search()) yield* this.#pause(0);
    const keys = [...new Set(pages)].flatMap((page) => tier.corruptKeys.list(page));
    return takesAll && !files.hasUnnamedCorruption ? [...keys, ...tier.corruptKeys.list()] : keys;
  }

  /** Logs the loss of `keys`. Without keys, or below its feature level, it skips the command if no client can have got a reply. True once that is committed. */
  *#decide({ index, position }: CommandPosition, keys: readonly DatabaseKey[]): Task<boolean> {
    const { logger, member } = this.#options;
    const { guard, raft } = member.replica;
    if (raft.role !== "leader" || guard.skips.some(({ skipIndex }) => skipIndex > raft.commitIndex))
      return false;
    if (keys.length === 0 || !member.rules.losesKeys) {
      if (keys.length > 0 && !member.holdsLevel && !this.#hasWaited) return false;
      const request = { index, position, isForced: false };
      return (
        (yield* callback<string | null>((done) => member.haltRecovery.skip(request, false, done))) === null
      );
    }
    const halt = guard.corruption;
    const states = yield* this.#askAll();
    if (states === null || halt?.command.index !== guard.corruption?.command.index) return false;
    this.#hasNewSource = states.some((each) => isHealthy(each) && !this.#sourceIds.includes(each.member.id));
    if (this.#hasNewSource) return false;
    const hasWaited = this.#hasWaited && !states.some(isLoading);
    const answered = answeredBeforeLoss(
      { leaderId: member.id, index, lastIndex: raft.lastIndex, hasWaited },
      states,
    );
    if (answered === null) return false;
    let bytes = 0;
    const taken = keys.filter(({ key }, at) => (bytes += key.length + 8) <= lossBytesMax || at === 0);
    const loss = { keys: taken.map(({ dbIndex, key }) => ({ dbIndex, key })), answered };
    const error = yield* callback<string | null>((done) =>
      member.administration.skipCommand({ index, position: 0, loss }, done),
    );
    if (error !== null) return false;
    logger.warning(
      `No member can read the values that log index ${index} needs, so these keys are lost: ${keysText(loss.keys)}. ` +
        "Delete or overwrite them, or restore them with vlot restore --keys --replace.",
    );
    this.wake(true);
    return true;
  }

  get #hasWaited(): boolean {
    const { clock, config } = this.#options;
    return clock.monotonicMs() >= (this.#haltedMs ?? Infinity) + patience * config.get("election-timeout");
  }

  #pause(delayMs: number): Task<void> {
    return callback((done) => this.#options.clock.after(delayMs, done));
  }

  /** A script is always logged, because no other trace may be left of it. */
  #reportUnrepeatable(command: NamedCommand, keys: readonly DatabaseKey[], isScript: boolean): void {
    const count = ++this.#unrepeatableCount;
    if (count > loggedCommandsMax && (!isScript || count > 100 * loggedCommandsMax)) return;
    const lost = keys.length === 0 ? "" : ` These keys are lost: ${keysText(keys)}.`;
    const undeclared = isScript
      ? " If it has written keys that it does not declare, they lack those writes."
      : "";
    this.#options.logger.warning(
      `${commandText(command)} may have been acknowledged, and cannot be repeated because a value is lost.${lost}${undeclared}`,
    );
  }
}

function isHealthy({ member, state }: MemberState): boolean {
  return (
    !member.isWitness &&
    state !== null &&
    state.haltIndex === 0 &&
    state.revision >= 0 &&
    state.corruptCount === 0
  );
}

function isLoading({ state }: MemberState): boolean {
  return state !== null && state.haltIndex === 0 && state.revision < 0;
}
