// Jobs pause in the parts of a value that have no pages or write nothing, and the pauses change no result.

import { expect, test } from "bun:test";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { usedMemory } from "../../../src/keyspace/memory-limit.ts";
import { expandedChunks } from "../../../src/keyspace/snapshots/checkpoint-expansion.ts";
import { checkpointChunks } from "../../../src/keyspace/snapshots/checkpoint.ts";
import { differenceChunks, mergedChunks } from "../../../src/keyspace/snapshots/difference.ts";
import { SnapshotCheck } from "../../../src/keyspace/snapshots/snapshot-check.ts";
import {
  keyspaceChunks,
  pausingChunks,
  snapshotLoader,
  stateDigest,
} from "../../../src/keyspace/snapshots/snapshot.ts";
import { ValueEncoder } from "../../../src/keyspace/tier/value-codec.ts";
import { dumpOf } from "../../../src/rdb/dump.ts";
import { writeRdb } from "../../../src/rdb/rdb-writer.ts";
import { completed } from "../../../src/base/slices.ts";
import type { TierFiles } from "../../../src/storage/tier/tier-files.ts";
import type { Collection } from "../../../src/values/collections/collection.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { addMemoryTier } from "../../support/memory-tier.ts";
import { reloaded } from "../reloaded.ts";
import { copiesOf, sourceOf } from "./chunks.ts";

const range = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at + 1));

function pauseCountOf(chunks: Iterable<Uint8Array>): number {
  return Array.from(chunks, ({ length }) => length).filter((length) => length === 0).length;
}

test("pending entries are written to a checkpoint and read from it in steps", () => {
  const h = new CommandHarness();
  const { files } = addMemoryTier(h.keyspace, 2 ** 26);
  for (const ms of range(20_000)) h.runArgs(["XADD", "k", `${ms}-1`, "f", "v"]);
  h.run("XGROUP CREATE k g 0");
  h.send("XREADGROUP GROUP g c STREAMS k >".split(" "));
  const checkpoint = copiesOf(checkpointChunks(h.keyspace));
  const expanded = () =>
    expandedChunks(sourceOf(checkpoint), { store: files, readsAhead: false, isIntact: null });
  expect(pauseCountOf(checkpointChunks(h.keyspace))).toBeGreaterThan(6);
  expect(pauseCountOf(expanded())).toBeGreaterThan(6);
  expect(copiesOf(expanded())).toEqual(copiesOf(keyspaceChunks(h.keyspace)));
});

test("the search for the fields with a TTL pauses, and changes no checksum", () => {
  const h = new CommandHarness();
  h.runArgs(["HSET", "k", ...range(4000).flatMap((field) => [field, "v".repeat(100)])]);
  h.run("HEXPIRE k 1000 FIELDS 1 2000");
  const { keyspace } = h;
  const hash = keyspace.db(0).peek("k")!.value as Collection;
  const encoder = new ValueEncoder();
  expect(pauseCountOf(pausingChunks(keyspace))).toBe(5);
  expect(completed(encoder.checksumOf(hash))).toBe(Bun.hash.crc32(encoder.encodeCollection(hash)));
  const difference = sourceOf(copiesOf(differenceChunks(keyspace, 0)));
  expect(copiesOf(mergedChunks(difference, keyspace, false))).toEqual(copiesOf(keyspaceChunks(keyspace)));
});

test("the check of a snapshot decodes all of a value that is larger than its memory", () => {
  const h = new CommandHarness();
  h.runArgs(["SET", "long", "x".repeat(1_400_000)]);
  h.runArgs(["RPUSH", "list", "short", "x".repeat(1_400_000)]);
  h.runArgs(["SADD", "large", ...range(5000).map((at) => `m${at}.`.padEnd(100, "x"))]);
  h.runArgs(["HSET", "last", "field-1", "v".repeat(100), "field-2", "v"]);
  const check = (old: string, changed: string): TierFiles => {
    const { files } = addMemoryTier(new Keyspace(0), 100_000);
    const running = new SnapshotCheck(files, 100_000);
    for (const chunk of copiesOf(keyspaceChunks(h.keyspace)))
      running.add(Buffer.from(chunk.latin1Slice().replace(old, changed), "latin1"));
    return files;
  };
  const files = check("", "");
  expect(files.segments.end).toBeWithin(3_000_000, 4_000_000);
  expect(files.count).toBe(0);
  expect(() => check("m4999.", "m1001.")).toThrow('a member is there twice (key "large"');
  expect(() => check("field-2", "field-1")).toThrow('key "last"');
});

