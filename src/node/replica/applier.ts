// Applies committed entries in log order, in time slices.

import type { Clock } from "../../base/clock.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { EntryRunner } from "./entry-runner.ts";
import type { Proposer } from "./proposer.ts";
import type { Replica } from "./replica.ts";
import type { CommandTable } from "../../engine/table.ts";
import { EntryPrefetch } from "./entry-prefetch.ts";

export interface ApplierOptions {
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly runner: EntryRunner;
  readonly proposer: Proposer;
  /** Asks for another turn. */
  readonly wake: () => void;
  readonly failed: (error: unknown) => void;
}

type AppliedReplica = Pick<Replica, "guard" | "log" | "stateMachine" | "syncs">;

/** One for each replica. */
export class Applier {
  readonly #replica: AppliedReplica;
  readonly #options: ApplierOptions;
  readonly #prefetch: EntryPrefetch;

  constructor(replica: AppliedReplica, options: ApplierOptions) {
    this.#replica = replica;
    this.#options = options;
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

  /** Applies entries until `target` or `untilMs` is reached. Returns the time then; null when nothing could be applied, or this node stops. */
  applyUpTo(target: LogIndex, untilMs: number): number | null {
    const { clock, failed, proposer, runner, wake } = this.#options;
    const machine = this.#replica.stateMachine;
    let nowMs: number | null = null;
    try {
      while (machine.appliedIndex < target) {
        if (machine.isWithinEntry) runner.goOn(untilMs);
        else if (!this.#applyEntry(machine.appliedIndex + 1, untilMs)) break;
        if (!machine.isWithinEntry) proposer.answerRefusedBatches();
        nowMs = clock.monotonicMs();
        if (nowMs >= untilMs && machine.appliedIndex < target) {
          this.#replica.syncs.applyThrottled++;
          wake();
          break;
        }
      }
    } catch (error) {
      failed(error);
      return null;
    }
    return nowMs;
  }

  /** Runs an entry, or as much of it as fits before `untilMs`. False when it may not be applied yet. */
  #applyEntry(index: LogIndex, untilMs: number): boolean {
    const { guard, log, stateMachine } = this.#replica;
    const { proposer, runner } = this.#options;
    if (!this.#prefetch.advance()) return false;
    const plan = guard.planFor(index);
    if (plan === "wait") return false;
    const entry = log.entry(index);
    stateMachine.beginEntry(entry, plan, true);
    // The node that proposed the entry still has its parsed requests, and clients that wait for the replies.
    const requests = proposer.takeRequestsOf(index, entry.term);
    if (requests !== null) {
      runner.runRequests(requests, untilMs);
    } else if (entry.kind === "command" || stateMachine.isResetting) runner.runBody(index, untilMs);
    return true;
  }
}
