// The state that the committed log of a cluster gives, replayed from empty as its entries commit, by the code that every
// follower runs. Each replica is compared with it at the place in the log that it has come to, in every life, and so is each
// snapshot. It also counts the commands that are committed: no client may be told that one is done more often than that.
//
// A digest costs as much as there is data, so with more data fewer places are compared: O(1) an entry, amortised.

import type { CommandTable } from "../../../src/engine/table.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { forEachCommand } from "../../../src/state-machine/batch-reader.ts";
import type { LoadedState } from "../../../src/state-machine/state-loader.ts";
import { planForSkips, type Skip } from "../../../src/state-machine/skipped-commands.ts";
import { StateMachine } from "../../../src/state-machine/state-machine.ts";
import type { LogIndex, Membership, Term } from "../../../src/raft/types.ts";
import type { Log } from "../../../src/storage/log/log.ts";
import { LogDamagedError } from "../../../src/storage/errors.ts";
import { Violation } from "./violation.ts";
import { readCommit, readEnding, readPrepare } from "../../../src/shard-entries/cross-shard/messages.ts";
import { foundCalls, isScript } from "../../../src/engine/slots/named-keys.ts";
import { TextReader } from "../../../src/engine/slots/text-lists.ts";

/** Keys for which every place is compared; with twice as many, every second one. */
const keysPerComparison = 32;
const bytesPerComparison = 128 * 1024;

/** As much of an entry as its execution takes. */
interface CommittedEntry {
  readonly stampMs: number;
  readonly term: Term;
  readonly membership: Membership | null;
  /** Null for one without commands. */
  readonly body: Uint8Array | null;
}

export class ReferenceState {
  machine: StateMachine;
  readonly #commands: CommandTable;
  /** By index: digests of the places that were compared. */
  readonly #digests = new Map<LogIndex, string>();
  readonly #entries = new Map<LogIndex, CommittedEntry>();
  /** Loads the state before the first entry; null where that is empty. */
  #loadFirst: (() => LoadedState) | null = null;
  readonly #skips: Skip[] = [];
  readonly #committed = new Map<string, number>();
  readonly #pipelined = new Map<string, readonly (readonly string[])[]>();
  readonly #claimed = new Map<string, number>();
  /** How many states and snapshots were compared. */
  comparisons = 0;
  snapshots = 0;

  constructor(commands: CommandTable) {
    this.#commands = commands;
    this.machine = new StateMachine(commands);
  }

  /** The committed entries, by index. */
  get entries(): ReadonlyMap<LogIndex, CommittedEntry> {
    return this.#entries;
  }

  /** The cluster was bootstrapped with the state that `load` gives. To be called first. */
  beginWith(load: () => LoadedState): void {
    this.#loadFirst = load;
    this.machine.restore(load());
  }

