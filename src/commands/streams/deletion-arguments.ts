// The options of XDELEX and XACKDEL, and KEEPREF, DELREF and ACKED, which all commands that delete entries take.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { ReferencePolicy } from "../../values/stream/stream-references.ts";
import { errors } from "../../resp/errors.ts";
import { streamErrors } from "../../resp/stream-errors.ts";

export interface DeletionOptions {
  readonly policy: ReferencePolicy;
  /** As the client wrote them. */
  readonly ids: readonly string[];
}

/** The options from `args[from]` on, in any order; or the text of the error to answer. */
export function readDeletionOptions(args: readonly string[], from: number): DeletionOptions | string {
  let policy: ReferencePolicy | null = null;
  let ids: readonly string[] | null = null;
  for (let at = from; at < args.length; at++) {
    const option = args[at]!.toLowerCase();
    if (policy === null && isPolicy(option)) policy = option;
    else if (option === "ids" && at + 1 < args.length) {
      const count = parseInteger(args[++at]!);
      if (count === null || count < 1) return streamErrors.idCountNotPositive;
      if (count >= args.length - at) return streamErrors.idCountTooHigh;
      ids = args.slice(at + 1, at + 1 + Number(count));
      at += ids.length;
    } else return errors.syntax;
  }
  return ids === null ? streamErrors.idsMissing : { policy: policy ?? "keepref", ids };
}

export const policyArgument = "condition=[KEEPREF | DELREF | ACKED]@8.2.0";

export const policies: readonly ReferencePolicy[] = ["keepref", "delref", "acked"];

/** `word` is in lower case. */
export function isPolicy(word: string): word is ReferencePolicy {
  return word === "keepref" || word === "delref" || word === "acked";
}
