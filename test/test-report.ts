// Reads the report of a test run: what of it really ran.

export interface TestCount {
  readonly passed: number;
  readonly failed: number;
  /** The file, title and error of each test that failed. */
  readonly failures?: readonly string[];
}

const entities: Readonly<Record<string, string>> = { lt: "<", gt: ">", amp: "&", quot: '"', apos: "'" };
const shownLengthMax = 500;

/** One line for each failed case of a JUnit report: where it is, its title, and both ends of its error. */
export function failuresIn(report: string): string[] {
  const cases = report.matchAll(
    /<testcase name="([^"]*)"[^>]* file="([^"]*)"[^>]*[^/]>\s*<(?:failure|error)\b[^>]*>([^<]*)/g,
  );
  return Array.from(cases, ([, title, file, error = ""]) => {
    const text = `${file}: ${title}: ${error}`
      .replaceAll(/&(#?\w+);/g, (_, name: string) => entities[name] ?? " ")
      .replaceAll(/\s+/g, " ")
      .trim();
    return text.length <= 2 * shownLengthMax
      ? text
      : `${text.slice(0, shownLengthMax)} ... ${text.slice(-shownLengthMax)}`;
  });
}

/** Counts the test cases of a JUnit report; those that were skipped or are still to be written do not count. */
export function countTests(report: string): TestCount {
  let passed = 0;
  let failed = 0;
  // A case is one element, alone or with what happened inside. Attributes hold no bare angle bracket.
  for (const [, ending, inside = ""] of report.matchAll(
    /<testcase\b[^>]*?(\/?)>(?:(?<!\/>)([\s\S]*?)<\/testcase>)?/g,
  )) {
    const children = ending === "/" ? "" : inside;
    if (/<(failure|error)\b/.test(children)) failed++;
    else if (!/<skipped\b/.test(children)) passed++;
  }
  return { passed, failed };
}
