// Decodes and checks the entries of an AppendEntries message before the Raft core sees them, and keeps those that the log has space for.

import type { AppendEntries, Entry } from "../../raft/types.ts";
import type { LogRoom } from "./log-room.ts";
import { holds, readEntries } from "./received-entries.ts";
import type { ReplicaOptions } from "./replica-options.ts";

export interface EntryReceiverOptions extends Pick<
  ReplicaOptions,
  "holdsWrites" | "log" | "logger" | "stateMachine"
> {
  /** Asks about free space; null if the disk has failed. */
  readonly askRoom: (question: (room: LogRoom) => number) => number | null;
  /** A record of this node's own log is corrupt. */
  readonly failed: (error: unknown) => void;
}

/** One for each replica. */
export class EntryReceiver {
  readonly #options: EntryReceiverOptions;

  constructor(options: EntryReceiverOptions) {
    this.#options = options;
  }

  /** The message with the entries in `records` that may be stored now; null if it is to be dropped. */
  withEntries(message: AppendEntries, records: Uint8Array): AppendEntries | null {
    const entries = this.#read(message, records);
    if (entries === null) return null;
    // Entries that do not fit count as not sent: the rest of the message is handled, and the leader is told.
    const count = this.#options.askRoom((room) => room.storable(this.#allowed(entries), records.length));
    if (count === null) return null;
    if (count === entries.length) return { ...message, entries };
    return { ...message, entries: entries.slice(0, count), lastEntryIndex: message.prevLogIndex + count };
  }

  #read(message: AppendEntries, records: Uint8Array): readonly Entry[] | null {
    const { failed, log, logger } = this.#options;
    try {
      const entries = readEntries(message, records, log, this.#bodyProblem);
      if (typeof entries !== "string") return entries;
      logger.warning(`Dropped entries from node ${message.from}: ${entries}`);
      // The fault may be in this node's own record before them. Reading it throws if so.
      const { prevLogIndex, prevLogTerm } = message;
      if (prevLogIndex >= log.firstIndex && holds(log, prevLogIndex, prevLogTerm)) log.entry(prevLogIndex);
    } catch (error) {
      failed(error);
    }
    return null;
  }

  readonly #bodyProblem = (body: Uint8Array): string | null => this.#options.stateMachine.bodyProblem(body);

  /** While writes wait for a snapshot, only the entries before the first write. */
  #allowed(entries: readonly Entry[]): readonly Entry[] {
    const firstWrite = this.#options.holdsWrites() ? entries.findIndex(({ kind }) => kind === "command") : -1;
    return firstWrite === -1 ? entries : entries.slice(0, firstWrite);
  }
}
