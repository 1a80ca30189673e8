// Where EVAL, EVALSHA, FCALL and their variants have their keys: name, script, count of keys, keys, arguments.

export const keyCountAt = 2;
export const firstKeyAt = 3;

/** KEYS of a call whose count of keys is valid. */
export function declaredKeysOf(args: readonly string[]): readonly string[] {
  return args.slice(firstKeyAt, firstKeyAt + Number(args[keyCountAt]));
}
