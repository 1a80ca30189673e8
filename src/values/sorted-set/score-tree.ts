// The order of a large sorted set: members by score, those of one score by their bytes. A B+ tree that knows how many members
// are below each of its branches, so that finding a place, a rank, or the member at a rank takes O(log n).
//
//   branch   counts      [ 90, 117, 64 ]       members below each child
//            children    [ ·,  ·,  · ]
//            bounds      [ -, (2, "k"), (7, "") ]     at or below all that is in the child, above all before it
//   leaf     scores      [ 2, 2, 3.5 … ]       with the addresses of the members' texts, and the next leaf
//
// A node that is too long splits. One that has shrunk joins its neighbour when both fill no more than half of one, so
// that two neighbours always hold more than that, which bounds height and memory.
//
// The texts lie in blocks that belong to somebody else, who tells when one has moved.
//
// The order depends on the members alone, never on the shape of the tree: replicas may have other shapes.

import { assert } from "../../base/assert.ts";
import { type ByteString, sortsBefore } from "../../base/byte-range.ts";
import type { TextOutput } from "../collections/listpack-entry.ts";
import type { TextBlocks } from "../collections/text-blocks.ts";

const branchLengthMax = 64;
/** The arrays of a leaf just fill the cells that the runtime has for them: 92 bytes a member, with leaves of 100 or 124 95. */
const leafLengthMax = 104;
/** A longer bound is always a member that is inside: the text of a deleted one would take memory that nothing counts. */
const staleBoundBytesMax = 128;

class Leaf {
  length = 0;
  /** With room for one more than stays. */
  scores = new Float64Array(leafLengthMax + 1);
  addresses = new Int32Array(leafLengthMax + 1);
  next: Leaf | null = null;
  previous: Leaf | null = null;

  insert(index: number, score: number, address: number): void {
    const { scores, addresses, length } = this;
    if (index < length) {
      scores.copyWithin(index + 1, index, length);
      addresses.copyWithin(index + 1, index, length);
    }
    scores[index] = score;
    addresses[index] = address;
    this.length = length + 1;
  }

  /** Takes out those in `[from, to)`. */
  remove(from: number, to: number): void {
    if (to < this.length) {
      this.scores.copyWithin(from, to, this.length);
      this.addresses.copyWithin(from, to, this.length);
    }
    this.length -= to - from;
  }

  /** Adds those of `other` from `from` on. */
  append(other: Leaf, from: number): void {
    // A view of a small array would cost it its compact form for good.
    for (let at = from; at < other.length; at++) {
      this.scores[this.length] = other.scores[at]!;
      this.addresses[this.length] = other.addresses[at]!;
      this.length += 1;
    }
  }
}

class Branch {
  children: (Branch | Leaf)[] = [];
  counts: number[] = [];
  /** The bounds; those of the first child stand for nothing, and its member is empty. */
  scores: number[] = [];
  members: string[] = [];

  get length(): number {
    return this.children.length;
  }
}

type Node = Branch | Leaf;

/** Where a walk over the members of a sorted set stands. Good until the set changes. */
export interface ScoredPlace {
  /** Neither is to be read past either end. */
  readonly member: string;
  readonly score: number;
  /** Writes the member without making a string of it. */
  writeMember(output: TextOutput): void;
  forward(): void;
  back(): void;
}

class TreePlace implements ScoredPlace {
  readonly #texts: TextBlocks;
  #leaf: Leaf;
  #index: number;

  constructor(texts: TextBlocks, leaf: Leaf, index: number) {
    this.#texts = texts;
    this.#leaf = leaf;
    this.#index = index;
  }

  get score(): number {
    return this.#leaf.scores[this.#index]!;
  }

  get member(): string {
    return this.#texts.textAt(this.address);
  }

  /** Of the member's text. */
  get address(): number {
    return this.#leaf.addresses[this.#index]!;
  }

