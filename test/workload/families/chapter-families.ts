// Everything that the load of one chapter works on. Keys bear the number of the chapter, so each chapter begins with objects
// that nobody has touched, and its histories stay short enough to be judged.

import type { Random } from "../../../src/base/random.ts";
import type { LoadFamily } from "../family.ts";
import type { WallTimes } from "../wall-times.ts";
import { anyTypes } from "./any-types.ts";
import { appendedLists } from "./appended-lists.ts";
import { counters } from "./counters.ts";
import { groups } from "./groups.ts";
import { lists } from "./lists.ts";
import { type QueueKind, queueKinds } from "./queue-kinds.ts";
import { queues } from "./queues.ts";
import { registers } from "./registers.ts";
import { sets } from "./sets.ts";
import { allKeys, transactions } from "./transactions.ts";
import { volatileKeys } from "./volatile-keys.ts";

const objects = 5;
/** So few that somebody pushes soon where others wait. */
const queuesOfChapter = 2;

/** All families of a chapter. With `tags` all keys of an object have one of them, and those of objects with the same number the same. */
export function familiesOf(
  chapter: number,
  random: Random,
  {
    wallTimes,
    tags = [],
    isWatchExact = true,
  }: { readonly wallTimes: WallTimes; readonly tags?: readonly string[]; readonly isWatchExact?: boolean },
): LoadFamily[] {
  const named =
    (family: string) =>
    (object: number): string =>
      `${tags.length === 0 ? "" : `{${tags[object % tags.length]}}`}${family}:${chapter}:${object}`;
  const families = [
    registers(objects, named("register"), random),
    counters(objects, named("counter"), random),
    lists(objects, named("list"), random),
    sets(objects, named("set"), random),
    groups(objects, named("group"), random),
    volatileKeys(objects, named("volatile"), { random, wallTimes }),
    transactions(objects, (object) => allKeys(named("transaction")(object)), random, isWatchExact),
    queues(queueKinds[random.below(queueKinds.length)] as QueueKind, queuesOfChapter, named("queue"), random),
    appendedLists(
      [0, 1, 2].map((at) => `${named("appended")(0)}:${at}`),
      random,
    ),
  ];
  // Its commands have keys of any slots.
  if (tags.length === 0) families.push(anyTypes(random.below(2 ** 32)));
  return families;
}
