// Applies committed entries in log order, in time slices.

import type { Clock } from "../../base/clock.ts";
import { CorruptValueError, corruptValueText } from "../../base/corrupt-value.ts";
import type { Config } from "../../config/config.ts";
import { isWitness } from "../../config/witness-role.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Raft } from "../../raft/raft.ts";
import { isAfter, levelOf, type LogIndex } from "../../raft/types.ts";
import { haltErrors } from "../../resp/halt-errors.ts";
import { answerUnknown, answerWithError } from "../requests/refusals.ts";
import { CommandFailure, type NamedCommand, withCorruptKey } from "../../state-machine/command-failure.ts";
import { haltBefore, hasCorruptPages } from "./corrupt-entries.ts";
import { EntryPrefetch } from "./entry-prefetch.ts";
import type { EntryRunner } from "./entry-runner.ts";
import type { Proposer } from "./proposer.ts";
import type { Replica } from "./replica.ts";
import type { EntryPlan } from "../../state-machine/state-machine.ts";

export interface ApplierOptions {
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly raft: Pick<Raft, "committedMembership">;
  readonly runner: EntryRunner;
  readonly proposer: Proposer;
  /** Asks for another turn. */
  readonly wake: () => void;
  /** The node has halted at a corrupt value. */
  readonly halted: () => void;
  readonly failed: (error: unknown) => void;
}

type AppliedReplica = Pick<Replica, "guard" | "log" | "stateMachine" | "syncs">;

/** One for each replica. */
export class Applier {
  readonly #replica: AppliedReplica;
  readonly #options: ApplierOptions;
  readonly #prefetch: EntryPrefetch;
  readonly #isWitness: boolean;

  constructor(replica: AppliedReplica, options: ApplierOptions) {
    this.#replica = replica;
    this.#options = options;
    this.#isWitness = isWitness(options.config);
    this.#prefetch = new EntryPrefetch({ ...options, log: replica.log, stateMachine: replica.stateMachine });
  }

  /** To be called when the log has grown. */
  prefetch(): void {
    try {
      this.#prefetch.advance();
    } catch (error) {
      this.#options.failed(error);
    }
  }

  /** Applies entries until `target`, `untilMs` or a change of users. Returns the time then; null when nothing could be applied, or this node stops. */
  applyUpTo(target: LogIndex, untilMs: number): number | null {
    const { clock, failed, proposer, runner, wake } = this.#options;
    const machine = this.#replica.stateMachine;
    let nowMs: number | null = null;
    try {
      if (this.#isWitness) {
        machine.passTo(this.#replica.log.entry(target), levelOf(this.#options.raft.committedMembership));
        return clock.monotonicMs();
      }
      const usersRevision = machine.definitions.revision("user");
      while (machine.appliedIndex < target) {
        if (machine.isWithinEntry) runner.goOn(untilMs);
        else if (!this.#applyEntry(machine.appliedIndex + 1, untilMs)) break;
        if (!machine.isWithinEntry) proposer.answerRefusedBatches();
        nowMs = clock.monotonicMs();
        // Connections follow a change of users between two calls, before a later entry sends them a message. A replay sends none.
        const hasNewUsers =
          machine.definitions.revision("user") !== usersRevision &&
          machine.appliedIndex >= this.#replica.guard.lastApplied.index;
        if ((nowMs >= untilMs || hasNewUsers) && machine.appliedIndex < target) {
          if (!hasNewUsers) this.#replica.syncs.applyThrottled++;
          wake();
          break;
        }
      }
    } catch (error) {
      const cause = error instanceof CommandFailure ? error.cause : error;
      if (cause instanceof CorruptValueError)
        this.#discardState(cause, error instanceof CommandFailure ? error.command : null);
      else failed(error);
      return null;
    }
    return nowMs;
  }

  /** The entry begun last has met a corrupt value, and may be half applied. */
  #discardState({ key, page }: CorruptValueError, command: NamedCommand | null): void {
    const { guard, stateMachine } = this.#replica;
    const index = stateMachine.appliedIndex;
    const unanswered = this.#options.runner.abandon(true);
    stateMachine.discardState(index - 1);
    guard.haltAtCorruption({ command: withCorruptKey(command ?? index, key), keys: null, page });
    answerWithError(unanswered.splice(0, 1), haltErrors.metCorruptValue(corruptValueText(key)));
    answerUnknown({ requests: unanswered, refusal: null });
    this.#options.halted();
  }

  /** An entry that may have been answered is tried, because a command that names a key need not read its corrupt page. */
  #haltsBefore(index: LogIndex, plan: EntryPlan | null): boolean {
    const { guard, log, stateMachine } = this.#replica;
    const isNew = !isAfter(guard.lastApplied, { index, position: 0 }) && log.entry(index).kind === "command";
    const entry = isNew ? { index, body: log.body(index) } : null;
    const halt =
      entry === null ? null : haltBefore(stateMachine.keyspace, this.#options.commands, entry, plan);
    if (halt === null) return false;
    const isFirst = guard.corruption === null;
    guard.haltAtCorruption(halt);
    if (isFirst) this.#options.halted();
    return true;
  }

  /** Runs an entry, or as much of it as fits before `untilMs`. False when it may not be applied yet. */
  #applyEntry(index: LogIndex, untilMs: number): boolean {
    const { guard, log, stateMachine } = this.#replica;
    const { proposer, runner } = this.#options;
    if (!this.#prefetch.advance()) return false;
    const plan = guard.planFor(index);
    if (plan === "wait" || (hasCorruptPages(stateMachine.keyspace) && this.#haltsBefore(index, plan)))
      return false;
    guard.corruption = null;
    const entry = log.entry(index);
    stateMachine.beginEntry(entry, plan, true);
    // The node that proposed the entry still has its parsed requests, and clients that wait for the replies.
    const requests = proposer.takeRequestsOf(index, entry.term);
    if (requests !== null) {
      if (entry.kind === "command") stateMachine.beginCommands(log.body(index));
      runner.runRequests(requests, untilMs);
    } else if (entry.kind === "command" || stateMachine.isResetting)
      runner.runBody(index, untilMs, proposer.givenUp.take(index));
    return true;
  }
}
