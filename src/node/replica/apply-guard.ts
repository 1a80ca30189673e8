// Keeps a node from crashing for ever on one command of its log, be it by an exception or because the process is killed in it.
//
//   first run    the apply marker names the few entries that are being applied; the process dies
//   second run   within those entries the marker names each command; the process dies again
//   third run    the node halts: it applies everything before that command's entry and no more, and still takes part in Raft
//
// The halt ends when a skip of the command is committed, or when a snapshot that covers the entry arrives (node/halt-recovery.ts).
// A node also halts, without any crash, before an entry that needs a corrupt value (node/repair/value-repair.ts).

import type { Logger } from "../../base/logger.ts";
import type { CommandTable } from "../../engine/table.ts";
import type { Raft } from "../../raft/raft.ts";
import { type CommandPosition, isAfter, type LogIndex, type MembershipRecord } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { type ApplyMarkerStore, type FoundMarker, noMarker } from "../../storage/notes/apply-marker.ts";
import { commandAt } from "../../state-machine/batch-reader.ts";
import { commandText, type NamedCommand, namedCommand } from "../../state-machine/command-failure.ts";
import { planForSkips, type Skip, skipsIn } from "../../state-machine/skipped-commands.ts";
import type { EntryPlan, StateMachine } from "../../state-machine/state-machine.ts";
import type { DatabaseKey } from "../../keyspace/keyspace.ts";

export interface ApplyGuardOptions {
  readonly raft: Pick<Raft, "commitIndex" | "id" | "membership">;
  readonly files: Pick<NodeFiles, "identity" | "log">;
  readonly stateMachine: StateMachine;
  readonly commands: CommandTable;
  readonly logger: Logger;
  /** Left out where nothing is kept across restarts. */
  readonly applyMarker?: ApplyMarkerStore | undefined;
}

/** Entries that one write of the marker covers. */
const entriesPerMarker = 8;

/** A halt at a corrupt value. */
export interface CorruptionHalt {
  readonly command: NamedCommand;
  /** The keys that the entry may need, if it has not been begun. Otherwise it has failed at `page`, and the state is discarded. */
  readonly keys: readonly DatabaseKey[] | null;
  readonly page: number;
}

export class ApplyGuard {
  /** Null unless that is why the node has halted. */
  corruption: CorruptionHalt | null = null;
  /** The next entry is not applied before more has come from the leader. */
  isWaiting = false;
  readonly #options: ApplyGuardOptions;
  /** Where the previous process died. */
  #found: FoundMarker;
  #lastApplied: CommandPosition;
  /** The last entry that any process of this node has begun. */
  #committed: NonNullable<FoundMarker["committed"]>;
  /** The first entry that the marker covers now; 0 for none. */
  #markedIndex: LogIndex = 0;
  #halt: NamedCommand | null = null;
  #loadingHalt: NamedCommand | null = null;
  /** Those of the log when this was its newest membership entry. */
  #skips: readonly Skip[] = [];
  #skipsAsOf: MembershipRecord | undefined;

  constructor(options: ApplyGuardOptions) {
    this.#options = options;
    this.#found = options.applyMarker?.open(options.files.identity) ?? noMarker;
    this.#committed = this.#found.committed ?? { index: 0, term: 0 };
    // Without a record, any command in the log may have been answered.
    this.#lastApplied = this.#found.lastApplied ?? { index: options.files.log.lastIndex + 1, position: 0 };
  }

