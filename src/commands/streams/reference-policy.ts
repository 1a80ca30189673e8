// The options KEEPREF, DELREF and ACKED of the commands that delete entries.

import type { ReferencePolicy } from "../../values/stream/stream-references.ts";

export const policyArgument = "condition=[KEEPREF | DELREF | ACKED]@8.2.0";

export const policies: readonly ReferencePolicy[] = ["keepref", "delref", "acked"];

/** `word` is in lower case. */
export function isPolicy(word: string): word is ReferencePolicy {
  return word === "keepref" || word === "delref" || word === "acked";
}
