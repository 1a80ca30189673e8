// The 64-bit variant of the engine, which clusters use from feature level 9 on. The binary is built for wasm32, where C's `long`, `size_t`
// and `ptrdiff_t` have 32 bits. These patches give its libraries the results of Redis on x86-64.
//
// Indexes of functions and locals, and offsets in stack frames, are those of the binary that lua-build.ts pins; `wasm2wat` shows them.
// A change to anything here changes the steps that scripts take, and needs a new feature level.

import { integerFunctions, scratchAddress } from "./integer-functions.ts";
import { engineParts } from "./lua-build.ts";
import { type Patch, patchedModule } from "./patching.ts";

/** Functions that patches call. */
const known = {
  luaType: 62,
  luaPushNumber: 75,
  luaPushInteger: 76,
  luaError: 101,
  luaCheckNumber: 251,
  luaCheckInteger: 252,
  luaOptionalInteger: 253,
  frexp: 454,
  strtoul: 491,
  free: 510,
} as const;

/** Functions that are patched. */
const targets = {
  setUp: 25,
  luaToReply: 35,
  replyToLua: 52,
  luaToInteger: 68,
  stringToNumber: 188,
  toNumber: 293,
  stringByte: 317,
  stringFindOrMatch: 322,
  stringFormat: 323,
  stringSub: 335,
  mathFrexp: 350,
  jsonEncode: 371,
  msgpackEncode: 387,
  msgpackDecode: 390,
  msgpackUnpackRange: 392,
  msgpackUnpackOne: 394,
  msgpackUnpackLimit: 395,
  structPack: 398,
  structFieldSize: 399,
  structUnpack: 401,
  structSize: 402,
} as const;

const scratch = `(i32.const ${scratchAddress})`;
const charOf = (char: string): string => `(i32.const ${char.charCodeAt(0)})`;

/** Puts `code` directly after the instructions `find`. */
const after = (within: number, find: string, code: string): Patch => ({
  within,
  find,
  replace: `${find} ${code}`,
});

const requiredPosition = { find: "call $luaCheckInteger", replace: "call $checkPosition" } as const;
const optionalPosition = { find: "call $luaOptionalInteger", replace: "call $optionalPosition" } as const;

const integerArguments: readonly Patch[] = [
  // Nearly all functions take an `int`: the low 32 bits of a `long`, so that 2^32 + 1 is 1.
  { within: targets.luaToInteger, find: "i32.trunc_sat_f64_s", replace: "call $toLong i32.wrap_i64" },
  // These take a `long`.
  { within: targets.stringSub, ...requiredPosition },
  { within: targets.stringSub, ...optionalPosition },
  { within: targets.stringByte, ...optionalPosition, count: 2 },
  { within: targets.stringFindOrMatch, ...optionalPosition },
  { within: targets.structUnpack, ...optionalPosition },
  { within: targets.msgpackUnpackOne, ...optionalPosition },
  { within: targets.msgpackUnpackLimit, ...requiredPosition },
  { within: targets.msgpackUnpackLimit, ...optionalPosition },
];

const numberTexts: readonly Patch[] = [
  // string.format passes "%jd" to sprintf in the place of "%ld". The slots of the arguments have 16 bytes.
  { within: targets.stringFormat, find: charOf("l"), count: 2, replace: charOf("j") },
  {
    within: targets.stringFormat,
    find: "i32.trunc_sat_f64_s i32.store offset=32",
    replace: "call $toLong i64.store offset=32",
  },
  {
    within: targets.stringFormat,
    find: "i32.trunc_sat_f64_u i32.store offset=48",
    replace: "call $toUnsignedLong i64.store offset=48",
  },
  // "%c"
  { within: targets.stringFormat, find: "i32.trunc_sat_f64_s", replace: "call $toInt" },
  // tonumber with a base.
  { within: targets.toNumber, find: "call $strtoul local.set 4", replace: "call $parseUnsignedLong" },
  {
    within: targets.toNumber,
    find: "(f64.convert_i32_u (local.get 4))",
    replace: `(f64.convert_i64_u (i64.load ${scratch}))`,
  },
  // Any conversion of a string tries base 16 where `strtod` has stopped at an "x".
  {
    within: targets.stringToNumber,
    find: "call $strtoul f64.convert_i32_u",
    replace: `call $parseUnsignedLong (f64.convert_i64_u (i64.load ${scratch}))`,
  },
];

