// The longest time that a single command on a collection of millions keeps the node, while the collection grows, while it is read for
// a snapshot, while it loses nine of ten elements, and when it goes: `bun test/bench/pauses.ts [elements] [rounds] [type]`. That
// is time of the processor on the main thread, where other work does not count; some systems tell it in steps of 4 ms. Of all
// rounds the best counts.

import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks } from "../../src/keyspace/snapshots/snapshot.ts";
import { noReply } from "../../src/resp/no-reply.ts";

const elementCount = Number(process.argv[2] ?? 3_000_000);
const rounds = Number(process.argv[3] ?? 3);

/** What adds element `#`, what replaces something about it, and what removes it. */
const types: Readonly<Record<string, readonly [add: string, change: string, remove: string]>> = {
  set: ["SADD key element:#", "SADD key element:#", "SREM key element:#"],
  hash: ["HSET key field:# value:#", "HSET key field:# another:value:#", "HDEL key field:#"],
  zset: ["ZADD key # element:#", "ZINCRBY key 1000 element:#", "ZREM key element:#"],
  list: ["RPUSH key element:#", "LSET key -1 other:#", "LPOP key"],
  stream: ["XADD key #-1 field value:#", "XADD key * field value:#", "XDEL key #-1"],
};

const table = new CommandTable(allCommands);

function longestMs(calls: number, call: (at: number) => void): number {
  let longest = 0;
  for (let at = 1; at <= calls; at++) {
    const startedAt = threadMs();
    call(at);
    longest = Math.max(longest, threadMs() - startedAt);
  }
  return longest;
}

function threadMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

function measure([add, change, remove]: readonly [string, string, string]): number[] {
  const keyspace = new Keyspace(databaseCount);
  const execution = new Execution(keyspace, table);
  const run = (line: string, at: number): void => {
    const args = line.replaceAll("#", String(at)).split(" ");
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") throw new Error(`no data command: ${line}`);
    execution.run({ command: found.command, args, dbIndex: 0, caller: nobody }, noReply);
  };
  const growing = longestMs(elementCount, (at) => run(add, at));
  const changing = longestMs(elementCount / 2, (at) => run(change, at));
  const chunks = keyspaceChunks(keyspace);
  const frozen = longestMs(1000, (at) => {
    chunks.next();
    run(change, at);
  });
  chunks.return();
  const shrinking = longestMs(elementCount * 0.9, (at) => run(remove, at));
  const going = longestMs(1, () => run("UNLINK key", 0));
  return [growing, changing, frozen, shrinking, going];
}

console.log(
  `| longest command, ms, ${elementCount.toLocaleString("en")} elements | grows | changes | is read for a snapshot | shrinks | goes |`,
);
console.log("| --- | --- | --- | --- | --- | --- |");
for (const [type, commands] of Object.entries(types)) {
  if (!type.startsWith(process.argv[4] ?? "")) continue;
  const best = Array.from({ length: rounds }, () => measure(commands)).reduce((one, other) =>
    one.map((ms, at) => Math.min(ms, other[at] ?? ms)),
  );
  console.log(`| ${type} | ${best.map((ms) => ms.toFixed(1)).join(" | ")} |`);
}
