import { describe, expect, test } from "bun:test";
import { assert } from "../../src/base/assert.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { RdbError } from "../../src/values/rdb/rdb-error.ts";
import type { RdbRecord } from "../../src/rdb/rdb-reader.ts";
import type { Value } from "../../src/values/value.ts";
import { LeftOut } from "../../src/values/rdb/value-format.ts";
import { contentOf } from "../support/value-content.ts";
import { checksumOf, logged, rdbFile, recordsOf, string } from "./rdb-bytes.ts";
import { laterValues, values } from "./values.ts";
import { sized } from "../support/long-tests.ts";

const plain = { kind: "key", database: 0, expireAtMs: null, idleSeconds: null } as const;
const lastKey = `\x00${string("last")}${string("value")}`;
const lastRecord: RdbRecord = { ...plain, key: "last", value: "value" };

function isValue(value: Value | LeftOut): value is Value {
  return !(value instanceof LeftOut);
}

/** The error with which reading `file` ends; null when it is sound. */
function errorOf(file: Uint8Array, chunkBytes?: number): RdbError | null {
  try {
    recordsOf(file, chunkBytes);
    return null;
  } catch (error) {
    if (error instanceof RdbError) return error;
    throw error;
  }
}

describe("RdbReader reads", () => {
  test.each([
    ["\x05hello", "hello"],
    ["\x40\x03abc", "abc"],
    ["\x80\x00\x00\x00\x03abc", "abc"],
    ["\x81\x00\x00\x00\x00\x00\x00\x00\x03abc", "abc"],
    ["\x00", ""],
    ["\x0242", 42],
    ["\x03042", "042"],
    ["\x1118446744073709551", "18446744073709551"],
    ["\xc0\x80", -128],
    ["\xc1\xff\x7f", 32_767],
    ["\xc1\x00\x80", -32_768],
    ["\xc2\x00\x00\x00\x80", -2_147_483_648],
    ["\xc3\x05\x0a\x00a\xe0\x00\x00", "aaaaaaaaaa"],
  ])("the string %j as it is stored", (bytes, value) => {
    const file = rdbFile(`\x00\x01k${bytes}${lastKey}`);
    for (const chunkBytes of [1, 2, 3, file.length]) {
      expect(recordsOf(file, chunkBytes)).toEqual([{ ...plain, key: "k", value }, lastRecord]);
    }
  });

  test.each(values)("a value of form %d, a %s, to its end", (form, type, bytes, content) => {
    const file = rdbFile(`${String.fromCharCode(form)}\x01k${bytes}${lastKey}`);
    for (const chunkBytes of [file.length, 1]) {
      const [first, ...rest] = recordsOf(file, chunkBytes);
      expect(rest).toEqual([lastRecord]);
      assert(first?.kind === "key", "a key");
      const { value } = first;
      if (content === null) expect(value).toEqual(new LeftOut(type));
      else expect(isValue(value) && contentOf(value)).toEqual(content);
    }
  });

  test.each(laterValues)(
    "of a file of version %d a value of form %d, a %s",
    (version, form, type, bytes, content) => {
      const file = rdbFile(`${String.fromCharCode(form)}\x01k${bytes}${lastKey}`, version);
      for (const chunkBytes of [file.length, 1]) {
        const [first, ...rest] = recordsOf(file, chunkBytes);
        expect(rest).toEqual([lastRecord]);
        assert(first?.kind === "key", "a key");
        const { value } = first;
        expect(isValue(value) ? contentOf(value) : value).toEqual(content ?? new LeftOut(type));
      }
    },
  );

  test("a stream whose entries were counted wrongly, as early builds of Redis 5 did", () => {
    const [, , bytes, content] = values.find(([form]) => form === 15)!;
    const miscounted = bytes.replace("\x02\x05\x41\x00\x01", "\x07\x05\x41\x00\x01");
    expect(miscounted).not.toBe(bytes);
    const [first] = recordsOf(rdbFile(`\x0f\x01k${miscounted}`));
    assert(first?.kind === "key" && isValue(first.value), "a key");
    expect(contentOf(first.value)).toEqual(content ?? "");
  });

  test("what is said of a key, and only of this one", () => {
    const about = "\xf8\x05\xf9\xff\xfc\x00\x00\x00\x00\x00\x01\x00\x00";
    const seconds = "\xfd\x10\x00\x00\x00";
    const records = `\xfe\x03\xfb\x02\x02${about}${lastKey}${lastKey}\xfe\x40\x64${seconds}${lastKey}`;
    expect(recordsOf(rdbFile(records), 5)).toEqual([
      { ...lastRecord, database: 3, idleSeconds: 5, expireAtMs: 2 ** 40 },
      { ...lastRecord, database: 3 },
      { ...lastRecord, database: 100, expireAtMs: 16_000 },
    ]);
  });

  test("what is about no key", () => {
    const module = values.find(([form]) => form === 7)?.[2] ?? "";
    const records = `\xfa\x01a\xc0\x07\xf4\x01\x02\x03\xf5\x04code\xf7${module}${lastKey}`;
    expect(recordsOf(rdbFile(records))).toEqual([
      { kind: "aux", name: "a", text: "7" },
      { kind: "functions", source: "code" },
      { kind: "moduleData", module: "TSDB-TYPE" },
      lastRecord,
    ]);
  });

  test("numbers as the server means them that wrote the file", () => {
    const metadata = `\xf3\x01\x00\x92\x34\x07\x02\x05\x00${lastKey}`;
    expect(recordsOf(rdbFile(metadata, 14))).toMatchObject([{ kind: "moduleData" }, lastRecord]);
    const slots = `\xf3${string("job")}\x01\x03\x40\x64${lastKey}`;
    const arriving = { kind: "arrivingSlots", from: 3, to: 101 } as const;
    expect(recordsOf(rdbFile(slots, 80))).toEqual([arriving, lastRecord]);
    const valkey = `\xfa${string("valkey-ver")}${string("8.1.0")}`;
    expect(recordsOf(rdbFile(valkey + slots, 11)).slice(1)).toEqual([arriving, lastRecord]);
  });

  test("commands, alone and behind an RDB file", () => {
    const commands = `#TS:1700000000\r\n${logged("SET", "k", "a\r\n")}${logged("DEL", "")}`;
    const records = (start: number): unknown[] => [
      { kind: "command", args: ["SET", "k", "a\r\n"], offset: start + 16 },
      { kind: "command", args: ["DEL", ""], offset: start + 16 + logged("SET", "k", "a\r\n").length },
    ];
    const file = rdbFile(lastKey);
    for (const chunkBytes of [1, 3, 1000]) {
      expect(recordsOf(Buffer.from(commands), chunkBytes)).toEqual(records(0));
      const both = Buffer.concat([file, Buffer.from(commands)]);
      expect(recordsOf(both, chunkBytes)).toEqual([lastRecord, ...records(file.length)]);
    }
  });

  test("a file with the mark behind it that ends its transfer", () => {
    const mark = Buffer.from("0f".repeat(20));
    expect(recordsOf(Buffer.concat([rdbFile(lastKey), mark]), 10)).toEqual([lastRecord]);
  });

  test("a file without checksum, and one that has none yet", () => {
    const sound = rdbFile(lastKey);
    sound.fill(0, sound.length - 8);
    expect(recordsOf(sound)).toEqual([lastRecord]);
    expect(recordsOf(rdbFile(lastKey, 4))).toEqual([lastRecord]);
  });

  test("a string that is longer than many chunks", () => {
    const text = "0123456789".repeat(20_000);
    const file = rdbFile(`\x00\x01k${string(text)}`);
    expect(recordsOf(file, 4096)).toEqual([{ ...plain, key: "k", value: text }]);
  });
});

