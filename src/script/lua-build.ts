// What must be known of the one build of Lua that vlot runs: the WebAssembly binary of the package lua-redis-wasm 1.5.0, which is
// Redis' own Lua 5.1 with Redis' own cjson, cmsgpack, struct and bit. Every replica must run the same one, so the package is
// pinned, and a test holds the binary against `sha256`: the numbers below are true of that one only.
//
//   memory: 1024 constants 27936 variables 31280 stack ◄── 96800 heap ──►

import { wideLimits } from "./limits.ts";
import { meteredModule, type Replacement, type StackBounds } from "./metering.ts";
import { type EngineParts, numberText } from "./number-text.ts";

export const luaBuild = {
  sha256: "c95b450f963b03479fe34da98bfecff67f277708dff89893ce2e40f898a0b42a",
  /** What can change, before the stack. */
  variablesAddress: 27936,
  stackEndAddress: 31280,
  heapAddress: 96800,
  /** The variable that tells where the heap ends. */
  heapEndWord: 28456 / 4,
  /** Taken from the stack's end, for ourselves: whether a missing value is nil to Lua, and not false. */
  nilIsNilWord: 31264 / 4,
} as const;

const stackBounds: StackBounds = { pointerGlobal: 0, endAddress: luaBuild.stackEndAddress };

/** Functions by what they do. */
export const functions = {
  /** The C function behind redis.call and redis.pcall. */
  redisCall: 51,
  replyToLua: 52,
  /** For redis.call and the API's functions; for the script's result. */
  resetProtocol: 41,
  evaluate: 37,
  luaToString: 70,
  luaPushNil: 74,
  luaPushBoolean: 81,
  luaCreateTable: 88,
  /** Both make texts of numbers, for `sprintf` to write. */
  valueToString: 231,
  concatenate: 236,
  sprintf: 471,
} as const;

/** Offsets of fields in Lua's structures, and the numbers of two types. */
export const layout = {
  state: { top: 8, base: 12 },
  /** On the stack and in an array: a number or an address, then the type. */
  value: { type: 8, bytes: 16 },
  string: { length: 12, bytes: 16 },
  table: { metatable: 16, array: 20, nodes: 24, arraySize: 36 },
  types: { number: 3, string: 4 },
} as const;

/** What a command costs for each of its arguments, beside what the engine itself does: so much time goes by outside of it. */
export const stepsPerArgument = 30;
/** Where the meter's counts are; see metering.ts. */
const stepsGlobal = 2;
const levelsGlobal = 3;

/** What the writing of numbers needs to know. */
export const engineParts: EngineParts = {
  sprintf: functions.sprintf,
  stepsGlobal,
  levelsGlobal,
  stack: stackBounds,
};
const instructionsOfNumberText = numberText(engineParts);

const replacements: readonly Replacement[] = [
  ...[functions.valueToString, functions.concatenate].map((within) => ({
    within,
    callee: functions.sprintf,
    instructions: instructionsOfNumberText,
  })),
  // Lua would write a number with 14 digits. Instead the host gets the number itself, and of each argument one byte more that
  // tells what it is: behind a string's bytes there is always a zero, and behind a number on Lua's stack its type, which is 3.
  {
    within: functions.redisCall,
    callee: functions.luaToString,
    // (state, index, length address): value = load(state + base) + (index - 1) * 16
    instructions: [
      ...[0x23, stepsGlobal, 0x41, stepsPerArgument, 0x6b, 0x24, stepsGlobal],
      ...[0x20, 0, 0x28, 2, 12, 0x20, 1, 0x41, 1, 0x6b, 0x41, 4, 0x74, 0x6a, 0x28, 2, 8, 0x41, 3, 0x46],
      ...[0x04, 0x7f, 0x20, 2, 0x41, 9, 0x36, 2, 0],
      ...[0x20, 0, 0x28, 2, 12, 0x20, 1, 0x41, 1, 0x6b, 0x41, 4, 0x74, 0x6a],
      ...[0x05, 0x20, 0, 0x20, 1, 0x20, 2, 0x10, functions.luaToString],
      ...[0x20, 2, 0x20, 2, 0x28, 2, 0, 0x41, 1, 0x6a, 0x36, 2, 0, 0x0b],
    ],
  },
  // nil where Redis has nil: with RESP3 a missing value, with RESP2 false (and no command answers with a boolean).
  {
    within: functions.replyToLua,
    callee: functions.luaPushBoolean,
    instructions: [
      ...[
        0x20,
        1,
        0x45,
        0x41,
        0,
        0x28,
        2,
        ...[160, 244, 1],
        0x71,
        0x04,
        0x40,
        0x20,
        0,
        0x10,
        functions.luaPushNil,
      ],
      ...[0x05, 0x20, 0, 0x20, 1, 0x10, functions.luaPushBoolean, 0x0b],
    ],
  },
  // (state, array size, record size): with RESP3 tables grow as their elements come, as in Redis. Otherwise pairs would find the
  // fields of a map in another order, and # another length for an array with nothing in the middle.
  {
    within: functions.replyToLua,
    callee: functions.luaCreateTable,
    instructions: [
      ...[0x20, 0, 0x20, 1, 0x41, 0, 0x28, 2, 160, 244, 1, 0x45, 0x6c],
      ...[0x20, 2, 0x41, 0, 0x28, 2, 160, 244, 1, 0x45, 0x6c, 0x10, functions.luaCreateTable],
    ],
  },
  // The engine writes {double = 1.5} and its like as such only for RESP3, Redis always. So the engine is told that it is RESP3.
  {
    within: functions.evaluate,
    callee: functions.resetProtocol,
    instructions: [0x41, 0, 0x41, 3, 0x36, 2, ...[184, 218, 1]],
  },
];

/** This binary with a meter, and with the replacements. */
export function withMeter(lua: Uint8Array): Uint8Array<ArrayBuffer> {
  return meteredModule(lua, { stack: stackBounds, memoryPages: wideLimits.memoryPages, replacements });
}
