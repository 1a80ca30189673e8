// A compressed trie of suggestions, by the bytes of their folded texts. Its form depends on the suggestions alone, not on their history, so
// a search takes the same steps on every replica. Nodes never change: a change copies the path to its leaf, and a copy of a trie is its root.

import { flatCopyOf } from "../../base/byte-strings.ts";
import { codePointsOf, foldedText } from "./case-folding.ts";

/** What a node knows of the suggestions below it. */
interface Summary {
  /** The key of one of them. All have the same first `depth` bytes. */
  readonly key: string;
  readonly depth: number;
  /** The highest score, the fewest characters and the lowest sequence. */
  readonly score: number;
  readonly length: number;
  readonly sequence: number;
}

/** A leaf. Its `score` is a float of 32 bits, and its `sequence` is higher than that of all suggestions that were added before. */
export interface Suggestion extends Summary {
  readonly children: null;
  readonly text: string;
  /** "" for none. */
  readonly payload: string;
}

export interface Branch extends Summary {
  /** At least two, ordered by their keys' byte at `depth`. A key that ends there is first. */
  readonly children: readonly TrieNode[];
}

export type TrieNode = Suggestion | Branch;

/** Counts the children that are looked at. */
export interface VisitCounter {
  visits: number;
}

/** The folded text; and if the text is another, a zero byte and the text. `text` has no zero byte. */
export function keyOf(text: string, codes: readonly number[] = codePointsOf(text)): string {
  const folded = foldedText(codes);
  return folded === text ? folded : flatCopyOf(`${folded}\0${text}`);
}

/** O(length of the text). */
export function suggestionOf(text: string, score: number, payload: string, sequence: number): Suggestion {
  const codes = codePointsOf(text);
  const key = keyOf(text, codes);
  const { length } = codes;
  return {
    key,
    depth: key.length,
    score,
    length,
    sequence,
    children: null,
    text: key.slice(-text.length),
    payload,
  };
}

/** The suggestion with this key. */
export function find(root: TrieNode | null, key: string, counter: VisitCounter): Suggestion | undefined {
  let node = root ?? undefined;
  while (node !== undefined && node.children !== null) node = node.children[placeIn(node, key, counter)];
  return node?.key === key ? node : undefined;
}

/** The trie with `leaf`, which replaces one of the same key. */
export function withLeaf(node: TrieNode | null, leaf: Suggestion, counter: VisitCounter): TrieNode {
  const { key } = leaf;
  if (node === null || (node.children === null && node.key === key)) return leaf;
  let common = 0;
  while (common < node.depth && key.charCodeAt(common) === node.key.charCodeAt(common)) common++;
  counter.visits += common;
  if (node.children === null || common < node.depth)
    return branchOf(common, byteAt(key, common) < byteAt(node.key, common) ? [leaf, node] : [node, leaf]);
  const { children, depth } = node;
  counter.visits += children.length;
  const at = placeIn(node, key, counter);
  const child = children[at];
  return child !== undefined && byteAt(child.key, depth) === byteAt(key, depth)
    ? branchOf(depth, children.with(at, withLeaf(child, leaf, counter)))
    : branchOf(depth, children.toSpliced(at, 0, leaf));
}

/** The trie without the leaf of `key`, which it has. */
export function withoutLeaf(node: TrieNode, key: string, counter: VisitCounter): TrieNode | null {
  if (node.children === null) return null;
  counter.visits += node.children.length;
  const at = placeIn(node, key, counter);
  const child = withoutLeaf(node.children[at]!, key, counter);
  const children = child === null ? node.children.toSpliced(at, 1) : node.children.with(at, child);
  return children.length === 1 ? children[0]! : branchOf(node.depth, children);
}

/** In the order of their keys. */
export function* leavesOf(root: TrieNode | null): Generator<Suggestion, void, void> {
  const stack = root === null ? [] : [root];
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    if (node.children === null) yield node;
    else for (let at = node.children.length - 1; at >= 0; at--) stack.push(node.children[at]!);
  }
}

function branchOf(depth: number, children: readonly TrieNode[]): Branch {
  let { score, length, sequence } = children[0]!;
  for (let at = 1; at < children.length; at++) {
    const child = children[at]!;
    if (child.score > score) score = child.score;
    if (child.length < length) length = child.length;
    if (child.sequence < sequence) sequence = child.sequence;
  }
  return { key: children[0]!.key, depth, score, length, sequence, children };
}

/** The place of the first child that is not before `key`. */
function placeIn({ children, depth }: Branch, key: string, counter: VisitCounter): number {
  const byte = byteAt(key, depth);
  let at = 0;
  while (at < children.length && byteAt(children[at]!.key, depth) < byte) at++;
  counter.visits += at + 1;
  return at;
}

function byteAt(key: string, at: number): number {
  return at < key.length ? key.charCodeAt(at) : -1;
}
