// The facts of every data command against those that redis-server tells of itself; of the other commands, their history.

import { expect, test } from "bun:test";
import { crossShardLevel, guaranteesLevel } from "../../src/base/version.ts";
import { crossShardCommands } from "../../src/commands/raft/cross-shard.ts";
import type { Command, CommandFacts } from "../../src/engine/command.ts";
import type { KeySpec } from "../../src/engine/key-specs.ts";
import type { ArgumentSpec } from "../../src/engine/syntax-line.ts";
import { categoriesOf } from "../../src/engine/permissions/categories.ts";
import { keysOf } from "../../src/engine/keys-of.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { CommandGenerator } from "./generator/generator.ts";
import { bulkOf, elementsOf, integerOf } from "./comparison/reply-text.ts";
import { comparableCommands, isAfter72, laterCommandsOf } from "./targets/oracle.ts";
import type { RedisServer } from "./targets/redis-server.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const seed = Number(process.env["SEED"] ?? 1);
const callCount = 3000;

interface PlainArgument {
  name: string;
  type: string;
  token?: string;
  since?: string;
  flags: string[];
  arguments: PlainArgument[];
}

interface PlainFacts {
  arity: number;
  flags: string[];
  categories: string[];
  tips: string[];
  keySpecs: unknown[];
  since: string;
  group: string;
  arguments: PlainArgument[];
}

/** What COMMAND DOCS tells of a command's life, without the sentences, which are our own. */
interface PlainHistory {
  docFlags: string[];
  deprecatedSince: string | null;
  hasReplacement: boolean;
  changedIn: string[];
}

for (const release of ["redis-8.8", "valkey-9.1"] as const) {
  const commands = laterCommandsOf(release);
  withRedis(
    "facts",
    (redis) => {
      testFacts(redis, commands);
      if (commands.length > 0) testKeys(redis, commands);
    },
    { release },
  );
}

withRedis(
  "facts",
  (redis) => {
    testFacts(redis, comparableCommands);
    testKeys(redis, comparableCommands);

    test("tell of every command that redis-server has too what changed in it and since when it is deprecated", async () => {
      const commands = new Map(everyCommand(comparableCommands));
      const theirs = await historiesOfRedis(redis().socketPath, [...commands.keys()]);
      for (const [fullName, command] of commands) {
        const history = theirs.get(fullName);
        if (history === undefined) {
          // Since 0.10.0, the second number of a version is its feature level.
          // Reads are not logged, and so have no level.
          const isCrossShard = crossShardCommands.some(({ name }) => name === fullName);
          const level = ["raft.tokens", "raft.relayed", "raft.query"].includes(fullName)
            ? guaranteesLevel
            : (command.level ??
              (isCrossShard
                ? crossShardLevel
                : ["raft.requirepass", "raft.witness"].includes(fullName)
                  ? 17
                  : 0));
          const since = level > 10 ? `0.${level}.0` : "0.1.0";
          expect([fullName, command.group, command.since]).toEqual([fullName, "raft", since]);
          continue;
        }
        expect([fullName, ownHistory(command)]).toEqual([fullName, history]);
      }
    });
  },
  { release: "redis-7.2" },
);

function testFacts(redis: () => RedisServer, commands: readonly Command[]): void {
  for (const [fullName, command] of everyCommand(commands)) {
    // Redis has none of those that nodes send each other.
    if (command.scope !== "data" || command.group === "raft") continue;
    test(`of ${fullName} are those of the real server`, async () => {
      const theirs = await factsOfRedis(redis().socketPath, fullName);
      // A TTL of a field takes memory, and the flag decides the results of released log entries (docs/reference/differences.md).
      if (/^hp?expire(at)?$/.test(fullName)) theirs.flags.unshift("denyoom");
      expect(ownFacts(command)).toEqual(theirs);
    });
  }
}

