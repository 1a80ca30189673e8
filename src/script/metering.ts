// Adds a meter to a WebAssembly module, so that whatever it computes ends after the same number of steps on every machine. A
// script is run by every replica and cannot be stopped by a clock, which each reads differently; and counting Lua's instructions
// would not do, as a single `string.find` can take longer than the universe is old.
//
// The module is written anew with three globals more, more memory, and these instructions added:
//
//   function entry, loop entry   one step less; none left: trap
//   function entry and exit      one level less and more; none left: trap, before the machine's own stack ends somewhere
//   asking how much memory is    the size that it is to have, which may be less than what there is
//   there
//   a new stack pointer          below the stack's end: trap, before it grows into the data
//   copying or filling memory    a step for every 16 bytes
//   computing with fractions     what is no number gets the same bits everywhere
//
//   body ─► charge; enter; block body end; leave        (`return` becomes a branch to the end of that block)
//
// The last one is no metering, but the one thing beside it in which machines differ: 0/0 has a sign, which a script can see, and which
// one depends on the processor and on how far the runtime has optimized the code. It is negative here, as on x86.
//
// Calls of one function within another can be sent to a new function, for the few places where the module must do something else.
//
// Only what compilers for C use of the format is known here; anything else is refused when the module is loaded.

import { assert } from "../base/assert.ts";
import { ByteWriter } from "./byte-writer.ts";

/** What the metered module exports besides its own. */
const meterExports = { steps: "steps_left", levels: "levels_left", pages: "memory_pages" } as const;

/** Memory of a machine is counted in these. */
export const pageBytes = 0x1_0000;

/** Where a C program's stack pointer is, and what it must not fall below. */
export interface StackBounds {
  readonly pointerGlobal: number;
  readonly endAddress: number;
}

/** Sends the calls of function `callee` within function `within` to a new one of the same type. */
export interface Replacement {
  readonly within: number;
  readonly callee: number;
  /** Its instructions, without locals of its own and without the last `end`. */
  readonly instructions: readonly number[];
}

const sectionIds = { type: 1, import: 2, function: 3, memory: 5, global: 6, export: 7, code: 10 } as const;
const bytesPerStepShift = 4;
const maxFunctions = 0x10_0000;

const op = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  br: 0x0c,
  brTable: 0x0e,
  return: 0x0f,
  call: 0x10,
  callIndirect: 0x11,
  select: 0x1b,
  selectTyped: 0x1c,
  localGet: 0x20,
  localSet: 0x21,
  globalGet: 0x23,
  globalSet: 0x24,
  tableSet: 0x26,
  memoryFirst: 0x28,
  memoryLast: 0x3e,
  memorySize: 0x3f,
  memoryGrow: 0x40,
  i32Const: 0x41,
  i64Const: 0x42,
  f32Const: 0x43,
  f64Const: 0x44,
  i32LtS: 0x48,
  i32LtU: 0x49,
  i32Add: 0x6a,
  i32Sub: 0x6b,
  i32ShrU: 0x76,
  f32Ne: 0x5c,
  f64Ne: 0x62,
  f32Ceil: 0x8d,
  f32Max: 0x97,
  f64Ceil: 0x9b,
  f64Max: 0xa5,
  f32Demote: 0xb6,
  f64Promote: 0xbb,
  numericLast: 0xc4,
  extended: 0xfc,
} as const;
/** What follows an instruction: so many numbers of variable length, or one of the others. */
export const operands = {
  none: 0,
  number: 1,
  twoNumbers: 2,
  byte: 3,
  float: 4,
  double: 5,
  table: 6,
  extended: 7,
  unknown: 8,
  /** None, and the result may be no number. */
  float32Result: 9,
  float64Result: 10,
} as const;

/** By opcode. */
export const operandsOf = new Uint8Array(256).fill(operands.unknown);
operandsOf.fill(operands.none, 0, op.numericLast + 1);
operandsOf.fill(operands.number, op.localGet, op.tableSet + 1);
operandsOf.fill(operands.twoNumbers, op.memoryFirst, op.memoryLast + 1);
for (const opcode of [op.block, op.loop, op.if, op.br, op.br + 1, op.call, op.i32Const, op.i64Const]) {
  operandsOf[opcode] = operands.number;
}
operandsOf[op.callIndirect] = operands.twoNumbers;
operandsOf[op.brTable] = operands.table;
operandsOf[op.f32Const] = operands.float;
operandsOf[op.f64Const] = operands.double;
operandsOf[op.memorySize] = operands.byte;
operandsOf[op.memoryGrow] = operands.byte;
operandsOf[op.extended] = operands.extended;
operandsOf[op.selectTyped] = operands.unknown;
// From rounding to the larger of two. Those that only set a sign, before and after, are exact.
operandsOf.fill(operands.float32Result, op.f32Ceil, op.f32Max + 1);
operandsOf.fill(operands.float64Result, op.f64Ceil, op.f64Max + 1);
operandsOf[op.f32Demote] = operands.float32Result;
operandsOf[op.f64Promote] = operands.float64Result;

