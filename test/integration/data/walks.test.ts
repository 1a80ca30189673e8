// SCAN and its kin while the collection grows and shrinks and the leader is killed: the cursor of one leader means the same to the
// next, and what was there all the time is returned.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const count = 2000;
const perStep = "100";

interface Walk {
  /** Up to the cursor. */
  readonly command: readonly string[];
  readonly add: (names: readonly string[]) => readonly string[];
  readonly remove: (names: readonly string[]) => readonly string[];
  /** A name comes with so many texts. */
  readonly width: number;
}

const walks: readonly Walk[] = [
  {
    command: ["SCAN"],
    add: (names) => ["MSET", ...names.flatMap((name) => [name, "1"])],
    remove: (names) => ["DEL", ...names],
    width: 1,
  },
  {
    command: ["SSCAN", "set"],
    add: (names) => ["SADD", "set", ...names],
    remove: (names) => ["SREM", "set", ...names],
    width: 1,
  },
  {
    command: ["HSCAN", "hash"],
    add: (names) => ["HSET", "hash", ...names.flatMap((name) => [name, "1"])],
    remove: (names) => ["HDEL", "hash", ...names],
    width: 2,
  },
  {
    command: ["ZSCAN", "zset"],
    add: (names) => ["ZADD", "zset", ...names.flatMap((name) => ["1", name])],
    remove: (names) => ["ZREM", "zset", ...names],
    width: 2,
  },
];

function names(prefix: string): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}:${at}`);
}

/** One walk from step to step. */
class Progress {
  readonly walk: Walk;
  readonly found = new Set<string>();
  #cursor = "0";
  isDone = false;

  constructor(walk: Walk) {
    this.walk = walk;
  }

  async step(node: VlotProcess): Promise<void> {
    const { command, width } = this.walk;
    const reply = await node.ask(...command, this.#cursor, "COUNT", perStep);
    const [cursor, texts] = reply as [string, string[]];
    for (let at = 0; at < texts.length; at += width) this.found.add(texts[at]!);
    this.#cursor = cursor;
    this.isDone = cursor === "0";
  }
}

long(scenario)("walks over keys and elements go on where they were on the next leader", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const lasting = names("lasting");
  const passing = names("passing");
  const leader = await cluster.leader();
  const all = walks.map((walk) => new Progress(walk));
  for (const { add } of walks) await leader.ask(...add([...passing, ...lasting]));
  for (let steps = 0; steps < 20; steps++) for (const each of all) await each.step(leader);
  expect(all.map(({ isDone }) => isDone)).toEqual(walks.map(() => false));

  // One half goes, and more comes than there was: tables are built anew.
  for (const { add, remove } of walks) {
    expect(await leader.ask(...remove(passing))).toBe(count);
    await leader.ask(...add([...names("new"), ...names("newer")]));
  }
  await leader.kill();
  const successor = await cluster.leader();
  for (const each of all) {
    while (!each.isDone) await each.step(successor);
    expect([each.walk.command, lasting.filter((name) => !each.found.has(name))]).toEqual([
      each.walk.command,
      [],
    ]);
  }
});
