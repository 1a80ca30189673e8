// Binary search in anything that is ordered. Hot paths have loops of their own, because the callback is allocated.

/** The first integer in `[from, to)` for which `holds`, or `to` if there is none. It must hold for all later ones too. */
export function firstWhere(from: number, to: number, holds: (at: number) => boolean): number {
  while (from < to) {
    // Log indexes exceed 32 bits.
    const middle = from + Math.floor((to - from) / 2);
    if (holds(middle)) to = middle;
    else from = middle + 1;
  }
  return from;
}
