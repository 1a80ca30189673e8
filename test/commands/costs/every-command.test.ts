// The charge of every command that scripts can call: it is the same on all replicas, and follows the CPU time.
//
// Each case runs as an endless script until it is stopped; its CPU time per step
// is divided by that of plain Lua in the same process, so that the speed and the load of the machine cancel out.
//
// To fit a formula, print all ratios with larger values and budgets, for the cases that match ONLY:
//
//     SCALE=20 STEPS=1e8 TABLE=1 ONLY=SCAN npx bun test test/commands/costs/every-command.test.ts

import { beforeAll, expect, test } from "bun:test";
import { isForScripts } from "../../../src/engine/command.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
// Collects the garbage of scripts, as a server does.
import "../../../src/server/metrics/young-garbage.ts";
import { startMs } from "../harness.ts";
import { ExtremeCalls, groups } from "../reachable/extreme-calls.ts";
import { cases } from "./cases.ts";
import { scale } from "./fixtures.ts";
import { chargesOf, endlessLoop, parseCase, prepare, reloaded, Replica, table } from "./loops.ts";

const firstSteps = Number(process.env["STEPS"] ?? 3e5 * scale);
const ratioFor = process.env["TABLE"] === undefined ? ratioOf : printedRatioOf;
const only = new RegExp(process.env["ONLY"] ?? "");
/**
 * A step of a command is meant to take twice as long as one of this plain Lua. Measured: from a sixth of that to four times as long. The
 * bounds leave a margin for other machines.
 */
const ratioMin = 2 / 12;
const ratioMax = 2 * 6;
/** Code that has not been compiled yet is slow, so each try runs twice as long as the one before. */
const triesMax = 9;

/** Tables, strings and arithmetic. */
const plainLua = `
  while true do
    local seen, sum = {}, 0
    for i = 1, 200 do
      local name = 'item:' .. i % 50
      seen[name] = (seen[name] or 0) + 1
      for j = 1, 10 do sum = sum + i * j % 7 end
    end
  end`;

function nanosecondsPerStep(replica, loop, steps) {
  const before = process.cpuUsage();
  replica.runUntilStopped(loop, steps);
  const { user, system } = process.cpuUsage(before);
  return ((user + system) * 1000) / steps;
}

function median(sample, count) {
  return Array.from({ length: count }, sample).sort((a, b) => a - b)[count >> 1];
}

function calibrate() {
  const loop = { script: plainLua, args: [], isReadOnly: true };
  return median(() => nanosecondsPerStep(new Replica(), loop, 1e6), 7);
}

function measure(text, steps) {
  const { replica, commands } = prepare(text);
  return nanosecondsPerStep(replica, endlessLoop(commands), steps);
}

let luaNanoseconds;

beforeAll(() => {
  // The runtime optimizes the engine after some time.
  for (let round = 0; round < 3; round++) luaNanoseconds = calibrate();
}, 60_000);

/** A case's CPU time per step as a multiple of plain Lua's: the first that is within the bounds, or else the last. */
function ratioOf(text) {
  let ratio;
  for (let tries = 0; tries < triesMax; tries++) {
    // The load of the machine may have changed.
    if (tries >= 5) luaNanoseconds = calibrate();
    ratio = measure(text, firstSteps * 2 ** tries) / luaNanoseconds;
    if (isWithinBounds(ratio)) break;
  }
  return ratio;
}

function printedRatioOf(text) {
  const nanoseconds = median(() => measure(text, firstSteps), 3);
  const ratio = nanoseconds / calibrate();
  console.log(`${ratio.toFixed(2)}\t${nanoseconds.toFixed(1)} ns a step\t${text}`);
  return ratio;
}

function isWithinBounds(ratio) {
  return ratio >= ratioMin && ratio <= ratioMax;
}

/** The full name of the command that a case stands for. */
function commandOf(text) {
  const [name, subcommand] = parseCase(text).calls.at(-1).words;
  return (table.find(name)?.scope === "container" ? `${name}|${subcommand}` : name).toLowerCase();
}

const casesByCommand = Map.groupBy(cases, commandOf);

test("every data command that scripts can call has a case", () => {
  const names = table.commands
    .flatMap((command) =>
      command.scope === "container"
        ? command.subcommands.map((subcommand) => [`${command.name}|${subcommand.name}`, subcommand])
        : [[command.name, command]],
    )
    .filter(([, command]) => command.scope === "data" && isForScripts(command))
    .map(([name]) => name);
  expect(names.length).toBeGreaterThan(150);
  expect(names.filter((name) => !casesByCommand.has(name))).toEqual([]);
});

/** All with SCALE. Otherwise, for each formula that looks at the data, the last case and those on streams of a special shape. */
function comparedCases() {
  if (process.env["SCALE"] !== undefined) return cases;
  const byWork = Map.groupBy(cases, (text) => table.find(commandOf(text))?.work);
  const lastCases = [...byWork]
    .filter(([work]) => work?.before || work?.after)
    .map(([, texts]) => texts.at(-1));
  return new Set([
    ...lastCases,
    ...cases.filter((text) => /stream:(tail|wide)|^PFCOUNT|patterns/.test(text)),
  ]);
}

test("a replica that was loaded from a snapshot, has served reads and is writing a snapshot charges the same", () => {
  for (const text of comparedCases()) {
    const { replica, commands } = prepare(text);
    const other = reloaded(replica);
    for (const { args } of commands) {
      const { command, isWrite } = table.lookup(args);
      if (command?.scope === "data" && !isWrite)
        other.execution.read({ command, args, dbIndex: 0, caller: other.caller }, noReply, {
          nowMs: startMs,
        });
    }
    other.keyspace.defragment();
    other.keyspace.freeze();
    const [expected, charged] = [replica, other].map((each) => chargesOf(each, [...commands, ...commands]));
    expect({ text, charges: charged }).toEqual({ text, charges: expected });
    expect(expected.every((steps) => steps > 0 && steps < Infinity)).toBe(true);
  }
}, 600_000);

const seed = Number(process.env["SEED"] ?? 1);

test.each(groups.filter((group) => group !== "scripting"))(
  `random calls of group %s, wrong and extreme ones too, are charged alike on a reloaded replica (SEED=${seed})`,
  (group) => {
    const replica = new Replica();
    const calls = new ExtremeCalls(group, seed, () => replica.keyspace.db(0));
    for (let round = 0; round < 3 * scale; round++) {
      const other = reloaded(replica);
      const commands = Array.from({ length: 50 }, () => ({ caller: "call", args: calls.next() }));
      const [expected, charged] = [replica, other].map((each) =>
        chargesOf(each, commands, startMs + round * 50),
      );
      const wrong = commands.filter(
        (_, at) => charged[at] !== expected[at] || !(expected[at] > 0 && expected[at] < Infinity),
      );
      expect(wrong).toEqual([]);
    }
  },
  600_000,
);

test.each([...casesByCommand])(
  "%s is charged by its CPU time",
  (_, texts) => {
    const ratios = texts.filter((text) => only.test(text)).map((text) => [text, ratioFor(text)]);
    expect(ratios.filter(([, ratio]) => !isWithinBounds(ratio))).toEqual([]);
  },
  600_000,
);
