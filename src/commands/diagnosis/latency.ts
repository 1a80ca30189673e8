// LATENCY: when something held up this node, and how long each command takes.

import { errorFor } from "../../resp/errors.ts";
import type { Command, LocalCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { latencyFindings } from "./latency-findings.ts";
import { latencyGraph } from "./latency-graph.ts";

const facts = {
  group: "server",
  since: "2.8.13",
  keySpecs: [],
  scope: "local",
  flags: ["admin", "noscript", "loading", "stale"],
  complexity: "O(1)",
} as const;

const tips = ["nondeterministic_output", "request_policy:all_nodes", "response_policy:special"];

const doctor: LocalCommand = {
  ...facts,
  name: "doctor",
  summary: "Explains in text which events have delayed this node, and what usually helps.",
  arity: 2,
  arguments: [],
  tips,
  run({ reply, server, config }) {
    const thresholdMs = config.get("latency-monitor-threshold");
    const loggedMicros = config.get("slowlog-log-slower-than");
    const findings = latencyFindings(server.latency.events, { thresholdMs, loggedMicros });
    reply.verbatim("txt", `${findings.join("\n")}\n`);
  },
};

const graph: LocalCommand = {
  ...facts,
  name: "graph",
  summary: "Draws the samples of an event as a text chart.",
  arity: 3,
  arguments: [{ name: "event", type: "string" }],
  tips,
  run({ reply, server }, args) {
    const name = args[2] as string;
    const event = server.latency.find(name);
    if (event === undefined) return reply.error(errorFor.noLatencySamples(name));
    reply.verbatim("txt", latencyGraph(event, Math.floor(server.wallMs() / 1000)));
  },
};

const history: LocalCommand = {
  ...facts,
  name: "history",
  summary: "Returns the timestamp and latency in milliseconds of each sample of an event.",
  arity: 3,
  arguments: [{ name: "event", type: "string" }],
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
};

const latest: LocalCommand = {
  ...facts,
  name: "latest",
  summary: "Returns the latest sample and the maximum latency of each event.",
  arity: 2,
  arguments: [],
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
};

const reset: LocalCommand = {
  ...facts,
  name: "reset",
  summary: "Resets the latency samples of events and returns the number of events reset.",
  arity: -2,
  arguments: [{ name: "event", type: "string", optional: true, multiple: true }],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run({ reply, server }, args) {
    reply.integer(server.latency.reset(args.slice(2)));
  },
};

const histogram: LocalCommand = {
  ...facts,
  name: "histogram",
  summary: "Returns the cumulative latency distribution of commands, in microseconds.",
  since: "7.0.0",
  complexity: "O(N) with N commands that were called",
  arity: -2,
  arguments: [{ name: "command", type: "string", optional: true, multiple: true }],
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
};

/** `config` means all its subcommands, `config|get` that one. */
function isMeant(word: string, name: string): boolean {
  const lower = word.toLowerCase();
  return name === lower || name.startsWith(`${lower}|`);
}

const help = helpSubcommand({ container: "latency", group: "server", since: "2.8.13" });

export const latencyCommands: readonly Command[] = [
  {
    name: "latency",
    scope: "container",
    summary: "Reports what has delayed this node, and how long commands take.",
    since: "2.8.13",
    group: "server",
    complexity: "See each subcommand.",
    arity: -2,
    flags: [],
    keySpecs: [],
    arguments: [],
    subcommands: [doctor, graph, history, latest, reset, histogram, help],
  },
];
