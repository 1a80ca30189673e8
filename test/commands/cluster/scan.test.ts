// CLUSTERSCAN on two shards, whose keys are walked as a cluster client would: each cursor goes to the owner of its slot.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { cursorText } from "../../../src/commands/cluster/scan-cursor.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { slotCount } from "../../../src/shard-state/slots.ts";
import { CommandHarness } from "../harness.ts";

const names = [
  ...Array.from({ length: 400 }, (_, at) => `key:${at}`),
  ...Array.from({ length: 200 }, (_, at) => `{large}:${at}`),
  ...Array.from({ length: 4 }, (_, at) => `{small}:${at}`),
];

class TwoShards {
  readonly #harnesses = { one: new CommandHarness(), two: new CommandHarness() };
  #epoch = 1;

  constructor() {
    for (const [id, other] of [
      ["one", "two"],
      ["two", "one"],
    ] as const) {
      const shard = new Shard(id, "one");
      shard.hear({
        id: other,
        asOf: 1,
        nodes: [{ id: 9, address: "127.0.0.1:7000", tlsPort: 0 }],
        slots: [],
      });
      shard.table.setRun({ first: 0, last: slotCount - 1, owner: "one", epoch: 1, settledEpoch: 0 });
      this.#harnesses[id].keyspace.shard = shard;
    }
    for (const name of names) this.#harnesses.one.runArgs(["SET", name, "v"]);
  }

  /** The old owner keeps its keys, as it does until it has freed them. */
  move(first: number, last: number, owner: "one" | "two"): void {
    const epoch = ++this.#epoch;
    for (const { keyspace } of Object.values(this.#harnesses))
      keyspace.shard!.table.setRun({ first, last, owner, epoch, settledEpoch: 0 });
    for (const name of names.filter((each) => keySlot(each) >= first && keySlot(each) <= last)) {
      this.#harnesses[owner].runArgs(["DEL", name]);
      this.#harnesses[owner].runArgs(["SET", name, "v"]);
    }
  }

  /** All keys in the order in which they are returned; `between` is called after each step. */
  scan(options: readonly string[], between: (steps: number) => void = () => undefined): string[] {
    const found: string[] = [];
    let cursor = "0";
    let steps = 0;
    do {
      const args = ["CLUSTERSCAN", cursor, ...options];
      const first = this.#harnesses.one.runArgs(args);
      const reply = first.startsWith(`(error) MOVED ${keySlot(cursor)} `)
        ? this.#harnesses.two.runArgs(args)
        : first;
      expect(reply).not.toStartWith("(error)");
      const [next = "", ...keys] = Array.from(reply.matchAll(/"(.*?)"/g), (match) => match[1]!);
      found.push(...keys);
      cursor = next;
      between(++steps);
    } while (cursor !== "0");
    return found;
  }
}

test("the cursor of every slot is in that slot", () => {
  const slots = Array.from({ length: slotCount }, (_, slot) => slot);
  expect(slots.filter((slot) => keySlot(cursorText(slot, "abc", 7)) !== slot)).toEqual([]);
});

test("a scan returns each key once, over long and short runs of slots", () => {
  const shards = new TwoShards();
  shards.move(3000, 9000, "two");
  shards.move(5000, 5100, "one");
  shards.move(keySlot("large"), keySlot("large"), "two");
  expect(shards.scan(["COUNT", "50"]).toSorted()).toEqual(names.toSorted());
});

test.each(["large", "small"])("SLOT, and a pattern with a hash tag, walk only the slot of {%s}", (tag) => {
  const shards = new TwoShards();
  const inSlot = names.filter((name) => keySlot(name) === keySlot(tag)).toReversed();
  expect(shards.scan(["SLOT", String(keySlot(tag)), "COUNT", "3"])).toEqual(inSlot);
  expect(shards.scan(["MATCH", `{${tag}}:*`])).toEqual(inSlot.filter((name) => name.startsWith("{")));
});

test.each([false, true])("no key is missed when slots move during a scan (and back: %p)", (movesBack) => {
  const shards = new TwoShards();
  const found = shards.scan(["COUNT", "50"], (steps) => {
    if (steps !== 5) return;
    shards.move(0, 8000, "two");
    if (movesBack) shards.move(0, 8000, "one");
  });
  expect([...new Set(found)].toSorted()).toEqual(names.toSorted());
});
