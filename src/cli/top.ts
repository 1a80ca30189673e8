// `vlot top`: a cluster on one screen of a terminal, renewed every second: who leads, what each node and gateway does, what is wrong,
// and which commands, keys and clients cause the load.

import type { Environment } from "../base/environment.ts";
import { systemClock } from "../platform/system-clock.ts";
import { ActivityPoller, type ActivityView, answerMsMax } from "../health/activity-poller.ts";
import { gatewayViews } from "../health/gateway-view.ts";
import { roleText } from "../health/member-roles.ts";
import type { NodeView } from "../health/node-view.ts";
import { bytesText, durationText } from "../health/phrases.ts";
import type { WholeView } from "../health/shards-poller.ts";
import { askNodeWithin } from "./ask-node.ts";
import { numberFlag, secondsFlag } from "./flags.ts";
import { pause } from "./retries.ts";
import { reachedCluster } from "./polled-cluster.ts";
import { shardLines } from "./status.ts";
import { cellOf, printable, tableOf } from "./terminal.ts";
import { activityLines } from "./top-activity.ts";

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
    "Shows the status and load of all nodes and gateways, the slowest commands, and the busiest keys and clients,\nat each --interval, until Ctrl-C or --count updates.";
  const watched = await reachedCluster({ name: "top", flags: own, about, readsSettings: false }, args, env);
  if (watched === null) return 0;
  const { watch, flags, login } = watched;
  const sampler = new ActivityPoller({
    clock: systemClock,
    ask: (address, command) => askNodeWithin(answerMsMax, address, login, command),
  });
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
  let view = await watch.poll();
  for (let pictures = 1; ; pictures++) {
    const nextMs = systemClock.monotonicMs() + seconds * 1000;
    const activity = await sampler.poll(view.cluster.nodes);
    view = await watch.poll();
    const height = isTerminal ? process.stdout.rows - 1 : Infinity;
    const lines = screenOf(view, new Date(systemClock.wallMs()), activity, height).map(printable);
    if (isTerminal) process.stdout.write(toTop + onTerminal(lines, process.stdout) + clearBelow);
    else console.log(`${lines.join("\n")}\n`);
    if (pictures >= count) break;
    await pause(Math.max(0, nextMs - systemClock.monotonicMs()));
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

/** The most rows of each table below that of the nodes. */
const rowCounts = [10, 8, 6, 5, 4, 3, 2, 1];

/** The lines of one screen. The lower tables are shortened until it has at most `height`. */
export function screenOf(
  view: WholeView,
  now: Date,
  activity: ActivityView | null = null,
  height = Infinity,
): string[] {
  const { nodes, findings } = view.cluster;
  const isSeveral = view.shards.length > 1;
  const leaders = view.shards.flatMap((shard) => shard.nodes.find(({ role }) => role === "leader") ?? []);
  const gateways = gatewayViews(nodes);
  const rate = [...nodes, ...gateways.flatMap(({ load }) => load ?? [])].reduce(
    (sum, { commandsPerSecond }) => sum + (commandsPerSecond ?? 0),
    0,
  );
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
  const upper = [
    ...[head, ""],
    ...(isSeveral ? [...shardLines(view), ""] : []),
    ...tableOf([columns.map(([title]) => title), ...nodes.map(rowOf)]),
    ...(worst.length === 0 ? [] : ["", ...worst]),
  ];
  const lowers = rowCounts.map((rowsMax) =>
    activityLines(gateways, activity, { nowMs: now.getTime(), rowsMax }),
  );
  return [...upper, ...(lowers.find(({ length }) => upper.length + length <= height) ?? lowers.at(-1)!)];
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
