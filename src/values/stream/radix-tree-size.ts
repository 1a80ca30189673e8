// XINFO STREAM tells how many nodes the radix tree has in which Redis keeps the nodes of a stream by their IDs, 16 bytes each.
// There is no such tree here, but its shape follows from the IDs:
//
//   one node for the end of each ID
//   one for each place where IDs part
//   one for each row of bytes between two of these, or before the first

import type { OrderedItems } from "./ordered-items.ts";
import { idAfter, type StreamId } from "./stream-id.ts";
import { lowerHalfOf, uint64FromHalves, upperHalfOf } from "../../base/numbers/uint64.ts";

const idBytes = 16;
const idWords = 4;

/** The nodes of a tree without IDs. */
export const emptyRadixTreeSize = 1;

/** How many nodes more the tree of `ids` has with `id`, which is not inside. O(log n). */
export function radixNodesFor<Item extends StreamId>(
  ids: OrderedItems<StreamId, Item>,
  id: StreamId,
): number {
  if (ids.size === 0) return 1;
  const parting = Math.max(commonBytes(ids.before(id), id), commonBytes(ids.atOrAfter(id), id));
  // Its end, and the bytes on the way there from where it parts.
  const own = parting < idBytes - 1 ? 2 : 1;
  // All that share the bytes up to there.
  const low = withPrefix(id, parting, 0);
  const high = withPrefix(id, parting, -1);
  const first = ids.atOrAfter(low);
  const last = ids.find(high) ?? ids.before(high);
  const rowEnd = first === undefined ? parting : commonBytes(last, first);
  if (rowEnd === parting) return own;
  // It parts in the midst of a row, of which either side may keep some.
  const behind = idAfter(high);
  const rowStart =
    1 +
    Math.max(commonBytes(ids.before(low), id), behind === null ? -1 : commonBytes(ids.atOrAfter(behind), id));
  return own + (parting > rowStart ? 1 : 0) + (rowEnd > parting + 1 ? 1 : 0);
}

/** How many bytes two IDs have in common from the first on; -1 without the one. */
function commonBytes(one: StreamId | undefined, other: StreamId): number {
  if (one === undefined) return -1;
  for (let index = 0; index < idWords; index++) {
    const difference = wordOf(one, index) ^ wordOf(other, index);
    if (difference !== 0) return 4 * index + (Math.clz32(difference) >>> 3);
  }
  return idBytes;
}

/** The ID with the first `byteCount` bytes of `id`, and the bits of `filler` (0 or -1) in the others. */
function withPrefix(id: StreamId, byteCount: number, filler: number): StreamId {
  const word = (index: number): number => {
    const keptBytes = Math.max(0, byteCount - 4 * index);
    const filled = keptBytes >= 4 ? 0 : -1 >>> (8 * keptBytes);
    return ((wordOf(id, index) & ~filled) | (filler & filled)) >>> 0;
  };
  return { ms: uint64FromHalves(word(0), word(1)), seq: uint64FromHalves(word(2), word(3)) };
}

/** One of the four 32-bit words of an ID, the most significant first. */
function wordOf({ ms, seq }: StreamId, index: number): number {
  const part = index < 2 ? ms : seq;
  return index % 2 === 0 ? upperHalfOf(part) : lowerHalfOf(part);
}
