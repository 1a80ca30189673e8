// The switch between `npm test`, which must end within 6 minutes on two cores, and `npm run test:long`, which sets LONG_TESTS.
// Every feature keeps a test in the quick run; the long run adds variants of them, and more seeds and rounds. CI sets LONG_TESTS=small:
// the long tests, with the sizes of the quick run.

const mode = process.env["LONG_TESTS"];

/** `define` in the long run, and otherwise a function that defines no test: `long(scenario)("title", …)`. */
export function long<Args extends unknown[]>(define: (...args: Args) => unknown): (...args: Args) => void {
  return (...args) => {
    if (mode !== undefined) define(...args);
  };
}

/** A number of seeds or rounds, or a list of variants, for the run that this is. */
export function sized<T>(sizes: { readonly quick: T; readonly long: T }): T {
  return mode === undefined || mode === "small" ? sizes.quick : sizes.long;
}
