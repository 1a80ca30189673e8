// Change feeds on three shards, as docs/reference/change-feeds.md describes them. The cases share one cluster, and the last one stops a shard.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { lazily } from "../../../src/base/lazily.ts";
import { plain } from "../../server/test-client.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

type Pairs = readonly unknown[];

const cluster = lazily(() => new ThreeShards());
const follower = "an2";

function ask(...lines: readonly string[]): string[] {
  return new Talk(cluster().world, follower).ask(...lines);
}

function recordOf(pairs: Pairs): Record<string, unknown> {
  return Object.fromEntries(pairs.flatMap((name, at) => (at % 2 === 0 ? [[name, pairs[at + 1]]] : [])));
}

function listed(name: string): { complete: unknown; streams: Record<string, unknown>[] } {
  const feeds = plain(cluster().world.call(follower, ["CHANGEFEED", "LIST"])) as Pairs[];
  const { complete, streams } = feeds.map(recordOf).find((feed) => feed["name"] === name)!;
  return { complete, streams: (streams as Pairs[]).map(recordOf) };
}

/** For each stream, the values of its entries' fields; sorted. */
function entriesOf(streams: readonly Record<string, unknown>[]): string[] {
  const texts = streams.map(({ key }) => {
    const entries = plain(cluster().world.call(follower, ["XRANGE", String(key), "-", "+"])) as [
      string,
      Pairs,
    ][];
    return entries.map(([, fields]) => Object.values(recordOf(fields)).join(" ")).join("; ");
  });
  return texts.sort();
}

test("each shard records its own keys from CREATE on, also of a transaction, and marks the DROP", () => {
  expect(ask("CHANGEFEED CREATE all MATCH ? VALUES", "MSET a 1 b 2", "RENAME b c").join()).toBe("OK,OK,OK");
  const { complete, streams } = listed("all");
  expect([complete, new Set(streams.map(({ shard }) => shard)).size]).toEqual([1, 3]);
  expect(streams.map((stream) => [stream["current"], stream["last-seq"]]).sort()).toEqual([
    [1, 1],
    [1, 1],
    [1, 2],
  ]);
  expect(ask("CHANGEFEED DROP all", "SET a 3")).toEqual(["OK", "OK"]);
  expect(entriesOf(streams)).toEqual([
    '1 rename_to 0 c [["SET","c","2"]]; 2 feed-dropped',
    '1 set 0 a [["SET","a","1"]]; 2 feed-dropped',
    '1 set 0 b [["SET","b","2"]]; 2 rename_from 0 b [["DEL","b"]]; 3 feed-dropped',
  ]);
});

test("CHANGEFEED is refused in transactions and scripts, and CREATE and DROP are dangerous writes", () => {
  for (const words of [["CREATE", "x"], ["DROP", "x"], ["LIST"]]) {
    expect(ask("MULTI", `CHANGEFEED ${words.join(" ")}`, "EXEC")[2]).toStartWith("-EXECABORT");
    const script = `return redis.call('CHANGEFEED', '${words.join("', '")}')`;
    expect(ask(`EVAL "${script}" 0`)[0]).toContain("not allowed from script");
  }
  for (const names of ask("ACL CAT write", "ACL CAT dangerous"))
    expect(names.match(/changefeed\|\w+/g)?.sort()).toEqual(["changefeed|create", "changefeed|drop"]);
});

test("a flush gives each shard an entry with its slots", () => {
  ask("CHANGEFEED CREATE flushes MATCH none", "MULTI", "FLUSHALL", "EXEC");
  const [second, third] = [keySlot("c"), keySlot("a")];
  const slots = [`0-${second - 1}`, `${second}-${third - 1}`, `${third}-16383`];
  expect(entriesOf(listed("flushes").streams)).toEqual(slots.map((each) => `1 flushall ${each}`).sort());
});

test("a key that has replaced a stream is deleted with a notification", () => {
  const subscriber = cluster().talk(0, "HELLO 3", "CONFIG SET notify-keyspace-events Kg");
  subscriber.subscribe("__keyspace@0__:{b}taken");
  ask("CHANGEFEED CREATE {b}taken MATCH {b}t", "SET {b}taken text", "SET {b}t 1", "CHANGEFEED DROP {b}taken");
  expect(subscriber.takePushes()).toEqual(["[message, __keyspace@0__:{b}taken, del]"]);
});

test("a follower lists the streams of all shards in every follower-mode", () => {
  ask("CHANGEFEED CREATE modes MATCH none");
  for (const mode of ["redirect", "proxy", "auto", "standalone"]) {
    expect(ask(`CONFIG SET follower-mode ${mode}`)).toEqual(["OK"]);
    expect([mode, listed("modes")]).toMatchObject([mode, { complete: 1, streams: { length: 3 } }]);
  }
});

test("a stream migrates with its groups and ends, and is continued when its shard needs one", () => {
  const [one, other] = [keySlot("{b}f"), keySlot("c")];
  ask("CHANGEFEED CREATE {b}f MATCH {*}k", "XGROUP CREATE {b}f g 0", "SET {b}k 1", "SET {c}k 1");
  const currentOf = (key: unknown): unknown =>
    listed("{b}f").streams.find((each) => each["key"] === key)?.["current"];
  cluster().migrate(one, one, 0, 1);
  expect([currentOf("{b}f"), listed("{b}f").streams.filter(({ current }) => current === 1).length]).toEqual([
    0, 3,
  ]);
  expect(ask("XINFO GROUPS {b}f")[0]).toContain("name, g");
  cluster().migrate(other, keySlot("a") - 1, 1, 2);
  ask("SET {b}k 2");
  expect([currentOf("{b}f"), entriesOf([{ key: "{b}f" }])]).toEqual([
    1,
    [expect.stringMatching(/^1 set 0 {b}k; 2 feed-moved [^;]*; 3 set 0 {b}k$/)],
  ]);
  expect(entriesOf(listed("{b}f").streams).join().match(/set/g)).toHaveLength(3);
});

test("without one shard, the list is incomplete, and no feed is created or dropped", () => {
  ask("CHANGEFEED CREATE last MATCH none");
  cluster().shards[2]!.leader!.cutPower();
  for (const reply of ask("CHANGEFEED CREATE other", "CHANGEFEED DROP last")) expect(reply).toStartWith("-");
  expect([listed("last").complete, ask("CHANGEFEED LIST")[0]!.includes("other")]).toEqual([0, false]);
});
