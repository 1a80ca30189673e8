// The drawing of LATENCY GRAPH: a column for each sample, four characters high, and under it how long ago that was.
//
//     command - high 500 ms, low 6 ms (all time high 500 ms)
//     ---- ...
//         #       o$          a character is a third of a row: `_`, `o`, `#`; below the top it is `|`
//        o|   o   |$
//     ...
//     1111198764321$          to be read downwards: 14s, 13s, 12s, ...
//     43210ssssssss$

import type { LatencyEvent } from "../../engine/ports/diagnosis-ports.ts";

const columns = 80;
const rows = 4;
const thirds = "_o#";
const steps = rows * thirds.length;

/** The whole text; `nowSeconds` since 1970. */
export function latencyGraph({ name, samples, maxMs }: LatencyEvent, nowSeconds: number): string {
  const durations = samples.map(({ ms }) => ms);
  const [low, high] = [Math.min(...durations), Math.max(...durations)];
  const labels = samples.map(({ atSeconds }) => ageLabel(nowSeconds - atSeconds));
  let text = `${name} - high ${high} ms, low ${low} ms (all time high ${maxMs} ms)\n${"-".repeat(columns)}\n`;
  for (let from = 0; from < samples.length; from += columns) {
    text += drawing(durations.slice(from, from + columns), low, high);
    text += `${" ".repeat(Math.min(columns, samples.length - from))}\n`;
    text += downwards(labels.slice(from, from + columns));
  }
  return text;
}

function drawing(durations: readonly number[], low: number, high: number): string {
  const range = Math.max(1, high - low);
  let text = "";
  for (let row = rows - 1; row >= 0; row--) {
    for (const ms of durations) {
      const step = Math.min(steps - 1, Math.floor(((ms - low) * steps) / range));
      const third = step - row * thirds.length;
      text += third >= thirds.length ? "|" : (thirds[third] ?? " ");
    }
    text += "\n";
  }
  return text;
}

/** Each label in a column of its own. */
function downwards(labels: readonly string[]): string {
  const height = Math.max(...labels.map(({ length }) => length));
  let text = "";
  for (let row = 0; row < height; row++) text += `${labels.map((label) => label[row] ?? " ").join("")}\n`;
  return text;
}

function ageLabel(seconds: number): string {
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}
