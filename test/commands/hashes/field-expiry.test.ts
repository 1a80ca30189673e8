// There is no Redis 7.4 here to compare with: replies as its manual has them.

import { beforeEach, describe, expect, test } from "bun:test";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { CommandHarness, startMs } from "../harness.ts";

let h: CommandHarness;
beforeEach(() => {
  h = new CommandHarness();
  h.run("HSET h a 1 b 2 c 3");
});

/** The integers of an array reply. */
function integers(line: string): number[] {
  return Array.from(h.run(line).matchAll(/\(integer\) (-?\d+)/g), ([, digits]) => Number(digits));
}

describe("HEXPIRE and its kin", () => {
  test("let fields vanish at their time, and the key with the last one", () => {
    expect(integers("HEXPIRE h 10 FIELDS 2 a nope")).toEqual([1, -2]);
    expect(integers("HPEXPIRE h 10001 FIELDS 1 b")).toEqual([1]);
    expect(integers(`HPEXPIREAT h ${startMs + 10_002} FIELDS 1 c`)).toEqual([1]);
    h.nowMs += 9_999;
    expect(h.run("HLEN h")).toBe("(integer) 3");
    h.nowMs += 1;
    expect(h.run("HGETALL h")).toBe('1) "b"\n2) "2"\n3) "c"\n4) "3"');
    h.nowMs += 2;
    expect(h.run("EXISTS h")).toBe("(integer) 0");
  });

  test("delete at once what is due already", () => {
    expect(integers("HEXPIRE h 0 FIELDS 1 a")).toEqual([2]);
    expect(integers("HEXPIREAT h 1 FIELDS 3 a b c")).toEqual([-2, 2, 2]);
    expect(h.run("EXISTS h")).toBe("(integer) 0");
  });

  test("keep to their conditions; no deadline is later than any", () => {
    h.run("HEXPIRE h 100 FIELDS 1 a");
    expect(integers("HEXPIRE h 50 NX FIELDS 2 a b")).toEqual([0, 1]);
    expect(integers("HEXPIRE h 60 XX FIELDS 2 b c")).toEqual([1, 0]);
    expect(integers("HEXPIRE h 70 GT FIELDS 3 a b c")).toEqual([0, 1, 0]);
    expect(integers("HEXPIRE h 70 LT FIELDS 3 a b c")).toEqual([1, 0, 1]);
    expect(integers("HTTL h FIELDS 3 a b c")).toEqual([70, 70, 70]);
  });

  test.each([
    ["HEXPIRE h x FIELDS 1 a", "value is not an integer or out of range"],
    ["HEXPIRE h -1 FIELDS 1 a", "invalid expire time, must be >= 0"],
    ["HEXPIRE h 70368744177664 FIELDS 1 a", "invalid expire time in 'hexpire' command"],
    ["HEXPIRE h 1 NX XX 1 a", "unknown argument: 1"],
    ["HEXPIRE h 1 FIELDS 0 a", "Parameter `numFields` should be greater than 0"],
    ["HEXPIRE h 1 FIELDS 2 a", "wrong number of arguments"],
    ["HTTL h FIELDS x a", "Number of fields must be a positive integer"],
    ["HPERSIST h FIELD 1 a", "Mandatory argument FIELDS is missing or not at the right position"],
  ])("%s is refused", (line, error) => {
    expect(h.run(line)).toBe(`(error) ERR ${error}`);
  });

  test("answer for keys that are none or hold something else", () => {
    h.run("SET s x");
    expect(integers("HEXPIRE none 1 FIELDS 2 a b")).toEqual([-2, -2]);
    expect(h.run("HEXPIRE s 1 FIELDS 1 a")).toStartWith("(error) WRONGTYPE");
    expect(h.run("HTTL s FIELDS 1 a")).toStartWith("(error) WRONGTYPE");
  });
});

test("HTTL and its kin tell what is left, rounded up to seconds", () => {
  h.run("HPEXPIRE h 1500 FIELDS 1 a");
  expect(integers("HTTL h FIELDS 3 a b nope")).toEqual([2, -1, -2]);
  expect(integers("HPTTL h FIELDS 1 a")).toEqual([1500]);
  expect(integers("HEXPIRETIME h FIELDS 1 a")).toEqual([startMs / 1000 + 2]);
  expect(integers("HPEXPIRETIME h FIELDS 1 a")).toEqual([startMs + 1500]);
});

test("HPERSIST and HSET drop a deadline, HINCRBY keeps it", () => {
  h.run("HEXPIRE h 10 FIELDS 3 a b c");
  expect(integers("HPERSIST h FIELDS 2 a nope")).toEqual([1, -2]);
  expect(integers("HPERSIST h FIELDS 1 a")).toEqual([-1]);
  h.run("HSET h b 5");
  h.run("HINCRBY h c 1");
  expect(integers("HTTL h FIELDS 3 a b c")).toEqual([-1, -1, 10]);
});

test("deadlines go where the hash goes", () => {
  h.run("HEXPIRE h 10 FIELDS 1 a");
  h.run("RENAME h r");
  h.run("COPY r copy");
  h.run("MOVE r 1");
  h.dbIndex = 1;
  expect(h.run("OBJECT ENCODING r")).toBe('"listpackex"');
  h.run("SWAPDB 0 1");
  h.nowMs += 10_000;
  expect(h.run("HLEN copy")).toBe("(integer) 2");
  h.dbIndex = 0;
  expect(h.run("HLEN r")).toBe("(integer) 2");
  expect(h.keyspace.nextDeadlineMs).toBe(Infinity);
});

test("thousands of fields that are due at once are gone for the next command, though freed in parts", () => {
  const fields = Array.from({ length: 5000 }, (_, index) => `f${index}`);
  h.runArgs(["HSET", "big", ...fields.flatMap((field) => [field, "1"]), "stays", "1"]);
  h.runArgs(["HSET", "other", ...fields.flatMap((field) => [field, "1"])]);
  for (const key of ["big", "other"]) h.runArgs(["HPEXPIRE", key, "5", "FIELDS", "5000", ...fields]);
  const copy = new Keyspace(16);
  const loader = snapshotLoader(copy);
  for (const chunk of keyspaceChunks(h.keyspace)) loader.load(chunk);
  loader.finish();
  expect([stateDigest(copy), copy.nextDeadlineMs]).toEqual([stateDigest(h.keyspace), startMs + 5]);
  h.nowMs += 5;
  h.keyspace.beginEntry(h.nowMs);
  expect([h.keyspace.isBehind, h.keyspace.isExpiredAt(0, "big", h.nowMs)]).toEqual([true, true]);
  expect(h.run("HSETNX big f4999 2")).toBe("(integer) 1");
  expect(h.run("HLEN big")).toBe("(integer) 2");
  for (let entries = 0; h.keyspace.isBehind; entries++) {
    expect(entries).toBeLessThan(10);
    h.keyspace.beginEntry(h.nowMs);
  }
  expect(h.run("EXISTS other")).toBe("(integer) 0");
});

test("a small hash is walked whole, also with deadlines", () => {
  h.run("HEXPIRE h 100 FIELDS 1 a");
  expect(h.run("HSCAN h 0 COUNT 1")).toBe(h.run("HSCAN h 0 COUNT 100"));
});
