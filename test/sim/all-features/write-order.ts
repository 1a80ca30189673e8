// Finds the client's operation for each execution of a run, and checks that each took effect at most once, and between its request and its reply.

import { hasUnknownOutcome, isDeviating } from "./deviations.ts";
import type { Execution } from "./executions.ts";
import { isForeignKey } from "./features.ts";
import {
  type Args,
  commandOf,
  type Connection,
  describeOperation,
  errorOf,
  keysIn,
  type Operation,
  signatureOf,
  signaturesOf,
} from "./operation.ts";
import { type InnerCall } from "../../../src/engine/transactions/codec.ts";

/** One step of the specification. */
export interface Write {
  readonly execution: Execution;
  readonly clockMs: number;
  /** Null unless a client has sent it. */
  readonly operation: Operation | null;
  /** For a command that may find nothing, and so may be executed several times: its arguments in this execution. Otherwise null. */
  readonly attempt: Args | null;
  /** The client has got the reply of this execution. */
  isHeard: boolean;
  /** If the time of its execution is only a lower bound: when it has certainly taken effect. */
  latestMs?: number;
}

/** Throws if the executions do not fit what the clients have seen. */
export function writesOf(executions: readonly Execution[], connections: readonly Connection[]): Write[] {
  const all = connections
    .flatMap(({ operations }) => operations)
    .toSorted((one, other) => one.sentMs - other.sentMs);
  const bySignature = new Map<string, Operation[]>();
  for (const operation of all)
    for (const signature of signaturesOf(operation))
      bySignature.getOrInsertComputed(signature, () => []).push(operation);
  const writes: Write[] = [];
  const lastWrites = new Map<Operation, Write>();
  for (const execution of executions) {
    const { atMs, calls, clockMsOf, id, kind } = execution;
    if (kind !== "write" && !(kind === "requeue" && isForeignKey(calls[0].args[2])))
      writes.push({ execution, clockMs: clockMsOf(), operation: null, attempt: null, isHeard: false });
    const sent = new Map<Operation, InnerCall>();
    for (const call of kind === "write" ? calls.filter(({ args }) => !isForeign(args)) : [])
      sent.set(
        bySignature.get(signatureOf(call.args, call.dbIndex))?.findLast(({ sentMs }) => sentMs < atMs),
        call,
      );
    for (const [operation, call] of sent) {
      if (operation === undefined || !isOutcomeOf(execution, operation)) continue;
      // A command that concerns several shards has a step for each.
      if (id !== undefined && lastWrites.get(operation)?.execution.id === id) continue;
      const mayRepeat =
        operation.kind === "command" && commandOf(operation.calls[0]).findsNothing !== undefined;
      if (lastWrites.has(operation) && !mayRepeat)
        throw new Error(
          `executed at ${lastWrites.get(operation).execution.atMs} and ${atMs}: ${describeOperation(operation)}`,
        );
      writes.push({
        execution,
        clockMs: clockMsOf(),
        operation,
        attempt: mayRepeat ? call.args : null,
        isHeard: false,
      });
      lastWrites.set(operation, writes.at(-1));
    }
  }
  for (const [operation, write] of lastWrites) {
    const isRefused = isDeviating(errorOf(operation));
    // An attempt that fails on several shards may leave no execution, so its error is judged as the reply of a read.
    const hasFailedLater = errorOf(operation) !== null && write.execution.error === null;
    if (
      hasUnknownOutcome(operation) ||
      write.execution.hasBlocked === true ||
      (write.attempt !== null && (isRefused || hasFailedLater || operation.reply.kind === "nil"))
    )
      continue;
    const what = `took effect at ${write.execution.atMs}: ${describeOperation(operation)}`;
    if (isRefused) throw new Error(`refused, but ${what}`);
    if (write.execution.atMs > operation.answeredMs) throw new Error(`answered before it ${what}`);
    write.isHeard = true;
  }
  return writes;
}

function isForeign(args: Args): boolean {
  return commandOf(args) !== null && keysIn(args).some(isForeignKey);
}

/** An error in the log may be a refusal after which the operation was sent again. Only a script's own error can follow an effect. */
function isOutcomeOf({ error }: Execution, operation: Operation): boolean {
  if (error === undefined) return !isDeviating(errorOf(operation)) || hasUnknownOutcome(operation);
  return error === null || (error === errorOf(operation) && !isDeviating(error));
}