describe("RdbReader refuses", () => {
  test.each([
    ["another file", Buffer.from("SQLite format 3"), "NOT_RDB", 0, "neither an RDB file nor"],
    ["a version without digits", Buffer.from("REDISabcd "), "NOT_RDB", 0, "neither an RDB file nor"],
    ["an empty file", Buffer.alloc(0), "NOT_RDB", 0, "empty"],
    ["a packed file", Bun.gzipSync(rdbFile("")), "NOT_RDB", 0, "decompress it first (gunzip)"],
    ["a file from a text program", Buffer.from("\ufeffREDIS0009"), "NOT_RDB", 0, "byte order mark"],
    ["what a later version brought", rdbFile("\x28", 99), "NEWER_FORMAT", 9, "new in format 99"],
    [
      "commands with other line ends",
      Buffer.from("*1\n$3\nGET\n"),
      "NOT_RDB",
      0,
      "line endings have changed",
    ],
    ["a command without its length", Buffer.from("*1\r\nGET\r\n"), "DAMAGED", 4, "expected '$' and a number"],
    ["a command that is too long", Buffer.from("*1\r\n$1\r\nabc"), "DAMAGED", 9, "the end of an argument"],
    ["an unknown record", rdbFile("\xc8"), "DAMAGED", 9, "expected a record, found type 200"],
    ["what only release candidates wrote", rdbFile("\xf6"), "UNSUPPORTED", 9, "release candidates"],
    ["an unknown length", rdbFile("\x00\x82"), "DAMAGED", 10, "expected a length, reading a key's name"],
    ["a count in the form of a string", rdbFile("\xfe\xc0"), "DAMAGED", 10, "expected a length"],
    [
      "an unknown part of a module",
      rdbFile("\x07\x01k\x8112345678\x09"),
      "DAMAGED",
      21,
      "a part of a module",
    ],
    ["an unknown part of a list", rdbFile("\x12\x01k\x01\x03"), "DAMAGED", 13, "an element or a listpack"],
    ["a bad compressed string", rdbFile("\x00\x01k\xc3\x01\x05a"), "DAMAGED", 15, "a compressed string of 5"],
    [
      "more after its end, where there is no checksum",
      Buffer.concat([rdbFile("", 4), Buffer.from("x")]),
      "DAMAGED",
      10,
      "expected nothing",
    ],
  ])("%s", (_, file, code, offset, text) => {
    const error = errorOf(file);
    expect(error).toMatchObject({ code, offset });
    expect(error?.message).toContain(text);
  });

  test("lengths that lie, before it has memory for them", () => {
    const tooLong = errorOf(rdbFile(`\x00\x01k\x81\x00\x00\x00\xff\x00\x00\x00\x00`));
    expect(tooLong).toMatchObject({ code: "UNSUPPORTED", offset: 21 });
    const cut = errorOf(rdbFile(`\x00\x01k\x80\x1f\xff\xff\xffabc`));
    expect(cut).toMatchObject({ code: "TRUNCATED" });
    const unpacked = errorOf(rdbFile(`\x00\x01k\xc3\x01\x80\x1f\xff\xff\xffabc`));
    expect(unpacked).toMatchObject({ code: "DAMAGED" });
    for (const form of [1, 2, 3, 4, 5, 14, 15, 18, 22]) {
      const endless = errorOf(rdbFile(`${String.fromCharCode(form)}\x01k\x81${"\xff".repeat(8)}`));
      expect([form, endless?.code]).not.toEqual([form, undefined]);
    }
  });

  test("a file in which any bit has changed", () => {
    const file = rdbFile(`\xfa\x01a\x01b\xfe\x00${lastKey}`);
    for (let at = 0; at < file.length; at++) {
      for (let bit = 0; bit < 8; bit++) {
        const damaged = Buffer.from(file);
        damaged[at] = damaged[at]! ^ (1 << bit);
        expect([at, bit, errorOf(damaged)]).not.toEqual([at, bit, null]);
      }
    }
  });
});

