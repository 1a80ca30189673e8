// The last hour of a shard's work, from what each of its nodes has recorded (`INFO workload_history`).

import { type InfoFields, partsOf } from "./info-fields.ts";

/** What a shard did at one time. Figures are null where no node knows them. */
export interface Moment {
  readonly atMs: number;
  /** Of all nodes together. */
  readonly commandsPerSecond: number | null;
  /** On the leader, on average. */
  readonly commandMs: number | null;
  readonly syncMs: number | null;
}

/** Oldest first. `histories` are the sections of the nodes that have answered. */
export function momentsIn(histories: readonly InfoFields[]): readonly Moment[] {
  const byTime = Map.groupBy(histories.flatMap(momentsOfNode), ({ atMs }) => atMs);
  return [...byTime]
    .sort(([a], [b]) => a - b)
    .map(([atMs, moments]) => ({
      atMs,
      commandsPerSecond: moments.reduce((sum, { commandsPerSecond }) => sum + (commandsPerSecond ?? 0), 0),
      commandMs: moments.find(({ commandMs }) => commandMs !== null)?.commandMs ?? null,
      syncMs: moments.find(({ syncMs }) => syncMs !== null)?.syncMs ?? null,
    }));
}

function momentsOfNode(history: InfoFields): Moment[] {
  const samples = [...history].map(([name, text]) => ({
    seconds: Number(name.slice("at_".length)),
    parts: partsOf(text),
  }));
  return samples.slice(1).flatMap(({ seconds, parts }, at) => {
    const before = samples[at]!;
    const growth = (name: string): number => Number(parts.get(name)) - Number(before.parts.get(name));
    // The counters were reset, or the clock was set back.
    if (!(growth("calls") >= 0 && seconds > before.seconds)) return [];
    const average = (micros: string, count: string): number | null =>
      parts.get("leader") === "1" && growth(count) > 0
        ? Math.max(0, growth(micros)) / growth(count) / 1000
        : null;
    return {
      atMs: seconds * 1000,
      commandsPerSecond: growth("calls") / (seconds - before.seconds),
      commandMs: average("usec", "calls"),
      syncMs: average("fsync_usec", "fsyncs"),
    };
  });
}
