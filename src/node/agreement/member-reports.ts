// Asks the other members for their reports (peer/report-codec.ts), and answers their questions. A member is asked when a link to it opens,
// before this node follows it, and once a second while this node is not idle. Its clock goes to cluster-clock.ts, and what it says about
// the logs to history-check.ts. The passwords that members tell go to voter-passwords.ts.

import type { ReportListener } from "../../peer/report-channel.ts";
import type { Report, ReportQuestion } from "../../peer/report-codec.ts";
import { type NodeId, noNode, type Term } from "../../raft/types.ts";
import { ConfirmedAnswers } from "../membership/confirmed-answers.ts";
import { clockToleranceMs, type ClusterClock } from "./cluster-clock.ts";
import { HistoryCheck, type HistoryCheckOptions } from "./history-check.ts";
import { VoterPasswords } from "./voter-passwords.ts";

export interface MemberReportsOptions extends HistoryCheckOptions {
  readonly clock: ClusterClock;
  /** `changed` is called when another member has a new password. */
  readonly events: { changed(): void };
}

interface Reading {
  /** A lower bound on the member's wall clock minus this process's monotonic clock. */
  readonly offsetMs: number;
  /** When it was taken, or its link was last seen open. */
  atMs: number;
}

const intervalMs = 1000;
/** While the log and the leader have not changed for `idleAfterMs`. It lets a link become idle (peer/link-idleness.ts). */
const idleIntervalMs = 60_000;
const idleAfterMs = 5000;
/** A question that is answered sooner is not repeated for a leader's next message. */
const repeatMs = 50;
/** How long a reading counts after its link has closed. */
const readingLifeMs = 15_000;

/** One for each member. */
export class MemberReports implements ReportListener {
  readonly history: HistoryCheck;
  readonly passwords = new VoterPasswords();

  readonly #options: MemberReportsOptions;
  readonly #confirmations = new ConfirmedAnswers();
  /** When each member was last asked, on the monotonic clock. */
  readonly #askedMs = new Map<NodeId, number>();
  readonly #unanswered = new Set<NodeId>();
  readonly #readings = new Map<NodeId, Reading>();
  readonly #activity = { index: 0, leaderId: noNode, atMs: 0 };

