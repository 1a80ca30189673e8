// LATENCY: when something held up this node, and how long each command takes.

import { errorFor } from "../../resp/errors.ts";
import { type Command, containerCommand, localCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { latencyFindings } from "./latency-findings.ts";
import { latencyGraph } from "./latency-graph.ts";

const facts = {
  group: "server",
  since: "2.8.13",
  flags: ["admin", "noscript", "loading", "stale"],
} as const;

const tips = ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"];

const doctor = localCommand({
  ...facts,
  name: "latency|doctor",
  summary: "Explains in text which events have delayed this node, and what usually helps.",
  tips,
  run({ reply, server, config }) {
    const thresholdMs = config.get("latency-monitor-threshold");
    const loggedMicros = config.get("slowlog-log-slower-than");
    const findings = latencyFindings(server.latency.events, { thresholdMs, loggedMicros });
    reply.verbatim("txt", `${findings.join("\n")}\n`);
  },
});

const graph = localCommand({
  ...facts,
  name: "latency|graph",
  summary: "Draws the samples of an event as a text chart.",
  syntax: "event",
  tips,
  run({ reply, server }, args) {
    const name = args[2] as string;
    const event = server.latency.find(name);
    if (event === undefined) return reply.error(errorFor.noLatencySamples(name));
    reply.verbatim("txt", latencyGraph(event, Math.floor(server.wallMs() / 1000)));
  },
});

const history = localCommand({
  ...facts,
  name: "latency|history",
  summary: "Returns the timestamp and latency in milliseconds of each sample of an event.",
  syntax: "event",
  tips,
  run({ reply, server }, args) {
    const samples = server.latency.find(args[2] as string)?.samples ?? [];
    reply.array(samples.length);
    for (const { atSeconds, ms } of samples) {
      reply.array(2);
      reply.integer(atSeconds);
      reply.integer(ms);
    }
  },
});

const latest = localCommand({
  ...facts,
  name: "latency|latest",
  summary: "Returns the latest sample and the maximum latency of each event.",
  tips,
  run({ reply, server }) {
    const { events } = server.latency;
    reply.array(events.length);
    for (const { name, samples, maxMs } of events) {
      const last = samples.at(-1);
      reply.array(4);
      reply.bulk(name);
      reply.integer(last?.atSeconds ?? 0);
      reply.integer(last?.ms ?? 0);
      reply.integer(maxMs);
    }
  },
});

const reset = localCommand({
  ...facts,
  name: "latency|reset",
  summary: "Resets the latency samples of events and returns the number of events reset.",
  syntax: "[event...]",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run({ reply, server }, args) {
    reply.integer(server.latency.reset(args.slice(2)));
  },
});

const histogram = localCommand({
  ...facts,
  name: "latency|histogram",
  summary: "Returns the cumulative latency distribution of commands, in microseconds.",
  since: "7.0.0",
  complexity: "O(N) with N commands that were called",
  syntax: "[command...]",
  tips,
  run({ reply, server }, args) {
    const all = server.commandDurations();
    const chosen =
      args.length === 2
        ? all
        : args.slice(2).flatMap((word) => all.filter(({ name }) => isMeant(word, name)));
    reply.map(chosen.length);
    for (const { name, calls, cumulative } of chosen) {
      reply.bulk(name);
      reply.map(2);
      reply.bulk("calls");
      reply.integer(calls);
      reply.bulk("histogram_usec");
      reply.map(cumulative.length);
      for (const [micros, count] of cumulative) {
        reply.integer(micros);
        reply.integer(count);
      }
    }
  },
});

/** `config` means all its subcommands, `config|get` that one. */
function isMeant(word: string, name: string): boolean {
  const lower = word.toLowerCase();
  return name === lower || name.startsWith(`${lower}|`);
}

const help = helpSubcommand({ container: "latency", group: "server", since: "2.8.13" });

export const latencyCommands: readonly Command[] = [
  containerCommand({
    name: "latency",
    onGateway: "local",
    summary: "Reports what has delayed this node, and how long commands take.",
    since: "2.8.13",
    group: "server",
    subcommands: [doctor, graph, history, latest, reset, histogram, help],
  }),
];
