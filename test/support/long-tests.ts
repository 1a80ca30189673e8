// The switch between `npm test`, which must end within 6 minutes on two cores, and `npm run test:long`, which sets LONG_TESTS.
// Every feature keeps a test in the quick run; the long run adds variants of them, and more seeds and rounds.

const isLongRun = process.env["LONG_TESTS"] !== undefined;

/** `define` in the long run, and otherwise a function that defines no test: `long(scenario)("title", …)`. */
export function long<Args extends unknown[]>(define: (...args: Args) => unknown): (...args: Args) => void {
  return (...args) => {
    if (isLongRun) define(...args);
  };
}

/** A number of seeds or rounds, or a list of variants, for the run that this is. */
export function sized<T>(sizes: { readonly quick: T; readonly long: T }): T {
  return isLongRun ? sizes.long : sizes.quick;
}
