// What became of a call that was sent to a shard. Between shards that travels as the text of an error reply, which released builds send
// and read, so it cannot change. The node that receives a reply decodes it here, once.

import { splitArguments } from "../../base/split-arguments.ts";
import { crossShardErrors, scriptNeedsKeyMark } from "../../resp/cross-shard-errors.ts";
import { errors } from "../../resp/errors.ts";
import { errorReply, isErrorReply } from "./encoded-replies.ts";
import type { NamedKey } from "./text-lists.ts";

/**
 *   done         any reply that is no error
 *   failed       any other error
 *   no-script    the shard does not have the script of an EVALSHA
 *   old-cursor   the pins have changed since the scan began
 *   too-old      the shard's build or feature level lacks the command
 *   lacks-keys   a script or transaction has done nothing, because it needs other keys: `keys` among them
 */
type Answered =
  | { readonly kind: "done" | "failed" | "no-script" | "old-cursor" | "too-old" }
  | { readonly kind: "lacks-keys"; readonly keys: readonly NamedKey[] };

/**
 *   unknown       it may have been executed; none of the others was
 *   unsent        no leader took it in time, or its keys are another shard's by now
 *   moved         the node at `address` serves its slot
 *   migrating     its slot is being handed over
 *   locked        a cross-shard transaction has its keys
 *   reserved      an element of its keys is kept for a blocked client
 *   unavailable   any other temporary refusal. A script that has run may return such an error too
 */
type Transient =
  | { readonly kind: "unknown" | "unsent" | "migrating" | "locked" | "reserved" | "unavailable" }
  | { readonly kind: "moved"; readonly slot: number; readonly address: string };

/** `reply` is encoded, as a byte string. */
export type CallOutcome = (Answered | Transient) & { readonly reply: string };

/** The sender has stopped waiting. */
export const noReply: CallOutcome = { kind: "unknown", reply: errorReply(errors.timeoutNoReply) };
export const unsent: CallOutcome = { kind: "unsent", reply: errorReply(crossShardErrors.notExecuted) };

/** `reply` is encoded. */
export function outcomeOf(reply: string): CallOutcome {
  return isErrorReply(reply) ? outcomeOfError(reply.slice(1, -2)) : { kind: "done", reply };
}

/** `text` begins with the error code. */
export function outcomeOfError(text: string): CallOutcome {
  return { ...(transientIn(text) ?? answerIn(text)), reply: errorReply(text) };
}

/** Whether another attempt may have another outcome, without any change to the call. */
export function isTransient({ kind }: CallOutcome): boolean {
  return !["done", "failed", "no-script", "old-cursor", "too-old", "lacks-keys"].includes(kind);
}

/** If a script or transaction has done nothing because it could not use a key: the keys that the shard has named. Else null. */
export function keysLackedBy(outcome: CallOutcome): readonly NamedKey[] | null {
  if (outcome.kind === "lacks-keys") return outcome.keys;
  return outcome.kind === "locked" ? [] : null;
}

function transientIn(text: string): Transient | null {
  const [, slot, address] = /^MOVED (\d{1,5}) (\S+:\d+)$/.exec(text) ?? [];
  if (address !== undefined) return { kind: "moved", slot: Number(slot), address };
  if (text.startsWith("TIMEOUT ")) return { kind: "unknown" };
  if (text.startsWith("TRYAGAIN slot ")) return { kind: "migrating" };
  if (text.startsWith(crossShardErrors.keysLocked)) return { kind: "locked" };
  if (text === crossShardErrors.keyReserved) return { kind: "reserved" };
  return /^(MOVED|TRYAGAIN|CLUSTERDOWN|LOADING) /.test(text) ? { kind: "unavailable" } : null;
}

function answerIn(text: string): Answered {
  if (text === errors.noScript) return { kind: "no-script" };
  if (text === crossShardErrors.cursorOutdated) return { kind: "old-cursor" };
  if (!text.startsWith(scriptNeedsKeyMark))
    return {
      kind: /^ERR (unknown command 'raft\.|.* needs feature level)/i.test(text) ? "too-old" : "failed",
    };
  const [, key, dbIndex] =
    /^("(?:\\.|[^"\\])*") in database (\d+) /.exec(text.slice(scriptNeedsKeyMark.length)) ?? [];
  const keys = key === undefined ? [] : [{ dbIndex: Number(dbIndex), key: splitArguments(key)![0]! }];
  return { kind: "lacks-keys", keys };
}
