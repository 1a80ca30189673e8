// The sizes of pages and of their tables. No result depends on them. The nodes of lists and streams are pages too, but their sizes are
// replicated state, and are not set here.

export interface PageSizes {
  /** A page has up to 2^this bytes, unless it is one long text. At most 13, and at least 6. */
  readonly pageShift: number;
  /** A row of a table has up to 2^this items. At least 2. */
  readonly rowShift: number;
  /** From this size on, a tier moves a value by pages. A smaller one moves whole. */
  readonly pagedBytesMin: number;
}

const usualSizes: PageSizes = { pageShift: 13, rowShift: 7, pagedBytesMin: 3 * 8192 };

export let pageShift = usualSizes.pageShift;
export let pageBytes = 1 << pageShift;
export let rowShift = usualSizes.rowShift;
export let rowLength = 1 << rowShift;
export let pagedBytesMin = usualSizes.pagedBytesMin;

/** For tests, in which small values are to have many pages; null for the usual sizes. Values from before must not be used afterwards. */
export function usePageSizes(sizes: PageSizes | null): void {
  ({ pageShift, rowShift, pagedBytesMin } = sizes ?? usualSizes);
  pageBytes = 1 << pageShift;
  rowLength = 1 << rowShift;
}
