// What a script does may follow from every answer of its commands, so these must be the same on all replicas, whatever else differs
// between them: who reads there, who listens there, and whether the state came from a snapshot. Scripts keep the answers of random
// commands, and two replicas are compared.

import { expect, test } from "bun:test";
import { assert } from "../../src/base/assert.ts";
import { type Call, nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { noEvents } from "../../src/engine/execution-events.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { noReply } from "../../src/resp/no-reply.ts";
import { CommandGenerator } from "../differential/generator/generator.ts";
import { startMs } from "./harness.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env.SEED ?? 1);
const table = new CommandTable(allCommands);
const commandCount = sized({ quick: 2000, long: 4000 });
const betweenEntriesMs = 1500;
const snapshotEvery = 200;

const keepsAnswer = `
  local answer = redis.pcall(unpack(ARGV))
  redis.call('SELECT', 15)
  redis.call('SET', 'answer', cmsgpack.pack(answer))`;

function callOf(...args: readonly string[]): Call {
  const found = table.lookup(args);
  assert(found.kind === "command" && found.command.scope === "data", "a data command");
  return { command: found.command, args, dbIndex: 0, caller: nobody };
}

function replica(keyspace: Keyspace, listeners: number): Execution {
  return new Execution(keyspace, table, { ...noEvents, published: () => listeners });
}

function fromSnapshot(original: Keyspace): Keyspace {
  const keyspace = new Keyspace(databaseCount);
  const loader = snapshotLoader(keyspace);
  for (const chunk of keyspaceChunks(original)) loader.load(chunk);
  loader.finish();
  return keyspace;
}

test(`scripts get the same answers on every replica (SEED=${seed})`, () => {
  const generator = new CommandGenerator(table.commands, seed);
  const read = replica(new Keyspace(databaseCount), 0);
  let other = replica(new Keyspace(databaseCount), 3);
  for (let index = 1; index <= commandCount; index++) {
    const nowMs = startMs + index * betweenEntriesMs;
    const { args } = generator.next();
    const call = callOf("EVAL", keepsAnswer, "0", ...args);
    for (const each of [read, other]) {
      each.beginEntry(index, nowMs, 1);
      each.run(call, noReply);
    }
    const answers = [read, other].map(({ keyspace }) => keyspace.db(15).peek("answer")?.value);
    expect([args, answers[0]]).toEqual([args, answers[1]]);
    read.read(callOf("TOUCH", ...args), noReply, { nowMs });
    if (index % snapshotEvery !== 0) continue;
    expect(stateDigest(other.keyspace)).toBe(stateDigest(read.keyspace));
    other = replica(fromSnapshot(other.keyspace), 3);
  }
});

test("a script hears of no receivers of its messages, but they get them", () => {
  const heard: string[] = [];
  const events = {
    ...noEvents,
    published: (_: string, message: string): number => heard.push(message),
  };
  const execution = new Execution(new Keyspace(databaseCount), table, events);
  execution.beginEntry(1, startMs, 1);
  execution.run(callOf("EVAL", "redis.call('SET', 'n', redis.call('PUBLISH', 'c', 'm'))", "0"), noReply);
  expect(heard).toEqual(["m"]);
  expect(String(execution.keyspace.db(0).peek("n")?.value)).toBe("0");
});
