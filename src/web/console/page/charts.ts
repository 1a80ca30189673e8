// What a shard and the gateways have done in the last hour, as three charts each: first what the nodes have recorded,
// then each poll of the page.

import type { GatewayMoment, Moment } from "../../../health/history.ts";
import type { ConsoleView, History } from "../console-view.ts";
import { h, type Piece } from "./dom.ts";
import { countText, msText } from "./words.ts";

/** The time axis has the first of these lengths that holds all moments. */
const spansInMinutes = [2, 10, 30, 60];
const spanMsMax = 60 * 60_000;
const width = 240;
const height = 48;
/** Two points that are further apart are not joined by a line, because nothing is known about the time between them. */
export const gapMs = 25_000;

/** Of all nodes together; the disk is that of the leader, which every write waits for. */
function momentOf({ atMs, nodes }: ConsoleView): Moment {
  const leader = nodes.find(({ role }) => role === "leader");
  const rates = nodes.flatMap(({ commandsPerSecond }) => commandsPerSecond ?? []);
  return {
    atMs,
    commandsPerSecond: rates.length === 0 ? null : rates.reduce((sum, rate) => sum + rate, 0),
    commandMs: leader?.commandMs ?? null,
    syncMs: leader?.syncMs ?? null,
  };
}

/** The mean latency is weighted by the gateways' commands. */
function gatewayMomentOf({ atMs, gateways }: ConsoleView): GatewayMoment {
  const loads = gateways.flatMap(({ load }) => load ?? []);
  const sum = (of: (load: (typeof loads)[number]) => number): number =>
    loads.reduce((total, load) => total + of(load), 0);
  const weightOf = (load: (typeof loads)[number]): number =>
    load.latencyMs === null ? 0 : Math.max(load.commandsPerSecond, load.errorsPerSecond, 0.1);
  return {
    atMs,
    commandsPerSecond: sum((load) => load.commandsPerSecond),
    errorsPerSecond: sum((load) => load.errorsPerSecond),
    latencyMs:
      sum(weightOf) === 0 ? null : sum((load) => weightOf(load) * (load.latencyMs ?? 0)) / sum(weightOf),
  };
}

/** Adds a poll, and drops the moments that are too old to be shown. */
export function withPoll({ gatewayMoments, moments }: History, view: ConsoleView): History {
  const isRecent = ({ atMs }: Timed): boolean => atMs > view.atMs - spanMsMax && atMs <= view.atMs;
  return {
    moments: [...moments, momentOf(view)].filter(isRecent),
    gatewayMoments: [...gatewayMoments, gatewayMomentOf(view)].filter(isRecent),
  };
}

type Timed = Pick<Moment, "atMs">;

type Chart<Point> = readonly [
  title: string,
  note: string,
  of: (moment: Point) => number | null,
  text: (value: number) => string,
];

const nodeCharts: readonly Chart<Moment>[] = [
  [
    "Commands per second",
    "clients of the nodes themselves",
    ({ commandsPerSecond }) => commandsPerSecond,
    countText,
  ],
  ["Command execution time", "on the leader", ({ commandMs }) => commandMs, msText],
  ["Disk sync", "on the leader; each write waits for a sync", ({ syncMs }) => syncMs, msText],
];

const gatewayCharts: readonly Chart<GatewayMoment>[] = [
  ["Gateway commands per second", "all gateways", ({ commandsPerSecond }) => commandsPerSecond, countText],
  ["Gateway errors per second", "all gateways", ({ errorsPerSecond }) => errorsPerSecond, countText],
  ["Gateway latency", "on average, as the clients see it", ({ latencyMs }) => latencyMs, msText],
];

/** The charts of the gateways come first, if any gateway reports its clients or has done so. */
export function chartsView(
  { gatewayMoments, moments }: History,
  { gateways }: Pick<ConsoleView, "gateways">,
): Piece {
  const hasGateways =
    gateways.some(({ load }) => load !== null) ||
    gatewayMoments.some(({ commandsPerSecond }) => commandsPerSecond > 0);
  return h(
    "div",
    null,
    hasGateways && chartRow(gatewayCharts, gatewayMoments),
    chartRow(nodeCharts, moments),
  );
}

/** Three charts, ending at the last of `moments`. */
function chartRow<Point extends Timed>(charts: readonly Chart<Point>[], moments: readonly Point[]): Piece {
  const knownMs = (moments.at(-1)?.atMs ?? 0) - (moments[0]?.atMs ?? 0);
  const minutes = spansInMinutes.find((span) => span * 60_000 >= knownMs) ?? 60;
  return h(
    "div",
    { class: "charts" },
    charts.map(([title, note, of, text]) => {
      const value = moments.at(-1) === undefined ? null : of(moments.at(-1)!);
      const most = Math.max(0, ...moments.map((moment) => of(moment) ?? 0));
      const top = Math.max(roundedUp(most), text === countText && most > 0 ? 1 : 0);
      return h(
        "figure",
        null,
        h("figcaption", null, h("span", null, title), h("small", null, note)),
        h(
          "p",
          null,
          h("strong", null, value === null ? "–" : text(value)),
          h("small", null, most === 0 ? "" : `max ${text(most)}`),
        ),
        h(
          "div",
          { class: "plot" },
          h("div", { class: "values" }, h("small", null, top === 0 ? "" : text(top)), h("small", null, "0")),
          h(
            "svg",
            { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" },
            [2, height / 2, height - 2].map((y) => h("line", { x1: 0, x2: width, y1: y, y2: y })),
            h("path", { d: lineThrough(moments, of, top, minutes * 60_000) }),
          ),
          h(
            "div",
            { class: "times" },
            [`${minutes} min ago`, `${minutes / 2} min`, "now"].map((time) => h("small", null, time)),
          ),
        ),
      );
    }),
  );
}

/** The next of 1, 2, 5, 10, 20 and so on, also below 1. */
function roundedUp(value: number): number {
  if (value === 0) return 0;
  const power = 10 ** Math.floor(Math.log10(value));
  return ([1, 2, 5].find((factor) => factor * power >= value) ?? 10) * power;
}

function lineThrough<Point extends Timed>(
  moments: readonly Point[],
  of: (moment: Point) => number | null,
  most: number,
  spanMs: number,
): string {
  const endMs = moments.at(-1)?.atMs ?? 0;
  let path = "";
  let lastMs = -Infinity;
  for (const moment of moments) {
    const value = of(moment);
    if (value === null) continue;
    const x = width * (1 - (endMs - moment.atMs) / spanMs);
    const y = height - 2 - (most === 0 ? 0 : (value / most) * (height - 4));
    path += `${moment.atMs - lastMs > gapMs ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`;
    lastMs = moment.atMs;
  }
  return path;
}