const struct: readonly Patch[] = [
  // "l", "L" and "T" have the size of "d". Local 1 is the option.
  after(
    targets.structFieldSize,
    "(local.set 3 (i32.const 1))",
    `(i32.or (i32.eq (i32.or (local.get 1) (i32.const 32)) ${charOf("l")}) (i32.eq (local.get 1) ${charOf("T")}))
     if (local.set 1 ${charOf("d")}) end`,
  ),
  // Writes an integer field and skips the 32-bit code. Locals: 1 frame, 3 is little-endian, 4 size, 12 number.
  after(
    targets.structPack,
    "f64.lt select local.set 2 block",
    "(call $writeField (i32.add (local.get 1) (i32.const 1056)) (local.get 4) (local.get 3) (local.get 12)) br 0",
  ),
  // The same for reading. Locals: 2 frame, 3 size, 5 count of results, 7 address, 13 option, in lower case for a signed field.
  after(
    targets.structUnpack,
    "(local.set 7 (i32.add (local.get 8) (local.get 9)))",
    `(call $luaPushNumber (local.get 0)
       (call $readField (local.get 7) (local.get 3) (i32.load offset=24 (local.get 2))
         (i32.ge_u (local.get 13) ${charOf("a")})))
     (local.set 5 (i32.add (local.get 5) (i32.const 1)))
     br 5`,
  ),
  // The length of a "c0" field.
  { within: targets.structUnpack, find: "i32.trunc_sat_f64_u", replace: "call $toUnsignedLong call $clamp" },
  { within: targets.structUnpack, find: "call $luaPushInteger", replace: "call $pushNextPosition" },
  // struct.size adds up in 64 bits as well. Locals: 1 size, 3 padding, 5 the low 32 bits of the sum.
  after(
    targets.structSize,
    "(i32.store offset=12 (local.get 2) (i32.const 1))",
    `(i64.store ${scratch} (i64.const 0))`,
  ),
  after(
    targets.structSize,
    "local.get 3 i32.add local.set 5",
    `(i64.store ${scratch} (i64.add (i64.load ${scratch}) (i64.extend_i32_u (i32.add (local.get 1) (local.get 3)))))`,
  ),
  {
    within: targets.structSize,
    find: "(call $luaPushInteger (local.get 5))",
    replace: `(call $luaPushNumber (f64.convert_i64_s (i64.load ${scratch})))`,
  },
];

const serialization: readonly Patch[] = [
  // cmsgpack packs a number as an integer only if an `int64_t` holds it. The code compares local 15 with its whole part.
  after(
    targets.msgpackEncode,
    "f64.const Infinity f64.eq br_if 0 local.get 15 local.get 15",
    "call $toLong f64.convert_i64_s",
  ),
  // It unpacks a uint 64 as a `long`.
  { within: targets.msgpackDecode, find: "f64.convert_i64_u", replace: "f64.convert_i64_s" },
  // Its two errors about an offset show the low 32 bits.
  ...[0, 16].map((offset) => ({
    within: targets.msgpackUnpackRange,
    find: `(i32.store offset=${offset} (local.get 3) (local.get 2))`,
    replace: `(i32.store offset=${offset} (local.get 3) (i32.load ${scratch}))`,
  })),
  // cjson keeps a table's largest key in an `int`. From 2^31 on that is negative, and the table becomes an object.
  { within: targets.jsonEncode, find: "i32.trunc_sat_f64_s", replace: "call $toInt" },
  // A number in a script's reply.
  { within: targets.luaToReply, find: "i64.trunc_sat_f64_s", replace: "call $toLong" },
];

/** Not about the size of integers, but they change what a script does, and so need a feature level too. */
const others: readonly Patch[] = [
  // The exponent of an infinity or NaN was whatever the C stack held. Local 1 is the frame.
  {
    within: targets.mathFrexp,
    find: "call $frexp",
    replace: "(i32.store offset=12 (local.get 1) (i32.const 0)) call $frexp",
  },
  // A reply that redis.call raises as an error was never freed. Local 1 is its address; Lua has a copy of the text.
  {
    within: targets.replyToLua,
    find: "call $luaError",
    replace: "(call $free (local.get 1)) call $luaError",
  },
  // No hook that counts Lua's instructions: it would raise an error after 2^32 of them, whatever `script-max-steps` allows.
  {
    within: targets.setUp,
    find: "i32.const 8 i32.store8 offset=56",
    replace: "i32.const 0 i32.store8 offset=56",
  },
];

/** The 64-bit variant of the metered binary. */
export function with64BitIntegers(meteredLua: Uint8Array): Uint8Array<ArrayBuffer> {
  return patchedModule(meteredLua, {
    known,
    added: integerFunctions,
    patches: [...integerArguments, ...numberTexts, ...struct, ...serialization, ...others],
    stepsGlobal: engineParts.stepsGlobal,
  });
}
