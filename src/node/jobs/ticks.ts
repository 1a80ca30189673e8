// When a member of a cluster looks at its clocks: for Raft, for those who wait, and for all that is done now and then.
//
//   no leader    every 10 ms           every millisecond counts, and there is nothing else to do
//   at work      every `periodic-interval`
//   at rest      when a heartbeat or an election is due, and at everything else every 5 s
//
// A node comes to rest when nothing was wanted of it for a while, nothing is under way, and nothing will happen soon by
// itself. Whatever is wanted of it then ends that, by `wake`: a command, an entry, a link, another leader, a setting. So a rest
// makes nobody wait longer than a node at work would. What it is good for: nothing is in the processor's caches when an idle
// process wakes, so a tick that finds nothing to do takes 0.5 ms, and three nodes would have 30 of them a second.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { HeartbeatThread } from "../../peer/heartbeats/heartbeat-thread.ts";
import { noNode } from "../../raft/types.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { Defragmentation } from "../replica/defragmentation.ts";

/** The member whose work is looked at. */
export type TickingMember = Pick<
  ClusterMember,
  "blocked" | "checkpoint" | "compactor" | "copyWaits" | "disposition" | "openRequests" | "raft" | "replica"
>;

export interface TicksOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly member: TickingMember;
  /** Hears whether this process gets on. */
  readonly heartbeats?: HeartbeatThread | undefined;
  /** Passes a tick to the member's parts, except the replica. */
  readonly tickParts: () => void;
}

/** Enough for the loop to read what has arrived. */
const afterStandstillMs = 1;
const putOffsMax = 4;
const withoutLeaderMs = 10;
const restMs = 5000;
/** So many looks in turn must find nothing before a node rests. */
const looksBeforeRest = 10;
/** What may have an effect by itself, without anything else being wanted. */
const wakingOptions = ["periodic-interval", "log-max-file-size", "tier-memory"] as const;

export class Ticks {
  readonly #options: TicksOptions;
  readonly #defragmentation: Defragmentation;
  #timer: Timer | null = null;
  /** When the next tick should come. */
  #dueMs: number;
  /** How many ticks in a row came too late to judge anybody. */
  #putOffs = 0;
  #isAtRest = false;
  #looksUntilRest = looksBeforeRest;
  /** At rest: when to look at everything again. */
  #lookDueMs = 0;
  #stopped = false;

