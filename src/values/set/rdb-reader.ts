// Sets.

import { SetValue } from "./set-value.ts";
import { intsetTexts } from "../rdb/packed/intset.ts";
import { listpackTexts } from "../rdb/packed/listpack.ts";
import type { RdbInput, Steps } from "../rdb/rdb-input.ts";
import { readBytes, readLength, readString } from "../rdb/strings.ts";
import type { PackedTexts, ValueFormat, ValueFormats } from "../rdb/value-format.ts";

export const setFormats: ValueFormats = {
  2: readMembers,
  11: packed(intsetTexts),
  20: packed(listpackTexts),
};

/** A count of members, each a string. */
function* readMembers(input: RdbInput): Steps<SetValue> {
  const set = new SetValue();
  const count = yield* readLength(input);
  // Redis looks at the count alone here.
  set.expect(count, "0");
  for (let left = count; left > 0; left--) add(set, yield* readString(input), input);
  return set;
}

/** A string with all members. */
function packed(textsOf: PackedTexts): ValueFormat {
  return function* (input: RdbInput): Steps<SetValue> {
    const set = new SetValue();
    for (const member of textsOf(yield* readBytes(input), input)) add(set, member, input);
    return set;
  };
}

function add(set: SetValue, member: string, input: RdbInput): void {
  if (!set.add(member)) throw input.damage("a member that was not there yet to end here");
}
