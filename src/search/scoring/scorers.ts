// The score of a document: the values of the query's parts by a formula, and then the factors of the whole document.

import { unreachable } from "../../base/assert.ts";
import type { Budget } from "../../base/budget.ts";
import {
  bm25,
  dismax,
  fixed,
  type Formula,
  type Leaf,
  olderBm25,
  type Statistics,
  tfidf,
} from "./formulas.ts";
import { spreadOf } from "./proximity.ts";
import { isMatch, matchingChildren, positionLists, type Scored } from "./scored.ts";

export const scorerNames = [
  "BM25STD",
  "BM25STD.NORM",
  "BM25STD.TANH",
  "BM25",
  "TFIDF",
  "TFIDF.DOCNORM",
  "DISMAX",
  "DOCSCORE",
  "HAMMING",
] as const;
export type ScorerName = (typeof scorerNames)[number];

/** A line, or a line with the explanations of its parts. */
export type Explanation = string | readonly [string, readonly Explanation[]];

export interface ScorerOptions {
  readonly scorer: ScorerName;
  /** BM25STD.TANH divides by it. */
  readonly tanhFactor: number;
  /** HAMMING compares it with the payloads of documents. */
  readonly payload: string;
}

export const defaultScorerOptions: ScorerOptions = { scorer: "BM25STD", tanhFactor: 4, payload: "" };

export interface ScoredIndex extends Statistics {
  readonly budget: Budget;
  /** By SCORE and SCORE_FIELD. */
  ownScoreOf(document: number): number;
  /** Of the document's most frequent term. */
  topFrequencyOf(document: number): number;
  payloadOf(document: number): string | null;
}

/** Takes an explanation; null if none is wanted. */
type Lines = Explanation[] | null;

/** For one query, and the documents that match it. */
export class Scorer {
  /** What BM25STD.NORM divides by: the highest score that it gives while this is 1. */
  topScore = 1;
  readonly #root: Scored;
  readonly #index: ScoredIndex;
  readonly #options: ScorerOptions;
  readonly #formula: Formula;

  constructor(root: Scored, index: ScoredIndex, options: ScorerOptions) {
    const { scorer } = options;
    this.#root = rarestFirst(root);
    this.#index = index;
    this.#options = options;
    if (scorer.startsWith("BM25")) this.#formula = scorer === "BM25" ? olderBm25(index) : bm25(index);
    else this.#formula = scorer === "DISMAX" ? dismax : tfidf;
  }

  explain(document: number): Explanation {
    const lines: Explanation[] = [];
    this.scoreOf(document, lines);
    return lines[0]!;
  }

  scoreOf(document: number, lines: Lines = null): number {
    const { scorer } = this.#options;
    const own = Math.fround(this.#index.ownScoreOf(document));
    switch (scorer) {
      case "BM25STD":
      case "BM25":
        return this.#bm25(document, own, lines);
      case "BM25STD.NORM":
      case "BM25STD.TANH":
        return this.#normalized(document, own, lines);
      case "TFIDF":
      case "TFIDF.DOCNORM":
        return this.#tfidf(document, own, lines);
      case "DISMAX":
        return this.#valueOf(this.#root, 1, document, lines);
      case "DOCSCORE":
        lines?.push(`Document's score is ${fixed(own)}`);
        return own;
      case "HAMMING":
        return this.#hamming(document, lines);
      default:
        return unreachable(scorer);
    }
  }

  #bm25(document: number, own: number, lines: Lines): number {
    const parts = lines && [];
    const words = this.#valueOf(this.#root, 1, document, parts);
    const spread = this.#options.scorer === "BM25" ? this.#spreadOf(document) : null;
    lines?.push([
      `Final BM25 : words BM25 ${fixed(words)} * document score ${fixed(own)}${spread === null ? "" : ` / slop ${spread}`}`,
      parts!,
    ]);
    return (own * words) / (spread ?? 1);
  }

