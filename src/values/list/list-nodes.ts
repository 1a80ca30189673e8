// The nodes of a list (list-value.ts), and a walk over them that makes no string of what it only passes.

import { asString, type ByteString } from "../../base/byte-range.ts";
import {
  isSought,
  isSoughtString,
  type SoughtText,
  type TextOutput,
  textAt,
  writeTextAt,
} from "../collections/listpack-entry.ts";
import {
  bytesOfEntry,
  bytesOfPack,
  emptyListpack,
  endOf,
  entryAt,
  entryCount,
  firstEntry,
  insertEntry,
  isEnd,
  joinedPacks,
  type Listpack,
  nextEntry,
  previousEntry,
  removeEntries,
} from "../collections/listpack.ts";

/** Redis' list-max-listpack-size -2: the same on all nodes, whatever their configuration. */
export const nodeBytesMax = 8192;

/** Elements in a pack, or one as it is that is too long for a pack. */
export type Node = Listpack | string;

/** How many elements it holds. */
export function lengthOf(node: Node): number {
  return typeof node === "string" ? 1 : entryCount(node);
}

/** Where Redis begins and ends the entries of a listpack. */
export const packFrameBytes = 7;

/** What its elements take; splitting and joining nodes does not change the sum. */
export function elementBytesOf(node: Node): number {
  return typeof node === "string" ? node.length : bytesOfPack(node) - packFrameBytes;
}

/** A node of its own for `text`, in the empty `pack` if one is given. */
export function nodeOf(text: ByteString, pack: Listpack | null = null): Node {
  return text.length > nodeBytesMax ? asString(text) : insertEntry(pack ?? emptyListpack(), firstEntry, text);
}

/** Whether `text` may go into `pack` too. */
export function hasRoom(pack: Listpack, text: ByteString): boolean {
  return bytesOfPack(pack) + bytesOfEntry(text) <= nodeBytesMax;
}

/** Both in one node; null when they are not small enough. */
export function joinedNode(node: Node, next: Node): Listpack | null {
  if (typeof node === "string" || typeof next === "string") return null;
  return bytesOfPack(node) + bytesOfPack(next) > nodeBytesMax / 2 ? null : joinedPacks(node, next);
}

/** The same elements without empty nodes, and with small neighbours joined. */
export function joinedNodes(nodes: readonly Node[]): Node[] {
  const joined: Node[] = [];
  for (const node of nodes) {
    if (lengthOf(node) === 0) continue;
    const last = joined.at(-1);
    const both = last === undefined ? null : joinedNode(last, node);
    if (both === null) joined.push(node);
    else joined[joined.length - 1] = both;
  }
  return joined;
}

/** Takes out up to `limit` elements that are the text sought, from the front on or from the back; the node may be empty then. */
export function nodeWithout(node: Node, sought: SoughtText, limit: number, fromBack: boolean): Node {
  sought.visits += 1;
  if (typeof node === "string") return isSoughtString(node, sought) ? emptyListpack() : node;
  let pack = node;
  let left = limit;
  let compared = 0;
  let at = fromBack ? previousEntry(pack, endOf(pack)) : firstEntry;
  for (; left > 0 && at >= 0 && !isEnd(pack, at); compared++) {
    const isFound = isSought(pack, at, sought);
    if (isFound) {
      pack = removeEntries(pack, at, 1);
      left -= 1;
    }
    if (fromBack) at = previousEntry(pack, at);
    else if (!isFound) at = nextEntry(pack, at);
  }
  sought.visits += compared;
  return pack;
}

/** What to look for in a list, and how far. */
export interface ListSearch {
  readonly sought: SoughtText;
  /** From the last element to the first. */
  readonly fromBack: boolean;
  /** How many elements to look at. */
  readonly lookedMax: number;
  /** How many elements to find. */
  readonly foundMax: number;
}

/** How many elements come before each one found, seen from where the search begins. */
export function distancesTo(nodes: readonly Node[], search: ListSearch): number[] {
  const { sought, fromBack, lookedMax, foundMax } = search;
  const found: number[] = [];
  let distance = 0;
  for (let step = 0; step < nodes.length && distance < lookedMax; step++) {
    const node = nodes[fromBack ? nodes.length - 1 - step : step]!;
    if (typeof node === "string") {
      if (isSoughtString(node, sought)) found.push(distance);
      if (found.length === foundMax) return found;
      distance += 1;
      continue;
    }
    let at = fromBack ? previousEntry(node, endOf(node)) : firstEntry;
    for (; at >= 0 && !isEnd(node, at) && distance < lookedMax; distance++) {
      if (isSought(node, at, sought)) {
        found.push(distance);
        if (found.length === foundMax) return found;
      }
      at = fromBack ? previousEntry(node, at) : nextEntry(node, at);
    }
  }
  return found;
}

/**
 * Writes `count` elements from the one at `within` in node `nodeIndex` on. Their bytes go straight from the packs to the
 * output: LRANGE takes 2.9 us for 100 elements of 11 chars and 17 us for 600, with a string made of each 4.8 us and 28 us.
 */
export function writeElements(
  nodes: readonly Node[],
  from: { readonly nodeIndex: number; readonly within: number },
  count: number,
  output: TextOutput,
): void {
  let { nodeIndex, within } = from;
  for (let left = count; left > 0; nodeIndex++) {
    const node = nodes[nodeIndex]!;
    if (typeof node === "string") {
      output.bulk(node);
      left -= 1;
      continue;
    }
    for (let at = entryAt(node, within); left > 0 && !isEnd(node, at); left--) {
      writeTextAt(node, at, output);
      at = nextEntry(node, at);
    }
    within = 0;
  }
}

/** Where a walk over a list stands. Good until the list changes. */
export class ListPlace {
  readonly #nodes: readonly Node[];
  #nodeIndex: number;
  #node: Node;
  /** Of the element in its pack; 0 for one that stands alone. */
  #offset: number;

  /** At the element `within` of node `nodeIndex`. */
  constructor(nodes: readonly Node[], nodeIndex: number, within: number) {
    const node = nodes[nodeIndex]!;
    this.#nodes = nodes;
    this.#nodeIndex = nodeIndex;
    this.#node = node;
    this.#offset = typeof node === "string" ? 0 : entryAt(node, within);
  }

  /** Not to be read past either end. */
  get text(): string {
    const node = this.#node;
    return typeof node === "string" ? node : textAt(node, this.#offset);
  }

  forward(): void {
    const node = this.#node;
    if (typeof node !== "string") {
      this.#offset = nextEntry(node, this.#offset);
      if (!isEnd(node, this.#offset)) return;
    }
    this.#enter(this.#nodeIndex + 1);
    this.#offset = typeof this.#node === "string" ? 0 : firstEntry;
  }

  back(): void {
    const node = this.#node;
    if (typeof node !== "string") {
      this.#offset = previousEntry(node, this.#offset);
      if (this.#offset >= 0) return;
    }
    this.#enter(this.#nodeIndex - 1);
    const previous = this.#node;
    this.#offset = typeof previous === "string" ? 0 : previousEntry(previous, endOf(previous));
  }

  /** Past either end there is an empty text, from which the walk may turn back. */
  #enter(nodeIndex: number): void {
    this.#nodeIndex = nodeIndex;
    this.#node = this.#nodes[nodeIndex] ?? "";
  }
}