function testKeys(redis: () => RedisServer, commands: readonly Command[]): void {
  test(`lead to the keys that COMMAND GETKEYS finds (SEED=${seed})`, async () => {
    const generator = new CommandGenerator(commands, seed);
    const table = new CommandTable(allCommands);
    const calls = Array.from({ length: callCount }, () => generator.next().args);
    const server = await SocketTarget.connect("redis-server", { path: redis().socketPath });
    const replies = await server.exchange(calls.map((args) => ["COMMAND", "GETKEYS", ...args]));
    await server.close();
    const different = calls.flatMap((args, at) => {
      const found = table.lookup(args);
      const ours =
        found.kind === "error" ? [] : keysOf(found.command, args).map((position) => args[position]);
      const theirs = texts(replies[at]);
      if (
        found.kind === "command" &&
        (hasOddCount(found.command, args) || storesTwice(args) || countsStreams(args) || lacksGroup(args))
      )
        return [];
      return Bun.deepEquals(ours, theirs) ? [] : [{ args, ours, theirs }];
    });
    expect(different.slice(0, 5)).toEqual([]);
  });
}

/** Whether the count of keys is one that the command refuses and COMMAND GETKEYS, which reads it with C's atoi, does not. */
function hasOddCount({ keySpecs }: CommandFacts, args: readonly string[]): boolean {
  return keySpecs.some(
    ({ beginSearch, findKeys }) =>
      beginSearch.kind === "index" &&
      findKeys.kind === "keynum" &&
      !/^[1-9][0-9]?$/.test(args[beginSearch.index + findKeys.keyNumberIndex] ?? ""),
  );
}

/** `XREAD COUNT streams …` is refused; Redis' search for the word finds keys behind it all the same. */
function countsStreams(args: readonly string[]): boolean {
  return args.some((arg, at) => /^streams$/i.test(arg) && /^(block|count)$/i.test(args[at - 1] ?? ""));
}

/** `XREADGROUP` that begins with none of its options is refused; Redis' search gives up there, and finds no keys. */
function lacksGroup([name = "", first = ""]: readonly string[]): boolean {
  return /^xreadgroup$/i.test(name) && !/^(group|block|count|noack|streams)$/i.test(first);
}

/** Redis names the key behind the first STORE of GEORADIUS, and stores behind the last: so a user may write where he must not. */
function storesTwice([name = "", ...others]: readonly string[]): boolean {
  return /^georadius/i.test(name) && others.filter((word) => /^store(?:dist)?$/i.test(word)).length > 1;
}

/** Containers and what they hold, by full name. */
function everyCommand(commands: readonly Command[]): [string, Command][] {
  return commands.flatMap((command): [string, Command][] => {
    const inner = command.scope === "container" ? command.subcommands : [];
    return [
      [command.name, command],
      ...inner.map((subcommand): [string, Command] => [`${command.name}|${subcommand.name}`, subcommand]),
    ];
  });
}

function ownHistory({ deprecated, history, internal }: CommandFacts): PlainHistory {
  return {
    docFlags: [...(deprecated === undefined ? [] : ["deprecated"]), ...(internal ? ["syscmd"] : [])],
    deprecatedSince: deprecated?.since ?? null,
    hasReplacement: (deprecated?.replacedBy ?? "") !== "",
    changedIn: (history ?? []).map(([since]) => since),
  };
}

function ownFacts(command: CommandFacts & Command): PlainFacts {
  return {
    arity: command.arity,
    flags: [...command.flags].sort(),
    categories: categoriesOf(command).map((category) => `@${category}`),
    tips: [...(command.tips ?? [])].sort(),
    keySpecs: command.keySpecs.map(plainKeySpec),
    since: command.since,
    group: command.group,
    arguments: command.arguments.map(plainArgument),
  };
}

function plainKeySpec(spec: KeySpec): unknown {
  const begin = spec.beginSearch;
  const find = spec.findKeys;
  return {
    flags: [...spec.flags].sort(),
    begin:
      begin.kind === "keyword"
        ? { kind: "keyword", keyword: begin.keyword, startfrom: begin.startFrom }
        : { ...begin },
    find: plainFind(find),
  };
}

function plainFind(find: KeySpec["findKeys"]): unknown {
  if (find.kind === "range") {
    return { kind: "range", lastkey: find.lastKey, keystep: find.step, limit: find.limit };
  }
  if (find.kind === "unknown") return { kind: "unknown" };
  return { kind: "keynum", keynumidx: find.keyNumberIndex, firstkey: find.firstKey, keystep: find.step };
}

