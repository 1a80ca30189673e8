// A data command with its arguments, its database and its caller: what `Execution` is given to run.

import type { ArgumentViews } from "../base/argument-views.ts";
import type { Caller } from "../keyspace/waiters.ts";
import type { ReportedCall } from "./call-report.ts";
import type { SlottedCall } from "./slots/ownership.ts";
import type { Continuation } from "./ports/continuation.ts";

/** A data command as it is to run. */
export interface Call extends SlottedCall, ReportedCall {
  /** The arguments as bytes, where they are. Reading `args` then makes strings of them. */
  readonly views?: ArgumentViews | null;
  readonly dbIndex: number;
  readonly caller: Caller;
}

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
