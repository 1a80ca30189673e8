// Generates the tables of docs/reference/commands.md from the command table and from what the other pages say about single commands.

import { allCommands } from "../../src/commands/all-commands.ts";
import { syntaxOf } from "../../src/commands/syntax.ts";
import { type Command, type CommandGroup, isBetweenNodes } from "../../src/engine/command.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { type CommandNote, differencesIn, notesUnder } from "./command-notes.ts";
import type { Page } from "./pages.ts";

/** A command or subcommand that a client can send. */
export interface ListedCommand {
  /** `GET`, `CLIENT KILL`. */
  readonly title: string;
  readonly command: Command;
}

const sketchText =
  "See also [limits](limits.md#probabilistic-types) and the [differences from RedisBloom](probabilistic.md#compatibility).";
const searchText =
  "[Search](search.md) and [text search](text-search.md) describe the options. Each has its differences from Redis: [search](search.md#differences-from-redis), [text search](text-search.md#differences-from-redis).";

/** In the order of the page: each group's heading, and what applies to all its commands. */
const sections: Readonly<Record<CommandGroup, readonly [heading: string, text?: string]>> = {
  generic: ["Keys"],
  string: ["Strings"],
  hash: ["Hashes"],
  list: ["Lists"],
  set: ["Sets"],
  "sorted-set": ["Sorted sets"],
  stream: ["Streams", "See also the [differences of streams](differences.md#streams)."],
  bitmap: ["Bitmaps"],
  hyperloglog: ["HyperLogLogs"],
  geo: ["Geospatial"],
  json: [
    "JSON",
    "See also [paths](json.md#paths), [limits](limits.md#json) and [compatibility](json.md#compatibility).",
  ],
  bf: ["Bloom filters", sketchText],
  cf: ["Cuckoo filters", sketchText],
  cms: ["Count-min sketches", sketchText],
  topk: ["Top-K sketches", sketchText],
  tdigest: ["t-digests", sketchText],
  timeseries: [
    "Time series",
    "See also [limits](limits.md#time-series) and the [differences from RedisTimeSeries](time-series.md#compatibility).",
  ],
  search: ["Search", searchText],
  suggestion: [
    "Suggestions",
    "[Suggestions](search.md#suggestions) has the limits and the differences from Redis.",
  ],
  pubsub: [
    "Publish and subscribe",
    "See also [what is guaranteed for messages](guarantees.md#messages-and-caches).",
  ],
  transactions: ["Transactions"],
  scripting: ["Scripts and functions"],
  connection: ["Connections"],
  server: [
    "Server",
    "[Change feeds](change-feeds.md#commands) has the replies and permissions of `CHANGEFEED`.",
  ],
  cluster: [
    "Cluster",
    "See also [sharding](sharding.md#cluster-commands), [pins](cross-shard.md#pins), and [`cluster-enabled no`](clients.md#standalone-mode).",
  ],
  sentinel: [
    "Sentinel",
    "Every node [answers as a Sentinel](clients.md#sentinel-clients), except in `standalone` mode.",
  ],
  raft: ["Raft", "[Raft commands](raft-commands.md) has their replies and permissions."],
};

/** Commands that are not logged themselves, but for which a node may log entries of its own. No declared fact tells that. */
export const indirectlyLogged: readonly string[] = [
  ...[
    "EXEC",
    "XREAD",
    "MIGRATE",
    "CONFIG SET",
    "FT.CONFIG SET",
    "CLIENT PAUSE",
    "CLIENT UNPAUSE",
    "PSYNC",
    "SYNC",
  ],
  ...[
    "CLUSTER ADDSLOTS",
    "CLUSTER ADDSLOTSRANGE",
    "CLUSTER CANCELSLOTMIGRATIONS",
    "CLUSTER FORGET",
    "CLUSTER MEET",
  ],
  ...["CLUSTER MIGRATESLOTS", "CLUSTER MIGRATION", "CLUSTER REPLICATE", "CLUSTER RESET", "CLUSTER SETSLOT"],
  ...["RAFT.CLUSTER", "RAFT.CONFIG", "RAFT.HALT", "RAFT.NODE", "RAFT.SHARDGROUP", "RAFT.SKIP"],
];

const table = new CommandTable(allCommands);

/** Sorted by title. */
export const listedCommands: readonly ListedCommand[] = allCommands
  .filter((command) => !isBetweenNodes(command))
  .flatMap((command): ListedCommand[] => {
    const own = { title: command.name.toUpperCase(), command };
    if (command.scope !== "container") return [own];
    const subcommands = command.subcommands.map((subcommand) => ({
      title: `${own.title} ${subcommand.name.toUpperCase()}`,
      command: subcommand,
    }));
    return command.runAlone === undefined ? subcommands : subcommands.concat(own);
  })
  .sort((left, right) => (left.title < right.title ? -1 : 1));

/** A section with a table for each group, in Markdown. */
export function commandTables(pages: readonly Page[]): string {
  const differences = differencesIn(pages);
  const onShards = notesUnder("| command | on several shards |", pages).flatMap(({ titles }) => titles);
  const parts = Object.entries(sections).map(([group, [heading, text]]) => {
    const rows = listedCommands
      .filter(({ command }) => command.group === group)
      .map((listed) => rowOf(listed, differences, onShards));
    const head = ["| command | description | logged | level |", "| --- | --- | --- | --- |"];
    return [`## ${heading}`, "", ...(text === undefined ? [] : [text, ""]), ...head, ...rows, ""].join("\n");
  });
  const links = Object.values(sections).map(
    ([heading]) => `[${heading}](#${heading.toLowerCase().replaceAll(" ", "-")})`,
  );
  return [`${links.join(" · ")}\n`, ...parts].join("\n");
}

function rowOf(
  listed: ListedCommand,
  differences: readonly CommandNote[],
  onShards: readonly string[],
): string {
  const { title, command } = listed;
  const [parent = ""] = title.split(" ");
  const description = [command.summary.replace(/[|<*]/g, "\\$&")];
  const links = new Set(differences.filter(({ titles }) => titles.includes(title)).map(({ link }) => link));
  const marks = Array.from(links, (link, at) => `[${at === 0 ? "**Differs**" : "also here"}](${link})`);
  if (marks.length > 0) description.push(`${marks.join(", ")}.`);
  if (onShards.includes(title) || (onShards.includes(parent) && !title.endsWith(" HELP")))
    description.push("[On several shards](cross-shard.md#commands-without-keys).");
  const syntax = syntaxOf(title, command.arguments).replaceAll("|", "\\|");
  const level = command.level ?? table.find(parent)?.level ?? "";
  return `| \`${syntax}\` | ${description.join(" ")} | ${loggingOf(listed)} | ${level} |`;
}

function loggingOf({ title, command }: ListedCommand): string {
  // The table asserts that exactly the logged commands declare effects.
  if (command.scope === "data" && command.effects !== undefined) return "yes";
  const reportsSubscribers = command.scope === "local" && command.changesSubscriptions === true;
  return reportsSubscribers || indirectlyLogged.includes(title) ? "indirectly" : "no";
}

/** The names of the commands that only nodes send, for docs/reference/raft-commands.md. */
export function internalCommandList(): string {
  const names = allCommands.filter(isBetweenNodes).map(({ name }) => `\`${name.toUpperCase()}\``);
  return `${names.sort().join(", ")}\n`;
}
