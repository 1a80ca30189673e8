// The load of one chapter for `follower-mode standalone`: the keys of one command have different hash tags, so they are on any shards.

import type { Random } from "../../../src/base/random.ts";
import { type MultiKeyInput, multiKeyModel } from "../../checker/models/multi-key.ts";
import { Family, judgedBy, type LoadFamily, type Planned } from "../family.ts";
import { appendedLists } from "./appended-lists.ts";
import { bank } from "./bank.ts";
import { reading, writing } from "./plan.ts";
import { type QueueKind, queueKinds } from "./queue-kinds.ts";
import { queues } from "./queues.ts";
import { transactions } from "./transactions.ts";

const objects = 3;

export function crossShardFamilies(chapter: number, random: Random, tags: readonly string[]): LoadFamily[] {
  const keyOf = (family: string, object: number, at: number): string =>
    `{${tags[(object + at) % tags.length]}}${family}:${chapter}:${object}`;
  const keysOf = (family: string, object = 0, count = tags.length): readonly string[] =>
    Array.from({ length: count }, (_, at) => keyOf(family, object, at));
  const kind = withSecondKey(queueKinds[random.below(queueKinds.length)]!, keyOf("other", 0, 2));
  return [
    bank(keysOf("account"), random),
    appendedLists(keysOf("appended"), random),
    appendedLists(keysOf("scripted"), random, true),
    transactions(objects, (object) => keysOf("transaction", object, 3), random),
    strings((object) => keysOf("string", object, 2), random),
    queues(kind, 2, (object) => keyOf("queue", object, 0), random),
  ];
}

/** MSET, MSETNX and MGET beside commands on one of the keys. */
function strings(keysOf: (object: number) => readonly string[], random: Random): Family<MultiKeyInput> {
  const read = (object: number): Planned<MultiKeyInput> =>
    reading<MultiKeyInput>(["MGET", ...keysOf(object)], { kind: "mget", keys: keysOf(object) }, "list");
  return new Family<MultiKeyInput>({
    name: "strings",
    judge: judgedBy(multiKeyModel),
    objects,
    read,
    plan(object, value) {
      const keys = keysOf(object);
      const key = keys[random.below(keys.length)]!;
      const pairs = keys.map((each): [string, string] => [each, value]);
      switch (random.below(7)) {
        case 0:
          return writing(["MSET", ...pairs.flat()], { kind: "mset", pairs }, "ok");
        case 1:
          return writing(["MSETNX", ...pairs.flat()], { kind: "msetnx", pairs }, "number");
        case 2:
          return writing(["DEL", key], { kind: "delete", key }, "number");
        case 3:
        case 4:
          return reading(["GET", key], { kind: "get", key }, "text", "nil");
        default:
          return read(object);
      }
    },
  });
}

/** Pops also wait for `other`, which stays empty; moves have it as their destination. */
function withSecondKey(kind: QueueKind, other: string): QueueKind {
  const widened = (args: readonly string[]): string[] => {
    const [name = "", key = "", ...rest] = args;
    if (name === "LMOVE" || name === "BLMOVE") return [name, key, other, ...rest.slice(1)];
    return name === "BLPOP" || name === "BZPOPMIN" ? [name, other, key, ...rest] : [...args];
  };
  return {
    ...kind,
    take: (key) => widened(kind.take(key)),
    wait: (key, seconds) => widened(kind.wait(key, seconds)),
  };
}
