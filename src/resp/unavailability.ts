// Recognizes the errors by which the cluster says that it could not execute a command, or does not know whether it has. Applications use
// codes such as THROTTLED and TIMEOUT for the errors of their scripts too, so the whole text has to match.

import { crossShardErrors, scriptNeedsKeyMark } from "./cross-shard-errors.ts";
import { errors } from "./errors.ts";
import { feedErrors } from "./feed-errors.ts";
import { searchErrors } from "./search-errors.ts";
import { shardErrors } from "./shard-errors.ts";
import { standaloneErrors } from "./standalone-errors.ts";

const texts: ReadonlySet<unknown> = new Set(
  [crossShardErrors, errors, feedErrors, searchErrors, shardErrors, standaloneErrors]
    .flatMap((table): unknown[] => Object.values(table))
    .filter(
      (text) => typeof text === "string" && /^(CLUSTERDOWN|LOADING|THROTTLED|TIMEOUT|TRYAGAIN) /.test(text),
    ),
);
const withVariableText =
  /^(CLUSTERDOWN (No raft leader|The node has halted)|MISCONF Errors writing |TRYAGAIN slot \d+ is on its way )/;

/** Whether a node sends a command again that another shard has answered with this error. */
export function asksForResend(error: string): boolean {
  return (
    error === errors.noScript ||
    error.startsWith(scriptNeedsKeyMark) ||
    /^(MOVED \d|TRYAGAIN slot )/.test(error)
  );
}

/** The other errors of a command that was not executed, and that a single Redis does not have. */
const otherRefusals =
  /^(NOCLUSTER No Raft Cluster|TRYAGAIN (the index |the node is running |the query cannot be |.* is corrupt on this node))/;

/**
 * What a client of a single Redis gets in the place of `error`: LOADING if the command was not executed. Null if its outcome is unknown,
 * which such a client knows only as a closed connection.
 */
export function errorOfSingleRedis(error: string): string | null {
  if (error.startsWith("MISCONF ")) return error;
  const isTimeout = error.startsWith("TIMEOUT ") && (texts.has(error) || error.startsWith(unknownOutcome));
  const isOfRead = error === errors.timeoutNoQuorum || error === errors.timeoutNoReplyToRead;
  if (isTimeout && !isOfRead) return null;
  return isUnavailable(error) || otherRefusals.test(error) ? error.replace(/^\w+/, "LOADING") : error;
}

const unknownOutcome = "TIMEOUT the outcome of the command is unknown";

/** `error` is the text of an error reply, without its mark and line end. */
export function isUnavailable(error: string): boolean {
  return texts.has(error) || withVariableText.test(error);
}
