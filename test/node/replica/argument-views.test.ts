// Arguments that stay bytes give the same state as strings.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { copiedBytesMax } from "../../../src/values/string/string-value.ts";
import { nobody } from "../../../src/engine/call.ts";
import { limitsArgs } from "../../../src/commands/server/limits.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { keyspaceChunks, stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { StateMachine } from "../../../src/state-machine/state-machine.ts";
import { BatchBuilder } from "../../../src/state-machine/batch.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { commands } from "../recording-requester.ts";

const seed = Number(process.env["SEED"] ?? 1);
const lengths = [0, 20, 21, 64, 65, 128, 3063, 3064, 4087, 4088, 4095, 4096, 4096, 70_000];
const keys = ["a", "b", "c", "n".repeat(1024), "n".repeat(1025)];
const shapes = [
  (key, value) => ["SET", key, value],
  (key, value) => ["set", key, value],
  (key, value) => ["sEt", key, value],
  (key, value) => ["SET", key, value, "EX", "100"],
  (key, value) => ["SET", key, value, "KEEPTTL", "GET"],
  (key, value) => ["SET", key, value, "IFNE", value],
  (key, value) => ["SETEX", key, "100", value],
  (key, value) => ["psetex", key, "100000", value],
  (key, value) => ["HSET", key, "field", value],
  (key, value) => ["HSET", key, value, "1"],
  (key, value) => ["LPUSH", key, value, "-12"],
  (key) => ["RPOP", key, "2"],
  (key, value) => ["SADD", key, value.slice(0, 2), value],
  (key, value) => ["ZADD", key, "1.5", value, "1.5", value.slice(0, 2)],
  (key, value) => ["RPUSH", key, ...Array(70).fill(value.slice(0, 9))],
  (key) => ["APPEND", key, "!"],
  (key) => ["INCR", key],
  (key) => ["DEL", key],
];

const sizeOf = (chunks) => [...chunks].reduce((sum, { length }) => sum + length, 0);

function randomCommands(random, count) {
  const pick = (items) => items[random.below(items.length)];
  return Array.from({ length: count }, () => {
    const length = random.below(60) === 0 ? copiedBytesMax + random.below(2) : pick(lengths);
    return pick(shapes)(pick(keys), `${random.below(1000)}\xff\r\n`.repeat(length).slice(0, length));
  });
}

/** One machine that is given strings, and one that reads the log. */
function machines() {
  const both = [new StateMachine(commands), new StateMachine(commands)];
  let index = 0;
  const apply = (lines) => {
    index++;
    const builder = new BatchBuilder(0);
    for (const machine of both) {
      machine.beginEntry({ index, stampMs: 1000 + index, term: 1 });
      machine.keyspace.level = featureLevel;
    }
    for (const args of lines) {
      const call = { command: commands.lookup(args).command, args, dbIndex: 0, caller: nobody };
      both[0].run(call, noReply);
      builder.add(call);
    }
    const body = builder.record();
    both[1].runBody(body);
    body.fill(0);
  };
  return { keyspaces: both.map(({ keyspace }) => keyspace), apply };
}

test(`the log's bytes give the state that strings give, also during a snapshot (seed ${seed})`, () => {
  const random = new SeededRandom(seed);
  const { keyspaces, apply } = machines();
  for (let round = 0; round < 100; round++) {
    const before = sizeOf(keyspaceChunks(keyspaces[1]));
    const chunks = keyspaceChunks(keyspaces[1]);
    const first = chunks.next().value;
    apply(randomCommands(random, 8));
    expect(first.length + sizeOf(chunks)).toBe(before);
    expect(stateDigest(keyspaces[1])).toBe(stateDigest(keyspaces[0]));
    expect(keyspaces[1].dataBytes).toBe(keyspaces[0].dataBytes);
  }
});

test("immediate eviction spares the key that a value names on every replica", () => {
  const { keyspaces, apply } = machines();
  const spared = "k".repeat(30);
  apply([
    ["SET", spared, "v".repeat(20e6)],
    ["SET", "key0", "v".repeat(1000)],
  ]);
  apply([limitsArgs({ memoryBytes: 1, evicts: "all", scriptSteps: 1e6 }), ["SET", "new", spared]]);
  for (const keyspace of keyspaces) {
    expect(keyspace.db(0).peek(spared)).toBeDefined();
    expect(keyspace.db(0).peek("key0")).toBeUndefined();
  }
});
