// How LMOVE and its variants are divided among shards, and into changes of one list each.

import type { Database } from "../../keyspace/database.ts";
import { errors } from "../../resp/errors.ts";
import { ListValue } from "../../values/list/list-value.ts";
import type { Value } from "../../values/value.ts";
import type { Invocation } from "../../engine/call-refusal.ts";
import { answerWith, type Conditional, runInstead, unconditional } from "../../engine/slots/conditions.ts";
import { errorReply, isErrorReply, isNilReply, textIn } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import { firstErrorOrFirst, type Layout, stepAt } from "../../engine/slots/splits.ts";
import type { ShardFacts } from "../../engine/shard-facts.ts";
import { readDeadline } from "../waiting/timeout.ts";

/** The facts of such a command. */
export function moveFacts(
  movedEnds: (args: readonly string[]) => readonly string[],
): Pick<ShardFacts, "conditional" | "movedEnds" | "replayOn"> {
  return { movedEnds, conditional: movingElement, replayOn: moveOnKey };
}

/** For `DataCommand.removalAndInsertion` of LMOVE, whose effect has the ends in upper case. */
export function popAndPush(
  [, source = "", destination = "", from, to]: readonly string[],
  db: Database,
): readonly (readonly string[])[] | null {
  const list = db.peek(destination, true)?.value;
  if (!(list instanceof ListValue)) return null;
  return [
    [from === "LEFT" ? "LPOP" : "RPOP", source],
    [to === "LEFT" ? "LPUSH" : "RPUSH", destination, list.placeAt(to === "LEFT" ? 0 : list.size - 1).text],
  ];
}

/** Only the element travels. */
function movingElement(call: FoundCall, layout: Layout): Conditional {
  const { command, args } = call;
  const [, source = "", destination = ""] = args;
  const ends = command.movedEnds!(args).map((end) => end.toLowerCase());
  const [from, to] = ends.map((end) => ({ left: "l", right: "r" })[end]);
  // On its source alone, the command gives the right reply where nothing moves.
  const alone = stepAt(call, layout, source, args.with(2, source));
  const hasBadTimeout = command.waits !== undefined && typeof readDeadline(args.at(-1)!, 0) === "string";
  if (typeof from !== "string" || typeof to !== "string" || hasBadTimeout)
    return unconditional({ steps: [alone], merge: firstErrorOrFirst });
  return {
    probes: [
      stepAt(call, layout, source, ["lindex", source, from === "l" ? "0" : "-1"]),
      stepAt(call, layout, destination, ["llen", destination]),
    ],
    steps: [],
    decide([element = "", length = ""]) {
      if (isNilReply(element) || isErrorReply(element)) return runInstead(alone);
      if (isErrorReply(length)) return answerWith(errorReply(errors.wrongType));
      return runInstead(
        stepAt(call, layout, source, [`${from}pop`, source]),
        stepAt(call, layout, destination, [`${to}push`, destination, textIn(element)]),
      );
    },
  };
}

function moveOnKey({ command, args }: Invocation, key: string, list: Value): readonly string[] | null {
  const isSource = args[1] === key;
  const isLeft = command.movedEnds!(args)[isSource ? 0 : 1]?.toLowerCase() === "left";
  if (isSource) return [isLeft ? "lpop" : "rpop", key];
  if (!(list instanceof ListValue)) return null;
  return [isLeft ? "lpush" : "rpush", key, list.placeAt(isLeft ? 0 : list.size - 1).text];
}
