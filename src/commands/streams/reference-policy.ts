// The options KEEPREF, DELREF and ACKED of the commands that delete entries.

import type { ReferencePolicy } from "../../values/stream/stream-references.ts";
import type { ArgumentSpec } from "../../engine/command.ts";

export const policyArgument: ArgumentSpec = {
  name: "condition",
  type: "oneof",
  since: "8.2.0",
  optional: true,
  arguments: [
    { name: "keepref", type: "pure-token", token: "KEEPREF" },
    { name: "delref", type: "pure-token", token: "DELREF" },
    { name: "acked", type: "pure-token", token: "ACKED" },
  ],
};

/** `word` is in lower case. */
export function isPolicy(word: string): word is ReferencePolicy {
  return word === "keepref" || word === "delref" || word === "acked";
}
