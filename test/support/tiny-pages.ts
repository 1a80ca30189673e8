// Page sizes at which a value of a few kilobytes has many pages, in several rows.

import { usePageSizes } from "../../src/values/pages/page-sizes.ts";

/** Values that `run` makes must not be used afterwards. */
export function withTinyPages(run) {
  usePageSizes({ pageShift: 7, rowShift: 2, pagedBytesMin: 256 });
  try {
    return run();
  } finally {
    usePageSizes(null);
  }
}