test("the check of a snapshot does not write a page of the index for each member", () => {
  const h = new CommandHarness();
  h.runArgs(["SADD", "k", ...range(40_000).map((at) => `m${at}`)]);
  const { files } = addMemoryTier(new Keyspace(0), 50_000);
  const check = new SnapshotCheck(files, 50_000);
  for (const chunk of keyspaceChunks(h.keyspace)) check.add(chunk);
  expect(files.segments.end).toBeWithin(100_000, 3_000_000);
});

test("a long text is loaded into pages of the tier, which an abandoned load frees", () => {
  const h = new CommandHarness();
  const text = range(250_000).join(" ");
  h.runArgs(["SET", "string", text]);
  h.runArgs(["RPUSH", "list", text]);
  const chunks = copiesOf(keyspaceChunks(h.keyspace));
  const load = (count: number) => {
    const keyspace = new Keyspace(h.keyspace.databases.length);
    const { tier } = addMemoryTier(keyspace, 100_000);
    const loader = snapshotLoader(keyspace);
    for (const chunk of chunks.slice(0, count)) loader.load(chunk);
    return { keyspace, loader, pages: tier.pages };
  };
  const begun = load(5);
  expect(begun.pages.coldCount).toBeGreaterThan(100);
  begun.loader.abandon();
  expect(begun.pages.pageCount).toBe(0);
  const { keyspace, loader } = load(chunks.length);
  loader.finish();
  expect(stateDigest(keyspace)).toBe(stateDigest(h.keyspace));
  expect(keyspace.dataBytes).toBe(h.keyspace.dataBytes);
});

test.each([0, 1, 512, 1024, 1025])(
  "a chunk ends within %d TTLs of a hash, and the next key is read",
  (count) => {
    const h = new CommandHarness();
    h.runArgs(["HSET", "k", ...range(1536).flatMap((field) => [field, "v".repeat(100)])]);
    h.runArgs(["HEXPIRE", "k", "1000", "FIELDS", `${count + 1}`, ...range(count + 1)]);
    if (count === 0) h.run("HPERSIST k FIELDS 1 1");
    h.run("SET next v");
    expect(stateDigest(reloaded(h.keyspace))).toBe(stateDigest(h.keyspace));
  },
);

const item = (at: string): string =>
  `{"a${at}":[1.0,-0.5,18446744073709551615,[],{},[[null,true]]],"":"\\n\\"]${at}"}`;

test("a JSON document is read piece by piece, with the same values and size", () => {
  const h = new CommandHarness();
  const wide = (count: number): string => `{${range(count).map((at) => `"${at}":${item(at)}`)}}`;
  const documents = [
    `[${range(3000).map(item)},${wide(16)},${wide(17)}]`,
    wide(3000),
    `"${"x".repeat(99_000)}"`,
  ];
  for (const [at, text] of documents.entries())
    expect(h.runArgs(["JSON.SET", `k${at}`, "$", text])).toBe("OK");
  const copy = reloaded(h.keyspace);
  expect(stateDigest(copy)).toBe(stateDigest(h.keyspace));
  expect(usedMemory(copy)).toBe(usedMemory(h.keyspace));
  const loader = snapshotLoader(new Keyspace(copy.databases.length));
  const corrupt = copiesOf(keyspaceChunks(copy)).map((chunk) =>
    chunk.latin1Slice().replace('"a2999":', '"a2999",'),
  );
  expect(() => corrupt.forEach((text) => loader.load(Buffer.from(text, "latin1")))).toThrow(
    'parsed (key "k0"',
  );
});

test("an RDB file pauses in a long JSON document and in a t-digest, and has their payloads", () => {
  const values = [
    [["JSON.SET", "k", "$", JSON.stringify(range(1200).map((at) => at.padEnd(1000, "x")))]],
    [
      "TDIGEST.CREATE k COMPRESSION 10000".split(" "),
      ["TDIGEST.ADD", "k", ...range(50_000).map((at) => `${(+at * 7919) % 1009}`)],
    ],
  ];
  for (const calls of values) {
    const h = new CommandHarness();
    for (const args of calls) h.runArgs(args);
    const chunks = [...writeRdb(h.keyspace, { nowMs: 0, usedMemoryBytes: 0 })];
    const payload = dumpOf(h.keyspace.db(0).peek("k")!.value)!;
    expect(pauseCountOf(chunks)).toBeGreaterThan(10);
    expect(Buffer.concat(chunks).latin1Slice().includes(payload.slice(1, -10))).toBe(true);
  }
});