  /** The command before whose entry this node has halted; null while it applies the log. */
  get halt(): NamedCommand | null {
    if (this.corruption !== null) return this.corruption.command;
    if (this.#halt !== null && this.#options.stateMachine.appliedIndex >= this.#halt.index) this.#halt = null;
    return this.#options.stateMachine.isLoaded ? this.#halt : this.#loadingHalt;
  }

  /** The node is halted until it has a state: see undecodable-values.ts. */
  haltWhileLoading(halt: NamedCommand): void {
    this.#loadingHalt = halt;
  }

  /** Sets `corruption`. The commands before the halt may have been answered. */
  haltAtCorruption(halt: CorruptionHalt): void {
    const { index, position } = halt.command;
    const before = { index, position: halt.keys === null ? Math.max(0, position - 1) : 0 };
    if (isAfter(before, this.#lastApplied)) this.#lastApplied = before;
    this.corruption = halt;
    this.#mark(0);
  }

  /** This node has answered no command after this one, in this run of the process or in an earlier one. */
  get lastApplied(): CommandPosition {
    return this.#lastApplied;
  }

  /** All skips in this node's log, committed or not. */
  get skips(): readonly Skip[] {
    const memberships = this.#options.files.log.memberships();
    if (memberships.at(-1) !== this.#skipsAsOf) {
      this.#skipsAsOf = memberships.at(-1);
      this.#skips = skipsIn(memberships);
    }
    return this.#skips;
  }

  /** To be called before the committed entry at `index` is begun: how to apply it, null for as usual, or that it has to wait. */
  planFor(index: LogIndex): EntryPlan | null | "wait" {
    const plan = this.#planFor(index);
    this.isWaiting = plan === "wait";
    return plan;
  }

  #planFor(index: LogIndex): EntryPlan | null | "wait" {
    const { skips } = this;
    const { commitIndex, id, membership } = this.#options.raft;
    // A new node first needs the log up to its own membership, with all skips of the commands before that.
    if (!membership.usedIds.includes(id)) return "wait";
    const plan = planForSkips(skips, index);
    if (plan !== null && skips.some((skip) => skip.index === index && skip.skipIndex > commitIndex))
      return "wait";
    const found = this.#found;
    if (found.position > 0) {
      // The marker stays as it is until the command has been dealt with.
      if (index < found.index) return plan;
      if (index === found.index && plan?.skipped.includes(found.position) !== true && this.#halts())
        return "wait";
      this.#halt = null;
      this.#found = noMarker;
    }
    if (this.#markedIndex === 0 || index >= this.#markedIndex + entriesPerMarker) this.#mark(index);
    const isSuspect = this.#found.index > 0 && index >= found.index && index < found.index + entriesPerMarker;
    return isSuspect ? { skipped: [], losses: [], ...plan, watcher: this.#watcher } : plan;
  }

  /** To be called after commands were applied, and before any of their replies leaves. */
  applied(): void {
    const now = this.#options.stateMachine.lastApplied;
    if (isAfter(now, this.#lastApplied)) this.#lastApplied = now;
    // The same write covers the entries that come next. It cannot be made in advance: a skip needs to know exactly what was answered.
    if (this.#markedIndex !== 0) this.#mark(now.index);
  }

  /** To be called periodically and at an orderly stop: a death between entries is no entry's fault. */
  rest(): void {
    if (this.#markedIndex !== 0 && !this.#options.stateMachine.isWithinEntry) this.#mark(0);
  }

  /** The process is about to end for a cause that is not the running command. */
  excuse(): void {
    if (this.#markedIndex !== 0) this.#mark(0);
  }

  readonly #watcher: EntryPlan["watcher"] = {
    began: (index, position) => this.#write(index, position),
    ended: () => this.#write(this.#markedIndex, 0),
  };

  #mark(index: LogIndex): void {
    this.#markedIndex = index;
    this.#write(index, 0);
  }

  #write(index: LogIndex, position: number): void {
    const { applyMarker, stateMachine } = this.#options;
    const begunIndex = stateMachine.appliedIndex + Number(stateMachine.isWithinEntry);
    if (begunIndex > this.#committed.index)
      this.#committed = { index: begunIndex, term: stateMachine.appliedTerm };
    applyMarker?.write({ index, position, lastApplied: this.#lastApplied, committed: this.#committed });
  }

  /** False when the marker names a command that the log does not have, as after files were put back from a copy. */
  #halts(): boolean {
    if (this.#halt !== null) return true;
    const { commands, files, logger, stateMachine } = this.#options;
    const { index, position } = this.#found;
    const call =
      files.log.entry(index).kind === "command" ? commandAt(files.log.body(index), position) : null;
    if (call === null) return false;
    this.#halt = namedCommand(this.#found, call, commands, stateMachine.keyspace.level);
    logger.warning(
      `Halted: this node crashed twice while applying ${commandText(this.#halt)}. It still takes part in Raft, but applies no ` +
        "further commands. If another member has applied this one, the node takes that member's state. Otherwise run vlot skip.",
    );
    return true;
  }
}