function plainArgument(spec: ArgumentSpec): PlainArgument {
  const flags: string[] = [];
  if (spec.optional === true) flags.push("optional");
  if (spec.multiple === true) flags.push("multiple");
  if (spec.multipleToken === true) flags.push("multiple_token");
  return {
    name: spec.name,
    type: spec.type,
    ...(spec.token === undefined ? {} : { token: spec.token }),
    ...sinceOf(spec.since),
    flags,
    arguments: (spec.arguments ?? []).map(plainArgument),
  };
}

/** The real servers leave it out for many options that came after Redis 7.2, where vlot always has it. */
function sinceOf(since: string | undefined): { since?: string } {
  return since === undefined || isAfter72(since) ? {} : { since };
}

async function factsOfRedis(path: string, fullName: string): Promise<PlainFacts> {
  const server = await SocketTarget.connect("redis-server", { path });
  const [infos, allDocs] = await server.exchange([
    ["COMMAND", "INFO", fullName],
    ["COMMAND", "DOCS", fullName],
  ]);
  await server.close();
  const [, arity, flags, , , , categories, tips, keySpecs] = elements(elements(infos)[0]);
  const docs = record(elements(allDocs)[1]);
  return {
    arity: Number(integerOf(arity ?? "")),
    flags: texts(flags).sort(),
    categories: texts(categories),
    tips: texts(tips).sort(),
    keySpecs: elements(keySpecs).map(keySpecOfRedis),
    since: text(docs["since"]),
    group: text(docs["group"]),
    arguments: elements(docs["arguments"]).map(argumentOfRedis),
  };
}

/** By full name, of those commands that redis-server has. */
async function historiesOfRedis(path: string, names: readonly string[]): Promise<Map<string, PlainHistory>> {
  const server = await SocketTarget.connect("redis-server", { path });
  const [allDocs] = await server.exchange([["COMMAND", "DOCS", ...names]]);
  await server.close();
  const histories = Object.entries(record(allDocs)).map(([name, reply]): [string, PlainHistory] => {
    const docs = record(reply);
    const deprecatedSince = docs["deprecated_since"];
    return [
      name,
      {
        docFlags: texts(docs["doc_flags"]),
        deprecatedSince: deprecatedSince === undefined ? null : text(deprecatedSince),
        hasReplacement: text(docs["replaced_by"]) !== "",
        changedIn: elements(docs["history"]).map((change) => text(elements(change)[0])),
      },
    ];
  });
  return new Map(histories);
}

function keySpecOfRedis(reply: string): unknown {
  const spec = record(reply);
  return {
    flags: texts(spec["flags"]).sort(),
    begin: searchOfRedis(spec["begin_search"]),
    find: searchOfRedis(spec["find_keys"]),
  };
}

function searchOfRedis(reply: string | undefined): unknown {
  const search = record(reply);
  const details = Object.entries(record(search["spec"])).map(([name, value]) => {
    const number = integerOf(value);
    return [name, number === null ? text(value) : Number(number)];
  });
  return { kind: text(search["type"]), ...Object.fromEntries(details) };
}

function argumentOfRedis(reply: string): PlainArgument {
  const spec = record(reply);
  return {
    name: text(spec["name"]),
    type: text(spec["type"]),
    ...(spec["token"] === undefined ? {} : { token: text(spec["token"]) }),
    ...sinceOf(spec["since"] === undefined ? undefined : text(spec["since"])),
    flags: texts(spec["flags"]),
    arguments: elements(spec["arguments"]).map(argumentOfRedis),
  };
}

function elements(reply: string | undefined): readonly string[] {
  return elementsOf(reply ?? "") ?? [];
}

function texts(reply: string | undefined): string[] {
  return elements(reply).map(text);
}

/** The text of a bulk or simple string. */
function text(reply: string | undefined): string {
  return bulkOf(reply ?? "") ?? (reply ?? "").slice(1, -2);
}

/** Names and values in turn, as RESP2 gives a map. */
function record(reply: string | undefined): Record<string, string> {
  const found: Record<string, string> = {};
  const parts = elements(reply);
  for (let at = 0; at + 1 < parts.length; at += 2) found[text(parts[at])] = parts[at + 1] ?? "";
  return found;
}
