// MEMORY: the memory use of a key and of the process. The runtime is garbage-collected and exposes no allocator statistics,
// so Redis' figures about its allocator are left out.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { MemoryFigures } from "../../engine/ports/server-port.ts";
import { sizeOfKey } from "../../keyspace/key-memory.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, containerCommand, dataCommand, localCommand } from "../../engine/command.ts";
import { helpSubcommand } from "../help.ts";
import { plain } from "../../engine/limits/work.ts";

/** DOCTOR reports problems only above this much used memory. */
const diagnosableBytes = 5 * 1024 * 1024;
const peakRatioMax = 1.5;
const residentRatioMax = 2;
const bytesPerClientMax = 200_000;

const facts = { since: "4.0.0", group: "server" } as const;

const usage = dataCommand({
  ...facts,
  name: "memory|usage",
  summary: "Estimates how many bytes of memory a key and its value take.",
  flags: ["readonly"],
  work: plain,
  ignoresValues: true,
  keys: ["RO"],
  syntax: "key [SAMPLES count:int]",
  differsBetweenNodes: (rules) => !rules.scriptsSeeMemoryUsage,
  run({ db, keyspace, reply }, args) {
    // The size is known without looking at elements, so SAMPLES is only checked.
    for (let at = 3; at < args.length; at += 2) {
      if (args[at]?.toLowerCase() !== "samples" || at + 1 === args.length) return reply.error(errors.syntax);
      const count = parseInteger(args[at + 1] ?? "");
      if (count === null) return reply.error(errors.notAnInteger);
      if (count < 0) return reply.error(errors.syntax);
    }
    const entry = db.peek(args[2] ?? "");
    if (entry === undefined) reply.nil();
    else reply.integer(sizeOfKey(entry, keyspace.level));
  },
});

const stats = localCommand({
  ...facts,
  name: "memory|stats",
  summary: "Returns the memory figures of this node's process and data, by name.",
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run({ cluster, reply, server }) {
    if (cluster.isLoading) return reply.error(errors.loading);
    const memory = server.memory();
    const { dataBytes, usedBytes, peakBytes, startBytes, residentBytes, clientBytes, keyCount } = memory;
    const grownBytes = Math.max(dataBytes, usedBytes - startBytes);
    const integers: readonly (readonly [string, number])[] = [
      ["peak.allocated", peakBytes],
      ["total.allocated", usedBytes],
      ["startup.allocated", startBytes],
      ["clients.normal", clientBytes],
      ["overhead.total", Math.max(0, usedBytes - dataBytes)],
      ["keys.count", keyCount],
      ["keys.bytes-per-key", keyCount === 0 ? 0 : Math.floor(dataBytes / keyCount)],
      ["dataset.bytes", dataBytes],
      ["fragmentation.bytes", residentBytes - usedBytes],
    ];
    const doubles: readonly (readonly [string, number])[] = [
      ["dataset.percentage", grownBytes === 0 ? 0 : (dataBytes / grownBytes) * 100],
      ["peak.percentage", (usedBytes / peakBytes) * 100],
      ["fragmentation", residentBytes / usedBytes],
    ];
    reply.map(integers.length + doubles.length);
    for (const [name, value] of integers) {
      reply.bulk(name);
      reply.integer(value);
    }
    for (const [name, value] of doubles) {
      reply.bulk(name);
      reply.double(value);
    }
  },
});

const doctor = localCommand({
  ...facts,
  name: "memory|doctor",
  summary: "Explains in text what is unusual about this node's memory use.",
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run({ cluster, reply, server }) {
    if (cluster.isLoading) return reply.error(errors.loading);
    reply.verbatim("txt", findingsIn(server.memory()).join("\n"));
  },
});

const mallocStats = localCommand({
  ...facts,
  name: "memory|malloc-stats",
  summary: "Returns a note that the allocator keeps no statistics.",
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run({ reply }) {
    // The reply of a Redis that was built without jemalloc.
    reply.bulk("Stats not supported for the current allocator");
  },
});

const purge = localCommand({
  ...facts,
  name: "memory|purge",
  summary: "Runs garbage collection and returns free memory to the operating system.",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  run({ reply, server }) {
    server.purgeMemory();
    reply.ok();
  },
});

const help = helpSubcommand({ container: "memory", group: "server", since: "4.0.0" });

const container = containerCommand({
  ...facts,
  name: "memory",
  summary: "Reports how much memory keys and the process use.",
  subcommands: [usage, stats, doctor, mallocStats, purge, help],
});

export const memoryCommands: readonly Command[] = [container];

function findingsIn(memory: MemoryFigures): string[] {
  const { usedBytes, peakBytes, residentBytes, clientBytes, clientCount } = memory;
  if (usedBytes < diagnosableBytes) return ["This node holds too little data for a diagnosis."];
  const findings: string[] = [];
  if (peakBytes > usedBytes * peakRatioMax)
    findings.push(
      "Peak memory was more than 150% of current usage. The process keeps freed memory for a while; run MEMORY PURGE to release it.",
    );
  if (residentBytes > usedBytes * residentRatioMax)
    findings.push(
      "The process's RSS is more than twice the used memory. This is normal after many writes; if it persists, restart the node.",
    );
  if (clientCount > 0 && clientBytes > clientCount * bytesPerClientMax)
    findings.push(
      "Client buffers average more than 200 kB. CLIENT LIST shows the buffers of each client (qbuf, omem).",
    );
  return findings.length === 0 ? ["Nothing unusual was found."] : findings;
}
