// `vlot top`: a cluster on one screen of a terminal, renewed every second: who leads, what each node does, and what is wrong.

import type { Environment } from "../base/environment.ts";
import { systemClock } from "../platform/system-clock.ts";
import { roleText } from "../health/member-roles.ts";
import type { NodeView } from "../health/node-view.ts";
import { bytesText, durationText } from "../health/phrases.ts";
import type { WholeView } from "../health/shards-poller.ts";
import { numberFlag, secondsFlag } from "./flags.ts";
import { pause } from "./retries.ts";
import { reachedCluster } from "./polled-cluster.ts";
import { shardLines } from "./status.ts";
import { cellOf, printable, tableOf } from "./terminal.ts";

/** Moves the cursor to the top left. Overwriting the screen without clearing it first avoids flicker. */
const toTop = "\u001b[H";
const clearLine = "\u001b[K";
const clearBelow = "\u001b[J";
const hideCursor = "\u001b[?25l";
const showCursor = "\u001b[?25h";

/** Updates the screen until Ctrl-C, or --count times. Without a terminal it prints one screen after the other. */
export async function top(args: readonly string[], env: Environment): Promise<number> {
  const own = { interval: "--interval 1s", count: "--count n" };
  const about =
    "Shows the status and load of all nodes, at each --interval, until Ctrl-C or --count updates.";
  const watched = await reachedCluster({ name: "top", flags: own, about, readsSettings: false }, args, env);
  if (watched === null) return 0;
  const { watch, flags } = watched;
  const seconds = secondsFlag("interval", flags.get("interval") ?? "1", 1, 3600);
  const count = flags.has("count") ? numberFlag("count", flags.get("count") ?? "", 1, 999_999_999) : Infinity;
  const isTerminal = process.stdout.isTTY;
  const leave = (): never => {
    if (isTerminal) process.stdout.write(`${showCursor}\n`);
    process.exit(0);
  };
  process.on("SIGINT", leave);
  process.on("SIGTERM", leave);
  if (isTerminal) process.stdout.write(`${hideCursor}${toTop}${clearBelow}`);
  for (let pictures = 1; ; pictures++) {
    const lines = screenOf(await watch.poll(), new Date(systemClock.wallMs())).map(printable);
    if (isTerminal) process.stdout.write(toTop + onTerminal(lines, process.stdout) + clearBelow);
    else console.log(lines.join("\n"));
    if (pictures >= count) break;
    await pause(seconds * 1000);
  }
  if (isTerminal) process.stdout.write(showCursor);
  return 0;
}

/** The lines that fit on the terminal. Long lines are truncated, not wrapped. */
function onTerminal(lines: readonly string[], { columns, rows }: { columns: number; rows: number }): string {
  return lines
    .slice(0, Math.max(1, rows - 1))
    .map((line) => `${line.slice(0, columns)}${clearLine}\n`)
    .join("");
}

/** The lines of one screen. */
export function screenOf(view: WholeView, now: Date): string[] {
  const { nodes, findings } = view.cluster;
  const isSeveral = view.shards.length > 1;
  const leaders = view.shards.flatMap((shard) => shard.nodes.find(({ role }) => role === "leader") ?? []);
  const rate = nodes.reduce((sum, { commandsPerSecond }) => sum + (commandsPerSecond ?? 0), 0);
  const answering = nodes.filter(({ problem }) => problem === null).length;
  const leads = isSeveral
    ? `${leaders.length} of ${view.shards.length} shards have a leader`
    : leaders[0] === undefined
      ? "NO LEADER"
      : `term ${leaders[0].term}`;
  const keys = leaders.length === 0 ? "-" : leaders.reduce((sum, leader) => sum + leader.keys, 0);
  const head =
    `vlot  ${now.toTimeString().slice(0, 8)}  ${answering} of ${nodes.length} nodes answer  ` +
    `${leads}  ${Math.round(rate)} commands/s  ${keys} keys`;
  const worst = findings.map(({ severity, text }) => `${severity.toUpperCase()}  ${text}`);
  return [
    ...[head, ""],
    ...(isSeveral ? [...shardLines(view), ""] : []),
    ...tableOf([columns.map(([title]) => title), ...nodes.map(rowOf)]),
    ...["", ...worst],
  ];
}

type Column = readonly [title: string, of: (node: NodeView) => string];

const columns: readonly Column[] = [
  ["NODE", ({ address }) => address],
  ["ROLE", roleText],
  ["COMMANDS/S", ({ commandsPerSecond }) => cellOf(commandsPerSecond, (value) => String(Math.round(value)))],
  ["CLIENTS", ({ clients }) => cellOf(clients)],
  ["LAG", ({ lag }) => cellOf(lag)],
  ["SYNC", ({ syncMs }) => cellOf(syncMs, (value) => `${value.toFixed(1)} ms`)],
  ["MEMORY", ({ memoryBytes }) => cellOf(memoryBytes, bytesText)],
  ["DISK FREE", ({ diskFreeBytes }) => cellOf(diskFreeBytes, bytesText)],
  ["UP", ({ uptimeSeconds }) => cellOf(uptimeSeconds, durationText)],
  ["", ({ problem }) => problem ?? ""],
];

function rowOf(node: NodeView): string[] {
  return columns.map(([, of]) => of(node));
}