  constructor(options: TicksOptions) {
    this.#options = options;
    this.#defragmentation = new Defragmentation(
      options.clock,
      () => options.member.replica.stateMachine.keyspace,
    );
    this.#dueMs = options.clock.monotonicMs();
    for (const name of wakingOptions) options.config.onChange(name, () => this.wake());
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#defragmentation.stop();
  }

  /** Something is wanted of this node. Cheap, for every command passes here. */
  wake(): void {
    this.#looksUntilRest = looksBeforeRest;
    if (!this.#isAtRest) return;
    this.#setAtRest(false);
    this.#within(this.#options.config.get("periodic-interval"));
  }

  /** A message of another node has been handled, for which WAIT need not await a tick. At rest it may bring one forward, or spare the process one. */
  heard(): void {
    this.#options.member.copyWaits.tick();
    if (!this.#isAtRest) return;
    if (this.#isLookDue) return this.tick();
    const { config, member } = this.#options;
    const earlyMs = member.raft.wakeAtMs - this.#dueMs;
    // A follower that hears its leader in time never wakes for an election.
    if (earlyMs < 0 || earlyMs > config.get("election-timeout") / 2) this.#within(restMs);
  }

  /** The core may have something to do sooner than it had. */
  hurry(): void {
    this.#within(withoutLeaderMs);
  }

  /** Time has passed. */
  tick(): void {
    this.#timer?.cancel();
    if (this.#stopped) return;
    const { clock, config, heartbeats, member, tickParts } = this.#options;
    const { raft, replica } = member;
    heartbeats?.turned(raft.heartbeatIntervalMs);
    // Not for ever: time must go on for Raft on a machine that is late all the time.
    const isPutOff = this.#stoodStill() && this.#putOffs < putOffsMax;
    this.#putOffs = isPutOff ? this.#putOffs + 1 : 0;
    if (isPutOff) return this.#within(afterStandstillMs);
    // The leader may have put off what this tick was for.
    const isEarly = this.#isAtRest && !this.#isLookDue && clock.monotonicMs() < raft.wakeAtMs;
    if (isEarly) return this.#within(restMs);
    replica.tick();
    if (!this.#isAtRest || this.#isLookDue) {
      tickParts();
      this.#defragmentation.tick();
      this.#restIfQuiet();
    }
    const periodMs = config.get("periodic-interval");
    if (this.#isAtRest) this.#within(restMs);
    else this.#within(raft.leaderId === noNode ? Math.min(withoutLeaderMs, periodMs) : periodMs);
    this.#forWaiters();
  }

  /** Entries have been applied. */
  applied(): void {
    this.wake();
    this.#forWaiters();
  }

  /** No client is to wait longer than it wanted until the next tick comes. */
  #forWaiters(): void {
    const { clock, config, member } = this.#options;
    const { waiters } = member.replica.stateMachine.keyspace;
    if (waiters.count === 0 || member.raft.role !== "leader") return;
    const leftMs = Math.ceil(waiters.nextDeadlineMs - clock.wallMs());
    if (leftMs < config.get("periodic-interval")) this.#within(Math.max(1, leftMs));
  }

  /** The next tick comes in `delayMs`, or sooner if the core asks for that. */
  #within(delayMs: number): void {
    const { clock, member } = this.#options;
    const nowMs = clock.monotonicMs();
    // The runtime drops fractions: the timer would fire just before the core has something to do.
    const pauseMs = Math.ceil(Math.min(delayMs, Math.max(1, member.raft.wakeAtMs - nowMs)));
    this.#dueMs = nowMs + pauseMs;
    member.replica.sync.expectLoop(this.#dueMs);
    this.#timer?.cancel();
    this.#timer = clock.after(pauseMs, () => this.tick());
  }

  // ── Rest ────────────────────────────────────────────────────────────────────────────────────────────────────────

  get #isLookDue(): boolean {
    return this.#options.clock.monotonicMs() >= this.#lookDueMs;
  }

  #restIfQuiet(): void {
    this.#looksUntilRest = this.#isQuiet ? this.#looksUntilRest - 1 : looksBeforeRest;
    this.#setAtRest(this.#looksUntilRest <= 0);
    this.#lookDueMs = this.#options.clock.monotonicMs() + restMs;
  }

  #setAtRest(isAtRest: boolean): void {
    const { heartbeats, member } = this.#options;
    if (isAtRest !== this.#isAtRest) {
      this.#isAtRest = isAtRest;
      member.raft.setResting(isAtRest);
      heartbeats?.turned(member.raft.heartbeatIntervalMs);
    }
    // Also when nothing has changed here: a large frame wakes the thread by itself.
    heartbeats?.setResting(isAtRest);
  }

  /** Whether nothing is under way here, nobody waits, and nothing will happen by itself until the next look. */
  get #isQuiet(): boolean {
    const { clock, member } = this.#options;
    const { raft, replica } = member;
    const { keyspace, nextDeadlineMs } = replica.stateMachine;
    if (member.disposition === "wait" || raft.leaderId === noNode) return false;
    if (raft.lastIndex !== member.checkpoint.index || replica.sync.isUnderWay) return false;
    if (replica.isDiskFull || raft.fullness !== null || member.compactor.making !== null) return false;
    if (member.openRequests + member.blocked.count + member.copyWaits.count + keyspace.waiters.count > 0)
      return false;
    return nextDeadlineMs > clock.wallMs() + restMs;
  }

  // ── Standstill ──────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Whether this process, or its machine, has stood still and has yet to read all that the others said meanwhile: nobody is to be judged
   * by silence before that, and what they say may be as old.
   */
  get isCatchingUp(): boolean {
    return this.#putOffs > 0 || this.#isLate;
  }

  #stoodStill(): boolean {
    if (!this.#isLate) return false;
    this.#options.logger.warning(
      `This process stalled for ${Math.round(this.#lateMs)} ms. Possible causes: a slow command, an overloaded machine, a suspended process`,
    );
    return true;
  }

  get #isLate(): boolean {
    return this.#lateMs >= this.#options.config.get("election-timeout") / 4;
  }

  get #lateMs(): number {
    return this.#options.clock.monotonicMs() - this.#dueMs;
  }
}
