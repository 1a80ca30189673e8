// Stepwise slot migrations between two logs, with the real driver, while clients change collections of all types.

import { expect, spyOn, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { gossipArgs } from "../../src/shard-entries/shard-entries.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { levelSettingOf } from "../../src/shard-state/remote-levels.ts";
import { isString } from "../../src/values/value.ts";
import { MigrationDriver } from "../../src/coordination/migration-driver.ts";
import { defaultMigrationLimits, type MigrationLimits } from "../../src/coordination/stepwise-copy.ts";
import { announceCopy } from "../../src/values/pages/before-copy.ts";
import { ListValue } from "../../src/values/list/list-value.ts";
import { limitForks } from "../../src/keyspace/snapshots/fork-holders.ts";
import { adjustableMemory } from "../support/adjustable-memory.ts";
import { tinyMigrationLimits } from "../support/migration-limits.ts";
import { addMemoryTier } from "../support/memory-tier.ts";
import { strayPageCount } from "../support/page-audit.ts";
import { EffectLog } from "../engine/effects/effect-log.ts";
import { Log } from "./random-moves.ts";
import { sized } from "../support/long-tests.ts";
import { ChunkWriter } from "../../src/keyspace/snapshots/snapshot-chunk.ts";

/** `K` stands for the slot's tag, `N` for a random number. */
const writes = [
  "HSET Kh fN vN, HDEL Kh fN, HINCRBY Kh nN 2, HPEXPIRE Kh N FIELDS 1 fN, HGETDEL Kh FIELDS 1 fN",
  "SADD Ks mN mN mN mN, SPOP Ks, SMOVE Ks Kt mN, SMOVE Kt Ks mN, SADD Kt mN mN",
  "ZADD Kz N mN N mN N mN, ZINCRBY Kz 1.5 mN, BZPOPMIN Knone Kz 0, ZMPOP 2 Knone Kz MAX",
  "RPUSH Kl eN eN eN eN, LPUSH Km eN eN, LMOVE Kl Km LEFT RIGHT, RPOPLPUSH Km Kl, BLPOP Knone Kl 0, LREM Kl 1 eN",
  "XADD Kx * f N, XADD Ky MAXLEN 50 * f N, XREADGROUP GROUP g cN COUNT 1 STREAMS Kx Ky > >, XAUTOCLAIM Kx g cN 5 0 COUNT 2",
  "XCLAIM Ky g dN 0 1-N, XGROUP DELCONSUMER Kx g cN, XTRIM Kx MAXLEN ~ 20",
  "BF.INSERT Kb CAPACITY 2 ITEMS aN bN cN, FT.SUGADD Kd sN N INCR PAYLOAD pN, FT.SUGDEL Kd sN",
  "SET KkN vN, SET KkN vN PX N, DEL KkN, PEXPIRE Kz 9999N, PERSIST Kz",
].flatMap((line) => line.split(", "));
const script = ["EVAL", "redis.call('sadd', '{a}s', 'x' .. redis.call('spop', '{a}s'))", "0"];

class Migration {
  readonly source = new Log("one");
  readonly target = new Log("two");
  /** "replay" for each such section that was sent, and "chunks" for the first chunks of each large key. */
  readonly sent: string[] = [];
  readonly random: SeededRandom;
  losesAccepts = false;
  beforeFence = (): unknown => undefined;
  #nowMs = 1_700_000_000_000;
  #pending: (() => void)[] = [];
  #driver: MigrationDriver | null = null;
  readonly #limits: MigrationLimits;

  constructor(seed: number, limits: MigrationLimits = tinyMigrationLimits) {
    this.#limits = limits;
    this.random = new SeededRandom(seed);
    this.run(this.source, "raft.shard found one");
    this.run(this.target, "raft.shard join two one");
    const nodes = [{ id: 1, address: "two:1", tlsPort: 0 }];
    this.source.run(
      ["raft.shard", "hear", ...gossipArgs({ id: "two", asOf: 1, nodes, slots: [] })],
      this.#nowMs,
    );
    this.source.keyspace.settings.set(levelSettingOf("two"), String(this.target.keyspace.level));
    for (const key of ["Kx", "Ky"]) this.run(this.source, `XGROUP CREATE ${key} g 0 MKSTREAM`);
    for (let count = 0; count < 600; count++) this.write();
    this.run(this.source, `raft.move begin m two ${keySlot("a")}`);
  }

  get stage(): string | undefined {
    return this.source.keyspace.shard?.outgoingMigrations.get("m")?.stage;
  }

  run(log: Log, line: string): unknown {
    const [name = "", ...words] = line.split(" ");
    const args = words.map((word) =>
      word.replace(/^K/, "{a}").replace(/(?<![A-Z])N$/, () => String(1 + this.random.below(60))),
    );
    return log.run([name, ...args], (this.#nowMs += this.random.below(2)));
  }

  write(): void {
    const line = writes[this.random.below(writes.length)] ?? "";
    const [, awaited] = /^B\w+ Knone K(\w)/.exec(line) ?? [];
    if (awaited !== undefined && this.source.keyspace.db(0).peek(`{a}${awaited}`) === undefined) return;
    if (this.random.below(100) === 0) this.source.run(script, this.#nowMs);
    else this.run(this.source, line);
  }

  /** Some writes, then one step of the driver. */
  step(): void {
    for (let count = this.random.below(6); count > 0; count--) this.write();
    this.#driver ??= this.#newDriver();
    this.#driver.go();
    this.#pending.shift()?.();
  }

  pass(ms: number): void {
    this.source.run(["raft.move", "end", "other"], (this.#nowMs += ms));
  }

  stepUntil(isDone: () => boolean): void {
    for (let count = 0; count < 3000 && !isDone(); count++) this.step();
    expect(isDone()).toBe(true);
  }

  replaceLeader(): void {
    this.source.reload();
    this.#driver = null;
    this.#pending = [];
  }

  /** Runs to the hand-over, calling `disturb` before each step, and compares all values. */
  finish(disturb: () => void = () => undefined): void {
    this.stepUntil(() => {
      if (this.stage === "copying") disturb();
      return this.stage === "released";
    });
    for (const log of [this.source, this.target])
      log.run(["raft.move", "forget", "other"], this.#nowMs + 1000);
    expect(contentsOf(this.target.keyspace)).toEqual(contentsOf(this.source.keyspace));
    expect(this.target.keyspace.stagings.size).toBe(0);
  }

  #newDriver(): MigrationDriver {
    const later = (callback: () => void): void => void this.#pending.push(callback);
    let pieceCount = 0;
    return new MigrationDriver("m", {
      keyspace: () => this.source.keyspace,
      changesMax: 5,
      limits: this.#limits,
      pieceFactor: () => 1 + (pieceCount++ % 4),
      write: (args, done) => later(() => (this.source.run(args, this.#nowMs), done())),
      tell: (_departure, args, done) => {
        if (args[1] === "accept" && this.losesAccepts) return later(() => done(null));
        if (args[1] === "piece")
          for (const [at, text] of args.entries())
            if (text === "replay" || (text === "chunks" && args[at + 2] === "0")) this.sent.push(text);
        const reply = this.target.run(args, this.#nowMs);
        later(() => done(reply.kind === "bulk" && this.random.below(10) > 0 ? reply.text : null));
      },
      holdSlots: (_departure, done) => later(() => (this.beforeFence(), done())),
      awaitTurn: (_work, callback) => later(callback),
      after: (_delayMs, callback) => later(callback),
    });
  }
}

/** Everything that a snapshot would say of each value. */
function contentsOf(keyspace: Keyspace): Record<string, unknown[]> {
  const contents: Record<string, unknown[]> = {};
  for (const { key, value, expireAtMs } of keyspace.db(0).listing.entries()) {
    const parts: unknown[] = (contents[key] = [expireAtMs]);
    const add = (part: unknown): void => void parts.push(part);
    const bulkSlice = (bytes: Buffer, from: number, to: number): void => add(bytes.latin1Slice(from, to));
    if (isString(value)) add(value);
    else Array.from(value.write({ number: add, text: add, bulk: add, bulkSlice }));
  }
  return contents;
}

const seeds = Array.from(
  { length: Number(process.env.SEEDS ?? sized({ quick: 2, long: 4 })) },
  (_, at) => at + 1,
);

test.each(seeds)("busy collections are copied once and then followed by their changes, seed %d", (seed) => {
  const migration = new Migration(seed);
  migration.finish();
  expect(migration.sent.filter((kind) => kind === "replay").length).toBeGreaterThan(5);
  expect(migration.sent.filter((kind) => kind === "chunks").length).toBeLessThan(14);
});

test.each(seeds)(
  "a migration that gives way in the middle of commands copies keys again, seed %d",
  (seed) => {
    const migration = new Migration(seed);
    const memory = adjustableMemory();
    limitForks(migration.source.keyspace, memory.budget);
    migration.finish(() => {
      memory.leave(200);
      if (migration.random.below(4) > 0) return;
      // The next copy of a page ends the transfer, and so does the end of an entry.
      memory.budget.expect(400 * 2 ** 20);
      migration.write();
      announceCopy();
    });
    expect(migration.sent.filter((kind) => kind === "chunks").length).toBeGreaterThan(14);
  },
);

test.each(seeds)(
  "a migration survives new leaders, snapshots, flushes and replaced values, seed %d",
  (seed) => {
    const migration = new Migration(seed);
    const { random, source, target } = migration;
    let steps = 0;
    migration.finish(() => {
      const dice = ++steps > 150 ? -1 : random.below(60);
      if (dice === 0) migration.replaceLeader();
      else if (dice === 1) migration.run(target, "FLUSHALL");
      else if (dice === 2 && seed % 2 === 0) migration.run(source, "FLUSHALL");
      else if (dice === 3) migration.run(source, "SUNIONSTORE Ks Ks Kt");
      else if (dice > 52) {
        const digest = stateDigest(target.keyspace);
        target.reload();
        expect(stateDigest(target.keyspace)).toBe(digest);
      }
    });
  },
);

test("hashes, sets and sorted sets of many chunks are copied as they were, while they change", () => {
  const migration = new Migration(5);
  const names = Array.from({ length: 9000 }, (_, at) => `${at % 60} m${at}`).join(" ");
  for (const line of [
    "DEL Kh",
    `HSET Kh ${names.replace(/(\d+) m(\d+)/g, "f$2 $1")}`,
    `SADD Ks ${names}`,
    `ZADD Kz ${names}`,
  ])
    migration.run(migration.source, line);
  for (let at = 0; at < 9000; at += 20) migration.run(migration.source, `HEXPIRE Kh 999N FIELDS 1 f${at}`);
  migration.finish(() => {
    const at = migration.random.below(9000);
    for (const line of [
      `HDEL Kh f${at}`,
      `HINCRBY Kh f${at + 1} 1`,
      `HPERSIST Kh FIELDS 1 f${at - (at % 20)}`,
      `HEXPIRE Kh 999N FIELDS 1 f${at + 2}`,
      `SREM Ks m${at}`,
      `ZREM Kz m${at}`,
      `ZINCRBY Kz 1 m${at + 1}`,
    ])
      migration.run(migration.source, line);
  });
});

test.each([
  ["has not changed is sent again at once", null, 1],
  ["keeps changing is sent in the end", "HINCRBY Kbig fN 1", Infinity],
])("a key whose transfer has given way and that %s", (_name, write, shortagesMax) => {
  const migration = new Migration(5);
  const memory = adjustableMemory();
  limitForks(migration.source.keyspace, memory.budget);
  migration.run(migration.source, "FLUSHALL");
  migration.write = () => undefined;
  migration.run(
    migration.source,
    `HSET Kbig ${Array.from({ length: 50_000 }, (_, at) => `f${at} 1`).join(" ")}`,
  );
  let shortageCount = 0;
  migration.finish(() => {
    if (migration.sent.length <= shortageCount || shortageCount === shortagesMax) return;
    shortageCount = migration.sent.length;
    memory.budget.expect(400 * 2 ** 20);
    if (write !== null) migration.run(migration.source, write);
    announceCopy();
  });
  expect(migration.sent.filter((kind) => kind === "chunks").length).toBeGreaterThan(1);
});

test("a Bloom filter of many chunks is copied while it scales, also beyond the target's maxmemory", () => {
  const migration = new Migration(3);
  migration.run(migration.target, "RAFT.LIMITS 1 none 5000000000");
  migration.run(migration.source, "BF.INSERT Kf CAPACITY 4 EXPANSION 30000 ITEMS a b c d e");
  migration.run(migration.source, "BF.INSERT Kg CAPACITY 1 EXPANSION 1 ITEMS a b c d e");
  let count = 0;
  migration.finish(() => {
    for (const key of ["Kf", "Kg"]) migration.run(migration.source, `BF.ADD ${key} item${count++}`);
  });
  expect(migration.target.keyspace.limits.memoryBytes).toBe(1);
});

test("a time series and the destination of its rule are copied while they change", () => {
  const migration = new Migration(4);
  const run = (line) => migration.run(migration.source, line);
  for (const line of [
    "TS.CREATE Ku CHUNK_SIZE 48 LABELS a b",
    "TS.CREATE Kv",
    "TS.CREATERULE Ku Kv AGGREGATION avg 50",
  ])
    run(line);
  let time = 0;
  const add = () => run(`TS.MADD Ku ${(time += 3)} ${time / 7} Ku ${time - 1} 1`);
  while (time < 300) add();
  migration.finish(add);
  expect(migration.target.keyspace.db(0).peek("{a}u").value.rules).toHaveLength(1);
  expect([...migration.target.keyspace.db(0).labels.keysWith("a", "b")]).toEqual(["{a}u"]);
});

test("changes of an automatic destination are replayed under the source's ts-duplicate-policy", () => {
  const migration = new Migration(4);
  const run = (line) => migration.run(migration.source, line);
  run("RAFT.SETTINGS SET ts-duplicate-policy sum ts-compaction-policy max:1s:0");
  run("TS.ADD Ku 1 1");
  for (let time = 1; time <= 100; time++) run(`TS.ADD Ku_MAX_1000 ${time} 1000000`);
  migration.finish(() => run("TS.ADD Ku_MAX_1000 100 1"));
  expect(migration.target.keyspace.db(0).peek("{a}u_MAX_1000").value.lastValue).toBeGreaterThan(1_000_000);
});

test("the other sketches are copied while they change, with the same random choices", () => {
  const migration = new Migration(4);
  const run = (lines) => lines.split(", ").forEach((line) => migration.run(migration.source, line));
  run("CF.RESERVE Kc 64 EXPANSION 2, CMS.INITBYDIM Ke 9000 2, TOPK.RESERVE Ko 9 3 3 0.9, TDIGEST.CREATE Kq");
  run("TOPK.ADD Ko a b c d e f g h i, TDIGEST.ADD Kq 1 2 3 4 5 6 7 8 9");
  migration.finish(() =>
    run("CF.INSERT Kc ITEMS aN bN, CF.DEL Kc aN, CMS.INCRBY Ke aN N, TOPK.INCRBY Ko aN N, TDIGEST.ADD Kq N"),
  );
  expect(migration.target.keyspace.db(0).peek("{a}o").value.heap.size).toBe(9);
});

test.each([
  ["stepwise", tinyMigrationLimits],
  ["in whole keys", defaultMigrationLimits],
])("a target below feature level 15 refuses slots with a Bloom filter, sent %s", (_name, limits) => {
  const migration = new Migration(2, limits);
  migration.target.keyspace.level = 14;
  migration.stepUntil(() => migration.stage === "cancelled" || migration.stage === "released");
  expect([migration.stage, migration.target.keyspace.db(0).peek("{a}b")]).toEqual(["cancelled", undefined]);
});

test("a snapshot has the staged keys as they were when it began", () => {
  const migration = new Migration(1);
  migration.stepUntil(() => migration.sent.length > 4);
  const digest = stateDigest(migration.target.keyspace);
  const chunks = keyspaceChunks(migration.target.keyspace);
  const loaded = new Keyspace(databaseCount);
  const loader = snapshotLoader(loaded);
  loader.load(chunks.next().value as Uint8Array);
  migration.stepUntil(() => migration.sent.length > 8);
  expect(stateDigest(migration.target.keyspace)).not.toBe(digest);
  migration.finish();
  migration.run(migration.target, "HSET Kh later 1");
  for (const chunk of chunks) loader.load(chunk);
  loader.finish();
  expect(stateDigest(loaded)).toBe(digest);
});

test.each(["without", "with"])(
  "a snapshot %s the pauses of 0.19 has a staged hash with a field TTL",
  (pauses) => {
    const migration = new Migration(1);
    const { keyspace } = migration.target;
    const fields = Array.from({ length: 20_000 }, (_, at) => [`f${at}`, "v"]).flat();
    const staging = () => keyspace.stagings.get("m");
    migration.stepUntil(() => staging() !== undefined);
    const hash = new Log("hash");
    hash.run(["HSET", "h", ...fields], 0);
    hash.run(["HPEXPIREAT", "h", "9000000000000", "FIELDS", "1", "f0"], 0);
    staging().largeKeys(0).set("{a}ttl", hash.keyspace.db(0).find("h").value.fork());
    const { bulkSlice } = ChunkWriter.prototype;
    const spy = spyOn(ChunkWriter.prototype, "bulkSlice").mockImplementation(function (bytes, from, to) {
      if (pauses === "with" && to - from > 10_000) this.text("");
      bulkSlice.call(this, bytes, from, to);
    });
    const chunks = Array.from(keyspaceChunks(keyspace), (chunk) => chunk.slice());
    spy.mockRestore();
    const loaded = new Keyspace(databaseCount);
    const loader = snapshotLoader(loaded);
    for (const chunk of chunks) loader.load(chunk);
    loader.finish();
    expect(stateDigest(loaded)).toBe(stateDigest(keyspace));
  },
);

test.each(["before", "after"])(
  "what a snapshot kept of staged keys is freed if it ends %s the migration",
  (end) => {
    const migration = new Migration(1);
    const { keyspace } = migration.target;
    addMemoryTier(keyspace, 1e9);
    migration.source.run(["RPUSH", "{a}l", ...new Array(100).fill("e".repeat(1000))], 0);
    const staged = () => keyspace.stagings.get("m")?.largeKeys(0).peek("{a}l");
    migration.stepUntil(() => staged() !== undefined);
    const chunks = keyspaceChunks(keyspace);
    chunks.next();
    const { version } = staged();
    migration.run(migration.source, "LTRIM Kl 0 0");
    migration.losesAccepts = true;
    migration.stepUntil(() => staged()?.version !== version);
    migration.losesAccepts = false;
    if (end === "after") migration.finish();
    chunks.return();
    expect([keyspace.stagings.size, strayPageCount(keyspace)]).toEqual([Number(end === "before"), 0]);
  },
);

test("staged keys are hidden, and removed when the migration is cancelled", () => {
  const migration = new Migration(2);
  const { source, target } = migration;
  migration.stepUntil(() => target.keyspace.db(0).size > 3);
  expect(migration.run(target, "DBSIZE")).toEqual(migration.run(new Log("empty"), "DBSIZE"));
  for (const line of ["KEYS *", "SCAN 0 COUNT 1000", "RANDOMKEY"])
    expect(migration.run(target, line)).toEqual(migration.run(new Log("empty"), line));
  migration.run(source, "raft.move cancel m");
  migration.stepUntil(() => migration.stage === undefined);
  expect([target.keyspace.db(0).size, target.keyspace.stagings.size, source.keyspace.watchers.size]).toEqual([
    0, 0, 0,
  ]);
});

test("the target refuses when a replayed collection differs from the source's", () => {
  const migration = new Migration(3);
  const large = (): Keyspace["databases"][number] | undefined =>
    migration.target.keyspace.stagings.get("m")?.largeKeys(0);
  migration.stepUntil(() => large()?.peek("{a}l") !== undefined);
  const list = large()?.find("{a}l")?.value;
  if (list instanceof ListValue) list.pushBack("stray");
  migration.run(migration.source, "RPUSH Kl last");
  migration.stepUntil(() => migration.stage === "cancelled");
});

test("staged keys have no effects, and freed keys only DELs that are no changes for clients", () => {
  const migration = new Migration(1);
  const [source, target] = [new EffectLog(migration.source.effects), new EffectLog(migration.target.effects)];
  migration.stepUntil(() => migration.stage === "released");
  expect(migration.target.keyspace.db(0).size).toBeGreaterThan(5);
  expect(target.takeSteps()).toEqual([]);
  source.takeSteps();
  source.takeChanges();
  const keys = [...migration.source.keyspace.db(0).listing.storedEntries()].map(({ key }) => key);
  migration.source.run(["raft.move", "free", "m", "0", ...keys], 0);
  expect(source.takeSteps()).toEqual([`DEL ${keys.join(" ")}`]);
  expect(source.takeChanges()).toEqual([]);
});

test("the slots are handed over although keys expire during each round trip", () => {
  const migration = new Migration(1);
  const { source } = migration;
  for (let at = 1; at <= 200; at++) migration.run(source, `SET Kvolatile${at} v PX ${1e6 + 1000 * at}`);
  migration.stepUntil(() => migration.stage === "fenced");
  migration.pass(1e6);
  migration.stepUntil(() => (migration.pass(1000), migration.stage === "released"));
  expect(migration.target.keyspace.db(0).peek("{a}volatile100")).toBeDefined();
});

test("ACCEPT need not wait after an entry has freed as many keys as it may, if those were all", () => {
  const { source } = new Migration(1);
  const { keyspace } = source;
  const atMs = keyspace.clockMs + 1e9;
  source.run(["flushall"], keyspace.clockMs);
  for (let at = 0; at < 1000; at++)
    source.run(["set", `k${at}`, "v", "pxat", String(atMs)], keyspace.clockMs);
  keyspace.beginEntry(atMs);
  expect([keyspace.db(0).size, keyspace.isBehind]).toEqual([0, false]);
});

test("a flush of the target right before the last piece has the keys copied again", () => {
  const migration = new Migration(2);
  migration.beforeFence = () => migration.run(migration.target, "FLUSHALL");
  migration.finish();
});
