// XINFO STREAM tells how many nodes the radix tree has in which Redis keeps the nodes of a stream by their IDs, 16 bytes each.
// There is no such tree here, but its shape follows from the IDs:
//
//   one node for the end of each ID
//   one for each place where IDs part
//   one for each row of bytes between two of these, or before the first

import type { OrderedItems } from "./ordered-items.ts";
import { idAfter, type StreamId } from "./stream-id.ts";
import { uint64Of } from "../../base/numbers/uint64.ts";

const idBytes = 16;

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
  const rest = (1n << BigInt(8 * (idBytes - parting))) - 1n;
  const low = idOf(wide(id) & ~rest);
  const high = idOf(wide(id) | rest);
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
  const difference = wide(one) ^ wide(other);
  return difference === 0n ? idBytes : idBytes - Math.ceil(difference.toString(16).length / 2);
}

function wide({ ms, seq }: StreamId): bigint {
  return (BigInt(ms) << 64n) | BigInt(seq);
}

function idOf(value: bigint): StreamId {
  return { ms: uint64Of(value >> 64n), seq: uint64Of(value) };
}