const memoryCopy = 10;
const memoryFill = 11;
const i32 = 0x7f;
const f32 = 0x7d;
const f64 = 0x7c;
/** What is no number, as constants. */
const notANumber32 = [op.f32Const, 0, 0, 0xc0, 0xff] as const;
const notANumber64 = [op.f64Const, 0, 0, 0, 0, 0, 0, 0xf8, 0xff] as const;
const noResult = 0x40;

/** What a module is to be like. */
export interface MeterOptions {
  readonly stack: StackBounds;
  /** The memory that there is from the beginning, and to the end. */
  readonly memoryPages: number;
  readonly replacements?: readonly Replacement[];
}

/** `module` with the meter in it. Throws an AssertionError for one that it does not understand. */
export function meteredModule(module: Uint8Array, options: MeterOptions): Uint8Array<ArrayBuffer> {
  return new Meter(module, options).rewrite();
}

interface FunctionType {
  readonly parameterCount: number;
  /** A value type, or `noResult`. */
  readonly result: number;
}

class Meter {
  readonly #in: Uint8Array;
  readonly #stack: StackBounds;
  readonly #memoryPages: number;
  readonly #replacements: readonly Replacement[];
  #at = 8;
  readonly #types: FunctionType[] = [];
  #importCount = 0;
  /** Type of each function that has a body; those of the replacements are the last. */
  readonly #functionTypes: number[] = [];
  /** By caller and callee. */
  readonly #newCallees = new Map<number, number>();
  #function = 0;
  #stepsGlobal = 0;
  #levelsGlobal = 0;
  #pagesGlobal = 0;
  /** Index of the first of the local variables that each body gets: for a length, and for a float of either size. */
  #firstLocal = 0;

  constructor(module: Uint8Array, { stack, memoryPages, replacements = [] }: MeterOptions) {
    this.#in = module;
    this.#stack = stack;
    this.#memoryPages = memoryPages;
    this.#replacements = replacements;
  }

