// Which tests a run has, by the variable LONG_TESTS.
//
//   not set   `npm test`            the plain tests, with quick sizes
//   small     CI, after `npm test`  also the `long` tests, with quick sizes
//   1         `npm run test:long`   also the `longest` tests, and all with long sizes
//   soak      `npm run soak`        the same, and the largest sizes of the slowest random tests

const mode = process.env["LONG_TESTS"];

/** Ends the title of a long test, so that a run can select these tests alone. */
export const longMark = "#long";

type Define<Rest extends unknown[]> = (title: string, ...rest: Rest) => unknown;

/** For a test that is too slow for `npm test`: `long(scenario)("title", …)`. */
export function long<Rest extends unknown[]>(define: Define<Rest>): Define<Rest> {
  return (title, ...rest) => mode === undefined || define(`${title} ${longMark}`, ...rest);
}

/** For a test that is too slow for CI: a larger size or a further variant of what another test shows, or a check of another platform. */
export function longest<Rest extends unknown[]>(define: Define<Rest>): Define<Rest> {
  return mode === "small" ? () => undefined : long(define);
}

/** A number of seeds or rounds, or a list of variants, for the run that this is. */
export function sized<T>(sizes: { readonly quick: T; readonly long: T; readonly soak?: T }): T {
  if (mode === "soak") return sizes.soak ?? sizes.long;
  return mode === undefined || mode === "small" ? sizes.quick : sizes.long;
}