  /** Gives a new machine the state before the first entry. */
  begun<Machine extends StateMachine>(machine: Machine): Machine {
    if (this.#loadFirst !== null) machine.restore(this.#loadFirst());
    return machine;
  }

  /** All entries of `log` up to `committedIndex` are committed. */
  advance(log: Log, committedIndex: LogIndex): void {
    try {
      while (this.machine.appliedIndex < committedIndex && this.machine.appliedIndex + 1 >= log.firstIndex) {
        const index = this.machine.appliedIndex + 1;
        const { kind, stampMs, term, membership } = log.entry(index);
        // A copy: segments are damaged, and removed.
        const entry = {
          stampMs,
          term,
          membership,
          body: kind === "command" ? log.body(index).slice() : null,
        };
        this.#entries.set(index, entry);
        if (membership?.skip !== undefined) this.#replayWithout({ ...membership.skip, skipIndex: index });
        this.#applyNext(this.machine);
        if (entry.body !== null) this.#count(entry.body);
        this.#digestIfDue();
      }
    } catch (error) {
      // Another log holds it whole.
      if (!(error instanceof LogDamagedError)) throw error;
    }
  }

  /** A replica on `where` has come to the place where `machine` is. */
  compare(machine: StateMachine, where: string): void {
    const index = machine.appliedIndex;
    const known = this.#digests.get(index);
    if (known === undefined) return;
    this.comparisons++;
    if (stateDigest(machine.keyspace) === known) return;
    throw new Violation(8, `${where} has another state after entry ${index} than the log gives`);
  }

  /** A snapshot on `where` has given `state`, which is led on to the next place that is compared: a few entries at most. */
  compareSnapshot(state: LoadedState, where: string): void {
    const { index } = state.head.point;
    // Only damage keeps the reference from being there already.
    if (index > this.machine.appliedIndex) return;
    const machine = new StateMachine(this.#commands);
    machine.restore(state);
    if (!this.#digests.has(this.machine.appliedIndex)) this.#noteDigest();
    while (!this.#digests.has(machine.appliedIndex)) this.#applyNext(machine);
    this.snapshots++;
    if (stateDigest(machine.keyspace) === this.#digests.get(machine.appliedIndex)) return;
    throw new Violation(
      9,
      `${where} has a snapshot at entry ${index} with another state than the log gives there`,
    );
  }

  /** As `compare`, wherever the replica is; the reference must have come exactly that far. */
  compareAtRest(machine: StateMachine, where: string): void {
    this.#noteDigest();
    if (machine.appliedIndex !== this.machine.appliedIndex)
      throw new Violation(
        8,
        `${where} rests at entry ${machine.appliedIndex}, not ${this.machine.appliedIndex}`,
      );
    this.compare(machine, where);
  }

  /** Applies the committed log once more, up to `toIndex`, and calls `visit` after each entry. */
  replay(visit: (machine: StateMachine) => void, toIndex: LogIndex = this.machine.appliedIndex): void {
    const machine = this.begun(new StateMachine(this.#commands));
    while (machine.appliedIndex < toIndex) {
      this.#applyNext(machine);
      visit(machine);
    }
  }

  /** A client is told that the command `args` was executed: by this cluster, or by one of `others`, which are shards beside it. */
  claim(args: readonly string[], where: string, others: readonly ReferenceState[]): void {
    const text = textOf(args);
    this.#claimed.set(text, (this.#claimed.get(text) ?? 0) + 1);
    let unclaimed = 0;
    for (const state of [this, ...others])
      unclaimed += (state.#committed.get(text) ?? 0) - (state.#claimed.get(text) ?? 0);
    if (unclaimed >= 0) return;
    throw new Violation(
      7,
      `${where} acknowledges ${args.join(" ")}, which is in no committed entry that often`,
    );
  }

  /** A blocking command with an empty timeout, which stands for any; other commands as they are. */
  withoutTimeout(args: readonly string[]): readonly string[] {
    const found = this.#commands.lookup(args);
    if (found.kind !== "command" || found.command.scope !== "data") return args;
    const { command } = found;
    return command.waits?.(args) === true && command.timeoutOf !== undefined
      ? args.with(command.timeoutOf(args).at, "")
      : args;
  }

  /** The reference has applied a command that turns out to be skipped, which no replica may have done. */
  #replayWithout(skip: Skip): void {
    for (const index of this.#digests.keys()) if (index >= skip.index) this.#digests.delete(index);
    this.#skips.push(skip);
    this.machine = this.begun(new StateMachine(this.#commands));
    while (this.machine.appliedIndex + 1 < skip.skipIndex) {
      this.#applyNext(this.machine);
      this.#digestIfDue();
    }
  }

  #applyNext(machine: StateMachine): void {
    const index = machine.appliedIndex + 1;
    const { stampMs, term, membership, body } = this.#entries.get(index) as CommittedEntry;
    machine.beginEntry({ index, stampMs, term, membership }, planForSkips(this.#skips, index));
    if (body !== null) machine.runBody(body);
  }

  #count(body: Uint8Array): void {
    forEachCommand(body, (_dbIndex, args) => {
      for (const each of new Set([this.withoutTimeout(args), ...this.#pipelinedCallsIn(args)])) {
        const text = textOf(each);
        this.#committed.set(text, (this.#committed.get(text) ?? 0) + 1);
      }
    });
  }

  /** The clients' commands that a COMMIT or FINISH runs: those of a pipeline, and scripts, which may have needed locks. */
  #pipelinedCallsIn(args: readonly string[]): readonly (readonly string[])[] {
    const [name, , id = "", isCommitted] = args;
    if (name === "raft.prepare") {
      const prepare = readPrepare(new TextReader(args, 2), args.at(-1)!);
      const calls = prepare.isPipeline
        ? prepare.calls
        : foundCalls(this.#commands, prepare.calls).filter(isScript);
      if (calls.length > 0)
        this.#pipelined.set(
          prepare.id,
          calls.map((call) => call.args),
        );
    }
    if (name !== "raft.commit" && (name !== "raft.finish" || isCommitted !== "1")) return [];
    const calls = this.#pipelined.get(id) ?? [];
    this.#pipelined.delete(id);
    const ending =
      name === "raft.finish"
        ? readEnding(new TextReader(args, 4))
        : readCommit(new TextReader(args, 2)).endings.get(this.machine.keyspace.shard?.id ?? "");
    return calls.slice(0, ending?.triedCount);
  }

  #digestIfDue(): void {
    const { appliedIndex, keyspace } = this.machine;
    let size = 0;
    for (const database of keyspace.databases) size += database.size;
    const skipped =
      Math.floor(size / keysPerComparison) + Math.floor(keyspace.dataBytes / bytesPerComparison);
    if (appliedIndex % (1 + skipped) !== 0) return;
    this.#noteDigest();
  }

  #noteDigest(): void {
    this.#digests.set(this.machine.appliedIndex, stateDigest(this.machine.keyspace));
  }
}

function textOf(args: readonly string[]): string {
  return args.join("\0");
}
