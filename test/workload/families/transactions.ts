// Strings that are read and written several at a time by transactions and scripts: what was read is still there when the answer
// is written, or nothing is.

import type { Random } from "../../../src/base/random.ts";
import { type Answer, answerOf, isSameAnswer, listAnswer, ok } from "../../checker/answer.ts";
import { type MultiKeyInput, multiKeyModel } from "../../checker/models/multi-key.ts";
import { unjudged } from "../conversation.ts";
import { Family, judgedBy, type Planned } from "../family.ts";
import { reading, writing } from "./plan.ts";

const keysOfObject = 3;
/** Writes a value to all keys, and answers what was there. */
const exchange =
  "local old = redis.call('MGET', unpack(KEYS)) " +
  "for _, key in ipairs(KEYS) do redis.call('SET', key, ARGV[1]) end " +
  "return old";
const exchangeDigest = new Bun.CryptoHasher("sha1").update(exchange).digest("hex");

/** `keysOf` names the keys of an object. `isWatchExact`: WATCH notices a key that is created and deleted again, as from feature level 15 on. */
export function transactions(
  objects: number,
  keysOf: (object: number) => readonly string[],
  random: Random,
  isWatchExact = true,
): Family<MultiKeyInput> {
  const someKeys = (object: number): readonly string[] => {
    const all = keysOf(object);
    const some = all.filter(() => random.below(3) > 0);
    return some.length === 0 ? all : some;
  };
  return new Family({
    name: "transaction",
    judge: judgedBy(multiKeyModel),
    objects,
    read: (object) => mget(keysOf(object)),
    plan(object, value) {
      const keys = someKeys(object);
      switch (random.below(5)) {
        case 4:
          // Otherwise a key could be created after WATCH, and be deleted after it was read.
          if (!isWatchExact) return mget(keys);
          return writing(["DEL", keys[0]!], { kind: "delete", key: keys[0]! }, "number");
        case 0:
          return byScript(["EVAL", exchange], keys, value);
        case 1:
          return byScript(["EVALSHA", exchangeDigest], keys, value);
        default:
          return mget(keys);
      }
    },
    *converse(object, value, stepOf) {
      const keys = someKeys(object);
      const writes = keys.map((key) => unjudged("SET", key, value));
      if (random.below(3) === 0) {
        yield [unjudged("MULTI"), unjudged("MGET", ...keys), ...writes, stepOf(execution(keys, value, null))];
        return;
      }
      // In between, a missing key can be created, and be deleted again after it was read.
      const isApart = random.below(2) === 0;
      if (isApart) yield [unjudged("WATCH", ...keys)];
      const read = (yield [...(isApart ? [] : [unjudged("WATCH", ...keys)]), stepOf(mget(keys))]).at(-1);
      const seen = read === undefined ? null : answerOf(read);
      if (seen !== null) yield [unjudged("MULTI"), ...writes, stepOf(execution(keys, value, seen))];
    },
  });
}

/** The usual keys of the object with this name. */
export function allKeys(object: string): string[] {
  return Array.from({ length: keysOfObject }, (_, at) => `${object}:${at}`);
}

function mget(keys: readonly string[]): Planned<MultiKeyInput> {
  return reading(["MGET", ...keys], { kind: "mget", keys }, "list");
}

function exchanging(keys: readonly string[], value: string): MultiKeyInput {
  const pairs = keys.map((key): [string, string] => [key, value]);
  return {
    kind: "exec",
    commands: [
      { kind: "mget", keys },
      { kind: "mset", pairs },
    ],
  };
}

function byScript(
  command: readonly string[],
  keys: readonly string[],
  value: string,
): Planned<MultiKeyInput> {
  const args = [...command, String(keys.length), ...keys, value];
  return {
    ...writing(args, exchanging(keys, value), "list"),
    translate: (old) => listAnswer([old, ok]),
  };
}

/** EXEC after a write to each key. `seen` was read while the keys were watched; without it the transaction reads them first. */
function execution(keys: readonly string[], value: string, seen: Answer | null): Planned<MultiKeyInput> {
  const written = listAnswer(keys.map(() => ok));
  return {
    ...writing(["EXEC"], exchanging(keys, value), "list", "nil"),
    // A watched key has changed.
    isRefusal: (answer) => seen !== null && answer.kind === "nil",
    translate(answer) {
      if (answer.kind !== "list") return answer;
      const [old, writes] =
        seen === null ? [answer.items[0] ?? answer, listAnswer(answer.items.slice(1))] : [seen, answer];
      return isSameAnswer(writes, written) ? listAnswer([old, ok]) : answer;
    },
  };
}
