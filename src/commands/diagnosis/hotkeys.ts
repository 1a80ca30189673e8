// HOTKEYS: the keys whose commands take the most CPU time or network bytes on this node or gateway.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { activityLevel } from "../../base/version.ts";
import { type Command, containerCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import type { HotKey, HotKeysReport, HotKeysRequest } from "../../engine/ports/diagnosis-ports.ts";
import { errors } from "../../resp/errors.ts";
import { hotKeysErrors } from "../../resp/hot-keys-errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { rangesOf, slotCount, type SlotRange } from "../../shard-state/slots.ts";
import { parseSlot } from "../cluster/scan-cursor.ts";
import { helpSubcommand } from "../help.ts";

const facts = {
  group: "server",
  since: "8.6.0",
  level: activityLevel,
  flags: ["admin", "noscript"],
  tips: ["request_policy:special"],
} as const;

const start = localCommand({
  ...facts,
  name: "hotkeys|start",
  summary: "Begins to count CPU time or network bytes by key, and discards the earlier results.",
  arity: -2,
  syntax: `METRICS <count:int [CPU] [NET]> [COUNT k:int] [DURATION seconds:int] [SAMPLE ratio:int]
    [SLOTS <count:int slot:int...>]`,
  run(context, args) {
    const { reply } = context;
    const { hotKeys } = context.server.traffic;
    const request = hotKeys.isActive ? hotKeysErrors.active : readRequest(context, args);
    if (typeof request === "string") return reply.error(request);
    hotKeys.start(request);
    reply.ok();
  },
});

const stop = localCommand({
  ...facts,
  name: "hotkeys|stop",
  summary: "Ends the counting, and keeps its results.",
  run: ({ reply, server }) => (server.traffic.hotKeys.stop() ? reply.ok() : reply.nil()),
});

const get = localCommand({
  ...facts,
  name: "hotkeys|get",
  summary: "Returns the keys with the most CPU time or network bytes since HOTKEYS START, and the totals.",
  complexity: "O(N log N) with N keys that are tracked, at most 2048",
  tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
  run(context) {
    const report = context.server.traffic.hotKeys.report();
    if (report === null) context.reply.nil();
    else answerReport(context, report);
  },
});

const reset = localCommand({
  ...facts,
  name: "hotkeys|reset",
  summary: "Discards the results after HOTKEYS STOP, and frees their memory.",
  run({ reply, server }) {
    if (server.traffic.hotKeys.isActive) return reply.error(hotKeysErrors.notStopped);
    server.traffic.hotKeys.reset();
    reply.ok();
  },
});

export const hotKeysCommands: readonly Command[] = [
  containerCommand({
    name: "hotkeys",
    onGateway: "local",
    summary: "Finds the keys that cause the most work.",
    since: facts.since,
    level: activityLevel,
    group: "server",
    subcommands: [
      ...[start, stop, get, reset],
      helpSubcommand({ container: "hotkeys", group: "server", since: "8.6.1" }),
    ],
  }),
];

/** The options that take one number: its highest value, and the error for any other. */
const numberOptions: ReadonlyMap<string, readonly [max: number, error: string]> = new Map([
  ["COUNT", [64, hotKeysErrors.countOutOfRange]],
  ["DURATION", [1_000_000, hotKeysErrors.durationOutOfRange]],
  ["SAMPLE", [2 ** 31 - 1, hotKeysErrors.sampleOutOfRange]],
]);

/** The arguments of HOTKEYS START; or the text of the error to answer. */
function readRequest(context: LocalContext, args: readonly string[]): HotKeysRequest | string {
  if (args.length < 4 || args[2]!.toUpperCase() !== "METRICS") return hotKeysErrors.metricsMissing;
  const metricCount = countUpTo(2, args[3]!);
  if (metricCount === null) return hotKeysErrors.metricCountOutOfRange;
  const metrics = args.slice(4, 4 + metricCount).map((word) => word.toUpperCase());
  const known = metrics.filter((word) => word === "CPU" || word === "NET");
  if (known.length === 2 && known[0] === known[1]) return hotKeysErrors.metricTwice(known[0]!);
  if (metrics.length < metricCount) return hotKeysErrors.metricCountWrong;
  if (known.length === 0) return hotKeysErrors.metricsUnknown;
  const numbers = new Map<string, number>();
  let slots: ReadonlySet<number> | null = null;
  for (let at = 4 + metricCount; at < args.length; at += 2) {
    const word = args[at]!.toUpperCase();
    const option = numberOptions.get(word);
    if (at + 1 === args.length || (option === undefined && word !== "SLOTS")) return errors.syntax;
    if (option !== undefined) {
      const number = countUpTo(option[0], args[at + 1]!);
      if (number === null) return option[1];
      numbers.set(word, number);
      continue;
    }
    const read: ReadonlySet<number> | string =
      slots === null ? readSlots(context, args.slice(at + 1)) : hotKeysErrors.slotsTwice;
    if (typeof read === "string") return read;
    slots = read;
    at += slots.size;
  }
  return {
    tracksCpu: known.includes("CPU"),
    tracksNet: known.includes("NET"),
    count: numbers.get("COUNT") ?? 10,
    durationMs: 1000 * (numbers.get("DURATION") ?? 0),
    sampleRatio: numbers.get("SAMPLE") ?? 1,
    slots,
  };
}

/** Null unless the text is an integer in `[1, max]`. */
function countUpTo(max: number, text: string): number | null {
  const number = parseSafeInteger(text);
  return number === null || number < 1 || number > max ? null : number;
}

/** `words` begin with the count of slots. */
function readSlots(context: LocalContext, words: readonly string[]): ReadonlySet<number> | string {
  if (isOneServer(context)) return hotKeysErrors.slotsWithoutCluster;
  const count = countUpTo(slotCount, words[0]!);
  if (count === null) return hotKeysErrors.slotCountOutOfRange;
  if (words.length <= count) return hotKeysErrors.slotsMissing;
  const slots = new Set<number>();
  for (const word of words.slice(1, 1 + count)) {
    const slot = parseSlot(word);
    if (slot === null) return shardErrors.slotOutOfRange;
    if (!isServed(context, slot)) return hotKeysErrors.slotElsewhere(slot);
    if (slots.has(slot)) return hotKeysErrors.slotTwice;
    slots.add(slot);
  }
  return slots;
}

/** The client takes the cluster for one Redis without slots. */
function isOneServer({ client, config }: LocalContext): boolean {
  return !config.get("cluster-enabled") || client.followerMode === "standalone";
}

function isServed({ cluster }: LocalContext, slot: number): boolean {
  return cluster.keyspace?.shard?.table.isOwn(slot) ?? true;
}

type ReportField = readonly [name: string, value: number | ((reply: Reply) => void), isShown?: boolean];

function answerReport(context: LocalContext, report: HotKeysReport): void {
  const { reply, server } = context;
  const { all, request, sampled, selected } = report;
  const { sampleRatio, slots, tracksCpu, tracksNet } = request;
  const ranges = rangesOf((slot) => slots?.has(slot) ?? (isOneServer(context) || isServed(context, slot)));
  const isSampled = slots !== null && sampleRatio > 1;
  const fields: readonly ReportField[] = [
    ["tracking-active", Number(server.traffic.hotKeys.isActive)],
    ["sample-ratio", sampleRatio],
    ["selected-slots", (out) => writeRanges(out, ranges)],
    ["sampled-commands-selected-slots-us", sampled.micros, isSampled],
    ["all-commands-selected-slots-us", selected.micros, slots !== null],
    ["all-commands-all-slots-us", all.micros],
    ["net-bytes-sampled-commands-selected-slots", sampled.bytes, isSampled],
    ["net-bytes-all-commands-selected-slots", selected.bytes, slots !== null],
    ["net-bytes-all-commands-all-slots", all.bytes],
    ["collection-start-time-unix-ms", report.startWallMs],
    ["collection-duration-ms", report.durationMs],
    ["total-cpu-time-user-ms", report.userMs, tracksCpu],
    ["total-cpu-time-sys-ms", report.systemMs, tracksCpu],
    ["total-net-bytes", sampled.bytes, tracksNet],
    ["by-cpu-time-us", (out) => writeKeys(out, report.byMicros), tracksCpu],
    ["by-net-bytes", (out) => writeKeys(out, report.byBytes), tracksNet],
  ];
  const shown = fields.filter(([, , isShown]) => isShown !== false);
  reply.array(1);
  reply.map(shown.length);
  for (const [name, value] of shown) {
    reply.bulk(name);
    if (typeof value === "number") reply.integer(Math.ceil(value));
    else value(reply);
  }
}

function writeRanges(reply: Reply, ranges: readonly SlotRange[]): void {
  reply.array(ranges.length);
  for (const { first, last } of ranges) {
    reply.array(first === last ? 1 : 2);
    reply.integer(first);
    if (first !== last) reply.integer(last);
  }
}

function writeKeys(reply: Reply, keys: readonly HotKey[]): void {
  reply.array(2 * keys.length);
  for (const [key, amount] of keys) {
    reply.bulk(key);
    reply.integer(amount);
  }
}
