// Texts of numbers that the engine writes by itself: they and the steps that they take are those of C's `sprintf`.

import { readFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { ByteWriter } from "../../src/script/byte-writer.ts";
import { engineParts, functions, luaBuild } from "../../src/script/lua-build.ts";
import { LuaMachine, type MachineHost } from "../../src/script/lua-machine.ts";
import { meteredModule } from "../../src/script/metering.ts";
import { numberText } from "../../src/script/number-text.ts";
import { withWriteMarks } from "../../src/script/write-marks.ts";

const lua = readFileSync("node_modules/lua-redis-wasm/dist/redis_lua.wasm");
/** Two words that nothing else uses: the meter's count before a number is written, and after. */
const countsAt = 31272;
const memoryPages = 4096;

const { sprintf, stepsGlobal } = engineParts;
const called = [0x20, 0, 0x20, 1, 0x20, 2, 0x10, ...numberOf("unsigned", sprintf)];

function numberOf(kind: "signed" | "unsigned", value: number): number[] {
  const out = new ByteWriter(8);
  out[kind](value);
  return [...out.taken()];
}

function countKept(address: number): number[] {
  return [0x41, ...numberOf("signed", address), 0x23, stepsGlobal, 0x36, 2, 0];
}

function moduleWith(writing: readonly number[]): WebAssembly.Module {
  const instructions = [...countKept(countsAt), ...writing, ...countKept(countsAt + 4)];
  const replacements = [{ within: functions.concatenate, callee: sprintf, instructions }];
  const stack = { pointerGlobal: 0, endAddress: luaBuild.stackEndAddress };
  return new WebAssembly.Module(withWriteMarks(meteredModule(lua, { stack, memoryPages, replacements })));
}

const modules = { own: moduleWith(numberText(engineParts)), sprintf: moduleWith(called) };

/** Of each number that `source` goes through: its text, and how many steps that took. */
function texts(source: string, module: WebAssembly.Module): string[] {
  const found: string[] = [];
  const nilBytes = 5;
  const host: MachineHost = {
    call: (given) => {
      const { bytes } = machine;
      const text = bytes.latin1Slice(given + 8, given + 8 + bytes.readUInt32LE(given + 4));
      found.push(`${text}: ${bytes.readInt32LE(countsAt) - bytes.readInt32LE(countsAt + 4)}`);
      const address = machine.allocate(nilBytes);
      bytes.fill(0, address, address + nilBytes);
      return { address, length: nilBytes };
    },
    log: () => undefined,
    sha1hex: () => ({ address: 0, length: 0 }),
    prepare: () => undefined,
  };
  const machine = new LuaMachine(module, host);
  machine.start();
  machine.begin({ stepsMax: 2 ** 40, idleStepsMax: 2 ** 31 - 1, memoryPages });
  const code = `local call = redis.call for i ${source} do call(i .. '') end`;
  const place = { address: machine.allocate(code.length), length: code.length };
  machine.bytes.latin1Write(code, place.address);
  const noArguments = { address: machine.allocate(4), length: 4 };
  machine.bytes.writeUInt32LE(0, noArguments.address);
  machine.evaluate(place, noArguments, 0, machine.allocate(8));
  return found;
}

test.each([
  "= 0, 12000",
  "= -5, 5, 0.5",
  // Where the steps change.
  ...[
    2 ** 16,
    100_000,
    2 ** 19,
    1_000_000,
    10_000_000,
    100_000_000,
    2 ** 28,
    10 ** 9,
    2 ** 31,
    2 ** 32,
    10 ** 14,
  ].map((middle) => `= ${middle - 40}, ${middle + 40}`),
  "= 1, 3 * 10 ^ 8, 104729",
])("numberText() writes what sprintf() does, in as many steps: %s", (source) => {
  const own = texts(source, modules.own);
  expect(own.length).toBeGreaterThan(20);
  expect(own).toEqual(texts(source, modules.sprintf));
});
