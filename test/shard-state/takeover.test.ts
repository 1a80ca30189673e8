// The entries of a takeover on single shards; test/sim/shards/takeover.test.ts has whole histories.

import { expect, test } from "bun:test";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { shardIn } from "../../src/keyspace/snapshots/shard-in-snapshot.ts";
import { keyspaceChunks } from "../../src/keyspace/snapshots/snapshot.ts";
import type { ShardGossip } from "../../src/shard-state/remote-shard.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import {
  declareLost,
  isOverruled,
  isReplaced,
  replace,
  markReplaced,
} from "../../src/shard-state/takeover.ts";

const nodes = [{ id: 1, tlsPort: 0, address: "m4:6379" }];
const slots = [{ first: 0, last: 9 }];

function gossip(id: string, first: number, epoch: number): ShardGossip {
  return { id, asOf: 1, nodes, slots: [{ first, last: first + 9, epoch }] };
}

/** Owns slots 0 to 9, and knows that `old` owns 10 to 19. */
function survivor(): Shard {
  const shard = Shard.bootstrap("own", slots);
  shard.hear(gossip("old", 10, 1));
  return shard;
}

function reloaded(shard: Shard): Shard | null {
  const keyspace = new Keyspace(1);
  keyspace.shard = shard;
  return shardIn(keyspaceChunks(keyspace));
}

test("a lost shard gets one successor, and none that is barred itself", () => {
  const shard = survivor();
  expect(replace(shard, "old", gossip("one", 10, 50), [])).toBe(false);
  for (const id of ["old", "barred"]) declareLost(shard, id, { successor: "", nodes });
  expect(replace(shard, "old", gossip("barred", 10, 50), [])).toBe(false);
  expect(replace(shard, "old", gossip("one", 10, 50), [])).toBe(true);
  expect(replace(shard, "old", gossip("two", 10, 60), [])).toBe(false);
  expect(shard.table.ownerOf(10)).toBe("one");
  expect(reloaded(shard)?.lost).toEqual(shard.lost);
});

test("after the bar, nothing that the lost shard has said or says takes effect", () => {
  const shard = survivor();
  const arriving = { id: "in", source: "old", slots: [{ first: 10, last: 19 }], epoch: 2 };
  expect([shard.prepare(arriving), shard.begin("out", "old", slots), shard.fence("out")]).toEqual([
    true,
    true,
    true,
  ]);
  declareLost(shard, "old", { successor: "", nodes });
  shard.refuse({ ...arriving, epoch: 3 });
  expect(shard.statusOf("in").stage).toBe("gone");
  expect([shard.prepare({ ...arriving, epoch: 9 }), shard.release("out"), shard.lift("out")]).toEqual([
    false,
    false,
    false,
  ]);
  expect(shard.isNew({ ...gossip("old", 20, 9), asOf: 99 })).toBe(false);
});

test("only a higher epoch for a slot that it serves overrules a shard", () => {
  const shard = survivor();
  expect(
    [gossip("new", 0, 1), gossip("new", 10, 9), gossip("new", 0, 9)].map((one) => isOverruled(shard, one)),
  ).toEqual([false, false, true]);
  shard.begin("out", "old", slots);
  shard.fence("out");
  expect(isOverruled(shard, gossip("old", 0, 9))).toBe(false);
});

test("a retired shard stays so across a snapshot", () => {
  const shard = survivor();
  markReplaced(shard);
  const again = reloaded(shard) as Shard;
  expect([isReplaced(again), again.standingOf(0), again.isNew(gossip("new", 0, 9))]).toEqual([
    true,
    "elsewhere",
    false,
  ]);
});