  #normalized(document: number, own: number, lines: Lines): number {
    const { scorer, tanhFactor } = this.#options;
    const parts: Lines = lines && [];
    const plain = this.#bm25(document, own, parts);
    if (scorer === "BM25STD.TANH") {
      lines?.push([
        `Final Normalized BM25 : tanh(stretch factor 1/${tanhFactor} * Final BM25 ${fixed(plain)})`,
        parts!,
      ]);
      return Math.tanh((1 / tanhFactor) * plain);
    }
    const score = this.topScore === 0 ? plain : plain / this.topScore;
    lines?.push([
      `Final BM25STD.NORM: ${fixed(score)} = Original Score: ${fixed(plain)} / Max Score: ${fixed(this.topScore)}`,
      parts![0]![1] as Explanation[],
    ]);
    return score;
  }

  #tfidf(document: number, own: number, lines: Lines): number {
    const isByLength = this.#options.scorer === "TFIDF.DOCNORM";
    const norm = isByLength ? this.#index.lengthOf(document) : this.#index.topFrequencyOf(document);
    if (own === 0 || norm === 0) {
      lines?.push(`Document ${own === 0 ? "score" : isByLength ? "length" : "max frequency"} is 0`);
      return 0;
    }
    const parts = lines && [];
    const words = this.#valueOf(this.#root, 1, document, parts);
    const spread = this.#spreadOf(document);
    lines?.push([
      `Final TFIDF : words TFIDF ${fixed(words)} * document score ${fixed(own)} / norm ${norm} / slop ${spread}`,
      parts!,
    ]);
    return (own * words) / norm / spread;
  }

  #hamming(document: number, lines: Lines): number {
    const wanted = this.#options.payload;
    const payload = this.#index.payloadOf(document);
    if (payload?.length !== wanted.length || wanted === "") {
      lines?.push("Payloads provided to scorer vary in length");
      return 0;
    }
    this.#index.budget.spend(8 * wanted.length);
    let count = 0;
    for (let at = 0; at < wanted.length; at++)
      for (let bits = wanted.charCodeAt(at) ^ payload.charCodeAt(at); bits !== 0; bits &= bits - 1) count++;
    lines?.push(
      `String length is ${wanted.length}. Bit count is ${count}. Result is (1 / count + 1) = ${fixed(1 / (count + 1))}`,
    );
    return 1 / (count + 1);
  }

  /** The document matches `part`. `factor` is the weight of the optional clauses around it. */
  #valueOf(part: Scored, factor: number, document: number, lines: Lines): number {
    const weight = factor * part.weight;
    if (part.kind === "term")
      return this.#leaf(
        { weight, frequency: part.term.frequencyIn(document), term: part.term },
        document,
        lines,
      );
    if ("frequency" in part)
      return this.#leaf(
        { weight, frequency: part.frequency, term: part.kind === "all" ? "*" : null },
        document,
        lines,
      );
    if (part.kind === "optional")
      return isMatch(part.child, document)
        ? this.#valueOf(part.child, weight, document, lines)
        : this.#leaf({ weight: 0, frequency: 1, term: null }, document, lines);
    const parts = lines && [];
    let sum = 0;
    if (part.kind === "pattern") {
      const term = part.firstTermOf(document);
      sum = this.#leaf({ weight: 1, frequency: term.frequencyIn(document), term }, document, parts);
    } else
      for (let at = 0; at < part.children.length; at++) {
        const child = part.children[at]!;
        if (part.kind === "or" && !isMatch(child, document)) continue;
        const value = this.#valueOf(child, 1, document, parts);
        sum = part.kind === "or" && this.#formula.takesBest ? Math.max(sum, value) : sum + value;
      }
    lines?.push([this.#formula.explainSum(weight, sum), parts!]);
    return weight * sum;
  }

  #leaf(leaf: Leaf, document: number, lines: Lines): number {
    const value = this.#formula.valueOf(leaf, document);
    this.#index.budget.spend(lines === null ? 5 : 500);
    lines?.push(this.#formula.explain(leaf, value, document));
    return value;
  }

  #spreadOf(document: number): number {
    let root = this.#root;
    while (root.kind === "optional" && isMatch(root.child, document)) root = root.child;
    const children = "children" in root ? matchingChildren(root, document) : [];
    return children.length <= 1
      ? 1
      : (spreadOf(positionLists(children, document, true)) ?? children.length - 1);
  }
}

/** Orders the children of intersections as Redis does, which decides the pairs of `spreadOf`. */
function rarestFirst(part: Scored): Scored {
  if (part.kind === "optional") return { ...part, child: rarestFirst(part.child) };
  if (!("children" in part)) return part;
  const ranked = part.children.map((each) => {
    const child = rarestFirst(each);
    return { child, rank: estimateOf(child) / (child.kind === "and" ? child.children.length : 1) };
  });
  if (part.kind === "and" && !part.isInOrder) ranked.sort((one, other) => one.rank - other.rank);
  return { ...part, children: ranked.map(({ child }) => child) };
}

function estimateOf(part: Scored): number {
  if (part.kind === "term") return part.term.documentCount;
  if (!("children" in part)) return part.matcher.estimate;
  return part.children
    .map(estimateOf)
    .reduce((one, other) => (part.kind === "or" ? one + other : Math.min(one, other)));
}
