// Series in the formats of RedisTimeSeries before 1.6, as RDB files and DUMP payloads have them.

import { expect, test } from "bun:test";
import { byteStringOf, bytesOf } from "../../src/base/byte-strings.ts";
import { restoredValue } from "../../src/rdb/dump.ts";
import { KeyspaceImport } from "../../src/rdb/keyspace-import.ts";
import { moduleIdOf } from "../../src/values/rdb/module.ts";
import { CommandHarness } from "../commands/harness.ts";
import { rdbFile, string } from "../rdb/rdb-bytes.ts";

function eightBytes(write: (bytes: Buffer) => void): string {
  const bytes = Buffer.alloc(8);
  write(bytes);
  return byteStringOf(bytes);
}

const integers = (...all: readonly number[]): string =>
  all.map((each) => `\x02\x81${eightBytes((bytes) => bytes.writeBigUInt64BE(BigInt(each)))}`).join("");
const rawDouble = (value: number): string => eightBytes((bytes) => bytes.writeDoubleLE(value));
const double = (value: number): string => `\x04${rawDouble(value)}`;
const text = (value: string): string => `\x05${string(value)}`;

/** By destination: the number of the aggregation, and its state after the samples 3 and 5. */
function rulesOf(version: number): Record<string, readonly [number, string]> {
  const flag = version >= 3 ? integers(0) : "";
  return {
    max: [2, double(5) + double(3) + text("\0")],
    sum: [3, double(8) + flag],
    avg: [4, double(8) + double(2)],
    first: [6, double(3) + flag],
  };
}

/** Without a `source`, it has the samples 3 and 5 at the times 1 and 2, and the rules. */
function series(version: number, source: string | null): string {
  const id = eightBytes((bytes) => bytes.writeBigUInt64BE(moduleIdOf("TSDB-TYPE", version)));
  const rules = source === null ? Object.entries(rulesOf(version)) : [];
  const samples = source === null ? [3, 5] : [];
  const rawSamples = samples.map(
    (value, at) => eightBytes((bytes) => bytes.writeUInt32LE(at + 1)) + rawDouble(value),
  );
  return [
    `\x81${id}${text("key")}${integers(0, version < 2 ? 4 : 64)}`,
    version >= 1 ? integers(1) : "",
    version >= 2 ? integers(2) + double(5) + integers(samples.length) : "",
    version >= 3 ? integers(2) : "",
    version < 2 ? "" : source === null ? integers(0) : integers(1) + text(source),
    integers(1) + text("name") + text("value") + integers(rules.length),
    ...rules.map(([name, [number, state]]) => text(name) + integers(10, number, 0) + state),
    version < 2
      ? integers(samples.length) + samples.map((value, at) => integers(at + 1) + double(value)).join("")
      : integers(1, 1, samples.length, 64) + text(rawSamples.join("").padEnd(64, "\0")),
    "\0",
  ].join("");
}

test.each([0, 1, 2, 3])(
  "a file with series of format %d is imported with samples, labels and open buckets",
  (version) => {
    const h = new CommandHarness();
    h.run("DBSIZE");
    const names = Object.keys(rulesOf(version));
    const running = new KeyspaceImport(h.keyspace);
    const keys = ["s", ...names].map(
      (key) => `\x07${string(key)}${series(version, key === "s" ? null : "s")}`,
    );
    running.push(rdbFile(keys.join("")));
    expect(running.finish()).toMatchObject({ stored: 5, leftOut: new Map() });
    const words = (line: string): string =>
      h
        .run(line)
        .replace(/\d+\) |\(integer\)|"/g, "")
        .trim()
        .split(/\s+/)
        .join(" ");
    h.run("TS.ADD s 10 7");
    expect(words("TS.RANGE s - +")).toBe("1 3 2 5 10 7");
    expect(words("TS.INFO s")).toMatch(/chunkSize 64 chunkType uncompressed .* labels name value/);
    // The oldest formats do not name the source, so their rules are not in force.
    if (version >= 2)
      expect(names.map((key) => words(`TS.GET ${key}`))).toEqual(["0 5", "0 8", "0 4", "0 3"]);
  },
);

test("RESTORE takes such a series from feature level 17 on", () => {
  const payload = bytesOf(`\x07${series(2, null)}\x09\0${"\0".repeat(8)}`);
  expect([16, 17].map((level) => restoredValue(payload, level) !== null)).toEqual([false, true]);
});
