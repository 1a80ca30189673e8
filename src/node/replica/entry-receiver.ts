// Decodes and checks the entries of an AppendEntries message before the Raft core sees them, and keeps those that the log has space for.

import { isWitness } from "../../config/witness-role.ts";
import type { AppendEntries, Entry, LogIndex } from "../../raft/types.ts";
import { paddedBytes } from "../../storage/log/record-writer.ts";
import type { LogRoom } from "./log-room.ts";
import { forkIndexOf, holds, readEntries } from "./received-entries.ts";
import type { ReplicaOptions } from "./replica-options.ts";

export interface EntryReceiverOptions extends Pick<
  ReplicaOptions,
  "config" | "gate" | "holdsWrites" | "log" | "logger" | "raft" | "stateMachine"
> {
  /** Asks about free space; null if the disk has failed. */
  readonly askRoom: (question: (room: LogRoom) => number) => number | null;
  /** A record of this node's own log is corrupt. */
  readonly failed: (error: unknown) => void;
}

/** One for each replica. */
export class EntryReceiver {
  /** Entries of the last message were left out only for now. */
  isWaiting = false;
  readonly #options: EntryReceiverOptions;

  constructor(options: EntryReceiverOptions) {
    this.#options = options;
  }

  /** The message with the entries in `records` that may be stored now; null if it is to be dropped. */
  withEntries(message: AppendEntries, records: Uint8Array): AppendEntries | null {
    this.isWaiting = false;
    const entries = this.#read(message, records);
    if (entries === null) return null;
    if (typeof entries === "number") return this.#forked({ ...message, forkIndex: entries }, records);
    // The core rejects them, so they say nothing about the space for the next entry.
    if (message.prevLogIndex > this.#options.log.lastIndex) return { ...message, entries };
    // Entries that do not fit count as not sent: the rest of the message is handled, and the leader is told.
    const count = this.#options.askRoom((room) => this.#storable(room, entries, records.length));
    if (count === null) return null;
    if (count === entries.length) return { ...message, entries };
    return { ...message, entries: entries.slice(0, count), lastEntryIndex: message.prevLogIndex + count };
  }

  #forked(message: AppendEntries, records: Uint8Array): AppendEntries | null {
    const { forkIndex = 0, from, prevLogIndex } = message;
    if (forkIndex === prevLogIndex) return { ...message, entries: [], lastEntryIndex: prevLogIndex };
    this.#options.logger.warning(
      `Replacing the uncommitted entries from ${forkIndex} on by those of node ${from}: their term has had two leaders, because a disk has been restored or cloned`,
    );
    return this.withEntries(message, records);
  }

  /** The entries, or the `forkIndex` of the message; null if it is to be dropped. */
  #read(message: AppendEntries, records: Uint8Array): readonly Entry[] | LogIndex | null {
    const { failed, log, logger, raft } = this.#options;
    try {
      const entries = readEntries(message, records, log, this.#bodyProblem);
      if (typeof entries !== "string") return entries;
      // The fault may be in this node's own record before them. Reading it throws if so.
      const { prevLogIndex, prevLogTerm } = message;
      if (prevLogIndex >= log.firstIndex && holds(log, prevLogIndex, prevLogTerm)) log.entry(prevLogIndex);
      const forkIndex = message.forkIndex === undefined ? forkIndexOf(message, records, log) : null;
      if (forkIndex !== null && forkIndex > raft.commitIndex) return forkIndex;
      logger.warning(`Dropped entries from node ${message.from}: ${entries}`);
    } catch (error) {
      failed(error);
    }
    return null;
  }

  readonly #bodyProblem = (body: Uint8Array): string | null => this.#options.stateMachine.bodyProblem(body);

  /** How many of the entries are stored now. Those before the first new write never wait. */
  #storable(room: LogRoom, entries: readonly Entry[], recordsBytes: number): number {
    const { gate, holdsWrites, log } = this.#options;
    if (!holdsWrites() && gate.fits(recordsBytes)) return room.storable(entries, recordsBytes);
    const isNew = ({ index, term }: Entry): boolean => index >= log.firstIndex && !holds(log, index, term);
    let count = entries.findIndex((entry) => entry.kind === "command" && isNew(entry));
    if (count === -1) return room.storable(entries, bytesOf(entries.filter(isNew)));
    const firstBytes = paddedBytes(entries[count]!.record!);
    const allowance = holdsWrites() ? 0 : gate.allowance(firstBytes);
    let leftBytes = allowance === "full" ? 0 : allowance;
    const first = count;
    while (count < entries.length && (leftBytes -= paddedBytes(entries[count]!.record!)) >= 0) count++;
    gate.took(bytesOf(entries.slice(first, count)));
    const allowed = entries.slice(0, count);
    const stored = room.storable(allowed, bytesOf(allowed.filter(isNew)));
    if (allowance === "full") room.refuse(firstBytes);
    // The snapshot of a witness takes only a moment.
    else
      this.isWaiting =
        stored === count && count < entries.length && (!holdsWrites() || isWitness(this.#options.config));
    return stored;
  }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { record }) => sum + paddedBytes(record!), 0);
}
