// Runs the probes of all commands at a size and at ten times that size, and prints a report as JSON. A probe is a fault if its cost grows
// much faster than its input, stored data and reply together, unless a limit of the command counts that cost. Writes run a second time,
// with a tier and all the work that a node derives from them (derived.ts). There the cost includes the bytes that the tier reads and writes,
// and those of the notifications, feed entries and effects.
//
//     ONLY='^hset' TABLE=1 npx bun --preload ./test/commands/growth/counting.ts test/commands/growth/measure.ts [share]
//
// The cost is the steps and bytes of counting.ts; allocated bytes are an upper bound of peak memory. Without the preload, it is CPU time.

import { Budget } from "../../../src/base/budget.ts";
import { fitsArity, isBetweenNodes } from "../../../src/engine/command.ts";
import { TierFiles } from "../../../src/storage/tier/tier-files.ts";
import { usePageSizes } from "../../../src/values/pages/page-sizes.ts";
import { derivedPageSizes } from "./derived.ts";
import { documentFaults } from "./documents.ts";
import { exempt, inherent } from "./exceptions.ts";
import { ProbedNode, requestOf } from "./probed-node.ts";
import { commands, probesOf } from "./probes.ts";
import { picked, preludes } from "./samples.ts";
import { indexFilePace } from "../../sim/world/virtual-process.ts";

/** Of the probes that are not core probes, one in so many runs. */
const share = Number(process.argv[2] ?? 1);
const only = new RegExp(process.env["ONLY"] ?? "");
const counts = globalThis.workCounts;

/** A cost below `free` plus `perByte` for each byte of the size is linear enough. A charged step stands for at most `perCharge`. */
const bounds =
  counts === undefined
    ? { nanoseconds: { free: 5e6, perByte: 10, perCharge: 100 } }
    : {
        steps: { free: 3000, perByte: 1 / 4, perCharge: 16 },
        bytes: { free: 100_000, perByte: 8, perCharge: 64 },
        read: { free: 30_000, perByte: 4, perCharge: 16 },
      };

/**
 * No charge of steps excuses these. A command writes each page a few times at most, whatever the order of its changes. What it derives is in
 * memory all at once, so a product must have been reserved.
 */
const writtenBound = { free: 30_000, perByte: 4 };
const derivedBound = { free: 10_000, slack: 2 };

/**
 * The cost may grow `slack` times as fast as the size; sorting needs 1.5. Only probes that fail a round go on to the next. The first round is
 * small and strict. The last is beyond the constant sizes of packed collections and list nodes, and background work is small beside it.
 * Times vary, so their last round is repeated.
 */
const rounds =
  counts === undefined
    ? [{ n: 200, slack: 2 }, ...Array.from({ length: 3 }, () => ({ n: 400, slack: 4 }))]
    : [
        { n: 20, slack: 1.25 },
        { n: 100, slack: 1.6 },
        { n: 500, slack: 2 },
      ];

/** A probe that fails a round with more steps would take too long in the next. */
const stepsMax = 4e6;

/** The most steps that one limit has counted in the running call. */
let charged = 0;
/** The most memory that it has reserved. */
let reserved = 0;
const tierBytes = { read: 0, written: 0 };
let node = null;
let isSpoiled = false;
let derives = false;

// Saving an index is background work that would fall into some probe.
indexFilePace.changesMin = Infinity;
watchLimits();
watchTier();
const report = {
  probes: 0,
  commands: [],
  refused: {},
  inherent: [],
  faults: {},
  derivedBytes: 0,
  tierBytes: { read: 0, written: 0 },
  documentFaults: null,
};
for (const fullName of commands.keys()) {
  if (!only.test(fullName) || Object.hasOwn(exempt, fullName)) continue;
  check(fullName);
  report.commands.push(fullName);
  if (isSpoiled) node = null;
  isSpoiled = false;
}
[node, derives] = [null, true];
usePageSizes(derivedPageSizes);
for (const [fullName, command] of commands) {
  const isWrite = command.scope === "data" && command.effects !== undefined && !isBetweenNodes(command);
  if (only.test(fullName) && isWrite && command.effects !== "none" && !Object.hasOwn(exempt, fullName))
    check(fullName);
}
usePageSizes(null);
if (counts !== undefined && only.test("documents"))
  report.documentFaults = documentFaults(400, Math.ceil(share / 5));
console.log(JSON.stringify(report));
process.exit(0);

/** A command's budget, and the estimate by which `refusalOfWork` refuses a command before it runs. */
function watchLimits() {
  const { reserve, spend } = Budget.prototype;
  Budget.prototype.reserve = function (bytes) {
    reserve.call(this, bytes);
    reserved = Math.max(reserved, this.peakBytes);
  };
  Budget.prototype.spend = function (steps) {
    if (this.isLimited) charged = Math.max(charged, this.spentSteps + steps);
    spend.call(this, steps);
  };
  for (const work of new Set([...commands.values()].map((command) => command.work))) {
    const before = work?.before;
    if (before === undefined || before === null) continue;
    work.before = (call) => {
      const steps = before(call);
      charged = Math.max(charged, steps);
      return steps;
    };
  }
}

function watchTier() {
  const { add, read } = TierFiles.prototype;
  TierFiles.prototype.add = function (bytes) {
    tierBytes.written += bytes.length;
    return add.call(this, bytes);
  };
  TierFiles.prototype.read = function (number, isScan) {
    const bytes = read.call(this, number, isScan);
    tierBytes.read += bytes.length;
    return bytes;
  };
}

