// The changes of a shard's keys on their way to a gateway or to a node of another shard. Each is a pair of texts:
//
//   ""          key     the key has changed
//   request-id  key     by a write that the receiver has forwarded with this id
//   "flush"     ""      FLUSHDB or FLUSHALL
//
// Builds before 0.18 exchange only the keys. They report a flush as missing changes, so their receivers cannot tell the two apart.

import type { ChangeBatch } from "../../engine/ports/changes-port.ts";
import { isFromSender } from "../../forwarding/kept-replies.ts";
import type { BufferedBatch, Change } from "./change-buffer.ts";

export const flushMark = "flush";

/** A flush is a change without a key. */
function isFlush({ texts }: Change): boolean {
  return texts.length === 0;
}

/** The pairs for the node or gateway with the id `receiverId`. */
export function markedKeysOf(changes: readonly Change[], receiverId: number): string[] {
  const pairs: string[] = [];
  for (const change of changes) {
    const { origin, texts } = change;
    if (isFlush(change)) pairs.push(flushMark, "");
    else
      pairs.push(
        origin !== null && isFromSender(origin.node, receiverId) ? String(origin.requestId) : "",
        texts[0]!,
      );
  }
  return pairs;
}

/** A batch in the form of builds before 0.18. Notifications still have that form. */
export function plainBatchOf({ changes, cursor, isComplete }: BufferedBatch): ChangeBatch {
  const flushAt = changes.findLastIndex(isFlush);
  const texts = changes.slice(flushAt + 1).flatMap((change) => change.texts);
  return { cursor, isComplete: isComplete && flushAt < 0, texts };
}

/** The pairs for the keys that a build before 0.18 has sent. Changes that are missing there may have been a flush. */
export function markedKeysOfPlain(keys: readonly string[], isComplete: boolean): string[] {
  return (isComplete ? [] : [flushMark, ""]).concat(keys.flatMap((key) => ["", key]));
}