/** Each form of value in a file with all other records. */
const files = values.map(([form, type, bytes]): [string, Buffer] => {
  const records = `\xfa\x01a\x01b\xf5\x04code\xfe\x01\xfb\x40\x40\x01\xfc12345678`;
  return [
    `${type} of form ${form}`,
    rdbFile(`${records}${String.fromCharCode(form)}\x01k${bytes}${lastKey}`),
  ];
});

test.each(files)("RdbReader says where a file that was cut anywhere ends: a %s", (_, file) => {
  for (let length = 1; length < file.length; length++)
    expect(errorOf(file.subarray(0, length), 100)).toMatchObject({ code: "TRUNCATED", offset: length });
});

test.each(files)("RdbReader ends with a result or an error whatever bytes have changed: a %s", (_, file) => {
  const random = new SeededRandom(1);
  const codes = new Set<string | undefined>();
  for (let round = 0; round < sized({ quick: 200, long: 500 }); round++) {
    const damaged = Buffer.from(file);
    for (let changes = 1 + random.below(4); changes > 0; changes--) {
      damaged[9 + random.below(damaged.length - 17)] = random.below(256);
    }
    // With the right checksum nothing but the parser stands between the damage and the keyspace.
    const content = damaged.subarray(0, -8);
    codes.add(errorOf(Buffer.concat([content, checksumOf(content)]), 512)?.code);
  }
  expect(codes.size).toBeGreaterThan(2);
});
