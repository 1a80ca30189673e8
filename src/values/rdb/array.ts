// Arrays, which Redis has since 8.8 and vlot does not: they are passed over.
//
//   count of elements; 1 and where ARINSERT continues, or 0
//   each: index; kind: 0 and 3 a string, 1 an integer of 8 bytes, 2 a double; the value

import type { RdbInput, Steps } from "./rdb-input.ts";
import { readLength, skipString } from "./strings.ts";
import { LeftOut, type ValueFormats } from "./value-format.ts";

export const redisArrayFormats: ValueFormats = { 28: skipArray };

function* skipArray(input: RdbInput): Steps<LeftOut> {
  const count = yield* readLength(input);
  if ((yield* readLength(input)) === 1) yield* readLength(input);
  for (let left = count; left > 0; left--) {
    yield* readLength(input);
    const kind = yield* readLength(input);
    if (kind > 3) throw input.damage("an element of an array", input.offset - 1);
    if (kind === 0 || kind === 3) yield* skipString(input);
    else yield* input.skip(8);
  }
  return new LeftOut("array");
}
