// Which values leave memory, what needs no read, and how the files keep their size.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { keyspaceChunks } from "../../../src/keyspace/snapshots/snapshot.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { addMemoryTier, tierPath } from "../../support/memory-tier.ts";

const budgetBytes = 100_000;
const valueOf = (at, round = 0) => `${round}:${at}:`.padEnd(1000, "x");

/** With strings `k0` … of ten times the budget. */
function filled() {
  const h = new CommandHarness();
  const parts = addMemoryTier(h.keyspace, budgetBytes);
  const run = (...args) => {
    h.nowMs++;
    const reply = h.runArgs(args.map(String));
    parts.disk.completeAllSyncs();
    return reply;
  };
  for (let at = 0; at < 1000; at++) run("SET", `k${at}`, valueOf(at));
  const isCold = (key) => h.keyspace.db(0).peek(key).isCold;
  return { ...parts, h, isCold, keyspace: h.keyspace, run };
}

test("values stay within the budget, and a scan does not displace those in use", () => {
  const { isCold, run, tier } = filled();
  const used = Array.from({ length: 50 }, (_, at) => `k${at}`);
  for (let round = 0; round < 3; round++) for (const key of used) run("GET", key);
  for (const command of [["GET"], ["GETRANGE", 0, 5], ["APPEND", "y"]])
    for (let at = 50; at < 1000; at++) {
      run(command[0], `k${at}`, ...command.slice(1));
      expect(tier.memoryBytes).toBeLessThan(budgetBytes + 3000);
    }
  expect(used.filter(isCold)).toEqual([]);
});

test("a value that is used often outlasts one that was used lately", () => {
  const { isCold, run } = filled();
  for (let at = 100; at < 1000; at++) {
    for (const _ of [1, 2]) run("GET", `k${at}`);
    if (at < 600 && at % 20 === 0) run("GET", "k0");
  }
  for (let at = 100; at < 600; at++) {
    for (const _ of [1, 2]) run("GET", `k${at}`);
    if (at < 400 && at % 20 === 0) run("GET", "k0");
  }
  expect([isCold("k0"), isCold("k450")]).toEqual([false, true]);
});

test("commands about keys, and those that overwrite or remove them, read no value", () => {
  const { directory, keyspace, run } = filled();
  const lines =
    "EXISTS k1,TYPE k1,TTL k1,STRLEN k1,EXPIRE k1 99,PERSIST k1,TOUCH k1,MEMORY USAGE k1,DEL k2,SET k3 x,MSET k4 y,PEXPIRE k5 1";
  for (const line of [...lines.split(","), "SCAN 0 COUNT 2000 TYPE string", "RANDOMKEY", "DBSIZE"])
    run(...line.split(" "));
  expect([run("STRLEN", "k1"), run("DBSIZE")]).toEqual(["(integer) 1000", "(integer) 998"]);
  expect([keyspace.counters.coldAccesses, directory.counters.reads, directory.counters.scanReads]).toEqual([
    0, 0, 0,
  ]);
});

test("a value that was only read leaves again without a write", () => {
  const { directory, run } = filled();
  for (let at = 0; at < 1000; at++) run("GETRANGE", `k${at}`, 0, 1);
  const { writtenBytes } = directory.counters;
  for (let at = 0; at < 1000; at++) run("GETRANGE", `k${at}`, 0, 1);
  expect(directory.counters.writtenBytes - writtenBytes).toBeLessThan(10_000);
});

test("a script that reads all values stays within the budget", () => {
  const { run, tier } = filled();
  const script =
    "local n = 0 for at = 0, 999 do n = n + #redis.call('GETRANGE', 'k' .. at, 0, -1) end return n";
  expect(run("EVAL", script, 0)).toBe("(integer) 1000000");
  expect(tier.memoryBytes).toBeLessThan(budgetBytes + 3000);
});

test.each([true, false])("the files stay in proportion under overwrites; background work: %p", (hasTurns) => {
  const { disk, files, h, run, tier } = filled();
  const random = new SeededRandom(1);
  const rounds = new Array(1000).fill(0);
  for (let step = 0; step < 6000; step++) {
    const at = random.below(1000);
    h.runArgs(["SET", `k${at}`, valueOf(at, ++rounds[at])]);
    if (hasTurns) disk.completeAllSyncs();
    expect(files.segments.sizeBytes).toBeLessThan((hasTurns ? 1.8 : 2) * tier.cold.bytes);
  }
  for (const [at, round] of rounds.entries()) expect(run("GET", `k${at}`)).toBe(`"${valueOf(at, round)}"`);
});

