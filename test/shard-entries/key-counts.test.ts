import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { commitArgs, prepareArgs } from "../../src/shard-entries/cross-shard/messages.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { harnessWith } from "../commands/harness.ts";

test("a cross-shard transaction does not see keys that have migrated away and are not freed yet", () => {
  const harness = harnessWith("kept", "{gone}1", "{gone}2", "{gone}3");
  const shard = (harness.keyspace.shard = Shard.first("a"));
  shard.remoteShards.set("b", { asOf: 1, nodes: [] });
  shard.begin("m", "b", [{ first: keySlot("gone"), last: keySlot("gone") }]);
  shard.fence("m");
  shard.release("m");
  const id = `${harness.nowMs}-1`;
  const calls = [["DBSIZE"], ["KEYS", "*"], ["RANDOMKEY"]].map((args) => ({ dbIndex: 0, args }));
  const unused = {
    keys: [],
    checked: [],
    watched: [],
    probes: [],
    sent: [],
    sentBytesMax: 0,
    overwritten: [],
  };
  harness.runArgs(prepareArgs(0, { ...unused, id, home: "a", isWhole: true, protocol: 2, calls }));
  const ending = { atMs: harness.nowMs, runsPart: true, calls: [], pieces: [], removed: [] };
  const reply = harness.runArgs(commitArgs(0, { id, endings: new Map([["a", ending]]), gathered: [] }));
  for (const expected of [":1\r\n", "*1\r\n$4\r\nkept\r\n", "$4\r\nkept\r\n"])
    expect(reply).toContain(JSON.stringify(expected));
});
