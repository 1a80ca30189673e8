// A list: byte strings in a row, in listpacks of up to 8 kB each (Redis' quicklist). Both ends are O(1), whatever the length; an
// index is found by the counts of the nodes. A text too long for a node stands alone in the row.

import type { ByteString } from "../../base/byte-range.ts";
import { bytesOf } from "../../base/byte-strings.ts";
import {
  more,
  packedForms,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../collections/collection.ts";
import { nodeBytes } from "../collections/data-size.ts";
import type { Packable } from "../collections/packed-collection.ts";
import {
  distancesTo,
  elementBytesOf,
  hasRoom,
  joinedNode,
  joinedNodes,
  lengthOf,
  ListPlace,
  type ListSearch,
  type Node,
  nodeBytesMax,
  nodeOf,
  nodeWithout,
  packFrameBytes,
  writeElements,
} from "./list-nodes.ts";
import { soughtText, textAt, type TextOutput, writeTextAt } from "../collections/listpack-entry.ts";
import {
  bytesOfPack,
  checkedListpack,
  copyOfPack,
  emptied,
  endOf,
  entryAt,
  entryCount,
  firstEntry,
  insertEntry,
  type Listpack,
  previousEntry,
  removeEntries,
  replaceEntry,
} from "../collections/listpack.ts";

export class ListValue implements Packable {
  readonly type = "list";
  readonly packedForm = packedForms.list;
  #nodes: Node[] = [];
  #size = 0;
  /** The sum of `elementBytesOf` all nodes. */
  #elementBytes = 0;
  /** Redis would have begun a quicklist, and not gone back: what OBJECT ENCODING tells. */
  #isLong = false;
  #visits = 0;
  /** The empty pack that `load` has left for the first element. */
  #firstPack: Listpack | null = null;

  get packed(): Listpack | null {
    const node = this.#nodes.length === 1 && !this.#isLong ? this.#nodes[0] : undefined;
    return typeof node === "object" ? node : null;
  }

  load(bytes: Buffer, length: number): void {
    while (this.#nodes.length > 0) this.#nodes.pop();
    if (length > 0) this.#nodes.push(bytes);
    this.#firstPack = length > 0 ? null : emptied(bytes);
    this.#size = entryCount(bytes);
    this.#elementBytes = elementBytesOf(bytes);
    this.#isLong = false;
  }

  release(bytes: Buffer): void {
    const at = this.#nodes.indexOf(bytes);
    if (at >= 0) this.#nodes[at] = copyOfPack(bytes);
    this.#firstPack = null;
  }

  get encoding(): "listpack" | "quicklist" {
    return this.#isLong ? "quicklist" : "listpack";
  }

  get size(): number {
    return this.#size;
  }

  get isSpent(): boolean {
    return this.#size === 0;
  }

  /** See visits.ts. */
  get visits(): number {
    return this.#visits;
  }

  get dataBytes(): number {
    return this.#elementBytes + (this.packed === null ? this.#nodes.length * nodeBytes : packFrameBytes);
  }

  /**
   * To be called before texts of `bytes` in all are added in one go: takes the form that Redis gives the list then. For that it
   * counts no more of them than their chars, so a listpack may grow past its limit, until the next time.
   */
  expect(bytes: number): void {
    if (!this.#isLong) this.#isLong = packFrameBytes + this.#elementBytes + bytes > nodeBytesMax;
  }

  pushFront(text: ByteString): void {
    if (this.#size === 0) return this.pushBack(text);
    this.#size += 1;
    const node = this.#nodes[0];
    if (typeof node === "object" && hasRoom(node, text)) return this.#insertInto(0, firstEntry, text);
    this.#trim(0);
    this.#nodes.unshift(this.#newNode(text));
  }

  pushBack(text: ByteString): void {
    this.#size += 1;
    const last = this.#nodes.length - 1;
    if (this.#appendTo(last, text)) return;
    if (last >= 0) this.#trim(last);
    this.#nodes.push(this.#newNode(text));
  }

  /** The list is not empty. */
  popFront(): string {
    const node = this.#nodes[0]!;
    const text = typeof node === "string" ? node : textAt(node, firstEntry);
    this.#removeFrom(0, 0, 1);
    return text;
  }

  /** The list is not empty. */
  popBack(): string {
    const last = this.#nodes.length - 1;
    const node = this.#nodes[last]!;
    const text = typeof node === "string" ? node : textAt(node, previousEntry(node, endOf(node)));
    this.#removeFrom(last, lengthOf(node) - 1, 1);
    return text;
  }

  /** Writes the first or the last element and removes it, without making a string of it. The list is not empty. */
  popTo(output: TextOutput, fromBack: boolean): void {
    const nodeIndex = fromBack ? this.#nodes.length - 1 : 0;
    const node = this.#nodes[nodeIndex]!;
    if (typeof node === "string") output.bulk(node);
    else writeTextAt(node, fromBack ? previousEntry(node, endOf(node)) : firstEntry, output);
    this.#removeFrom(nodeIndex, fromBack ? lengthOf(node) - 1 : 0, 1);
  }

  /** The element at `index`, which is in `[0, size)`. */
  placeAt(index: number): ListPlace {
    const { nodeIndex, within } = this.#find(index);
    return new ListPlace(this.#nodes, nodeIndex, within);
  }

  /** Writes `count` elements from `index` on; all of them are there. */
  writeTo(output: TextOutput, index: number, count: number): void {
    if (count > 0) writeElements(this.#nodes, this.#find(index), count, output);
  }

  /** The indexes of the elements that `search` finds, in its order. */
  indexesOf(search: ListSearch): number[] {
    const found = distancesTo(this.#nodes, search);
    const compared =
      found.length === search.foundMax ? found.at(-1)! + 1 : Math.min(this.#size, search.lookedMax);
    this.#visits += compared + search.sought.visits;
    return search.fromBack ? found.map((distance) => this.#size - 1 - distance) : found;
  }

  /** `index` is in `[0, size)`. */
  replaceAt(index: number, text: string): void {
    const { nodeIndex, within } = this.#find(index);
    const node = this.#nodes[nodeIndex]!;
    if (typeof node !== "string" && hasRoom(node, text)) {
      this.#replaceNode(nodeIndex, elementBytesOf(node), replaceEntry(node, entryAt(node, within), text));
      return this.#noteShrinking();
    }
    this.insertAt(index, text);
    this.remove(index + 1, 1);
  }

  /** Inserts `text` before the element at `index`, which is in `[0, size]`. */
  insertAt(index: number, text: string): void {
    if (index === this.#size) return this.pushBack(text);
    const { nodeIndex, within } = this.#find(index);
    const node = this.#nodes[nodeIndex]!;
    this.#size += 1;
    if (typeof node === "object" && hasRoom(node, text))
      return this.#insertInto(nodeIndex, entryAt(node, within), text);
    if (typeof node === "string" || within === 0) {
      if (!this.#appendTo(nodeIndex - 1, text)) this.#nodes.splice(nodeIndex, 0, this.#newNode(text));
      return;
    }
    const rest = removeEntries(copyOfPack(node), firstEntry, within);
    this.#nodes[nodeIndex] = removeEntries(node, entryAt(node, within), entryCount(rest));
    this.#nodes.splice(nodeIndex + 1, 0, this.#newNode(text), rest);
    this.#join(nodeIndex, nodeIndex + 3);
  }

  /** Removes `count` elements from `index` on; all of them are there. */
  remove(index: number, count: number): void {
    if (count === 0) return;
    const { nodeIndex, within } = this.#find(index);
    this.#removeFrom(nodeIndex, within, count);
  }

  /** Removes up to `limit` elements that are `text`, from the front on or from the back; how many that were. */
  removeEqual(text: string, limit: number, fromBack: boolean): number {
    const nodes = this.#nodes;
    const sought = soughtText(text);
    let removed = 0;
    let from = nodes.length;
    let to = 0;
    for (let step = 0; step < nodes.length && removed < limit; step++) {
      const at = fromBack ? nodes.length - 1 - step : step;
      const length = lengthOf(nodes[at]!);
      const oldBytes = elementBytesOf(nodes[at]!);
      const rest = nodeWithout(nodes[at]!, sought, limit - removed, fromBack);
      if (lengthOf(rest) === length) continue;
      this.#replaceNode(at, oldBytes, rest);
      removed += length - lengthOf(rest);
      from = Math.min(from, at);
      to = Math.max(to, at + 1);
    }
    this.#visits += sought.visits;
    if (removed === 0) return 0;
    this.#size -= removed;
    this.#join(Math.max(0, from - 1), Math.min(nodes.length, to + 1));
    this.#noteShrinking();
    return removed;
  }

  copy(): ListValue {
    const copy = new ListValue();
    copy.#nodes = this.#nodes.map((node) => (typeof node === "string" ? node : copyOfPack(node)));
    copy.#size = this.#size;
    copy.#elementBytes = this.#elementBytes;
    copy.#isLong = this.#isLong;
    return copy;
  }

  *write(writer: PartWriter): Generator<void, void, void> {
    writer.number(this.#nodes.length);
    writer.number(this.#isLong ? 1 : 0);
    for (const node of this.#nodes) {
      yield;
      writer.number(typeof node === "string" ? 1 : 0);
      if (typeof node === "string") writer.text(node);
      else writer.bulkSlice(node, 0, bytesOfPack(node));
    }
  }

  /** What {@link write} has written. */
  static *read(from: PartReader): PartSteps<ListValue> {
    const list = new ListValue();
    const count = from.integer("count of nodes", 1, 0xffff_ffff);
    list.#isLong = from.integer("whether a list is long", 0, 1) === 1;
    let reader = from;
    for (let left = count; left > 0; left--) {
      reader = yield* more(reader);
      const isAlone = reader.integer("whether an element stands alone", 0, 1) === 1;
      const text = reader.text();
      const node = isAlone ? text : checkedListpack(bytesOf(text));
      if (node === null || lengthOf(node) === 0) throw reader.damage("a node of a list is none");
      list.#nodes.push(node);
      list.#size += lengthOf(node);
      list.#elementBytes += elementBytesOf(node);
    }
    return list;
  }

  /** The node that holds `index`, and the place in it; looked for from the nearer end. */
  #find(index: number): { nodeIndex: number; within: number } {
    const nodes = this.#nodes;
    let nodeIndex = 0;
    let from = 0;
    if (index < this.#size / 2) {
      while (from + lengthOf(nodes[nodeIndex]!) <= index) from += lengthOf(nodes[nodeIndex++]!);
    } else {
      nodeIndex = nodes.length - 1;
      from = this.#size - lengthOf(nodes[nodeIndex]!);
      while (from > index) from -= lengthOf(nodes[--nodeIndex]!);
    }
    const within = index - from;
    // Callers go on to the element, from the nearer end of its node.
    this.#visits +=
      Math.min(nodeIndex, nodes.length - nodeIndex) + Math.min(within, lengthOf(nodes[nodeIndex]!) - within);
    return { nodeIndex, within };
  }

  /** Puts `text` behind the elements of a node; false when there is no such node, or no room in it. */
  #appendTo(nodeIndex: number, text: ByteString): boolean {
    const node = nodeIndex < 0 ? undefined : this.#nodes[nodeIndex];
    if (typeof node !== "object" || !hasRoom(node, text)) return false;
    this.#insertInto(nodeIndex, endOf(node), text);
    return true;
  }

  /** Inserts `text` at `offset` of a node that is a pack. */
  #insertInto(nodeIndex: number, offset: number, text: ByteString): void {
    const pack = this.#nodes[nodeIndex] as Listpack;
    this.#replaceNode(nodeIndex, elementBytesOf(pack), insertEntry(pack, offset, text));
  }

  /** Packs change in place, so the caller takes `oldBytes` before the change. */
  #replaceNode(nodeIndex: number, oldBytes: number, node: Node): void {
    this.#elementBytes += elementBytesOf(node) - oldBytes;
    this.#nodes[nodeIndex] = node;
  }

  /** A node for `text`, which the caller adds to the others. */
  #newNode(text: ByteString): Node {
    const node = nodeOf(text, this.#firstPack);
    this.#firstPack = null;
    this.#elementBytes += elementBytesOf(node);
    return node;
  }

  /** Takes from a node at an end, if there is one, the room to grow: the next elements come into another. */
  #trim(nodeIndex: number): void {
    const node = this.#nodes[nodeIndex];
    if (typeof node === "object") this.#nodes[nodeIndex] = copyOfPack(node);
  }

  /** Redis goes back to a listpack only when half of one is enough. */
  #noteShrinking(): void {
    const node = this.#nodes[0];
    if (this.#nodes.length === 1 && typeof node === "object" && bytesOfPack(node) <= nodeBytesMax / 2)
      this.#isLong = false;
  }

  #removeFrom(nodeIndex: number, within: number, count: number): void {
    const nodes = this.#nodes;
    this.#size -= count;
    let left = count;
    let at = nodeIndex;
    if (within > 0) left -= this.#cut(at++, within, left);
    let end = at;
    for (; left > 0 && lengthOf(nodes[end]!) <= left; end++) {
      left -= lengthOf(nodes[end]!);
      this.#elementBytes -= elementBytesOf(nodes[end]!);
    }
    if (end === at + 1 && end === nodes.length) nodes.pop();
    else if (end > at) nodes.splice(at, end - at);
    if (left > 0) this.#cut(at, 0, left);
    this.#joinWithNext(at);
    this.#joinWithNext(at - 1);
    this.#noteShrinking();
  }

  /** Removes up to `count` elements of one node, not all of them, from place `within` on; how many that were. */
  #cut(nodeIndex: number, within: number, count: number): number {
    const pack = this.#nodes[nodeIndex] as Listpack;
    const removed = Math.min(count, entryCount(pack) - within);
    this.#replaceNode(nodeIndex, elementBytesOf(pack), removeEntries(pack, entryAt(pack, within), removed));
    return removed;
  }

  /** Joins a node and the next when they are small enough; there may be neither. */
  #joinWithNext(nodeIndex: number): void {
    if (nodeIndex < 0 || nodeIndex + 1 >= this.#nodes.length) return;
    const both = joinedNode(this.#nodes[nodeIndex]!, this.#nodes[nodeIndex + 1]!);
    if (both !== null) this.#nodes.splice(nodeIndex, 2, both);
  }

  /** Drops the empty ones of the nodes in `[from, to)`, and joins small neighbours. */
  #join(from: number, to: number): void {
    const nodes = this.#nodes;
    const joined = joinedNodes(nodes.slice(from, to));
    if (joined.length === to - from) return;
    this.#nodes = nodes.slice(0, from).concat(joined, nodes.slice(to));
    this.#visits += nodes.length;
  }
}