function check(fullName) {
  // Reads of the same data follow each other.
  const byStore = Map.groupBy(probesOf(fullName).map(titled).filter(isChosen), ({ store }) =>
    JSON.stringify(store),
  );
  let suspects = [...byStore.values()].flat();
  report.probes += suspects.length;
  for (const round of rounds) {
    // What earlier probes have left in the log does not decide a later round.
    if (round === rounds[1] && suspects.length > 0) node = null;
    const large = suspects.map((probe) => measure(fullName, probe, 10 * round.n));
    if (round === rounds[0] && !derives) {
      const replies = large.filter((_, at) => suspects[at].isPlain).map(({ reply }) => reply);
      if (replies.every((reply) => reply.startsWith("-"))) report.refused[fullName] = replies[0];
    }
    suspects = suspects.flatMap((probe, at) => {
      const fault = faultOf(large[at], () => measure(fullName, probe, round.n), round.slack);
      const known = Object.keys(inherent).find((pattern) => new RegExp(pattern).test(probe.title));
      if (fault !== null && known !== undefined) report.inherent.push(known);
      if (fault === null || known !== undefined) return [];
      if (round === rounds[0] || (round !== rounds.at(-1) && !(large[at].cost.steps > stepsMax)))
        return [probe];
      report.faults[probe.title] = fault;
      return [];
    });
  }
}

function titled(probe) {
  if (!derives) return probe;
  const title = `${probe.title} with derived work`;
  const isCore =
    (probe.isCore && /^(hset|json\.set|mset|cms\.incrby|bf\.madd|topk\.add) /.test(title)) ||
    Object.keys(inherent).some(
      (pattern) => pattern.endsWith("derived work") && new RegExp(pattern).test(title),
    );
  return { ...probe, title, isCore };
}

function isChosen({ isCore, title }) {
  return isCore || Bun.hash.crc32(title) % share === 0;
}

function faultOf(large, measureSmall, slack) {
  const { derived, written } = large.cost;
  if (written > writtenBound.free + writtenBound.perByte * (large.size + derived))
    return `written ${written}, size ${large.size}, derived ${derived}`;
  let small;
  if (derived - large.reserved > derivedBound.free) {
    small = measureSmall();
    const linear = Math.max(10, large.size / small.size) * small.cost.derived;
    if (derived - large.reserved > derivedBound.free + derivedBound.slack * linear)
      return `derived ${small.cost.derived} to ${derived}, size ${small.size} to ${large.size}, reserved ${large.reserved}`;
  }
  for (const [unit, { free, perByte, perCharge }] of Object.entries(bounds)) {
    if (large.cost[unit] <= free + perByte * large.size) continue;
    small ??= measureSmall();
    const excess = large.cost[unit] - slack * Math.max(10, large.size / small.size) * small.cost[unit];
    // A charge that is linear itself does not limit a product.
    const charge = Math.max(0, large.charged - 10 * small.charged);
    // A key that a command is charged for looking up can also be in a notification.
    if (excess <= (derives ? 2 : 1) * perCharge * charge) continue;
    const change = (of) => `${Math.round(of(small))} to ${Math.round(of(large))}`;
    return `${unit} ${change((run) => run.cost[unit])}, size ${change((run) => run.size)}, charged ${change((run) => run.charged)}`;
  }
  return null;
}

function measure(fullName, probe, n) {
  const command = commands.get(fullName);
  const { args: words, keys, storedSize } = probe.at(n);
  if (node?.prepare(probe.store, storedSize, keys) !== true) {
    node = new ProbedNode(derives);
    if (!node.prepare(probe.store, storedSize, keys)) throw new Error(`${probe.title}: no data were stored`);
  }
  const prelude = preludes[fullName];
  const earlier = prelude?.calls(storedSize) ?? [];
  const [first] = earlier.length === 0 ? [] : node.ask(earlier);
  const args = words.map((word) => (word === picked ? (prelude.pick(first) ?? "") : word));
  const request = requestOf([args]);
  const inputBytes = request.length + requestOf(earlier).length;
  const storedBefore = node.storedBytes;
  const derivedBefore = node.derivedBytes;
  if (derives) node.coolDown();
  charged = reserved = tierBytes.read = tierBytes.written = 0;
  const stop = startMeter();
  const reply =
    command.scope === "data" && isBetweenNodes(command) && fitsArity(command, args.length)
      ? node.sendAsNode(args)
      : node.send(request);
  if (derives) node.settle();
  const cost = { ...stop(), read: tierBytes.read, written: 0, derived: node.derivedBytes - derivedBefore };
  // The pages that it has changed are written sooner or later.
  if (derives) node.coolDown();
  cost.written = tierBytes.written;
  report.derivedBytes += cost.derived;
  for (const unit of ["read", "written"]) report.tierBytes[unit] += cost[unit];
  const size = inputBytes + Math.max(storedBefore, node.storedBytes) + reply.bytes;
  // It may have changed settings or the membership.
  if (command.flags.includes("admin") && /^(raft|cluster|server)$/.test(command.group) && node.hasChanged)
    isSpoiled = true;
  const run = { cost, size, charged, reserved, reply: reply.head.split("\r")[0] };
  if (process.env["TABLE"] !== undefined) console.error(probe.title, n, JSON.stringify(run));
  return run;
}

function startMeter() {
  if (counts !== undefined) {
    counts.steps = counts.bytes = 0;
    return () => ({ steps: counts.steps, bytes: counts.bytes });
  }
  const usage = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(usage);
    return { nanoseconds: (user + system) * 1000 };
  };
}
