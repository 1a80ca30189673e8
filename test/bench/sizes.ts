// How the time of a command grows with the collection that it works on, in the command layer and the replies alone: a column that grows shows a
// command that looks at more than it should.
//
//     bun test/bench/sizes.ts [--only ZADD] [--calls 20000]

import { parseArgs } from "node:util";
import { SeededRandom } from "../../src/base/random.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";

/** A collection with `n` elements is built by the command in which `#` counts up to n; `@` is one of them, `^` a new one. */
const subjects: readonly { readonly build: string; readonly commands: readonly string[] }[] = [
  {
    build: "RPUSH key element:#",
    commands: [
      "LPUSH key element",
      "RPUSH key element",
      "LPOP key",
      "RPOP key",
      "LINDEX key @",
      "LSET key @ element",
      "LRANGE key 0 9",
      "LLEN key",
    ],
  },
  {
    build: "SADD key element:#",
    commands: [
      "SADD key element:^",
      "SREM key element:^",
      "SISMEMBER key element:@",
      "SRANDMEMBER key",
      "SRANDMEMBER key 5",
      "SPOP key",
      "SSCAN key @",
    ],
  },
  {
    build: "HSET key field:# value",
    commands: [
      "HSET key field:@ other",
      "HSET key field:^ value",
      "HDEL key field:^",
      "HGET key field:@",
      "HRANDFIELD key 5",
      "HSCAN key @",
    ],
  },
  {
    build: "ZADD key # element:#",
    commands: [
      "ZADD key @ element:@",
      "ZADD key ^ element:^",
      "ZREM key element:^",
      "ZSCORE key element:@",
      "ZRANK key element:@",
      "ZRANGE key @ @",
      "ZRANGEBYSCORE key @ +inf LIMIT 0 10",
      "ZCOUNT key @ +inf",
      "ZPOPMIN key",
      "ZPOPMAX key",
      "ZRANDMEMBER key 5",
    ],
  },
  {
    build: "XADD key #-1 field value",
    commands: [
      "XADD key * field value",
      "XRANGE key @-0 + COUNT 10",
      "XREVRANGE key + - COUNT 10",
      "XLEN key",
    ],
  },
  { build: "SETBIT key # 1", commands: ["SETBIT key @ 0", "GETBIT key @", "BITCOUNT key 0 7"] },
  {
    build: "APPEND key 12345678",
    commands: ["SETRANGE key @ x", "GETRANGE key @ @", "STRLEN key", "APPEND key x"],
  },
];
const sizes = [1000, 10_000, 100_000, 1_000_000];

const { values: flags } = parseArgs({
  options: { only: { type: "string", default: "" }, calls: { type: "string", default: "20000" } },
});
const calls = Number(flags.calls);
const parts = 20;
const table = new CommandTable(allCommands);
const random = new SeededRandom(1);
const reply = new ReplyBuffer();
const executions = new WeakMap<Keyspace, Execution>();

console.log(
  `| ns a call with so many elements | ${sizes.map((size) => size.toLocaleString("en")).join(" | ")} |`,
);
console.log(`| --- |${" --- |".repeat(sizes.length)}`);
for (const { build, commands } of subjects) {
  const chosen = commands.filter(
    (command) => command.startsWith(flags.only) && table.find(command.split(" ")[0] ?? ""),
  );
  if (chosen.length === 0) continue;
  // The first calls of a command pay for its translation to machine code.
  timesOf(build, chosen, sizes[0] ?? 0);
  const columns = sizes.map((size) => timesOf(build, chosen, size));
  for (const [at, command] of chosen.entries())
    console.log(`| \`${command}\` | ${columns.map((column) => column[at]).join(" | ")} |`);
}

function timesOf(build: string, commands: readonly string[], size: number): number[] {
  const keyspace = new Keyspace(databaseCount);
  for (let element = 1; element <= size; element++)
    run(keyspace, build.replaceAll("#", String(element)).split(" "));
  return commands.map((command) => {
    const requests = Array.from({ length: calls }, (_, call) => {
      const present = String(1 + random.below(size));
      return command
        .replaceAll("@", present)
        .replaceAll("^", String(size + 1 + call))
        .split(" ");
    });
    // What else the machine does disturbs some parts and not all.
    const times = Array.from({ length: parts }, (_, part) => {
      const startedAt = process.cpuUsage();
      for (let call = part; call < calls; call += parts) run(keyspace, requests[call]!);
      const { user, system } = process.cpuUsage(startedAt);
      return ((user + system) * 1000 * parts) / calls;
    });
    return Math.round(times.sort((a, b) => a - b)[parts >> 1]!);
  });
}

function run(keyspace: Keyspace, args: readonly string[]): void {
  const found = table.lookup(args);
  if (found.kind === "error" || found.command.scope !== "data")
    throw new Error(`no data command: ${args[0]}`);
  const execution = executions.get(keyspace) ?? new Execution(keyspace, table);
  executions.set(keyspace, execution);
  execution.run({ command: found.command, args, dbIndex: 0, caller: nobody }, reply);
  reply.flushTo((chunk) => chunk.length);
}
