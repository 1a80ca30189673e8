// The nodes of a list (list-value.ts) by their index. Each is a page: a listpack of elements, or one element that is too long for a
// listpack. The page's `count` is that of its elements, so a node is read only for the elements themselves.

import { asString, type ByteString } from "../../base/byte-range.ts";
import {
  bytesOfEntry,
  bytesOfPack,
  emptyListpack,
  entryCount,
  firstEntry,
  insertEntry,
  joinedPacks,
  type Listpack,
} from "../collections/listpack.ts";
import type { SharedPart, TableReader, TableWriter } from "../pages/forkable.ts";
import { type Page, pageOf, type Pager, readAhead } from "../pages/page.ts";
import { pageSharing } from "../pages/row.ts";
import { Sequence } from "../pages/sequence.ts";

/** Redis' list-max-listpack-size -2: the same on all nodes, whatever their configuration. */
export const nodeBytesMax = 8192;
/** Where Redis begins and ends the entries of a listpack. */
export const packFrameBytes = 7;

/** From so many nodes on, the spare capacity at the ends is a small part of a list's memory. */
const longListNodesMin = 16;

export type Node = Page<Listpack | string>;

/** Access at either end, or next to the previous one, takes O(1). */
export class ListNodes implements SharedPart {
  readonly #nodes: Sequence<Node>;
  #pager: Pager | null = null;
  /** The row that was used last, and the index of its first node. */
  #row = 0;
  #rowFrom = 0;

  constructor(nodes: Sequence<Node> = new Sequence<Node>(pageSharing)) {
    this.#nodes = nodes;
  }

  /** Reads what `write` wrote. */
  static read(reader: TableReader): ListNodes {
    const nodes = new Sequence<Node>(pageSharing);
    for (let left = reader.double("count of nodes"); left > 0; left--) nodes.append(reader.page());
    return new ListNodes(nodes);
  }

  get length(): number {
    return this.#nodes.size;
  }

  /** `index` is in `[0, length)`, here and below. */
  at(index: number): Node {
    const place = this.#seek(index);
    return this.#nodes.itemsOf(this.#row)[place]!;
  }

  /** The node, which is not shared and so may be changed. */
  own(index: number): Node {
    const place = this.#seek(index);
    const items = this.#nodes.ownItemsOf(this.#row);
    const node = items[place]!;
    return node.holders === 1 ? node : (items[place] = node.own());
  }

  /** `index` is in `[0, length]`. */
  insert(index: number, node: Node): void {
    node.attach(this.#pager);
    if (index === this.length) return this.#nodes.append(node);
    const place = this.#seek(index);
    this.#nodes.insert(this.#row, place, node);
    this.#row = this.#rowFrom = 0;
  }

  remove(index: number, count: number): void {
    if (count === 0) return;
    const place = this.#seek(index);
    this.#nodes.remove(this.#row, place, count);
    this.#row = this.#rowFrom = 0;
  }

  /** Joins a node and the next if they are small enough, and returns whether it has; there may be neither. */
  joinWithNext(index: number): boolean {
    if (index < 0 || index + 1 >= this.length) return false;
    const node = this.at(index);
    const next = this.at(index + 1);
    if (node.length + next.length > nodeBytesMax / 2 || !isPack(node) || !isPack(next)) return false;
    const joined = nodeWith(joinedPacks(node.read(), next.read()));
    this.remove(index, 2);
    this.insert(index, joined);
    return true;
  }

  /** Starts to load the nodes from `index` on, in the direction of `step`. */
  readAhead(index: number, step: 1 | -1): void {
    if (this.#pager !== null) readAhead(this.#from(index, step));
  }

  fork(): ListNodes {
    const fork = new ListNodes(this.#nodes.fork());
    fork.#pager = this.#pager;
    return fork;
  }

  free(): void {
    this.#nodes.free();
  }

  attach(pager: Pager): void {
    if (this.#pager !== null) return;
    this.#pager = pager;
    for (const node of this.pages()) node.attach(pager);
  }

  pages(): Iterable<Node> {
    return this.#nodes.items();
  }

  write(writer: TableWriter): void {
    writer.number(this.length);
    for (const node of this.pages()) writer.page(node);
  }

  *#from(index: number, step: 1 | -1): Generator<Node, void, void> {
    for (let at = index; at >= 0 && at < this.length; at += step) yield this.at(at);
  }

  /** Sets `#row` to the row with the node, and returns its place there. */
  #seek(index: number): number {
    const nodes = this.#nodes;
    if (nodes.rowCount === 1) return index;
    const distance = Math.abs(index - this.#rowFrom);
    if (index < distance) this.#row = this.#rowFrom = 0;
    else if (nodes.size - index < distance) {
      this.#row = nodes.rowCount - 1;
      this.#rowFrom = nodes.size - nodes.itemsOf(this.#row).length;
    }
    while (index < this.#rowFrom) this.#rowFrom -= nodes.itemsOf(--this.#row).length;
    while (index >= this.#rowFrom + nodes.itemsOf(this.#row).length)
      this.#rowFrom += nodes.itemsOf(this.#row++).length;
    return index - this.#rowFrom;
  }
}

/** Whether it is a listpack, and not one long element. */
export function isPack(node: Node): node is Page<Listpack> {
  return node.form === "bytes";
}

/** What its elements take; splitting and joining nodes does not change the sum. */
export function elementBytesOf(node: Node): number {
  return isPack(node) ? node.length - packFrameBytes : node.length;
}

/** A node for a listpack, or for an element that stands alone. */
export function nodeWith(data: Listpack | string): Node {
  return typeof data === "string"
    ? pageOf(data, data.length, 1)
    : pageOf(data, bytesOfPack(data), entryCount(data));
}

/** A node of its own for `text`, with capacity for `expectedBytes` in all. */
export function nodeOf(text: ByteString, expectedBytes: number = 0): Node {
  return nodeWith(
    text.length > nodeBytesMax ? asString(text) : insertEntry(emptyListpack(expectedBytes), firstEntry, text),
  );
}

/** A node for `text` at an end of a list with `nodeCount` nodes. In a long list it will probably be filled, so it does not grow in steps. */
export function endNodeOf(text: ByteString, nodeCount: number): Node {
  return nodeOf(text, nodeCount < longListNodesMin ? 0 : nodeBytesMax);
}

/** Whether `text` may go into `node` too. */
export function hasRoom(node: Node, text: ByteString): boolean {
  return isPack(node) && node.length + bytesOfEntry(text) <= nodeBytesMax;
}
