// How SMOVE is divided among shards. Only the member travels.

import { answerWith, type Conditional, runInstead } from "../../engine/slots/conditions.ts";
import { integerIn, isErrorReply } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import { type Layout, stepAt } from "../../engine/slots/splits.ts";

export function movingMember(call: FoundCall, layout: Layout): Conditional {
  const [, source = "", destination = "", member = ""] = call.args;
  return {
    probes: [
      stepAt(call, layout, source, ["scard", source]),
      stepAt(call, layout, source, ["sismember", source, member]),
      stepAt(call, layout, destination, ["scard", destination]),
    ],
    steps: [],
    decide([size = "", isMember = "", otherSize = ""]) {
      if (isErrorReply(size) || integerIn(size) === 0) return answerWith(size);
      if (isErrorReply(otherSize)) return answerWith(otherSize);
      if (integerIn(isMember) === 0) return answerWith(isMember);
      return runInstead(
        stepAt(call, layout, source, ["srem", source, member]),
        stepAt(call, layout, destination, ["sadd", destination, member]),
      );
    },
  };
}
