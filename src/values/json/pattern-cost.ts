// What compiling a regular expression costs, from its text alone: a short one can stand for a million instructions, or for the case
// folding of millions of characters. The figures are upper bounds, also for an expression that is not valid. They decide the results of log
// entries: changing one needs a new feature level.

export interface PatternCost {
  readonly instructions: number;
  /** Characters of ranges whose other cases have to be looked up. */
  readonly foldedCharacters: number;
  /** Ranges of characters in all instructions. */
  readonly ranges: number;
}

/** Counts of a part of the expression. */
interface Part {
  instructions: number;
  ranges: number;
}

/** Of a class such as `\pL`, and of any other escape. */
const unicodeClassRanges = 800;
const escapeRanges = 5;
/** No character beyond it has cases. */
const lastFolded = 0x1_e943;
const escapes = /\\(?:[xpP]\{[^}]*\}|x[\da-fA-F]{2}|[pP].|[0-7]{1,3}|.)/suy;
const repeats = /\{(\d+)(?:,(\d*))?\}/y;
const namedClasses = /\[:\^?[a-z]+:\]/y;

/** `source` is a text, not a byte string. O(length). */
export function patternCostOf(source: string): PatternCost {
  return new Scanner(source).cost();
}

class Scanner {
  readonly #source: string;
  readonly #mayFold: boolean;
  #at = 0;
  #foldedCharacters = 0;

  constructor(source: string) {
    this.#source = source;
    this.#mayFold = /\(\?[a-zA-Z-]*i/.test(source);
  }

  cost(): PatternCost {
    const total = { instructions: 4, ranges: 0 };
    // A closing bracket without an opening one ends a sequence too.
    while (this.#at < this.#source.length) addTo(total, this.#sequence());
    return { ...total, foldedCharacters: this.#foldedCharacters };
  }

  /** Up to and including the next closing bracket. */
  #sequence(): Part {
    const total = { instructions: 2, ranges: 0 };
    let last: Part = { instructions: 0, ranges: 0 };
    while (this.#at < this.#source.length && !this.#take(")")) {
      const repeat = this.#match(repeats);
      if (repeat !== null) {
        const count = Math.min(Math.max(1, Number(repeat[1]), Number(repeat[2] ?? 0)), 1001);
        last = { instructions: (last.instructions + 1) * count + 1, ranges: last.ranges * count };
      } else if (this.#take("*") || this.#take("+") || this.#take("?")) last.instructions += 2;
      else if (this.#source.startsWith("\\Q", this.#at)) {
        // A repetition after it applies to its last character, or if it is empty to what precedes it.
        const length = this.#quotedLength();
        addTo(total, { instructions: length, ranges: length });
        addTo(last, { instructions: 1, ranges: 1 });
      } else {
        const atom = this.#atom();
        // The same holds for a group that only sets flags.
        if (atom === null) continue;
        addTo(total, last);
        last = atom;
      }
    }
    return addTo(total, last);
  }

  #atom(): Part | null {
    if (this.#match(/\(\?[a-zA-Z-]*\)/y) !== null) return null;
    if (this.#take("(")) return this.#sequence();
    if (this.#take("[")) return { instructions: 1, ranges: this.#classRanges() };
    if (this.#take("|")) return { instructions: 2, ranges: 0 };
    return { instructions: 1, ranges: rangesOf(this.#character()) };
  }

  #quotedLength(): number {
    const from = this.#at;
    const end = this.#source.indexOf("\\E", from + 2);
    this.#at = end < 0 ? this.#source.length : end + 2;
    return this.#at - from;
  }

  #classRanges(): number {
    this.#take("^");
    let ranges = 1;
    for (
      let isFirst = true;
      this.#at < this.#source.length && (isFirst || !this.#take("]"));
      isFirst = false
    ) {
      const low = this.#match(namedClasses)?.[0] ?? this.#character();
      ranges += rangesOf(low);
      const isSingle = !/^(?:\[:|\\[pPdDsSwW])/.test(low);
      if (!isSingle || this.#source.startsWith("-]", this.#at) || !this.#take("-")) continue;
      const folded = Math.min(codeOf(this.#character()), lastFolded) - codeOf(low) + 1;
      if (!this.#mayFold || folded <= 0) continue;
      this.#foldedCharacters += folded;
      ranges += Math.min(folded, unicodeClassRanges);
    }
    return ranges;
  }

  /** One character or escape. */
  #character(): string {
    return (this.#match(escapes) ?? this.#match(/./suy))?.[0] ?? "";
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#source);
    this.#at += found?.[0].length ?? 0;
    return found;
  }

  #take(token: string): boolean {
    const isThere = this.#source[this.#at] === token;
    if (isThere) this.#at++;
    return isThere;
  }
}

function addTo(total: Part, part: Part): Part {
  total.instructions += part.instructions;
  total.ranges += part.ranges;
  return total;
}

function rangesOf(character: string): number {
  return /^\\[pP]/.test(character) ? unicodeClassRanges : character.length > 1 ? escapeRanges : 1;
}

/** An escape that is not hexadecimal stands for a character below 512, which is near enough. */
function codeOf(character: string): number {
  if (character.startsWith("\\x")) return Number.parseInt(character.replace(/[\\x{}]/g, ""), 16) || 0;
  return character.codePointAt(0) ?? 0;
}
