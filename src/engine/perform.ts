// Calls the handler of a data command that has been admitted, and passes what it changes to effects, feeds and migrations.

import { ArgumentViews, type GivenArguments, stringsOf } from "../base/argument-views.ts";
import { BudgetError, CommandError } from "../base/budget.ts";
import { errors } from "../resp/errors.ts";
import { someCollectionsAreLarge } from "../values/collections/text-limits.ts";
import type { DataCommand } from "./command.ts";
import type { Execution } from "./execution.ts";
import { fitsSizeLimit } from "./limits/collection-size.ts";
import { refusalFor } from "./limits/command-budget.ts";
import { runWatched } from "./slots/migration-watcher.ts";

/** A limit that stops the handler becomes its reply. */
export function perform(context: Execution, command: DataCommand, args: GivenArguments): void {
  const { effects, feedWriter, keyspace } = context;
  if (effects.isOn || feedWriter.isOn || keyspace.watchers.size > 0 || someCollectionsAreLarge())
    return performObserved(context, command, stringsOf(args));
  try {
    callHandler(context, command, args);
  } catch (error) {
    if (answerStopped(context, error)) return;
  }
  // The command may have created the first feed.
  if (feedWriter.isOn && context.isLogged) feedWriter.write(command, stringsOf(args));
}

/** Only the handler, with the arguments in the form that it takes. */
export function callHandler(context: Execution, command: DataCommand, args: GivenArguments): void {
  if (!(args instanceof ArgumentViews)) command.run(context, args);
  else if (command.runOnBytes === undefined) command.run(context, args.strings);
  else command.runOnBytes(context, args.all);
}

/** While effects, feeds, migrations or the size limit of collections need the arguments too. */
function performObserved(context: Execution, command: DataCommand, args: readonly string[]): void {
  const { effects, feedWriter, keyspace } = context;
  // Every replica refuses the same, as it follows from what the collections hold.
  if (someCollectionsAreLarge() && !fitsSizeLimit(context.db, command, args))
    return context.attempts.refuseCall(errors.collectionTooLarge);
  const isRecorded = effects.isOn && context.isLogged;
  if (isRecorded) effects.beginCommand();
  try {
    if (keyspace.watchers.size === 0) command.run(context, args);
    else runWatched(context, command, args);
    if (isRecorded) effects.endCommand(context, command, args);
  } catch (error) {
    if (answerStopped(context, error)) return;
    // Only a full collection stops a command after it has changed something.
    if (isRecorded && error instanceof BudgetError) effects.endCommand(context, command, args);
    else if (isRecorded) effects.abortCommand(context, command, args);
  }
  if (feedWriter.isOn && context.isLogged) feedWriter.write(command, args);
}

/** Replies to a command that has thrown. True if its operation is rolled back, so that its keys may be in any state. */
function answerStopped({ attempts, reply }: Execution, error: unknown): boolean {
  if (error instanceof CommandError) return (reply.error(error.message), false);
  attempts.refuseCall(refusalFor(error));
  return attempts.isLimited;
}
