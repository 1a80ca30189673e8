// What a command has taken for a client that had gone comes back, whatever has become of the key.

import { expect, test } from "bun:test";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { requeueArgs } from "../../../src/commands/waiting/requeue.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { ReplyRecorder, replyText } from "../reply-recorder.ts";

const table = new CommandTable(allCommands);

class Node {
  #index = 0;
  readonly #execution = new Execution(new Keyspace(databaseCount), table);

  run(args: readonly string[]): string {
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") throw new Error(`no data command: ${args}`);
    const reply = new ReplyRecorder(2);
    this.#execution.beginEntry(++this.#index, 1_700_000_000_000, 1);
    this.#execution.run({ command: found.command, args, dbIndex: 0, caller: nobody }, reply);
    return replyText(reply.only, 2).replaceAll(/\s+/g, " ");
  }

  ask(line: string): string {
    return this.run(line.split(" "));
  }
}

/** What the keys hold after `before`, after `taking` with the answer `taken`, after `meanwhile`, and when that came back. */
function afterwards(
  before: string,
  [taking, taken]: readonly [string, string],
  look: string,
  meanwhile = "PING",
): string {
  const node = new Node();
  node.ask(before);
  const full = node.ask(look);
  node.ask(taking);
  expect(node.ask(look)).not.toBe(full);
  if (meanwhile !== "PING") node.ask(meanwhile);
  expect(node.run(requeueArgs(taking.split(" "), taken.split(" ")))).toBe("OK");
  const now = node.ask(look);
  return now === full ? "as before" : now;
}

test("elements come back to the end that they were taken from, in their order", () => {
  const list = "LRANGE l 0 -1";
  for (const [taking, taken] of [
    ["BLPOP l 0", "l a"],
    ["BRPOP l 0", "l d"],
    ["BLMPOP 0 2 none l LEFT COUNT 3", "l a b c"],
    ["BLMPOP 0 1 l RIGHT COUNT 9", "l d c b a"],
  ] as const)
    expect(afterwards("RPUSH l a b c d", [taking, taken], list)).toBe("as before");
});

test("members come back with their scores, but for those that are there again", () => {
  const set = "ZRANGE z 0 -1 WITHSCORES";
  for (const [taking, taken] of [
    ["BZPOPMIN z 0", "z a 1.5"],
    ["BZPOPMAX none z 0", "z c inf"],
    ["BZMPOP 0 1 z MAX COUNT 3", "z c inf b 2 a 1.5"],
  ] as const)
    expect(afterwards("ZADD z 1.5 a 2 b inf c", [taking, taken], set)).toBe("as before");
  const again = afterwards("ZADD z 1 a 2 b", ["BZMPOP 0 1 z MIN COUNT 2", "z a 1 b 2"], set, "ZADD z 7 a");
  expect(again).toBe('1) "b" 2) "2" 3) "a" 4) "7"');
});

test("an element goes back where it was moved from, if it is still where it went", () => {
  const both = "SORT from BY nosort";
  expect(afterwards("RPUSH from a b", ["BLMOVE from to LEFT RIGHT 0", "a"], both)).toBe("as before");
  expect(afterwards("RPUSH from a b", ["BRPOPLPUSH from to 0", "b"], both)).toBe("as before");
  expect(afterwards("RPUSH from a b", ["BRPOPLPUSH from to 0", "b"], both, "LPUSH to other")).toBe('1) "a"');
  expect(afterwards("RPUSH from a b", ["BRPOPLPUSH from to 0", "b"], both, "DEL to")).toBe('1) "a"');
});

test("what the key cannot have any more is dropped", () => {
  expect(afterwards("RPUSH k a", ["BLPOP k 0", "k a"], "TYPE k", "SET k text")).toBe("string");
  expect(afterwards("ZADD k 1 a", ["BZPOPMIN k 0", "k a 1"], "TYPE k", "RPUSH k text")).toBe("list");
});

test("it is for commands that take something, and whole ones", () => {
  const node = new Node();
  for (const args of [
    ["raft.giveback", "1", "k", "GET", "k"],
    ["raft.giveback", "9", "k", "BLPOP"],
    ["raft.giveback", "x", "k", "BLPOP"],
  ])
    expect(node.run(args)).toBe("(error) ERR syntax error");
});
