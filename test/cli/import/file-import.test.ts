import { afterAll, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bytesOf } from "../../../src/base/byte-strings.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { importFile } from "../../../src/cli/import/file-import.ts";
import { Progress } from "../../../src/cli/progress.ts";
import type { Imported } from "../../../src/cli/import/rdb-import.ts";
import { vlotVersion } from "../../../src/base/version.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { writeRdb } from "../../../src/rdb/rdb-writer.ts";
import { RdbError } from "../../../src/values/rdb/rdb-error.ts";
import { contentOf } from "../../support/value-content.ts";
import { logged, rdbFile, string } from "../../rdb/rdb-bytes.ts";
import { values } from "../../rdb/values.ts";
import { sized } from "../../support/long-tests.ts";

const folder = mkdtempSync(join(tmpdir(), "vlot-files-"));
afterAll(() => rmSync(folder, { recursive: true }));

let lastNumber = 0;

/** A folder of its own with these files. */
function directory(files: Readonly<Record<string, string | Buffer>>): string {
  const path = join(folder, String(++lastNumber));
  mkdirSync(path);
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(path, name), typeof content === "string" ? bytesOf(content) : content);
  return path;
}

function file(content: string | Buffer, name = "file"): string {
  return join(directory({ [name]: content }), name);
}

function read(path: string, skipsCorruption = false): Imported {
  return importFile(path, { progress: new Progress(true), skipsCorruption: skipsCorruption });
}

function errorOf(path: string): RdbError {
  try {
    read(path);
  } catch (error) {
    if (error instanceof RdbError) return error;
    throw error;
  }
  throw new Error(`${path} was read`);
}

function keysIn({ keyspace }: Imported): unknown {
  return [...keyspace.db(0).listing.entries()].map(({ key, value }) => [key, contentOf(value)]);
}

const key = (name: string): string => `\x00${string(name)}${string("v")}`;
const aux = (name: string, text: string): string => `\xfa${string(name)}${string(text)}`;
const multi = logged("MULTI");
const past = "\xfc\x01\0\0\0\0\0\0\0";

describe("importFile() reads an append-only file", () => {
  test("with an RDB file before its commands, which may save a key from its end", () => {
    const base = rdbFile(`${aux("aof-preamble", "1")}${past}${key("a")}${past}${key("gone")}`);
    const path = file(Buffer.concat([base, bytesOf(logged("PERSIST", "a") + logged("SET", "b", "1"))]));
    const imported = read(path);
    expect(keysIn(imported)).toEqual([
      ["a", "v"],
      ["b", "1"],
    ]);
    expect(imported.findings).toEqual([`${path}: 2 keys, after 2 commands; 1 had expired`]);
  });

  test.each([
    ["within a command", "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$5\r\n12"],
    ["within a transaction", `${multi}${logged("SET", "b", "1")}`],
    ["within a command of a transaction", `${multi}${logged("SET", "b", "1")}*2\r\n`],
    ["in zeros", "\0".repeat(5000)],
  ])("whose end is torn: %s", (_, end) => {
    const whole = logged("SET", "a", "v");
    const path = file(whole + end);
    const imported = read(path);
    expect(keysIn(imported)).toEqual([["a", "v"]]);
    expect(imported.findings[1]).toContain(`the last ${end.length} bytes from offset ${whole.length} on`);
  });

  test("that is damaged only up to there, and only when told so", () => {
    const whole = logged("SET", "a", "v");
    const path = file(`${whole}*1\r\nSET\r\n${logged("SET", "b", "v")}`);
    expect(errorOf(path)).toMatchObject({
      code: "DAMAGED",
      message: `${path} at offset ${whole.length + 4}: expected '$' and a number, reading a command`,
    });
    const imported = read(path, true);
    expect(keysIn(imported)).toEqual([["a", "v"]]);
    expect(imported.losses).toEqual([expect.stringContaining(`from offset ${whole.length} on are left out`)]);
  });
});

