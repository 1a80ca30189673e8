// The nodes of the tree of a sorted set (score-tree.ts), and what changes one of them or two neighbours. Forks share nodes, so a node is
// changed only after `ownChild` or `own`, from the root down.
//
//   branch   counts      [ 90, 117, 64 ]       members below each child
//            children    [ ·,  ·,  · ]
//            bounds      [ -, (2, "k"), (7, "") ]     at or below all that is in the child, above all before it
//   leaf     a page      [ score: 2 numbers, address of the member's text ] for each of its `count` members

import type { TableReader, TableWriter } from "../pages/forkable.ts";
import { type Page, pageOf, type Pager } from "../pages/page.ts";
import { pageBytes, rowLength } from "../pages/page-sizes.ts";

const numbersPerMember = 3;

const scoreOfTwo = new Float64Array(1);
const twoOfScore = new Int32Array(scoreOfTwo.buffer);

export type Leaf = Page<Int32Array>;
export type Node = Branch | Leaf;

/** Is shared and copied like a page. */
export class Branch {
  holders = 1;
  children: Node[] = [];
  counts: number[] = [];
  /** The bounds; those of the first child stand for nothing, and its member is empty. */
  scores: number[] = [];
  members: string[] = [];

  get count(): number {
    return this.children.length;
  }

  share(): this {
    this.holders++;
    return this;
  }

  own(): Branch {
    if (this.holders === 1) return this;
    this.holders--;
    const copy = new Branch();
    for (const child of this.children) child.share();
    copy.children = this.children.slice();
    copy.counts = this.counts.slice();
    copy.scores = this.scores.slice();
    copy.members = this.members.slice();
    return copy;
  }

  release(): void {
    if (--this.holders === 0) for (const child of this.children) child.release();
  }

  /** The child, which is not shared and so may be changed. */
  ownChild(index: number): Node {
    const child = this.children[index]!;
    return child.holders === 1 ? child : (this.children[index] = child.own());
  }

  /** Does not release the child. */
  takeChild(index: number): Node {
    this.counts.splice(index, 1);
    this.scores.splice(index, 1);
    this.members.splice(index, 1);
    if (index === 0 && this.members.length > 0) this.members[0] = "";
    return this.children.splice(index, 1)[0]!;
  }

  /** Cuts the second half off. */
  split(): Branch {
    const sibling = new Branch();
    const from = this.count >>> 1;
    sibling.children = this.children.splice(from);
    sibling.counts = this.counts.splice(from);
    sibling.scores = this.scores.splice(from);
    sibling.members = this.members.splice(from);
    return sibling;
  }

  /** Joins a child and the next when they are small enough; there may be neither. */
  joinWithNext(index: number): void {
    if (index < 0 || index + 1 >= this.count) return;
    if (this.children[index]!.count + this.children[index + 1]!.count > countMaxOf(this.children[index]!) / 2)
      return;
    const child = this.ownChild(index);
    const next = this.children[index + 1]!;
    if (child instanceof Branch && next instanceof Branch) {
      child.children.push(...next.children.map((each) => each.share()));
      child.counts.push(...next.counts);
      // The first bound of a branch stands for nothing: the true one is here.
      child.scores.push(this.scores[index + 1]!, ...next.scores.slice(1));
      child.members.push(this.members[index + 1]!, ...next.members.slice(1));
    } else appendMembers(child as Leaf, next as Leaf, 0);
    this.counts[index]! += this.counts[index + 1]!;
    this.takeChild(index + 1).release();
  }
}

/** The most children or members that stay in it. A leaf is smaller than other pages, because an insertion moves half of it. */
export function countMaxOf(node: Node): number {
  return node instanceof Branch ? Math.max(4, rowLength >>> 1) : node.length / (4 * numbersPerMember) - 1;
}

/** The count of members at and below `node`. */
export function membersBelow(node: Node): number {
  return node instanceof Branch ? node.counts.reduce((sum, count) => sum + count, 0) : node.count;
}

/** An empty leaf, with capacity for one member more than a leaf keeps. */
export function newLeaf(pager: Pager | null): Leaf {
  const numbers = new Int32Array(numbersPerMember * Math.max(5, Math.min(106, pageBytes >>> 4)));
  return pageOf(numbers, numbers.byteLength).attach(pager);
}

/** `numbers` are the data of a leaf, here and below. */
export function scoreIn(numbers: Int32Array, index: number): number {
  twoOfScore[0] = numbers[index * numbersPerMember]!;
  twoOfScore[1] = numbers[index * numbersPerMember + 1]!;
  return scoreOfTwo[0]!;
}

/** Of the member's text. */
export function addressIn(numbers: Int32Array, index: number): number {
  return numbers[index * numbersPerMember + 2]!;
}

/** The leaf is not shared, here and below. */
export function setAddress(leaf: Leaf, index: number, address: number): void {
  leaf.write()[index * numbersPerMember + 2] = address;
}

/** `index` is in `[0, count]`. */
export function insertMember(leaf: Leaf, index: number, score: number, address: number): void {
  const numbers = leaf.write();
  const at = index * numbersPerMember;
  if (index < leaf.count) numbers.copyWithin(at + numbersPerMember, at, leaf.count * numbersPerMember);
  scoreOfTwo[0] = score;
  numbers[at] = twoOfScore[0]!;
  numbers[at + 1] = twoOfScore[1]!;
  numbers[at + 2] = address;
  leaf.count++;
}

/** Takes out those in `[from, to)`. */
export function removeMembers(leaf: Leaf, from: number, to: number): void {
  if (to < leaf.count)
    leaf.write().copyWithin(from * numbersPerMember, to * numbersPerMember, leaf.count * numbersPerMember);
  leaf.count -= to - from;
}

/** Adds those of `other` from `from` on. */
export function appendMembers(leaf: Leaf, other: Leaf, from: number): void {
  const source = other.read();
  const numbers = leaf.write();
  // A view of a small array would cost it its compact form for good.
  let to = leaf.count * numbersPerMember;
  for (let at = from * numbersPerMember; at < other.count * numbersPerMember; at++)
    numbers[to++] = source[at]!;
  leaf.count += other.count - from;
}

/** The leaves at and below `node`, in order. */
export function* leavesOf(node: Node): Generator<Leaf, void, void> {
  if (node instanceof Branch) for (const child of node.children) yield* leavesOf(child);
  else yield node;
}

/** Writes `node` and all below it. */
export function writeNode(writer: TableWriter, node: Node): void {
  writer.number(node instanceof Branch ? node.count : 0);
  if (!(node instanceof Branch)) return writer.page(node);
  for (const [index, child] of node.children.entries()) {
    writer.number(node.scores[index]!);
    writer.text(node.members[index]!);
    writeNode(writer, child);
  }
}

/** Reads what `writeNode` wrote. */
export function readNode(reader: TableReader): Node {
  const count = reader.double("count of children");
  if (count === 0) return reader.page<Int32Array>();
  const branch = new Branch();
  while (branch.count < count) {
    branch.scores.push(reader.double("score"));
    branch.members.push(reader.text());
    branch.children.push(readNode(reader));
    branch.counts.push(membersBelow(branch.children.at(-1)!));
  }
  return branch;
}
