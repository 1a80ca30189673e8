import { describe, expect, test } from "bun:test";
import { vlotVersion } from "../../src/base/version.ts";
import { byteStringOf } from "../../src/base/byte-strings.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { KeyspaceImport } from "../../src/rdb/keyspace-import.ts";
import { writeRdb } from "../../src/rdb/rdb-writer.ts";
import { rdbFile, recordsOf, string } from "./rdb-bytes.ts";

const nowMs = 1_700_000_000_999;
const origin = { nowMs, usedMemoryBytes: 1_000_000 };
const chunkBytesMax = 64 * 1024;

function writtenChunks(keyspace: Keyspace): Buffer[] {
  return [...writeRdb(keyspace, origin)];
}

describe("writeRdb()", () => {
  test("writes byte for byte what Redis would, and vlot's version", () => {
    const keyspace = new Keyspace(16);
    keyspace.beginEntry(nowMs);
    const database = keyspace.db(3);
    database.set("12", 1);
    database.setExpiry(database.set("k", "text"), 2 ** 41 + 3);
    const records = [
      `\xfa${string("redis-ver")}${string("7.4.0")}\xfa${string("vlot-ver")}${string(vlotVersion)}`,
      `\xfa${string("redis-bits")}\xc0\x40`,
      `\xfa${string("ctime")}\xc2\x00\xf1\x53\x65\xfa${string("used-mem")}\xc2\x40\x42\x0f\x00\xfa${string("aof-base")}\xc0\x00`,
      `\xfe\x03\xfb\x02\x01\x00\xc0\x0c\xc0\x01\xfc\x03\x00\x00\x00\x00\x02\x00\x00\x00\x01k\x04text`,
    ];
    expect(byteStringOf(Buffer.concat(writtenChunks(keyspace)))).toBe(
      byteStringOf(rdbFile(records.join(""), 9)),
    );
  });

  test("writes what is read back as the same keyspace, in chunks of bounded size", () => {
    const keyspace = new Keyspace(16);
    keyspace.beginEntry(nowMs);
    const numbers = [0, -1, 127, 128, -128, -129, 32_767, 32_768, -32_769, 2 ** 31, -(2 ** 31), 2 ** 53 - 1];
    const texts = [
      "",
      "042",
      "1e3",
      "99999999999999999",
      "\x00\xff",
      "x".repeat(63),
      "x".repeat(64),
      "x".repeat(16_384),
    ];
    for (const [index, value] of [...numbers, ...texts].entries())
      keyspace.db(index % 3).set(`k${index}`, value);
    const long = keyspace.db(15).set("long", "0123456789abcdef".repeat(20_000));
    keyspace.db(15).setExpiry(long, 2 ** 45 + 1);
    for (let index = 0; index < 10_000; index++) keyspace.db(7).set(`key:${index}`, index * 1001);

    const chunks = writtenChunks(keyspace);
    expect(Math.max(...chunks.map((chunk) => chunk.length))).toBeLessThanOrEqual(chunkBytesMax);
    expect(chunks.length).toBeGreaterThan(5);

    const copy = new Keyspace(16);
    copy.beginEntry(nowMs);
    const running = new KeyspaceImport(copy);
    for (const chunk of chunks) running.push(chunk);
    running.finish();
    const contentOf = ({ databases }: Keyspace): unknown =>
      databases.map((database) =>
        [...database.listing.entries()].map(({ key, value, expireAtMs }) => [key, value, expireAtMs]),
      );
    expect(contentOf(copy)).toEqual(contentOf(keyspace));
  });

  test("leaves out keys whose deadline has come", () => {
    const keyspace = new Keyspace(1);
    const database = keyspace.db(0);
    for (let index = 0; index < 1100; index++) database.setExpiry(database.set(`k${index}`, ""), 1000);
    keyspace.beginEntry(1000);
    expect(database.size).toBe(100);
    expect(recordsOf(Buffer.concat(writtenChunks(keyspace))).filter(({ kind }) => kind === "key")).toEqual(
      [],
    );
  });
});
