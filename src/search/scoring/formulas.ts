// What each part of a query adds to a score, by the formulas of Redis' scorers, and how EXPLAINSCORE says it. Redis has some constants
// and products in single precision.

import type { Term } from "./term.ts";

/** One occurrence of a part of the query in a document. */
export interface Leaf {
  readonly weight: number;
  readonly frequency: number;
  /** `*` for the clause that matches all documents, and null for other clauses without terms. */
  readonly term: Term | "*" | null;
}

export interface Formula {
  /** A union has the value of its best child, and not the sum. */
  readonly takesBest: boolean;
  valueOf(leaf: Leaf, document: number): number;
  explain(leaf: Leaf, value: number, document: number): string;
  explainSum(weight: number, sum: number): string;
}

export interface Statistics {
  readonly meanLength: number;
  lengthOf(document: number): number;
}

const k1 = Math.fround(1.2);
const k1PlusOne = Math.fround(k1 + 1);

/** With two decimals. Like C's printf, it rounds a tie to the even digit. */
export function fixed(value: number): string {
  const isTie = Number.isInteger(value * 8) && !Number.isInteger(value * 4);
  return (isTie ? (2 * Math.round(value * 50)) / 100 : value).toFixed(2);
}

export const tfidf: Formula = {
  takesBest: false,
  valueOf: ({ frequency, term, weight }) => weight * frequency * (isTerm(term) ? term.rarity : 1),
  explain({ frequency, term, weight }, value) {
    const factors = isTerm(term) ? `TF ${frequency} * IDF ${fixed(term.rarity)}` : `Frequency ${frequency}`;
    return `(TFIDF ${fixed(value)} = Weight ${fixed(weight)} * ${factors})`;
  },
  explainSum: (weight, sum) => `(Weight ${fixed(weight)} * total children TFIDF ${fixed(sum)})`,
};

export const dismax: Formula = {
  takesBest: true,
  valueOf: ({ frequency, weight }) => weight * frequency,
  explain: ({ frequency, weight }, value) =>
    `DISMAX ${fixed(value)} = Weight ${fixed(weight)} * Frequency ${frequency}`,
  explainSum: (weight, sum) =>
    `${fixed(weight * sum)} = Weight ${fixed(weight)} * children DISMAX ${fixed(sum)}`,
};

/** Redis' first BM25, which does not use the length of the document. */
export function olderBm25({ meanLength }: Statistics): Formula {
  return {
    takesBest: false,
    valueOf: ({ frequency, term, weight }) =>
      (weight * (isTerm(term) ? term.rarity : 1) * frequency) / (frequency + k1 * (0.5 + 0.5 * meanLength)),
    explain({ frequency, term, weight }, value) {
      if (frequency === 0) return "Frequency 0 -> value 0";
      const rarity = isTerm(term) ? ` * IDF ${fixed(term.rarity)}` : "";
      const divisor = `(F ${frequency} + k1 1.2 * (1 - b 0.5 + b 0.5 * Average Len ${fixed(meanLength)}))`;
      return `(${fixed(value)} = Weight ${fixed(weight)}${rarity} * F ${frequency} / ${divisor})`;
    },
    explainSum: explainBm25Sum,
  };
}

/** Okapi BM25. In an index without words Redis divides 0 by 0, and all scores tie. There a term has just its weight. */
export function bm25({ lengthOf, meanLength }: Statistics): Formula {
  const idfOf = (term: Term | "*"): number => (term === "*" || meanLength === 0 ? 1 : term.idf);
  return {
    takesBest: false,
    valueOf({ frequency, term, weight }, document) {
      if (term === null) return 0;
      const lengthShare = meanLength === 0 ? 0.75 : Math.fround(0.75 * lengthOf(document)) / meanLength;
      return (weight * idfOf(term) * frequency * k1PlusOne) / (frequency + k1 * (0.25 + lengthShare));
    },
    explain({ frequency, term, weight }, value, document) {
      if (term === null || (term === "*" && weight * frequency === 0))
        return "Irrelevant token -> score is 0";
      const lengths = `Doc Len ${lengthOf(document)} / Average Doc Len ${fixed(meanLength)}`;
      const share = `(F ${fixed(frequency)} * (k1 1.2 + 1)) / (F ${fixed(frequency)} + k1 1.2 * (1 - b 0.75 + b 0.75 * ${lengths}))`;
      return `${term === "*" ? term : term.text}: (${fixed(value)} = Weight ${fixed(weight)} * IDF ${fixed(idfOf(term))} * ${share})`;
    },
    explainSum: explainBm25Sum,
  };
}

function explainBm25Sum(weight: number, sum: number): string {
  return `(Weight ${fixed(weight)} * children BM25 ${fixed(sum)})`;
}

function isTerm(term: Leaf["term"]): term is Term {
  return term !== null && term !== "*";
}