describe("importFile() reads the parts of an append-only file", () => {
  const base = rdbFile(`${aux("redis-ver", "7.2.4")}${aux("aof-base", "1")}${key("a")}`);
  const manifest = [
    "# a comment",
    "file a.2.incr.aof seq 2 type i startoffset 7",
    "file a.1.incr.aof seq 1 type i",
    'file "a.2.base.rdb" seq 2 type b',
    "file a.1.base.rdb seq 1 type h",
    "",
  ].join("\n");
  const parts = {
    "a.manifest": manifest,
    "a.2.base.rdb": base,
    "a.1.incr.aof": logged("APPEND", "a", "1"),
    "a.2.incr.aof": logged("APPEND", "a", "2"),
  };

  test("in the order of its manifest, by their directory or the manifest itself", () => {
    const path = directory(parts);
    expect(keysIn(read(path))).toEqual([["a", "v12"]]);
    expect(keysIn(read(join(path, "a.manifest")))).toEqual([["a", "v12"]]);
    expect(read(path).findings[0]).toContain("written by Redis 7.2.4: 1 key, after 2 commands");
  });

  test("of which the last may be empty, or torn, but no other", () => {
    expect(keysIn(read(directory({ ...parts, "a.2.incr.aof": "" })))).toEqual([["a", "v1"]]);
    const torn = read(directory({ ...parts, "a.2.incr.aof": "*1\r\n$4" }));
    expect([keysIn(torn), torn.findings.length]).toEqual([[["a", "v1"]], 2]);
    const path = directory({ ...parts, "a.1.incr.aof": "*1\r\n$4" });
    expect(errorOf(path)).toMatchObject({ code: "TRUNCATED" });
    expect(read(path, true).losses).toEqual([
      expect.stringContaining("a.1.incr.aof: 6 bytes from offset 0 on are left out"),
      expect.stringContaining("a.2.incr.aof is left out"),
    ]);
  });

  test("never one of them alone as if it were all", () => {
    const path = directory(parts);
    const alone = errorOf(join(path, "a.2.base.rdb"));
    expect(alone).toMatchObject({ code: "INCOMPLETE" });
    expect(alone.message).toContain(`Name their directory, ${path}`);
    expect(errorOf(join(path, "a.1.incr.aof"))).toMatchObject({ code: "INCOMPLETE" });
    expect(errorOf(file(base, "copy.rdb"))).toMatchObject({ code: "INCOMPLETE" });
    expect(keysIn(read(join(path, "a.2.base.rdb"), true))).toEqual([["a", "v"]]);
    rmSync(join(path, "a.1.incr.aof"));
    expect(() => read(path)).toThrow("a.1.incr.aof: ENOENT");
  });

  test("but no directory that has none, and names what it has", () => {
    const path = directory({ "dump.rdb": base });
    mkdirSync(join(path, "appendonlydir"));
    expect(errorOf(path).message).toBe(
      `${path}: no append-only file in this directory. Name ${path}/appendonlydir or ${path}/dump.rdb`,
    );
    expect(errorOf(directory({ "a.manifest": "file ../x seq 1 type b" }))).toMatchObject({ code: "DAMAGED" });
  });
});

describe("importFile() leaves out what is damaged in an RDB file", () => {
  const names = Array.from({ length: 20 }, (_, at) => `key:${at}`);
  /** The hash that `at` stands for has a listpack that is none. */
  const damagedAt = (at: number): Buffer => {
    const records = names.map((name, place) =>
      place === at ? `\x10${string(name)}${string("no listpack")}` : key(name),
    );
    return rdbFile(records.join(""));
  };

  test.each([0, 7, 19])("key %d, and names it and the place", (at) => {
    const path = file(damagedAt(at));
    const name = `key:${at}`;
    const error = errorOf(path);
    expect(error.message).toContain(`${path} at offset `);
    expect(error.message).toContain(`reading the value of key '${name}'`);
    const { keyspace, losses } = read(path, true);
    const kept = [...keyspace.db(0).listing.entries()].map((entry) => entry.key);
    expect(kept).toEqual(names.filter((other) => other !== name));
    expect(losses).toEqual([expect.stringContaining(`key '${name}'`)]);
  });

  test("its end, when it was cut", () => {
    const whole = rdbFile(names.map(key).join(""));
    const path = file(whole.subarray(0, 100));
    expect(errorOf(path)).toMatchObject({ code: "TRUNCATED", offset: 100 });
    const { keyspace, losses } = read(path, true);
    expect(keyspace.db(0).size).toBeGreaterThan(5);
    expect(losses).toHaveLength(1);
  });

  test("nothing, when only the checksum says that a byte has changed", () => {
    const bytes = rdbFile(key("a"));
    bytes[bytes.length - 1]! ^= 1;
    const path = file(Buffer.concat([bytes, bytesOf(logged("SET", "b", "v"))]));
    expect(errorOf(path)).toMatchObject({ code: "WRONG_CHECKSUM" });
    const { keyspace, losses } = read(path, true);
    expect([keyspace.db(0).size, losses.length]).toEqual([2, 1]);
  });
});

const seed = Number(process.env["SEED"] ?? 1);

test(`importFile() keeps what is whole, whatever bytes have changed (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const sound = values.filter(([, , , content]) => content !== null);
  const records = Array.from({ length: 60 }, (_, at) => {
    const [form, , bytes] = sound[at % sound.length]!;
    return `${String.fromCharCode(form)}${string(`key:${at}`)}${bytes}`;
  });
  const lost: number[] = [];
  for (let round = 0; round < sized({ quick: 24, long: 60 }); round++) {
    const bytes = rdbFile(records.join(""));
    const from = 9 + random.below(bytes.length - 220);
    // A byte or two, or a block that the disk has lost.
    if (round % 3 === 0) bytes.fill(0, from, from + random.below(200));
    else for (let at = from; at < from + 1 + (round % 2); at++) bytes[at] = random.below(256);
    const { keyspace } = read(file(bytes), true);
    const kept = [...keyspace.db(0).listing.entries()].filter(({ key: name }) => /^key:\d+$/.test(name));
    lost.push(records.length - kept.length);
  }
  expect(Math.max(...lost)).toBeLessThan(20);
  expect(lost.toSorted((a, b) => a - b)[Math.floor(lost.length / 2)]).toBeLessThan(2);
});

test("an RDB file of vlot names its version and the time of its data", () => {
  const origin = { nowMs: 1_700_000_000_000, usedMemoryBytes: 0 };
  const { findings, asOfMs } = read(file(Buffer.concat([...writeRdb(new Keyspace(16), origin)])));
  expect(findings[0]).toContain(`written by vlot ${vlotVersion}: 0 keys`);
  expect(asOfMs).toBe(origin.nowMs);
});
