import { describe, expect, test } from "bun:test";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { valueType } from "../../src/values/value.ts";
import { KeyspaceImport } from "../../src/rdb/keyspace-import.ts";
import { contentOf } from "../support/value-content.ts";
import { listpack } from "./packed-bytes.ts";
import { rdbFile, string } from "./rdb-bytes.ts";
import { values } from "./values.ts";

const nowMs = 2 ** 40;

function keyspaceAt(clockMs: number): Keyspace {
  const keyspace = new Keyspace(16);
  keyspace.beginEntry(clockMs);
  return keyspace;
}

/** A record with the deadline `nowMs + byte`. */
function withDeadline(byte: number, record: string): string {
  return `\xfc${String.fromCharCode(byte)}\x00\x00\x00\x00\x01\x00\x00${record}`;
}

function key(name: string, value: string): string {
  return `\x00${string(name)}${string(value)}`;
}

describe("KeyspaceImport", () => {
  test("stores keys with database, order, deadline and time of access", () => {
    const keyspace = keyspaceAt(nowMs);
    const records = `\xfe\x02${key("b", "text")}\xf8\x07${withDeadline(9, key("a", "42"))}\xfe\x0f${key("c", "")}`;
    const file = rdbFile(records);
    const running = new KeyspaceImport(keyspace);
    running.push(file.subarray(0, 20));
    running.push(file.subarray(20));
    expect(running.finish().stored).toBe(3);
    expect([...keyspace.db(2).listing.entries()]).toMatchObject([
      { key: "b", value: "text", expireAtMs: 0, accessedMs: nowMs },
      { key: "a", value: 42, expireAtMs: nowMs + 9, accessedMs: nowMs - 7000 },
    ]);
    expect(keyspace.db(15).peek("c")?.value).toBe("");
    expect(keyspace.nextDeadlineMs).toBe(nowMs + 9);
  });

  test("leaves out what has expired, and counts it", () => {
    const keyspace = keyspaceAt(nowMs);
    const running = new KeyspaceImport(keyspace);
    running.push(rdbFile(withDeadline(0, key("gone", "")) + withDeadline(1, key("stays", ""))));
    expect(running.finish()).toMatchObject({ stored: 1, expired: 1 });
    expect([...keyspace.db(0).listing.entries()]).toMatchObject([{ key: "stays" }]);
  });

  test("takes values of all forms, and counts by type what has no place in vlot", () => {
    const keyspace = keyspaceAt(nowMs);
    const running = new KeyspaceImport(keyspace);
    const ofTypes = values.map(
      ([form, , bytes]) => `${String.fromCharCode(form)}${string(`k${form}`)}${bytes}`,
    );
    const module = values.find(([form]) => form === 7)?.[2] ?? "";
    const version = `\xfa${string("redis-ver")}${string("7.2.4")}\xfa${string("aof-base")}\xc0\x01`;
    running.push(rdbFile(`${version}\xf5\x04code\xf7${module}${ofTypes.join("")}`));
    const stored = values.filter(([, , , content]) => content !== null);
    expect(running.finish()).toEqual({
      writtenBy: "Redis 7.2.4",
      stored: stored.length,
      expired: 0,
      leftOut: new Map([["TSDB-TYPE (unknown format version 99)", 1]]),
      otherDatabases: new Map(),
      libraries: ["code"],
      modules: new Set(["TSDB-TYPE"]),
      isAppendOnlyBase: true,
    });
    const keys = [...keyspace.db(0).listing.entries()].map(({ key, value }) => [key, valueType(value)]);
    expect(keys).toEqual(stored.map(([form, type]) => [`k${form}`, type]));
  });

  test("keeps fields of a hash and their deadlines, but for those that have come", () => {
    const keyspace = keyspaceAt(nowMs);
    const running = new KeyspaceImport(keyspace);
    const deadlines = [0, nowMs - 1, nowMs, nowMs + 1];
    const fields = deadlines.flatMap((deadline, at) => [`f${at}`, "v", String(deadline)]);
    const gone = string(listpack("f", "v", String(nowMs)));
    running.push(rdbFile(`\x17\x01a${string(listpack(...fields))}\x17\x01b${gone}`));
    expect(running.finish()).toMatchObject({ stored: 1 });
    expect([...keyspace.db(0).listing.entries()].map(({ value }) => contentOf(value))).toEqual([
      ["hash", ["f0", "v"], ["f3", "v", nowMs + 1]],
    ]);
    expect(keyspace.nextDeadlineMs).toBe(nowMs + 1);
  });

  test("passes over collections without elements, as Redis does", () => {
    const running = new KeyspaceImport(keyspaceAt(nowMs));
    running.push(rdbFile("\x01\x01a\x00\x02\x01b\x00\x04\x01c\x00\x05\x01d\x00"));
    expect(running.finish()).toMatchObject({ stored: 0, expired: 0, leftOut: new Map() });
  });

  test("takes one database when told so", () => {
    const keyspace = keyspaceAt(nowMs);
    const running = new KeyspaceImport(keyspace, { database: 1 });
    running.push(rdbFile(`\xfe\x00${key("a", "")}\xfe\x01${key("b", "")}\xfe\x20${key("c", "")}`));
    expect(running.finish().stored).toBe(1);
    expect(keyspace.db(1).size).toBe(1);
  });

  test("counts the keys in databases that vlot does not have", () => {
    const running = new KeyspaceImport(keyspaceAt(nowMs));
    running.push(rdbFile(`${key("a", "")}\xfe\x10${key("a", "")}${key("b", "")}`));
    expect(running.finish()).toMatchObject({ stored: 1, otherDatabases: new Map([[16, 2]]) });
  });

  test("refuses a key that comes twice", () => {
    const again = new KeyspaceImport(keyspaceAt(nowMs));
    expect(() => again.push(rdbFile(key("a\n", "1") + key("a\n", "2")))).toThrow(
      "duplicate key 'a?' in database 0",
    );
  });

  test("finish() refuses a file that was cut", () => {
    const running = new KeyspaceImport(keyspaceAt(nowMs));
    running.push(rdbFile(key("a", "1")).subarray(0, -1));
    expect(() => running.finish()).toThrow("at offset 22: it ends within the checksum");
  });
});
