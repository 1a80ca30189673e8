// How the engine makes a text of a whole number, as in `"key:" .. i`: digit by digit. That takes 0.2 us less than C's `sprintf` with
// "%.14g", which is left for all other numbers; a script that writes many keys spends a twelfth of its time there. It must end after the
// same number of steps on nodes of every version, so as many are taken as the meter counts in `sprintf`. For these numbers they follow
// from the digits: counted for each of them once, and for some of them by a test.

import { ByteWriter } from "./byte-writer.ts";
import type { StackBounds } from "./metering.ts";

/** This module formats the whole numbers from 2 up to this limit, except for some below 1024. */
const numberEnd = 2 ** 28;
/** Below 1024 `sprintf` goes another way, which takes other steps for numbers of four digits. */
const exceptions = { from: 1000, count: 24 } as const;

/**
 * The steps that `sprintf` takes: `steps` for each number, `perDigit` for each digit, one for each trailing zero, and the `changes` that
 * apply to numbers of at least `from`.
 */
const costs = {
  steps: 58,
  perDigit: 3,
  changes: [
    { from: 1000, steps: -5 },
    { from: 2 ** 19, steps: -2 },
    { from: 10_000_000, steps: -3 },
  ],
} as const;

/** With fewer steps, call levels or stack bytes left, the real `sprintf` is called, so that a script hits its limit at the same place. */
const needs = { steps: 1000, levels: 100, stackBytes: 16 * 1024 } as const;

/** Parameters of `sprintf`: where the text goes, and where the number is. The one between them is always "%.14g". */
const text = 0;
const format = 1;
const number = 2;
/** The format parameter of `sprintf`, reused as a local variable once it is certain that `sprintf` will not be called. */
const rest = 1;

/** Where the engine has what is needed here. */
export interface EngineParts {
  /** The function `sprintf`. */
  readonly sprintf: number;
  /** The meter's counts. */
  readonly stepsGlobal: number;
  readonly levelsGlobal: number;
  readonly stack: StackBounds;
}

const op = {
  loop: 0x03,
  if: 0x04,
  else: 0x05,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  call: 0x10,
  localGet: 0x20,
  localSet: 0x21,
  localTee: 0x22,
  globalGet: 0x23,
  globalSet: 0x24,
  f64Load: 0x2b,
  i32Store8: 0x3a,
  i32Const: 0x41,
  i32Eqz: 0x45,
  i32GtS: 0x4a,
  i32LtU: 0x49,
  i32GeU: 0x4f,
  f64Eq: 0x61,
  i32Add: 0x6a,
  i32Sub: 0x6b,
  i32Mul: 0x6c,
  i32DivU: 0x6e,
  i32RemU: 0x70,
  i32And: 0x71,
  f64ConvertI32S: 0xb7,
} as const;
const truncated = [0xfc, 0x02] as const;
const nothing = 0x40;
const zeroChar = 0x30;

/** What takes the place of a call of `sprintf`. */
export function numberText({ sprintf, stepsGlobal, levelsGlobal, stack }: EngineParts): readonly number[] {
  const value = [op.localGet, number, op.f64Load, 3, 0];
  const whole = [...value, ...truncated];
  const isWritten = [
    ...[...value, ...whole, op.f64ConvertI32S, op.f64Eq],
    ...[...whole, ...constant(2), op.i32Sub, ...constant(numberEnd - 2), op.i32LtU, op.i32And],
    ...[
      ...whole,
      ...constant(exceptions.from),
      op.i32Sub,
      ...constant(exceptions.count),
      op.i32GeU,
      op.i32And,
    ],
    ...[op.globalGet, stepsGlobal, ...constant(needs.steps), op.i32GtS, op.i32And],
    ...[op.globalGet, levelsGlobal, ...constant(needs.levels), op.i32GtS, op.i32And],
    ...[
      op.globalGet,
      stack.pointerGlobal,
      ...constant(stack.endAddress + needs.stackBytes),
      op.i32GtS,
      op.i32And,
    ],
  ];
  return [
    ...[...isWritten, op.if, nothing],
    ...[...whole, op.localSet, number],
    ...[...digitCount(), op.localSet, rest],
    ...[op.globalGet, stepsGlobal, ...cost(), op.i32Sub, op.globalSet, stepsGlobal],
    ...[
      op.localGet,
      text,
      op.localGet,
      rest,
      op.i32Add,
      op.localTee,
      text,
      ...constant(0),
      op.i32Store8,
      0,
      0,
    ],
    ...zerosCharged(stepsGlobal),
    ...digitsWritten(),
    ...[
      op.else,
      op.localGet,
      text,
      op.localGet,
      format,
      op.localGet,
      number,
      op.call,
      ...unsigned(sprintf),
      op.end,
    ],
  ];
}

function digitCount(): readonly number[] {
  const instructions = [...constant(1)];
  for (let from = 10; from < numberEnd; from *= 10) instructions.push(...isFrom(from), op.i32Add);
  return instructions;
}

/** Instructions that compute the steps for the number, not counting its trailing zeros. */
function cost(): readonly number[] {
  const instructions = [
    op.localGet,
    rest,
    ...constant(costs.perDigit),
    op.i32Mul,
    ...constant(costs.steps),
    op.i32Add,
  ];
  for (const { from, steps } of costs.changes)
    instructions.push(...isFrom(from), ...constant(steps), op.i32Mul, op.i32Add);
  return instructions;
}

function isFrom(from: number): readonly number[] {
  return [op.localGet, number, ...constant(from), op.i32GeU];
}

function zerosCharged(stepsGlobal: number): readonly number[] {
  return [
    ...[op.localGet, number, op.localSet, rest],
    ...[op.loop, nothing, op.localGet, rest, ...constant(10), op.i32RemU, op.i32Eqz, op.if, nothing],
    ...[op.localGet, rest, ...constant(10), op.i32DivU, op.localSet, rest],
    ...[op.globalGet, stepsGlobal, ...constant(1), op.i32Sub, op.globalSet, stepsGlobal],
    ...[op.br, 1, op.end, op.end],
  ];
}

/** Instructions that write the digits, from the last to the first. */
function digitsWritten(): readonly number[] {
  return [
    ...[op.loop, nothing, op.localGet, text, ...constant(1), op.i32Sub, op.localTee, text],
    ...[op.localGet, number, op.localGet, number, ...constant(10), op.i32DivU, op.localTee, rest],
    ...[...constant(10), op.i32Mul, op.i32Sub, ...constant(zeroChar), op.i32Add, op.i32Store8, 0, 0],
    ...[op.localGet, rest, op.localTee, number, op.brIf, 0, op.end],
  ];
}

function constant(value: number): readonly number[] {
  const out = new ByteWriter(8);
  out.byte(op.i32Const);
  out.signed(value);
  return [...out.taken()];
}

function unsigned(value: number): readonly number[] {
  const out = new ByteWriter(8);
  out.unsigned(value);
  return [...out.taken()];
}