  writeMember(output: TextOutput): void {
    this.#texts.writeText(this.address, output);
  }

  forward(): void {
    this.#index += 1;
    if (this.#index < this.#leaf.length || this.#leaf.next === null) return;
    this.#leaf = this.#leaf.next;
    this.#index = 0;
  }

  back(): void {
    this.#index -= 1;
    if (this.#index >= 0 || this.#leaf.previous === null) return;
    this.#leaf = this.#leaf.previous;
    this.#index = this.#leaf.length - 1;
  }
}

export class ScoreTree {
  readonly #texts: TextBlocks;
  #root: Node = new Leaf();
  #size = 0;

  /** The members are texts of `texts`. */
  constructor(texts: TextBlocks) {
    this.#texts = texts;
  }

  get size(): number {
    return this.#size;
  }

  /** An equal tree, made as fast as memory allows, of a copy of the texts. */
  copy(texts: TextBlocks): ScoreTree {
    const copy = new ScoreTree(texts);
    copy.#root = copyOfNode(this.#root, { last: null });
    copy.#size = this.#size;
    return copy;
  }

  /** Adds a member that is not inside; its text lies at `address`. */
  add(score: number, member: ByteString, address: number): void {
    this.#size += 1;
    const sibling = this.#addTo(this.#root, score, member, address);
    if (sibling === null) return;
    const root = new Branch();
    this.#insertChild(root, 0, this.#root);
    this.#insertChild(root, 1, sibling);
    this.#root = root;
  }

  /** Takes out a member that is inside with this score. */
  delete(score: number, member: ByteString): void {
    this.#size -= 1;
    this.#deleteFrom(this.#root, score, member);
    this.#lowerRoot();
  }

  /** Takes out the members of ranks `[from, to)`, which are inside. O(log n) and what it takes to let go of them. */
  deleteRange(from: number, to: number): void {
    this.#size -= to - from;
    deleteRanks(this.#root, from, to);
    this.#lowerRoot();
    if (from === this.#size) return;
    // A child that has lost its first member now begins with the one behind the range.
    let left = from;
    for (let node = this.#root; node instanceof Branch;) {
      let index = 0;
      while (left >= node.counts[index]!) left -= node.counts[index++]!;
      this.#renewLongBound(node, index);
      node = node.children[index]!;
    }
  }

  /** The text of a member that is inside with this score has moved to `address`; the old bytes are still there. */
  recordMove(score: number, member: ByteString, address: number): void {
    const leaf = this.#leafFor(score, member);
    leaf.addresses[this.#placeIn(leaf, score, member)] = address;
  }

  /**
   * How many members are before (`score`, `member`): the rank of that one if it is inside. With `member` null, how many have
   * at most this score; with "", how many have a lower one.
   */
  countBefore(score: number, member: ByteString | null): number {
    let count = 0;
    let node = this.#root;
    while (node instanceof Branch) {
      const index = childFor(node, score, member);
      for (let at = 0; at < index; at++) count += node.counts[at]!;
      node = node.children[index]!;
    }
    return count + this.#placeIn(node, score, member);
  }

  /** The member of rank `rank`, which is in `[0, size)`. */
  placeAt(rank: number): TreePlace {
    let left = rank;
    let node = this.#root;
    while (node instanceof Branch) {
      let index = 0;
      while (left >= node.counts[index]!) left -= node.counts[index++]!;
      node = node.children[index]!;
    }
    return new TreePlace(this.#texts, node, left);
  }

  #lowerRoot(): void {
    while (this.#root instanceof Branch && this.#root.length === 1) this.#root = this.#root.children[0]!;
    if (this.#root.length === 0) this.#root = new Leaf();
  }

  #leafFor(score: number, member: ByteString): Leaf {
    let node = this.#root;
    while (node instanceof Branch) node = node.children[childFor(node, score, member)]!;
    return node;
  }

  /** How many members of the leaf are before the limit. */
  #placeIn({ scores, addresses, length }: Leaf, score: number, member: ByteString | null): number {
    let low = 0;
    let high = length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const here = scores[middle]!;
      const isBefore =
        here !== score ? here < score : member === null || this.#texts.isBefore(addresses[middle]!, member);
      if (isBefore) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Adds below `node`; the second half of it if it had to split. */
  #addTo(node: Node, score: number, member: ByteString, address: number): Node | null {
    if (node instanceof Leaf) {
      const index = this.#placeIn(node, score, member);
      node.insert(index, score, address);
      return node.length > leafLengthMax
        ? splitLeaf(node, index === leafLengthMax && node.next === null)
        : null;
    }
    const index = childFor(node, score, member);
    const child = node.children[index]!;
    const sibling = this.#addTo(child, score, member, address);
    node.counts[index]! += 1;
    if (sibling === null) return null;
    node.counts[index] = membersBelow(child);
    this.#insertChild(node, index + 1, sibling);
    return node.length > branchLengthMax ? splitBranch(node) : null;
  }

  #deleteFrom(node: Node, score: number, member: ByteString): void {
    if (node instanceof Leaf) {
      const index = this.#placeIn(node, score, member);
      const isFound = index < node.length && this.#texts.isText(node.addresses[index]!, member);
      assert(isFound && node.scores[index] === score, "a member in its place");
      node.remove(index, index + 1);
      return;
    }
    const index = childFor(node, score, member);
    const child = node.children[index]!;
    this.#deleteFrom(child, score, member);
    node.counts[index]! -= 1;
    if (child.length === 0) return dropChild(node, index);
    this.#renewLongBound(node, index);
    if (child.length > lengthMaxOf(child) / 4) return;
    joinWithNext(node, index);
    joinWithNext(node, index - 1);
  }

  #renewLongBound(branch: Branch, index: number): void {
    if (branch.members[index]!.length <= staleBoundBytesMax) return;
    const leaf = leafAt(branch.children[index]!, "first");
    branch.scores[index] = leaf.scores[0]!;
    branch.members[index] = this.#texts.textAt(leaf.addresses[0]!);
  }

  /** What a node just cut off begins with is its bound. */
  #insertChild(branch: Branch, index: number, child: Node): void {
    const member = child instanceof Leaf ? this.#texts.textAt(child.addresses[0]!) : child.members[0]!;
    branch.children.splice(index, 0, child);
    branch.counts.splice(index, 0, membersBelow(child));
    branch.scores.splice(index, 0, child.scores[0]!);
    branch.members.splice(index, 0, index === 0 ? "" : member);
    if (child instanceof Branch) child.members[0] = "";
  }
}

/** Copies what is at and below `node`; `leaves` has the leaf before it, and then the last of it. */
function copyOfNode(node: Node, leaves: { last: Leaf | null }): Node {
  if (node instanceof Branch) {
    const branch = new Branch();
    branch.children = node.children.map((child) => copyOfNode(child, leaves));
    branch.counts = node.counts.slice();
    branch.scores = node.scores.slice();
    branch.members = node.members.slice();
    return branch;
  }
  const leaf = new Leaf();
  leaf.length = node.length;
  leaf.scores = node.scores.slice();
  leaf.addresses = node.addresses.slice();
  leaf.previous = leaves.last;
  if (leaves.last !== null) leaves.last.next = leaf;
  leaves.last = leaf;
  return leaf;
}

/** The child where the members around the limit are: the last one whose bound is before it or equal. */
function childFor({ scores, members }: Branch, score: number, member: ByteString | null): number {
  let low = 1;
  let high = scores.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const isAbove =
      score !== scores[middle]!
        ? score < scores[middle]!
        : member !== null && sortsBefore(member, members[middle]!);
    if (isAbove) high = middle;
    else low = middle + 1;
  }
  return low - 1;
}

/** Takes out the members of ranks `[from, to)` below `node`. */
function deleteRanks(node: Node, from: number, to: number): void {
  if (node instanceof Leaf) {
    node.remove(from, to);
    return;
  }
  let index = 0;
  // The rank that the child's first member had.
  let rank = 0;
  while (rank < to && index < node.length) {
    const count = node.counts[index]!;
    const start = Math.max(0, from - rank);
    const end = Math.min(count, to - rank);
    rank += count;
    if (start === 0 && end === count) {
      cutOff(node, index);
      continue;
    }
    if (start < end) {
      deleteRanks(node.children[index]!, start, end);
      node.counts[index] = count - (end - start);
    }
    index += 1;
  }
  // At most the last two children that were looked at have lost a part.
  for (let at = index - 1; at >= index - 3; at--) joinWithNext(node, at);
}

/** Cuts the second half off; of members that come in ascending order only the last, which leaves full leaves behind. */
function splitLeaf(leaf: Leaf, isAscending: boolean): Leaf {
  const sibling = new Leaf();
  const from = isAscending ? leaf.length - 1 : leaf.length >>> 1;
  sibling.append(leaf, from);
  leaf.length = from;
  sibling.next = leaf.next;
  sibling.previous = leaf;
  if (leaf.next !== null) leaf.next.previous = sibling;
  leaf.next = sibling;
  return sibling;
}

function splitBranch(branch: Branch): Branch {
  const sibling = new Branch();
  const from = branch.length >>> 1;
  sibling.children = branch.children.splice(from);
  sibling.counts = branch.counts.splice(from);
  sibling.scores = branch.scores.splice(from);
  sibling.members = branch.members.splice(from);
  return sibling;
}

function removeChild(branch: Branch, index: number): void {
  branch.children.splice(index, 1);
  branch.counts.splice(index, 1);
  branch.scores.splice(index, 1);
  branch.members.splice(index, 1);
  if (index === 0 && branch.length > 0) branch.members[0] = "";
}

function dropChild(branch: Branch, index: number): void {
  const child = branch.children[index]!;
  if (child instanceof Leaf) unlink(child, child);
  removeChild(branch, index);
}

/** Removes a child with all that is below it. */
function cutOff(branch: Branch, index: number): void {
  const child = branch.children[index]!;
  unlink(leafAt(child, "first"), leafAt(child, "last"));
  removeChild(branch, index);
}

function leafAt(node: Node, end: "first" | "last"): Leaf {
  let below = node;
  while (below instanceof Branch) below = below.children[end === "first" ? 0 : below.length - 1]!;
  return below;
}

/** Takes the leaves from `first` to `last` out of the row. */
function unlink(first: Leaf, last: Leaf): void {
  if (last.next !== null) last.next.previous = first.previous;
  if (first.previous !== null) first.previous.next = last.next;
}

/** Joins a child and the next when they are small enough; there may be neither. */
function joinWithNext(branch: Branch, index: number): void {
  const child = branch.children[index];
  const next = branch.children[index + 1];
  if (child === undefined || next === undefined || child.length + next.length > lengthMaxOf(child) / 2)
    return;
  if (child instanceof Leaf && next instanceof Leaf) {
    child.append(next, 0);
    unlink(next, next);
  } else if (child instanceof Branch && next instanceof Branch) {
    // The first bound of a branch stands for nothing: the true one is here.
    next.scores[0] = branch.scores[index + 1]!;
    next.members[0] = branch.members[index + 1]!;
    child.children.push(...next.children);
    child.counts.push(...next.counts);
    child.scores.push(...next.scores);
    child.members.push(...next.members);
  }
  branch.counts[index]! += branch.counts[index + 1]!;
  removeChild(branch, index + 1);
}

function lengthMaxOf(node: Node): number {
  return node instanceof Leaf ? leafLengthMax : branchLengthMax;
}

function membersBelow(node: Node): number {
  return node instanceof Leaf ? node.length : node.counts.reduce((sum, count) => sum + count, 0);
}
