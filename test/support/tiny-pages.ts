// Page sizes at which a value of a few kilobytes has many pages, in several rows.

import { usePageSizes } from "../../src/values/pages/page-sizes.ts";

/** Values that are made until the result is disposed must not be used afterwards. */
export function useTinyPages() {
  usePageSizes({ pageShift: 7, rowShift: 2, pagedBytesMin: 256 });
  return { [Symbol.dispose]: () => usePageSizes(null) };
}

export function withTinyPages(run) {
  using stack = new DisposableStack();
  stack.use(useTinyPages());
  return run();
}