test("values that change during a snapshot are kept for it in the tier", () => {
  const { keyspace, run } = filled();
  const expected = Buffer.concat(Array.from(keyspaceChunks(keyspace), (chunk) => Buffer.from(chunk)));
  const chunks = keyspaceChunks(keyspace);
  const first = Buffer.from(chunks.next().value);
  for (let round = 1; round <= 3; round++)
    for (let at = 0; at < 1000; at++) {
      run("GETRANGE", `k${at}`, 0, 1);
      run("SET", `k${at}`, valueOf(at, round));
    }
  expect(keyspace.keptBytes).toBeLessThan(budgetBytes);
  run("FLUSHALL");
  expect(Buffer.concat([first, ...Array.from(chunks, (chunk) => Buffer.from(chunk))]).equals(expected)).toBe(
    true,
  );
});

test("a flush frees the files, and without a budget all values return to memory", () => {
  const { disk, files, keyspace, run, tier } = filled();
  tier.budgetBytes = Infinity;
  while (tier.step());
  for (const _ of [1, 2, 3]) {
    files.poll();
    disk.completeAllSyncs();
  }
  expect([tier.cold.count, disk.list(tierPath), run("GET", "k7")]).toEqual([0, [], `"${valueOf(7)}"`]);
  tier.budgetBytes = budgetBytes;
  while (tier.step());
  expect(tier.memoryBytes).toBeWithin(0.9 * budgetBytes, budgetBytes + 1);
  run("FLUSHALL");
  while (keyspace.defragment());
  files.poll();
  expect(files.segments.sizeBytes).toBeLessThan(budgetBytes / 4);
});

test("small and large values and hashes with field TTLs stay in memory until they change", () => {
  const { isCold, run, tier } = filled();
  run("SET", "large", "x".repeat(9 * 1024 * 1024));
  run("RPUSH", "small", "a");
  run("HSET", "fields", "a", valueOf(1), "b", "v");
  run("HEXPIRE", "fields", 1000, "FIELDS", 1, "a");
  const keys = ["large", "small", "fields"];
  while (tier.step());
  expect(keys.map(isCold)).toEqual([false, false, false]);
  run("SET", "large", valueOf(1));
  run("RPUSH", "small", valueOf(1));
  run("HPERSIST", "fields", "FIELDS", 1, "a");
  tier.budgetBytes = 1;
  while (tier.step());
  expect(keys.map(isCold)).toEqual([true, true, true]);
});

test("on a full disk values stay in memory, and leave when there is space again", () => {
  const { disk, files, run, tier } = filled();
  disk.freeBytes = 0;
  for (let at = 1000; at < 1500; at++) run("SET", `k${at}`, valueOf(at));
  expect([files.segments.failure?.code, tier.memoryBytes > 5 * budgetBytes]).toEqual(["ENOSPC", true]);
  for (let at = 0; at < 1500; at += 7) expect(run("GET", `k${at}`)).toBe(`"${valueOf(at)}"`);
  disk.mend();
  files.poll();
  while (tier.step());
  expect([files.segments.failure, tier.memoryBytes <= budgetBytes]).toEqual([null, true]);
  for (let at = 0; at < 1500; at++) expect(run("GET", `k${at}`)).toBe(`"${valueOf(at)}"`);
});

test("any changed byte of a frame is either harmless or an error that names the key", () => {
  for (const offset of [0, 3, 4, 7, 8, 10, 500, 1007]) {
    const { disk, failures, run } = filled();
    disk.damage(`${tierPath}/1`, offset, 0x10);
    // The head is only for compaction.
    if (offset < 8) expect(run("GET", "k0")).toBe(`"${valueOf(0)}"`);
    else expect(() => run("GET", "k0")).toThrow('the value of key "k0" is corrupt');
    expect(failures.length).toBe(offset < 8 ? 0 : 1);
  }
});

test("the queues do not grow with keys that come and go", () => {
  const h = new CommandHarness();
  const { tier } = addMemoryTier(h.keyspace, budgetBytes);
  for (let at = 0; at < 5000; at++) {
    h.runArgs(["SET", `k${at}`, valueOf(at)]);
    h.runArgs(["DEL", `k${at - 70}`]);
  }
  expect([tier.cold.count, tier.memoryBytes < 85_000]).toEqual([0, true]);
});