  rewrite(): Uint8Array<ArrayBuffer> {
    const out = new ByteWriter(this.#in.length * 2);
    out.bytes(this.#in.subarray(0, 8));
    while (this.#at < this.#in.length) {
      const id = this.#byte();
      const size = this.#unsigned();
      const end = this.#at + size;
      const section = this.#rewriteSection(id, end);
      out.byte(id);
      out.unsigned(section.length);
      out.bytes(section);
      this.#at = end;
    }
    return out.taken();
  }

  #rewriteSection(id: number, end: number): Uint8Array {
    const from = this.#at;
    if (id === sectionIds.type) this.#readTypes();
    else if (id === sectionIds.import) this.#readImports();
    else if (id === sectionIds.function) return this.#addFunctions();
    else if (id === sectionIds.memory) return this.#resizeMemory();
    else if (id === sectionIds.global) return this.#addGlobals(end);
    else if (id === sectionIds.export) return this.#addExports(end);
    else if (id === sectionIds.code) return this.#rewriteCode();
    return this.#in.subarray(from, end);
  }

  #readTypes(): void {
    for (let left = this.#unsigned(); left > 0; left--) {
      assert(this.#byte() === 0x60, "a function type");
      const parameterCount = this.#unsigned();
      this.#at += parameterCount;
      const resultCount = this.#unsigned();
      assert(resultCount <= 1, "functions with one result at most");
      this.#types.push({ parameterCount, result: resultCount === 0 ? noResult : this.#byte() });
    }
  }

  #readImports(): void {
    this.#importCount = this.#unsigned();
    for (let left = this.#importCount; left > 0; left--) {
      for (let names = 0; names < 2; names++) {
        const length = this.#unsigned();
        this.#at += length;
      }
      assert(this.#byte() === 0, "nothing imported but functions");
      this.#unsigned();
    }
  }

  #addFunctions(): Uint8Array {
    for (let left = this.#unsigned(); left > 0; left--) this.#functionTypes.push(this.#unsigned());
    const firstAdded = this.#importCount + this.#functionTypes.length;
    for (const [place, { within, callee }] of this.#replacements.entries()) {
      this.#functionTypes.push(this.#functionTypes[callee - this.#importCount]!);
      this.#newCallees.set(within * maxFunctions + callee, firstAdded + place);
    }
    const out = new ByteWriter(this.#functionTypes.length * 2);
    out.unsigned(this.#functionTypes.length);
    for (const type of this.#functionTypes) out.unsigned(type);
    return out.taken();
  }

  #resizeMemory(): Uint8Array {
    const isLimited = this.#unsigned() === 1 && this.#byte() === 1;
    assert(isLimited && this.#unsigned() === this.#unsigned(), "one memory that does not grow");
    const out = new ByteWriter(16);
    out.bytes([1, 1]);
    for (let limits = 0; limits < 2; limits++) out.unsigned(this.#memoryPages);
    return out.taken();
  }

  #addGlobals(end: number): Uint8Array {
    const count = this.#unsigned();
    this.#stepsGlobal = count;
    this.#levelsGlobal = count + 1;
    this.#pagesGlobal = count + 2;
    const out = new ByteWriter(end - this.#at + 32);
    out.unsigned(count + 3);
    out.bytes(this.#in.subarray(this.#at, end));
    for (let added = 0; added < 3; added++) {
      out.bytes([i32, 1, op.i32Const]);
      out.signed(0x7fff_ffff);
      out.byte(op.end);
    }
    return out.taken();
  }

  #addExports(end: number): Uint8Array {
    const out = new ByteWriter(end - this.#at + 64);
    out.unsigned(this.#unsigned() + 3);
    out.bytes(this.#in.subarray(this.#at, end));
    for (const [name, index] of [
      [meterExports.steps, this.#stepsGlobal],
      [meterExports.levels, this.#levelsGlobal],
      [meterExports.pages, this.#pagesGlobal],
    ] as const) {
      out.unsigned(name.length);
      out.bytes(Buffer.from(name, "latin1"));
      out.byte(3);
      out.unsigned(index);
    }
    return out.taken();
  }

  #rewriteCode(): Uint8Array {
    const out = new ByteWriter(this.#in.length * 2);
    const count = this.#unsigned();
    out.unsigned(count + this.#replacements.length);
    for (let index = 0; index < count; index++) {
      this.#function = this.#importCount + index;
      const size = this.#unsigned();
      const body = this.#rewriteBody(this.#at + size, this.#types[this.#functionTypes[index]!]!);
      out.unsigned(body.length);
      out.bytes(body);
    }
    for (const { instructions } of this.#replacements) {
      out.unsigned(instructions.length + 2);
      out.byte(0);
      out.bytes(instructions);
      out.byte(op.end);
    }
    return out.taken();
  }

  #rewriteBody(end: number, { parameterCount, result }: FunctionType): Uint8Array {
    const out = new ByteWriter((end - this.#at) * 2 + 64);
    const groupCount = this.#unsigned();
    const groupsAt = this.#at;
    this.#firstLocal = parameterCount;
    for (let left = groupCount; left > 0; left--) {
      this.#firstLocal += this.#unsigned();
      this.#at++;
    }
    out.unsigned(groupCount + 3);
    out.bytes(this.#in.subarray(groupsAt, this.#at));
    out.bytes([1, i32, 1, f32, 1, f64]);
    this.#charge(out);
    this.#changeGlobal(out, this.#levelsGlobal, op.i32Sub);
    this.#trapIfNegative(out, this.#levelsGlobal);
    out.bytes([op.block, result]);
    this.#copyInstructions(out, end);
    this.#changeGlobal(out, this.#levelsGlobal, op.i32Add);
    out.byte(op.end);
    return out.taken();
  }

  /** Copies the body's instructions with its last `end`, which closes the block around them. */
  #copyInstructions(out: ByteWriter, end: number): void {
    const input = this.#in;
    let depth = 0;
    /** Everything before has been copied or replaced. */
    let from = this.#at;
    while (this.#at < end) {
      const at = this.#at++;
      const opcode = input[at]!;
      const kind = operandsOf[opcode]!;
      // Most instructions: nothing to do but to find the next.
      if (kind === operands.none && opcode !== op.end && opcode !== op.return) continue;
      if (kind === operands.twoNumbers) {
        while (input[this.#at++]! >= 0x80);
        while (input[this.#at++]! >= 0x80);
        continue;
      }
      if (kind === operands.number && !this.#isChanged(opcode)) {
        while (input[this.#at++]! >= 0x80);
        if (opcode === op.block || opcode === op.if) depth++;
        continue;
      }
      if (opcode === op.end) {
        depth--;
        continue;
      }
      if (opcode === op.loop) depth++;
      from = this.#change(out, opcode, { at, from, depth });
    }
    assert(depth === -1, "a body whose blocks all end");
    out.bytes(input.subarray(from, end));
  }

  /** Whether something is done about instructions of this kind. */
  #isChanged(opcode: number): boolean {
    return opcode === op.loop || opcode === op.call || opcode === op.globalSet;
  }

  /** Copies what is left from `from` on with the instruction at `at`, changed; or, if it is to stay, does not. Gives what is left then. */
  #change(
    out: ByteWriter,
    opcode: number,
    { at, from, depth }: { readonly at: number; readonly from: number; readonly depth: number },
  ): number {
    const input = this.#in;
    if (opcode === op.return) {
      out.bytes(input.subarray(from, at));
      out.byte(op.br);
      out.unsigned(depth);
      return this.#at;
    }
    const kind = operandsOf[opcode];
    if (kind === operands.float32Result || kind === operands.float64Result) {
      out.bytes(input.subarray(from, this.#at));
      this.#settleNotANumber(out, kind === operands.float64Result);
      return this.#at;
    }
    const operand = this.#skipOperands(opcode);
    if (opcode === op.memorySize) {
      out.bytes(input.subarray(from, at));
      out.bytes([op.globalGet, this.#pagesGlobal]);
      return this.#at;
    }
    if (opcode === op.loop) {
      out.bytes(input.subarray(from, this.#at));
      this.#charge(out);
      return this.#at;
    }
    if (opcode === op.call) {
      const callee = this.#newCallees.get(this.#function * maxFunctions + operand);
      if (callee === undefined) return from;
      out.bytes(input.subarray(from, at));
      out.byte(op.call);
      out.unsigned(callee);
      return this.#at;
    }
    if (opcode === op.globalSet && operand === this.#stack.pointerGlobal) {
      out.bytes(input.subarray(from, this.#at));
      this.#checkStack(out);
      return this.#at;
    }
    if (opcode === op.extended && (operand === memoryCopy || operand === memoryFill)) {
      out.bytes(input.subarray(from, at));
      this.#chargeBytes(out);
      return at;
    }
    return from;
  }

  /** Moves behind the operands of an instruction; gives the first where it is one number. */
  #skipOperands(opcode: number): number {
    const kind = operandsOf[opcode];
    assert(kind !== operands.unknown, `an instruction that is known: ${opcode}`);
    if (kind === operands.number) return this.#unsigned();
    if (kind === operands.extended) return this.#skipExtended();
    if (kind === operands.table) for (let left = this.#unsigned(); left >= 0; left--) this.#unsigned();
    else this.#at += kind === operands.byte ? 1 : kind === operands.float ? 4 : 8;
    return 0;
  }

  #skipExtended(): number {
    const operation = this.#unsigned();
    assert(operation < 8 || operation === memoryCopy || operation === memoryFill, "a known operation");
    if (operation >= 8) this.#at += operation === memoryCopy ? 2 : 1;
    return operation;
  }

  /** Takes one step. */
  #charge(out: ByteWriter): void {
    this.#changeGlobal(out, this.#stepsGlobal, op.i32Sub);
    this.#trapIfNegative(out, this.#stepsGlobal);
  }

  #changeGlobal(out: ByteWriter, index: number, operation: number): void {
    out.bytes([op.globalGet, index, op.i32Const, 1, operation, op.globalSet, index]);
  }

  #trapIfNegative(out: ByteWriter, index: number): void {
    out.bytes([op.globalGet, index, op.i32Const, 0, op.i32LtS]);
    out.bytes([op.if, noResult, op.unreachable, op.end]);
  }

  /** Takes the steps for as many bytes as the number on top of the stack says, which stays there. */
  #chargeBytes(out: ByteWriter): void {
    const local = this.#firstLocal;
    out.byte(op.localSet);
    out.unsigned(local);
    out.bytes([op.globalGet, this.#stepsGlobal, op.localGet]);
    out.unsigned(local);
    out.bytes([op.i32Const, bytesPerStepShift, op.i32ShrU, op.i32Sub, op.globalSet, this.#stepsGlobal]);
    this.#trapIfNegative(out, this.#stepsGlobal);
    out.byte(op.localGet);
    out.unsigned(local);
  }

  /** Replaces the float on top of the stack if it is no number, which is what differs from itself. */
  #settleNotANumber(out: ByteWriter, isDouble: boolean): void {
    const local = this.#firstLocal + (isDouble ? 2 : 1);
    out.byte(op.localSet);
    out.unsigned(local);
    out.bytes(isDouble ? notANumber64 : notANumber32);
    for (let times = 0; times < 3; times++) {
      out.byte(op.localGet);
      out.unsigned(local);
    }
    out.bytes([isDouble ? op.f64Ne : op.f32Ne, op.select]);
  }

  #checkStack(out: ByteWriter): void {
    out.bytes([op.globalGet, this.#stack.pointerGlobal, op.i32Const]);
    out.signed(this.#stack.endAddress);
    out.bytes([op.i32LtU, op.if, noResult, op.unreachable, op.end]);
  }

  #byte(): number {
    return this.#in[this.#at++]!;
  }

  #unsigned(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
  }
}
