// One shard's side of change feeds on several. test/sim/cases/feeds-on-shards.test.ts has whole clusters.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { guaranteesLevel } from "../../src/base/version.ts";
import { answerList, reportIn } from "../../src/commands/feeds/listing.ts";
import { encodeRequest } from "../../src/resp/request-encoder.ts";
import { noPins, pinnedSlot, toggled } from "../../src/shard-state/pins.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { entriesOf, harnessAt, runAll } from "./feed-streams.ts";
import { type CommandHarness, startMs } from "./harness.ts";
import { ReplyRecorder, replyText } from "./reply-recorder.ts";

const slot = keySlot("f");
const gossip = (atMs: number, text: string): string => `RAFT.DEFINE hear feed f ${atMs} other 1 "${text}"`;

/** It owns the slot of `f` alone. */
function shardAt(level: number, ...lines: readonly string[]): CommandHarness {
  const h = harnessAt(level, ...lines);
  h.keyspace.shard = Shard.bootstrap("own", [{ first: slot, last: slot }]);
  return runAll(h, "RAFT.DEFINE begin");
}

/** The field `complete` of CHANGEFEED LIST. */
function completeOf(...shards: readonly CommandHarness[]): string | undefined {
  const reports = shards.map((h) => {
    const texts = h.run("RAFT.FEEDS").match(/(?<=").*(?=")/g)!;
    return reportIn(encodeRequest(texts).toString("latin1"));
  });
  const reply = new ReplyRecorder(2);
  answerList(reply, reports, () => true);
  return /"complete"\n.*(\d)\n/.exec(replyText(reply.only, 2))?.[1];
}

test("a shard with slots that learns of a feed, or of another pattern, by gossip says that changes are missing", () => {
  const h = runAll(shardAt(guaranteesLevel), gossip(startMs, "9 0 *"), "SET {f}a v");
  runAll(h, gossip(startMs + 1, "8 0 *"), gossip(startMs + 2, "8 0 a*"));
  expect(entriesOf(h)).toEqual(["1 feed-joined", "2 set 0 {f}a", "3 feed-joined"]);
  expect(entriesOf(runAll(shardAt(guaranteesLevel - 1), gossip(startMs, "9 0 *")))).toEqual([]);
});

test("a shard that learns of a DROP by gossip marks the end of its stream", () => {
  const h = runAll(shardAt(guaranteesLevel), gossip(startMs, "9 0 *"));
  runAll(h, `RAFT.DEFINE hear feed f ${startMs + 1} other 0 ""`, "SET {f}a v");
  expect(entriesOf(h)).toEqual(["1 feed-joined", "2 feed-dropped"]);
});

test("the list is incomplete while a slot is changing owners", () => {
  const h = shardAt(guaranteesLevel, "CHANGEFEED CREATE f");
  h.keyspace.shard!.hear({ id: "two", asOf: 1, nodes: [], slots: [] });
  expect(completeOf(runAll(h, `RAFT.MOVE begin id two ${slot}`))).toBe("1");
  expect(completeOf(runAll(h, "RAFT.MOVE fence id"))).toBe("0");
});

test("the list is incomplete while a shard with slots lacks the feed", () => {
  const [informed, late] = [shardAt(guaranteesLevel, "CHANGEFEED CREATE f"), shardAt(guaranteesLevel)];
  expect(completeOf(informed, late)).toBe("0");
  runAll(late, gossip(startMs, "100000 0 *"));
  expect(completeOf(informed, late)).toBe("1");
});

test("gossip that overtakes the shard's own part of CREATE is no sign of missing changes", () => {
  const h = shardAt(guaranteesLevel);
  const part = { home: "other", isWhole: true, keys: [], texts: ["CHANGEFEED", "CREATE", "f"] };
  h.keyspace.shard!.transactions.prepare(`${startMs}-1`, part);
  expect(entriesOf(runAll(h, gossip(startMs, "9 0 *")))).toEqual([]);
});

test.each([
  [guaranteesLevel, ` ${slot}`],
  [guaranteesLevel - 1, ""],
])("at feature level %d, a flush of one shard has the slots%s", (level, slots) => {
  const h = runAll(shardAt(level, "CHANGEFEED CREATE f"), "FLUSHALL");
  h.dbIndex = 1;
  expect(entriesOf(runAll(h, "FLUSHDB"))).toEqual([`1 flushall${slots}`, `2 flushdb 1${slots}`]);
});

test("a flush of a pinned database has no slots", () => {
  const h = shardAt(guaranteesLevel, "CHANGEFEED CREATE f");
  h.keyspace.pins = toggled(noPins, 1);
  h.keyspace.shard!.table.set(pinnedSlot(1), "own", 1);
  h.dbIndex = 1;
  expect(entriesOf(runAll(h, "FLUSHDB"))).toEqual(["1 flushdb 1"]);
});

test.each([
  [guaranteesLevel, ["incrby", "events-omitted", "incrby"]],
  [guaranteesLevel - 1, ["incrby", "incrby", "incrby"]],
])("at feature level %d, the events of other shards' keys in one transaction are limited", (level, last) => {
  const { feeds } = shardAt(level, "CHANGEFEED CREATE f").keyspace;
  const far = { dbIndex: 0, key: "far" };
  feeds.add({ ...far, events: Array<string>(100_005).fill("incrby") });
  feeds.setForeignAside();
  const { events } = feeds.foreignEventsOf([far])[0]!;
  expect([events.filter((event) => event === "incrby").length, events.slice(-3)]).toEqual([100_000, last]);
});
