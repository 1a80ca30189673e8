// Collections that are as large as they may be: commands that would go beyond that are refused, whole, and by every replica alike.

import { afterEach, beforeEach, expect, test } from "bun:test";
import { assert } from "../../src/base/assert.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { limitTexts } from "../../src/values/collections/text-limits.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { errors } from "../../src/resp/errors.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { startMs } from "../commands/harness.ts";

const seed = Number(process.env["SEED"] ?? 1);
const table = new CommandTable(allCommands);
const full = `-${errors.collectionTooLarge}\r\n`;

beforeEach(() => limitTexts({ bytes: 200_000, excessBytes: 20_000, texts: 3000, narrowBlocks: 2 }));
afterEach(() => limitTexts(null));

class Replica {
  readonly keyspace: Keyspace;
  readonly #execution: Execution;
  readonly #reply = new ReplyBuffer();

  constructor(keyspace = new Keyspace(databaseCount)) {
    this.keyspace = keyspace;
    this.#execution = new Execution(keyspace, table);
  }

  run(...args: readonly string[]): string {
    const found = table.lookup(args);
    assert(found.kind === "command" && found.command.scope === "data", "a data command");
    this.#execution.beginEntry(1, startMs, 1);
    this.#execution.run({ command: found.command, args, dbIndex: 0, caller: nobody }, this.#reply);
    return this.#reply.takeAll().toString("latin1");
  }

  /** Another one, that has a snapshot of this one's data. */
  successor(): Replica {
    const keyspace = new Keyspace(databaseCount);
    const loader = snapshotLoader(keyspace);
    for (const chunk of keyspaceChunks(this.keyspace)) loader.load(chunk);
    loader.finish();
    return new Replica(keyspace);
  }
}

const text = (at: number, length = 100): string => `${at}:`.padEnd(length, "x");

/** Commands that add an element whose name is `text(at)`, and those that remove and count them. */
const growing: readonly (readonly [add: string, element: (at: number) => string[], others: string[]])[] = [
  ["SADD", (at) => [text(at)], ["SREM", "SCARD"]],
  ["HSET", (at) => [text(at), "value"], ["HDEL", "HLEN"]],
  ["ZADD", (at) => [String(at), text(at)], ["ZREM", "ZCARD"]],
  ["GEOADD", (at) => ["1", String(at % 80), text(at)], ["ZREM", "ZCARD"]],
];

test.each(growing)(
  "%s adds all of its elements, or none when there is no room",
  (add, element, [remove = "", count = ""]) => {
    const replica = new Replica();
    let size = 0;
    for (; replica.run(add, "key", ...element(size)) === ":1\r\n"; size++);
    expect(size).toBeGreaterThan(1500);
    expect(replica.run(add, "key", ...element(size))).toBe(full);
    expect(replica.run(count, "key")).toBe(`:${size}\r\n`);
    for (let at = 0; at < 10; at++) expect(replica.run(remove, "key", text(at))).toBe(":1\r\n");
    const many = Array.from({ length: 20 }, (_, at) => element(size + at)).flat();
    expect(replica.run(add, "key", ...many)).toBe(full);
    expect(replica.run(count, "key")).toBe(`:${size - 10}\r\n`);
    expect(replica.run(add, "key", ...element(size))).toBe(":1\r\n");
  },
);

test("short texts have a limit of their own", () => {
  const replica = new Replica();
  const members = Array.from({ length: 2900 }, (_, at) => `member of some length ${at}`.padEnd(40));
  expect(replica.run("SADD", "key", ...members)).toBe(":2900\r\n");
  expect(replica.run("SADD", "key", ...Array.from({ length: 200 }, (_, at) => `m${at}`))).toBe(full);
  expect(replica.run("SCARD", "key")).toBe(":2900\r\n");
});

test("nothing is lost when a result is too large, or a member goes where no room is", () => {
  const replica = new Replica();
  for (const [key, from] of [
    ["a", 0],
    ["b", 10_000],
  ] as const)
    while (replica.run("SADD", key, text(from + Number(replica.run("SCARD", key).slice(1)))) !== full);
  replica.run("SADD", "small", "member", "x".repeat(70));
  const before = stateDigest(replica.keyspace);
  expect(replica.run("SUNIONSTORE", "small", "a", "b")).toBe(full);
  expect(replica.run("ZUNIONSTORE", "small", "2", "a", "b")).toBe(full);
  expect(replica.run("SMOVE", "small", "a", "member")).toBe(full);
  expect(stateDigest(replica.keyspace)).toBe(before);
  const script = "return redis.pcall('SADD', 'a', string.rep('y', 200)).err";
  expect(replica.run("EVAL", script, "0")).toContain(errors.collectionTooLarge);
  expect(replica.run("SMOVE", "a", "small", text(0))).toBe(":1\r\n");
});

test(`replicas refuse the same, whatever they have seen (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const first = new Replica();
  let other = new Replica();
  let refused = 0;
  for (let step = 0; step < 12_000; step++) {
    const at = random.below(4000);
    const grows = step % 4000 < 3000;
    const args =
      random.below(10) < (grows ? 8 : 3)
        ? ["HSET", "key", text(at, 8), text(at, random.below(300))]
        : ["HDEL", "key", text(at, 8)];
    const reply = first.run(...args);
    if (reply === full) refused++;
    expect(other.run(...args)).toBe(reply);
    if (step % 1500 === 0) other = other.successor();
  }
  expect(refused).toBeGreaterThan(100);
  expect(stateDigest(other.keyspace)).toBe(stateDigest(first.keyspace));
});
