// What a replica is given, and what it tells the member that it is part of.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Message } from "../../raft/types.ts";
import type { HardStateFile } from "../../storage/notes/hard-state.ts";
import type { Log } from "../../storage/log/log.ts";
import type { BlockedRequests } from "../requests/blocked-requests.ts";
import type { WriteTrace } from "../requests/write-trace.ts";
import type { ApplyGuard } from "./apply-guard.ts";
import type { LogRoom } from "./log-room.ts";
import type { LoadedState } from "../../state-machine/state-loader.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import type { OpenQueriesOptions } from "./open-queries.ts";
import type { Allowance } from "../../engine/limits/allowance.ts";
import type { CommandTable } from "../../engine/table.ts";

export interface ReplicaOptions extends Pick<OpenQueriesOptions, "askFollowers" | "sliceStepsMax"> {
  readonly commands: CommandTable;
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly raft: Raft;
  readonly log: Log;
  readonly room: LogRoom;
  /** As in snapshots/disk-space.ts. */
  readonly space: { readonly isTight: boolean; readonly missingBytes: number };
  readonly gate: SpaceGate;
  readonly hardState: HardStateFile;
  readonly stateMachine: StateMachine;
  readonly guard: ApplyGuard;
  /** The same that the state machine tells of answers. */
  readonly blocked: BlockedRequests;
  /** No more writes are to get into the log for now: it has to be compacted first. */
  readonly holdsWrites: () => boolean;
  /** For the entry that is proposed now. */
  readonly allowance: () => Allowance | null;
  readonly isWritingSnapshot: () => boolean;
  /** Sends a Raft message; one that cannot be sent is lost, which Raft expects. */
  readonly send: (message: Message) => void;
  /** Of when entries are where. */
  readonly trace?: WriteTrace;
  readonly events: ReplicaEvents;
}

/** Decides which entries the disk has space for; see space/entry-gate.ts. */
export interface SpaceGate {
  fits(bytes: number): boolean;
  holds(bytes: number): boolean;
  awaitsSpace(): boolean;
  allowance(firstBytes: number): number | "full";
  took(bytes: number): void;
  refuses(bytes: number): boolean;
  resumeSoon(): void;
}

/** A leader's snapshot that has arrived, whole and durable. */
export interface ReceivedSnapshot {
  readonly state: LoadedState;
  /** Puts it in the place of the log and of the snapshot before, durably. Throws DiskError. */
  readonly install: () => void;
}

export interface ReplicaEvents {
  /** Role, leader, membership or readiness may have changed. */
  changed(): void;
  /** Replies have been written: let them leave. */
  repliesWritten(): void;
  /** The cold values of some reads have been fetched. */
  fetched?(): void;
  /** Entries of the log are about to be replaced: nobody may go on using views of them. */
  truncating(): void;
  /** All entries up to `index` have been applied; the turn that did so took `tookMs`. */
  applied(index: LogIndex, tookMs: number): void;
  /** A snapshot has taken the place of log and state: what was under way in either has come to nothing, or nobody can tell. */
  restored(): void;
  /** The node has halted at a corrupt value. Called while an entry is applied. */
  halted?(): void;
  /** The disk failed in a way that no node may survive, or a command could not be applied: stop at once, acknowledge nothing. */
  failed(error: Error): void;
}
