// Commands that run within another: those of transactions and of scripts. Statistics and MONITOR are told of each, as they are of
// clients' commands. The listener must not change the data.

import type { GivenArguments } from "../base/argument-views.ts";
import type { RunnableCommand } from "./command.ts";

export interface InnerCalls {
  /** A command is about to run, within one that has begun and not ended. `isOfScript` says that a script makes the call. `args` are valid until it has ended. */
  began(command: RunnableCommand, args: GivenArguments, dbIndex: number, isOfScript: boolean): void;
  /** The one that has begun last has ended; `error` is the text of its answer, null for any other answer. */
  ended(command: RunnableCommand, error: string | null): void;
  /** A script has asked for what it may not have, or what there is not. */
  refused(args: readonly string[], error: string): void;
  /** The calls from now on count only if the attempt is kept. Attempts do not nest. */
  attemptBegan(): void;
  attemptEnded(isKept: boolean): void;
}

/** Where nobody wants to know: on replicas, whose clients have not asked. */
export const unheardCalls: InnerCalls = {
  began: () => undefined,
  ended: () => undefined,
  refused: () => undefined,
  attemptBegan: () => undefined,
  attemptEnded: () => undefined,
};
