// A data command with its arguments, its database and its caller: what `Execution` is given to run.

import type { ChangeSender } from "../keyspace/keyspace-observer.ts";
import type { Caller } from "../keyspace/waiters.ts";
import type { ReportedCall } from "./call-report.ts";
import type { SlottedCall } from "./slots/ownership.ts";
import type { Continuation } from "./ports/continuation.ts";

/** A data command as it is to run. */
export interface Call extends SlottedCall, ReportedCall, ChangeSender {
  readonly dbIndex: number;
  readonly caller: Caller;
  readonly returnable?: Returnable;
  /** As in `Requester`. */
  readonly requester?: {
    readonly author?: object | null;
    readonly innerCallEnded?: (() => void) | undefined;
  };
  /** Permissions and memory were checked when its cross-shard transaction was prepared, and other shards rely on it running. */
  readonly isAdmitted?: boolean;
  /** Set where reading `origin` would make an object. */
  readonly hasOrigin?: boolean;
  /** A transaction of one read, which the gateway counts as that read. */
  readonly standsForRead?: boolean;
}

/**
 * Whether a logged command may be returned to its client's node unexecuted, from feature level 16 on. Such commands of one connection form a
 * sequence within an entry: once one of them has not been executed, the `next` ones are not either.
 */
export type Returnable = "no" | "first" | "next";

/** Whether the call belongs to such a sequence. */
export function isReturnable({ returnable }: Call): boolean {
  return returnable === "first" || returnable === "next";
}

/** In the place of a waiter's number: the command was returned, and has no reply. */
export const returnedId = Infinity;

/** The caller of what the node does by itself, and of commands that run no others: all is allowed. */
export const nobody: Caller = { user: "", noMemory: false, mayRunLong: false };

export interface ReadOptions {
  readonly nowMs: number;
  /** Keys that are read are not noted as accessed. */
  readonly noTouch?: boolean;
  /** Whose permissions count if the read has to wait; the default user's when left out. */
  readonly user?: string;
  readonly continuation?: Continuation;
}
