// The home of a cross-shard transaction has fenced a slot, and has yet to learn that the migration's target serves it.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { ruleLevels } from "../../src/base/level-rules.ts";
import { guaranteesLevel } from "../../src/base/version.ts";
import { foundCalls } from "../../src/engine/slots/named-keys.ts";
import { KeyWatch } from "../../src/server/messaging/key-watch.ts";
import { Gathering } from "../../src/shard-entries/cross-shard/gathering.ts";
import { noPins, pinnedSlot, toggled } from "../../src/shard-state/pins.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { table } from "./costs/loops.ts";
import { entriesOf, harnessAt, runAll } from "./feed-streams.ts";

function homeWithFenced(level, slot) {
  const h = harnessAt(level, "CHANGEFEED CREATE f");
  h.keyspace.shard = Shard.first("home");
  h.keyspace.shard.hear({ id: "target", asOf: 1, nodes: [], slots: [] });
  return runAll(h, `RAFT.MOVE begin id target ${slot}`, "RAFT.MOVE fence id");
}

test.each([
  [guaranteesLevel, [["append"]], []],
  [guaranteesLevel - 1, [], ["1 append 0 moved"]],
])("at feature level %d, the target's key has the events %j for the target", (level, sent, kept) => {
  const h = homeWithFenced(level, keySlot("moved"));
  const { feeds } = h.keyspace;
  const key = { dbIndex: 0, key: "moved" };
  feeds.add({ ...key, events: ["append"] });
  feeds.setForeignAside();
  expect(feeds.foreignEventsOf([key]).map(({ events }) => events)).toEqual(sent);
  expect(entriesOf(runAll(h, "DEL none"))).toEqual(kept);
});

test("a locked name gives no access to the key of that name in a pinned database whose slot is fenced", () => {
  const { keyspace } = homeWithFenced(guaranteesLevel, pinnedSlot(1));
  keyspace.pins = toggled(noPins, 1);
  const gathering = new Gathering(keyspace, [], { keys: ["k"], isWhole: false }, []);
  const calls = foundCalls(
    table,
    [0, 1].map((dbIndex) => ({ dbIndex, args: ["SET", "k", "v"] })),
  );
  expect(calls.map(gathering.refusalOf)).toEqual([null, { dbIndex: 1, key: "k", reason: "not-declared" }]);
});

test.each([
  [ruleLevels.sparesFencedKeys, true],
  [ruleLevels.sparesFencedKeys - 1, false],
])("at feature level %d, a key of a fenced slot survives its eviction: %p", (level, survives) => {
  const h = harnessAt(level, "SET moved 1");
  h.keyspace.shard = Shard.first("home");
  h.keyspace.shard.hear({ id: "target", asOf: 1, nodes: [], slots: [] });
  runAll(h, `RAFT.MOVE begin id target ${keySlot("moved")}`, "RAFT.MOVE fence id");
  runAll(h, `RAFT.EVICT ${h.keyspace.revision} moved`);
  expect(h.keyspace.db(0).peekStored("moved") !== undefined).toBe(survives);
});

test("the copy that a released slot has left behind is evicted without a notification", () => {
  const h = harnessAt(ruleLevels.sparesFencedKeys, "MSET moved 1 kept 1");
  const { keyspace } = h;
  keyspace.shard = Shard.first("home");
  keyspace.shard.hear({ id: "target", asOf: 1, nodes: [], slots: [] });
  runAll(h, `RAFT.MOVE begin id target ${keySlot("moved")}`, "RAFT.MOVE fence id", "RAFT.MOVE release id");
  const evicted = [];
  keyspace.observer = new KeyWatch({
    tracking: { keyChanged: () => undefined, writeOf: () => null },
    buffer: { isRead: false },
    revision: () => keyspace.revision,
    eventClasses: () => new Set("Ee"),
    publish: (_, key) => evicted.push(key),
  });
  runAll(h, `RAFT.EVICT ${keyspace.revision} moved kept`);
  expect([keyspace.db(0).peekStored("moved"), evicted]).toEqual([undefined, ["kept"]]);
});
