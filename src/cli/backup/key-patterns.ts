// Whether a pattern of `vlot restore --keys` concerns an index or a change feed.

import { literalPrefixOf } from "../../base/glob.ts";

/** False only if no key both matches `pattern` and begins with `prefix`. */
export function mayOverlap(pattern: string, prefix: string): boolean {
  const literal = literalPrefixOf(pattern);
  return literal.startsWith(prefix) || (literal !== pattern && prefix.startsWith(literal));
}
