import { expect, test } from "bun:test";
import { evictionOf } from "../../src/commands/server/eviction.ts";
import type { KeyChange } from "../../src/keyspace/change-events.ts";
import { harnessWith } from "./harness.ts";

test("RAFT.EVICT removes the keys that have not changed since they were chosen", () => {
  const h = harnessWith("a", "b", "c", "d");
  const { revision } = h.keyspace;
  h.run("APPEND b more");
  h.run("DEL c");
  h.run("SET c anew");
  h.run("GET d");
  const changes: [KeyChange, string][] = [];
  h.keyspace.observer = {
    commandBegins: () => undefined,
    keyChanged: ({ change, key }) => void changes.push([change, key]),
    databaseChanged: () => undefined,
    keyMissed: () => undefined,
  };
  expect(h.runArgs(evictionOf(revision, ["a", "b", "c", "d", "absent"]))).toBe("(integer) 2");
  expect(changes).toEqual([
    ["evicted", "a"],
    ["evicted", "d"],
  ]);
  expect(h.run("KEYS *")).toBe('1) "b"\n2) "c"');
  expect(h.keyspace.counters.evicted).toBe(2);
});
