// When effects are derived, in which order, and how they are grouped.

import type { ArgumentViews } from "../../../src/base/argument-views.ts";
import { viewsOf } from "../../support/argument-views.ts";
import { expect, test } from "bun:test";
import { allCommands } from "../../../src/commands/all-commands.ts";
import type { DataCommand } from "../../../src/engine/command.ts";
import { stepBytesMax } from "../../../src/engine/effects/recorder.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { CollectionFullError } from "../../../src/values/collections/text-limits.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { ReplicationStream } from "../../../src/keyspace/replication/replication-stream.ts";
import { StreamConsumer } from "../../../src/state-machine/stream-consumer.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { CommandHarness, startMs } from "../../commands/harness.ts";
import { EffectLog } from "./effect-log.ts";

const table = new CommandTable(allCommands);
const set = table.find("set") as DataCommand;

function recording(...lines: readonly string[]): { h: CommandHarness; log: EffectLog } {
  const h = new CommandHarness();
  for (const line of lines) h.run(line);
  return { h, log: new EffectLog(h.effects) };
}

function runOnce(command: DataCommand, args: readonly string[], views: ArgumentViews | null): string[] {
  const execution = new Execution(new Keyspace(databaseCount), table);
  const log = new EffectLog(execution.effects);
  execution.run({ command, args, views, dbIndex: 0, caller: nobody }, noReply);
  return log.takeSteps();
}

test("the table refuses a write that declares no effects", () => {
  const { effects: _, ...undeclared } = set;
  expect(() => new CommandTable([undeclared])).toThrow("set to declare its effects");
});

test("effects are derived only while a consumer wants them", () => {
  const { h, log } = recording();
  log.wantsEffects = false;
  h.run("SET a 1");
  expect(h.effects.isOn).toBe(false);
  log.wantsEffects = true;
  h.run("SET b 2");
  expect(log.takeSteps()).toEqual(["SET b 2"]);
});

test("a value that comes as bytes is in the effect", () => {
  expect(runOnce(set, [], viewsOf(["SET", "k", "v".repeat(30)]))).toEqual([`SET k ${"v".repeat(30)}`]);
});

test("a command that stops at a full collection has its keys rebuilt", () => {
  const interrupted: DataCommand = {
    ...set,
    runOnBytes: undefined,
    run({ db }) {
      db.set("k", "half");
      throw new CollectionFullError();
    },
  };
  expect(runOnce(interrupted, ["SET", "k", "whole"], null)).toEqual(["SET k half"]);
});

test("a script is one step with a change for each command, and what a consumer adds is only in the step", () => {
  const { h, log } = recording();
  h.effects.consumers.push({ wantsEffects: true, changed: () => h.effects.add(0, ["PING"]) });
  h.run(`EVAL "redis.call('incr','a') redis.call('get','a') redis.call('incr','b')" 0`);
  expect(log.takeChanges()).toEqual(["incr a", "incr b"]);
  expect(log.takeSteps()).toEqual(["incr a; PING; incr b; PING"]);
});

test("keys and fields that expire are a step before the command", () => {
  const { h, log } = recording("SET k 5 PX 1", "HSETEX h PX 2 FIELDS 1 f v");
  h.nowMs += 2;
  h.run("INCR k");
  expect(log.takeSteps()).toEqual(["DEL k; HDEL h f", "INCR k"]);
  expect(log.takeChanges()).toEqual(["DEL k", "HDEL h f", "INCR k"]);
});

test("an expired key that is still stored is deleted before an effect depends on that, and expires once", () => {
  const { h, log } = recording("SET k 5 PX 1", "SADD old a", "PEXPIRE old 1", "SADD s b");
  h.keyspace.settings.set("paused-until 1", String(startMs + 10));
  h.nowMs += 2;
  h.run("INCR k");
  h.run("SUNIONSTORE u old s");
  h.nowMs += 10;
  h.run("GET k");
  expect(log.takeSteps()).toEqual(["DEL k; INCR k", "DEL old; SUNIONSTORE u old s", "DEL old"]);
  expect(log.takeChanges()).toEqual(["DEL k", "INCR k", "SUNIONSTORE u old s", "DEL old"]);
});

test("a step with too many bytes is dropped and ends the replication stream, and the next one is whole", () => {
  const { h, log } = recording();
  let droppedCount = 0;
  const large = "x".repeat(stepBytesMax / 1024);
  const inflate = (): void => {
    for (let count = 0; count < 1024 && droppedCount === 0; count++) h.effects.add(0, ["SET", "k", large]);
  };
  h.effects.consumers.push({ wantsEffects: true, changed: inflate, stepDropped: () => droppedCount++ });
  h.keyspace.replicationStream = new ReplicationStream("0".repeat(40));
  h.keyspace.replicationStream.keptUntilMs = Infinity;
  h.effects.consumers.push(new StreamConsumer(h.keyspace));
  h.run("SET a 1");
  expect(h.keyspace.replicationStream).toBeNull();
  h.run("SET b 2");
  expect([droppedCount, log.takeSteps()]).toEqual([1, ["SET b 2"]]);
});
