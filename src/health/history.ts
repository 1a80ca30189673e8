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

/** What the clients of all gateways did at one time. */
export interface GatewayMoment {
  readonly atMs: number;
  readonly commandsPerSecond: number;
  readonly errorsPerSecond: number;
  /** On average; null without commands. */
  readonly latencyMs: number | null;
}

/** Oldest first. `histories` are the sections of the nodes of all shards. */
export function gatewayMomentsIn(histories: readonly InfoFields[]): readonly GatewayMoment[] {
  const steps = histories.flatMap(stepsIn).filter(({ growth }) => growth("gateway_calls") >= 0);
  return [...Map.groupBy(steps, ({ seconds }) => seconds)]
    .sort(([a], [b]) => a - b)
    .map(([seconds, same]) => {
      const rate = (name: string): number =>
        same.reduce((sum, { growth, lengthSeconds }) => sum + Math.max(0, growth(name)) / lengthSeconds, 0);
      return {
        atMs: seconds * 1000,
        commandsPerSecond: rate("gateway_calls"),
        errorsPerSecond: rate("gateway_errors"),
        latencyMs:
          rate("gateway_replies") === 0 ? null : rate("gateway_usec") / rate("gateway_replies") / 1000,
      };
    });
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
  return stepsIn(history).map(({ growth, isLeader, lengthSeconds, seconds }) => {
    const average = (micros: string, count: string): number | null =>
      isLeader && growth(count) > 0 ? Math.max(0, growth(micros)) / growth(count) / 1000 : null;
    return {
      atMs: seconds * 1000,
      commandsPerSecond: growth("calls") / lengthSeconds,
      commandMs: average("usec", "calls"),
      syncMs: average("fsync_usec", "fsyncs"),
    };
  });
}

/** The time between two samples of a node. */
interface Step {
  /** Its end, since 1970. */
  readonly seconds: number;
  readonly lengthSeconds: number;
  readonly isLeader: boolean;
  /** Of a counter; NaN if the node lacks it. */
  readonly growth: (name: string) => number;
}

function stepsIn(history: InfoFields): Step[] {
  const samples = [...history].map(([name, text]) => ({
    seconds: Number(name.slice("at_".length)),
    parts: partsOf(text),
  }));
  return samples.slice(1).flatMap(({ seconds, parts }, at) => {
    const before = samples[at]!;
    const growth = (name: string): number => Number(parts.get(name)) - Number(before.parts.get(name));
    // The counters were reset, or the clock was set back.
    if (!(growth("calls") >= 0 && seconds > before.seconds)) return [];
    return {
      seconds,
      lengthSeconds: seconds - before.seconds,
      isLeader: parts.get("leader") === "1",
      growth,
    };
  });
}
