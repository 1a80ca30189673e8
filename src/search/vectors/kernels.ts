// The inner loops of vector distances, as a WebAssembly module with SIMD instructions that is assembled here on first use. Each function
// takes the addresses of two vectors and their length in bytes, a multiple of `blockBytes`. It adds in four accumulators, which hides the
// latency of the additions; the order of the additions is fixed, so every machine computes the same distance.

import type { ElementType } from "./element-types.ts";

export type Kernel = (one: number, other: number, bytes: number) => number;
/** The sum of the products of the elements, or of the squares of their differences. */
export type Sum = "products" | "squares";

export const blockBytes = 64;

const op = {
  none: 0x01,
  loop: 0x03,
  end: 0x0b,
  branchIf: 0x0d,
  get: 0x20,
  set: 0x21,
  tee: 0x22,
  const32: 0x41,
  add32: 0x6a,
  lessUnsigned: 0x49,
} as const;
const type = { i32: 0x7f, f64: 0x7c, v128: 0x7b, none: 0x40, function: 0x60 } as const;
const local = { one: 0, other: 1, end: 2, difference: 3, firstSum: 4 } as const;
const sums = [0, 1, 2, 3].map((at) => local.firstSum + at);
const simdPrefix = 0xfd;
const addFloat64 = 0xa0;
const simdOp = { constant: 0x0c, and: 0x4e, shiftLeft32: 0xab } as const;

/** The SIMD opcodes for one kind of lanes. `widen` turns a lane of the sums into a 64-bit float. */
const arithmetic = {
  float32: { add: 0xe4, subtract: 0xe5, multiply: 0xe6, extract: 0x1f, lanes: 4, widen: 0xbb },
  float64: { add: 0xf0, subtract: 0xf1, multiply: 0xf2, extract: 0x21, lanes: 2, widen: op.none },
  // The products of 16-bit lanes are added in pairs. A 32-bit lane holds the sum for any allowed number of dimensions.
  integer: { add: 0xae, subtract: 0x91, multiply: 0xba, extract: 0x1b, lanes: 4, widen: 0xb7 },
} as const;

/** Moves the bits of a FLOAT16 to their places in a FLOAT32, and multiplies by 2^112 for the other bias of the exponent. */
const fromFloat16 = [
  [op.const32, 13, ...simd(simdOp.shiftLeft32)],
  [...inAllLanes(0x8fff_e000), ...simd(simdOp.and)],
  [...inAllLanes(0x7780_0000), ...simd(arithmetic.float32.multiply)],
].flat();
const fromBrainFloat = [op.const32, 16, ...simd(simdOp.shiftLeft32)];

/** For each type: the opcode that loads `loadBytes` of its elements, and what turns them into lanes. */
const instructions = {
  FLOAT32: { ...arithmetic.float32, load: 0x00, loadBytes: 16, convert: [] },
  FLOAT64: { ...arithmetic.float64, load: 0x00, loadBytes: 16, convert: [] },
  FLOAT16: { ...arithmetic.float32, load: 0x03, loadBytes: 8, convert: fromFloat16 },
  BFLOAT16: { ...arithmetic.float32, load: 0x04, loadBytes: 8, convert: fromBrainFloat },
  INT8: { ...arithmetic.integer, load: 0x01, loadBytes: 8, convert: [] },
  UINT8: { ...arithmetic.integer, load: 0x02, loadBytes: 8, convert: [] },
} as const;

const modules = new Map<string, WebAssembly.Module>();

/** The function that reads its vectors from `memory`, which is a shared one. */
export function kernelFor(memory: WebAssembly.Memory, elementType: ElementType, sum: Sum): Kernel {
  const name = `${elementType} ${sum}`;
  const module = modules.get(name) ?? new WebAssembly.Module(moduleBytes(bodyOf(elementType, sum)));
  modules.set(name, module);
  return new WebAssembly.Instance(module, { m: { m: memory } }).exports["f"] as Kernel;
}

function bodyOf(elementType: ElementType, sum: Sum): number[] {
  const { add, subtract, multiply, extract, lanes, widen, load, loadBytes, convert } =
    instructions[elementType];
  const difference =
    sum === "squares" ? [...simd(subtract), op.tee, local.difference, op.get, local.difference] : [];
  const block = Array.from({ length: blockBytes / loadBytes }, (_, at) => {
    const loaded = (address: number): number[] => [
      op.get,
      address,
      ...simd(load),
      0,
      at * loadBytes,
      ...convert,
    ];
    const each = sums[at % sums.length]!;
    const term = [loaded(local.one), loaded(local.other), difference, simd(multiply)].flat();
    return [op.get, each, ...term, ...simd(add), op.set, each];
  }).flat();
  const total = sums.slice(1).flatMap((each) => [op.get, each].concat(simd(add)));
  const ofLanes = Array.from({ length: lanes }, (_, lane) =>
    [op.get, local.firstSum, ...simd(extract), lane, widen].concat(lane === 0 ? [] : [addFloat64]),
  );
  return [
    [1, 1 + sums.length, type.v128],
    [op.get, local.one, op.get, local.end, op.add32, op.set, local.end],
    [op.loop, type.none, ...block, ...advance(local.other), ...advance(local.one)],
    [op.get, local.one, op.get, local.end, op.lessUnsigned, op.branchIf, 0, op.end],
    [op.get, local.firstSum, ...total, op.set, local.firstSum],
    ...ofLanes,
    [op.end],
  ].flat();
}

function simd(opcode: number): number[] {
  return [simdPrefix, ...unsigned(opcode)];
}

function inAllLanes(bits: number): number[] {
  return [
    ...simd(simdOp.constant),
    ...Array.from({ length: 16 }, (_, at) => (bits >>> (8 * (at % 4))) & 0xff),
  ];
}

function advance(address: number): number[] {
  // As a signed number, 64 takes two bytes.
  return [op.get, address, op.const32, blockBytes | 0x80, 0, op.add32, op.set, address];
}

/** A module that imports the shared memory `m.m` and exports the function `f`. */
function moduleBytes(body: readonly number[]): Uint8Array<ArrayBuffer> {
  const [m, f] = [sized([0x6d]), sized([0x66])];
  return Uint8Array.from(
    [
      [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
      section(1, [type.function, ...sized([type.i32, type.i32, type.i32]), ...sized([type.f64])]),
      section(2, [...m, ...m, 2, 3, 0, ...unsigned(2 ** 16)]),
      section(3, [0]),
      section(7, [...f, 0, 0]),
      section(10, sized(body)),
    ].flat(),
  );
}

/** A section with one item. */
function section(id: number, item: readonly number[]): number[] {
  return [id, ...sized([1, ...item])];
}

function sized(bytes: readonly number[]): number[] {
  return [...unsigned(bytes.length), ...bytes];
}

/** LEB128. */
function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}