  constructor(options: MemberReportsOptions) {
    this.#options = options;
    this.history = new HistoryCheck(options);
    options.clock.skewNoticed = () => options.clock.endOfTurn(() => this.#askAll());
  }

  stop(): void {
    this.#options.clock.skewNoticed = () => undefined;
    this.#options.clock.setReadings(null);
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    this.history.tick();
    const isIdle = this.#isIdle();
    for (const { id } of member.members) {
      if (id === member.id) continue;
      const isUrgent = member.transport.isContested(id) || this.history.isWaitingFor(id);
      const usualMs = isIdle && this.#isInStep(id) ? idleIntervalMs : intervalMs;
      if (clock.monotonicMs() - (this.#askedMs.get(id) ?? -Infinity) >= (isUrgent ? repeatMs : usualMs))
        this.ask(id);
    }
    this.setClock();
  }

  #isIdle(): boolean {
    const { clock, member } = this.#options;
    const { commitIndex: index, leaderId } = member.raft;
    const activity = this.#activity;
    const nowMs = clock.monotonicMs();
    const hasChanged = index !== activity.index || leaderId !== activity.leaderId || leaderId === noNode;
    if (hasChanged || clock.isSkewed) Object.assign(activity, { index, leaderId, atMs: nowMs });
    return nowMs - activity.atMs >= idleAfterMs;
  }

  /** A member catches up, or has its clock corrected, without a change of this node's log. Two old readings of wrong clocks would be a majority. */
  #isInStep(id: NodeId): boolean {
    const { clock, member } = this.#options;
    const ownOffsetMs = clock.machine.wallMs() - clock.monotonicMs();
    const skewMs = (this.#readings.get(id)?.offsetMs ?? ownOffsetMs) - ownOffsetMs;
    return Math.abs(skewMs) <= clockToleranceMs && this.history.securedIndexOf(id) >= member.raft.commitIndex;
  }

  /** Role, leader or confirmed round may have changed. */
  changed(): void {
    this.#confirmations.settle(this.#options.member.raft);
  }

  /** Gives the cluster's clock the readings of the present voters. */
  setClock(): void {
    const { clock, files, member } = this.#options;
    const voters = member.members.filter(({ voting }) => voting);
    const offsetsMs = voters.flatMap(({ id }) => (id === member.id ? [] : (this.#offsetOf(id) ?? [])));
    const isVoter = voters.some(({ id }) => id === member.id);
    clock.setReadings({ offsetsMs, voterCount: voters.length, isVoter, lastStampMs: files.log.lastStampMs });
  }

  /** Does nothing while there is no link to `id` that carries reports. */
  ask(id: NodeId, wantsConfirmation = false): void {
    const { clock, member } = this.#options;
    const askedMs = Math.max(0, Math.floor(clock.monotonicMs()));
    if (!member.transport.reports.ask(id, { askedMs, ...this.history.committed, wantsConfirmation })) return;
    this.#askedMs.set(id, askedMs);
    this.#unanswered.add(id);
  }

  /** Sets this node's password. Cheap if it has not changed. */
  tellPassword(hash: string): void {
    const { member } = this.#options;
    if (!this.passwords.record(member.id, hash)) return;
    for (const { id } of member.members) member.transport.reports.tellPassword(id, hash);
  }

  toldPassword(from: NodeId, hash: string): void {
    if (this.passwords.record(from, hash)) this.#options.events.changed();
  }

  linked(id: NodeId): void {
    const { member } = this.#options;
    const hash = this.passwords.of(member.id);
    if (hash !== undefined) member.transport.reports.tellPassword(id, hash);
    this.history.forget(id);
    this.ask(id);
    this.setClock();
  }

  admitsLeader(id: NodeId, term: Term): boolean {
    if (this.history.admitsLeader(id, term)) return true;
    const sinceMs = this.#options.clock.monotonicMs() - (this.#askedMs.get(id) ?? 0);
    if (!this.#unanswered.has(id) || sinceMs >= repeatMs) this.ask(id);
    return false;
  }

  asked(from: NodeId, question: ReportQuestion, answer: (report: Report) => void): void {
    const { clock, member } = this.#options;
    const send = (standing: Report["standing"]): void =>
      answer({
        askedMs: question.askedMs,
        wallMs: Math.max(0, Math.floor(clock.machine.wallMs())),
        standing,
        ...this.history.reportFor(from, question),
      });
    // In an idle cluster, a question may mean that the other's clock has been set.
    if (clock.monotonicMs() - (this.#askedMs.get(from) ?? Infinity) >= idleAfterMs) this.ask(from);
    if (!question.wantsConfirmation) return send(member.raft.role === "leader" ? "leader" : "other");
    this.#confirmations.add(member.raft, clock.monotonicMs(), null, (error) => {
      if (error === null) send("confirmed-leader");
    });
    member.settle();
  }

  answered(from: NodeId, report: Report): void {
    const { member } = this.#options;
    this.#unanswered.delete(from);
    this.#read(from, report);
    const next = this.history.compare(from, report);
    if (next === "follow") member.transport.reports.release(from);
    else if (next === "confirm") this.ask(from, true);
  }

  #askAll(): void {
    for (const { id } of this.#options.member.members) this.ask(id);
  }

  #read(from: NodeId, { askedMs, wallMs }: Report): void {
    const atMs = this.#options.clock.monotonicMs();
    const known = this.#readings.get(from)?.offsetMs ?? -Infinity;
    // A slow answer gives a looser bound than an earlier quick one. So keep the earlier offset, unless this answer contradicts it.
    const isPossible = known >= wallMs - atMs && known <= wallMs - askedMs;
    this.#readings.set(from, { offsetMs: isPossible ? known : wallMs - atMs, atMs });
    this.setClock();
  }

  #offsetOf(id: NodeId): number | undefined {
    const { clock, member } = this.#options;
    const { reports } = member.transport;
    if (reports.isOlder(id)) return Infinity;
    const reading = this.#readings.get(id);
    if (reading === undefined) return undefined;
    if (reports.reaches(id)) reading.atMs = clock.monotonicMs();
    return clock.monotonicMs() - reading.atMs < readingLifeMs ? reading.offsetMs : undefined;
  }
}
