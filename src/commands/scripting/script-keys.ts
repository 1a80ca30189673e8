// Where EVAL, EVALSHA, FCALL and their variants have their keys: name, script, count of keys, keys, arguments.

import type { Arguments } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";

export const keyCountAt = 2;
export const firstKeyAt = 3;

/** KEYS of a call whose count of keys is valid. */
export function declaredKeysOf(args: Arguments): readonly string[] {
  return args.slice(firstKeyAt, firstKeyAt + Number(asString(args[keyCountAt] ?? ""))).map(asString);
}
