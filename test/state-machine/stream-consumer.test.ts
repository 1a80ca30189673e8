// The replication stream as part of the state machine.

import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import type { DataCommand } from "../../src/engine/command.ts";
import { nobody } from "../../src/engine/call.ts";
import { renewalArgs } from "../../src/commands/server/stream-renewal.ts";
import { CommandTable, type FoundCommand } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { type EntryPlan, StateMachine } from "../../src/state-machine/state-machine.ts";
import { StreamConsumer } from "../../src/state-machine/stream-consumer.ts";
import { noReply } from "../../src/resp/no-reply.ts";

const commands = new CommandTable(allCommands);
const startMs = 1_700_000_000_000;
const renewal = (digit: string): readonly string[] => renewalArgs(digit.repeat(40), 60, 10);

class Log {
  readonly machine = new StateMachine(commands);

  apply(afterMs: number, args: readonly string[], dbIndex = 0, plan: EntryPlan | null = null): void {
    const { machine } = this;
    machine.beginEntry({ index: machine.appliedIndex + 1, stampMs: startMs + afterMs, term: 1 }, plan);
    const command = (commands.lookup(args) as FoundCommand).command as DataCommand;
    machine.run({ command, args, dbIndex, caller: nobody }, noReply);
  }

  /** The arguments in the stream, without their framing. */
  get words(): string {
    const text = Buffer.from(this.machine.keyspace.replicationStream!.backlog.bytesFrom(0)).toString();
    return text
      .replace(/[*$]\d+\r\n/g, "")
      .replaceAll("\r\n", " ")
      .trim();
  }
}

test("the stream has writes from its start on, SELECT where needed, and MULTI around several", () => {
  const log = new Log();
  log.apply(0, ["SET", "before", "1"]);
  log.apply(0, renewal("a"));
  log.apply(0, ["SET", "a", "1"], 3);
  log.apply(0, ["DEL", "missing"], 2);
  log.apply(0, ["EVAL", "redis.call('INCR', 'a') redis.call('INCR', 'b')", "0"], 3);
  expect(log.words).toBe("PING SELECT 3 SET a 1 MULTI INCR a INCR b EXEC");
});

test("renewals keep the id and write one PING a period; without them the stream ends", () => {
  const log = new Log();
  for (const afterMs of [0, 4000, 10_000, 14_000]) log.apply(afterMs, renewal(afterMs === 0 ? "a" : "b"));
  expect(log.words).toBe("PING PING");
  log.apply(84_000, ["SET", "a", "1"]);
  expect(log.machine.keyspace.replicationStream?.id).toBe("a".repeat(40));
  log.apply(84_001, ["SET", "a", "2"]);
  expect(log.machine.keyspace.replicationStream).toBeNull();
});

test("a skipped command ends the stream", () => {
  const log = new Log();
  log.apply(0, renewal("a"));
  log.apply(0, ["SET", "a", "1"], 0, { skipped: [1], losses: [], watcher: null });
  expect(log.machine.keyspace.replicationStream).toBeNull();
});

test("a step whose effects were dropped ends the stream", () => {
  const log = new Log();
  log.apply(0, renewal("a"));
  new StreamConsumer(log.machine.keyspace).stepDropped();
  expect(log.machine.keyspace.replicationStream).toBeNull();
});

test("a snapshot has the stream's position, and the digest covers its bytes", () => {
  const log = new Log();
  log.apply(0, renewal("a"));
  log.apply(0, ["SET", "a", "1"], 3);
  const { keyspace } = log.machine;
  const loaded = new Keyspace(databaseCount);
  const loader = snapshotLoader(loaded);
  for (const chunk of keyspaceChunks(keyspace)) loader.load(chunk);
  loader.finish();
  for (const each of [keyspace, loaded]) each.replicationStream!.append(3, ["DEL", "a"]);
  expect(stateDigest(loaded)).toBe(stateDigest(keyspace));
  keyspace.replicationStream!.append(3, ["DEL", "b"]);
  loaded.replicationStream!.append(3, ["DEL", "c"]);
  expect(stateDigest(loaded)).not.toBe(stateDigest(keyspace));
});
