// The charge of every command that scripts can call follows its CPU time.
//
// Each case runs as an endless script until it is stopped; its CPU time per step
// is divided by that of plain Lua in the same process, so that the speed and the load of the machine cancel out.
//
// To fit a formula, print all ratios with larger values and budgets, for the cases that match ONLY:
//
//     SCALE=20 STEPS=1e8 TABLE=1 ONLY=SCAN npx bun test ./test/bench/timed/charges.test.ts

import { beforeAll, expect, test } from "bun:test";
// Collects the garbage of scripts, as a server does.
import "../../../src/server/metrics/young-garbage.ts";
import { cases } from "../../commands/costs/cases.ts";
import { scale } from "../../commands/costs/fixtures.ts";
import { endlessLoop, prepare, Replica } from "../../commands/costs/loops.ts";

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
});

/** A case's CPU time per step as a multiple of plain Lua's: the first that is within the bounds, or else the last. */
function ratioOf(text) {
  let ratio;
  for (let tries = 0; tries < triesMax; tries++) {
    // The load of the machine may have changed.
    if (tries >= 5) luaNanoseconds = calibrate();
    ratio = measure(text, firstSteps * 2 ** tries) / luaNanoseconds;
    if (ratio >= ratioMin && ratio <= ratioMax) break;
  }
  return ratio;
}

function printedRatioOf(text) {
  const nanoseconds = median(() => measure(text, firstSteps), 3);
  const ratio = nanoseconds / calibrate();
  console.log(`${ratio.toFixed(2)}\t${nanoseconds.toFixed(1)} ns a step\t${text}`);
  return ratio;
}

test.each(cases.filter((text) => only.test(text)))("%s is charged by its CPU time", (text) => {
  const ratio = ratioFor(text);
  expect(ratio).toBeGreaterThanOrEqual(ratioMin);
  expect(ratio).toBeLessThanOrEqual(ratioMax);
});
