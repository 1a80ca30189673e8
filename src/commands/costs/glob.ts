// An upper bound of what matching a name against a glob pattern costs (base/glob.ts), from the pattern and the name's length.
//
// The part before the first star is compared once. A part between two stars, or after the last, is tried at each position of the
// name. Several tries pass the same byte only if they began within what the first of them has matched, at a byte like its first: so
// `*:session:*` costs a few comparisons a byte, and `*aaaaaaab` as many as it is long.

/** In steps. */
export interface GlobCost {
  readonly perName: number;
  readonly perByte: number;
}

const stepsPerMatch = 3;
const stepsPerComparison = 1 / 2;

/** O(length of the pattern). */
export function globCost(pattern: string): GlobCost {
  const perName = stepsPerMatch + pattern.length * stepsPerComparison;
  const firstStar = pattern.indexOf("*");
  if (firstStar < 0) return { perName, perByte: 0 };
  const tried = pattern.slice(firstStar + 1);
  // In a class or after a backslash, a star is a literal.
  const isLiteral = !pattern.includes("[") && !pattern.includes("\\");
  return { perName, perByte: (isLiteral ? triesPerByte(tried) : tried.length) * stepsPerComparison };
}

/** For one name of `length` bytes. */
export function globSteps({ perName, perByte }: GlobCost, length: number): number {
  return perName + perByte * length;
}

/** The most tries that compare one byte of a name, for a pattern of literal bytes, `?` and `*`. */
function triesPerByte(pattern: string): number {
  let most = 0;
  let tries = 0;
  let first = "";
  for (let at = 0; at < pattern.length; at++) {
    const char = pattern[at]!;
    if (char === "*") {
      first = "";
    } else if (first === "") {
      first = char;
      tries = 2;
    } else if (char === first || char === "?" || first === "?") tries++;
    most = Math.max(most, tries);
  }
  return most;
}
