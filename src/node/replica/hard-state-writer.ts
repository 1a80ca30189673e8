// Saves term and vote without blocking the event loop, and holds back the messages that depend on them until they are durable
// (Raft dissertation §3.8). Meanwhile the node still reads messages and answers clients.
//
// Entries cannot wait here, because the core expects them in the log at once, and recovery rejects a log that has an entry of a later term
// than the hard state. So the replica keeps a new leader's entries from the core until `durableTerm` covers them. Where the core hands out
// entries or a snapshot all the same (a sole voter that elects itself, a snapshot from a new leader), the save is synchronous.

import type { Clock } from "../../base/clock.ts";
import type { HardState, Message, Ready, Term } from "../../raft/types.ts";
import type { DiskError } from "../../storage/disk/disk.ts";
import type { HardStateFile } from "../../storage/notes/hard-state.ts";

export interface HardStateWriterOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly hardState: HardStateFile;
  readonly send: (message: Message) => void;
  /** A background save has ended after `tookMs`. On success the messages that waited for it have been sent. */
  readonly saved: (error: DiskError | null, tookMs: number) => void;
}

interface HeldMessage {
  readonly message: Message;
  /** The number of the save that it waits for. */
  readonly save: number;
}

/** While a disk hangs, further messages are dropped, which Raft tolerates. */
const heldMessagesMax = 1024;

export class HardStateWriter {
  readonly #options: HardStateWriterOptions;
  /** The newest state that the core has handed out. */
  #newest: HardState;
  #durableTerm: Term;
  /** Saves are numbered from 1: the last one requested, the last one that changed term or vote, and the last durable one. */
  #lastSave = 0;
  #lastVoteSave = 0;
  #durableSave = 0;
  /** When the disk began with the oldest save that is not durable. */
  #startedMs = 0;
  #held: HeldMessage[] = [];
  #stopped = false;

  constructor(options: HardStateWriterOptions) {
    const { currentTerm, votedFor, promisedMs } = options.hardState;
    this.#options = options;
    this.#newest = { currentTerm, votedFor, promisedMs };
    this.#durableTerm = currentTerm;
  }

  /** Entries up to this term may be appended to the log. */
  get durableTerm(): Term {
    return this.#durableTerm;
  }

  /** Whether a change of term or vote is not durable yet. */
  get isSavingVote(): boolean {
    return this.#durableSave < this.#lastVoteSave;
  }

  /** For how long the disk has been busy with the current save; 0 when there is none. */
  get pendingMs(): number {
    return this.#durableSave === this.#lastSave ? 0 : this.#options.clock.monotonicMs() - this.#startedMs;
  }

  /** Nothing is sent or reported any more. */
  stop(): void {
    this.#stopped = true;
  }

  /** Saves the hard state of `ready`, if it has one. On return its snapshot and entries may be stored. Throws DiskError. */
  store({ hardState, snapshot, entries }: Ready): void {
    if (hardState !== null) this.#note(hardState);
    const isTermNeeded = entries.length > 0 || snapshot !== null;
    if (isTermNeeded && this.#durableTerm < this.#newest.currentTerm) {
      this.#options.hardState.save(this.#newest);
      this.#release(this.#lastSave, this.#newest.currentTerm);
    } else if (hardState !== null) this.#saveInBackground(hardState);
  }

  /** Sends `message` as soon as the hard state that it depends on is durable. */
  send(message: Message): void {
    if (this.#durableSave === this.#lastSave || isFromLeader(message)) return this.#options.send(message);
    if (!this.isSavingVote) {
      // Only a lease grant is being saved. The leader hears from this node at once, and of the grant when it is durable.
      if (message.kind !== "AppendEntriesResponse") return this.#options.send(message);
      const { leaseEndMs, ...withoutGrant } = message;
      this.#options.send(withoutGrant);
      if (leaseEndMs === undefined) return;
    }
    if (this.#held.length < heldMessagesMax) this.#held.push({ message, save: this.#lastSave });
  }

  #note(state: HardState): void {
    const { currentTerm, votedFor } = this.#newest;
    if (this.#durableSave === this.#lastSave) this.#startedMs = this.#options.clock.monotonicMs();
    this.#lastSave++;
    if (state.currentTerm !== currentTerm || state.votedFor !== votedFor) this.#lastVoteSave = this.#lastSave;
    this.#newest = state;
  }

  #saveInBackground(state: HardState): void {
    const { clock, hardState, saved } = this.#options;
    const save = this.#lastSave;
    const requestedMs = clock.monotonicMs();
    hardState.saveInBackground(state, (error) => {
      if (this.#stopped) return;
      this.#startedMs = clock.monotonicMs();
      if (error === null) this.#release(save, state.currentTerm);
      saved(error, this.#startedMs - requestedMs);
    });
  }

  /** All saves up to number `save`, which had `term`, are durable. */
  #release(save: number, term: Term): void {
    // A synchronous save may have overtaken it.
    if (save <= this.#durableSave) return;
    this.#durableSave = save;
    this.#durableTerm = term;
    const held = this.#held;
    this.#held = held.filter((waiting) => waiting.save > save);
    for (const waiting of held) if (waiting.save <= save) this.#options.send(waiting.message);
  }
}

/** A leader's term and vote were durable before it appended its first entry. */
function isFromLeader({ kind }: Message): boolean {
  return kind === "AppendEntries" || kind === "InstallSnapshot" || kind === "TimeoutNow";
}
