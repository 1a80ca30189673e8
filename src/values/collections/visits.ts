// How far walks over a list or a stream have gone, where neither the arguments nor the reply of a command tell: LREM does not say where it
// found its element, nor XRANGE how many deleted entries it skipped. Scripts are charged by it (commands/costs).
//
// The count itself is local, as reads add to it too. What one command adds follows from the value and the arguments alone, so nothing
// may be counted that a cache can save. It is part of feature level 9: counting differently needs a new level.

/** A running total. One visit is one listpack element or node passed, or as much work. */
export interface Visits {
  count: number;
}
