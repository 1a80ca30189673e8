// The last change to the engine's module, for every variant. It lets the host undo a run without copying the whole state, and changes
// nothing that a script can see: no step is added, and what it needs of memory lies behind the end of what a script may have.
//
//   a store, copy or fill   also sets a mark for each line of 64 bytes that it writes to
//   the meter's globals     become words of memory, which the host reads without a call into the runtime (20 ns each)
//   `undo`                  a new export: copies the marked lines back from a saved state, and clears their marks
//
//   memory: what a script may have (256 MB) | counters | exchange buffer | marks, a byte for each line | saved state, laid out as from address 0

import { assemble, type Names } from "./assembler.ts";
import { ByteWriter } from "./byte-writer.ts";
import { wideLimits } from "./limits.ts";
import { engineParts } from "./lua-build.ts";
import { operands, operandsOf, pageBytes } from "./metering.ts";
import { type AddedFunction, type Cursor, readUnsigned, rewrittenModule } from "./patching.ts";

export const lineShift = 6;
const lineBytes = 1 << lineShift;
const countersAddress = wideLimits.memoryPages * pageBytes;
/** For short arguments and replies on their way into the direct variant, whose code has this address. No part of any state. */
export const exchange = { address: countersAddress + lineBytes, bytes: 4096 } as const;
export const marksAddress = exchange.address + exchange.bytes;
/** Half a page off, so that a line and its saved copy do not compete for the same place in the processor's cache. */
export const savedAddress = countersAddress + (countersAddress >> lineShift) + pageBytes + 2048;
/** A state that ends at a higher address is not saved. */
export const savedEndMax = 1024 * 1024;
const memoryPages = Math.ceil((savedAddress + savedEndMax) / pageBytes) + 1;

/** Indexes of the meter's counters among the words of memory, in the order of its globals. */
export const counterWords = {
  steps: countersAddress / 4,
  levels: countersAddress / 4 + 1,
  pages: countersAddress / 4 + 2,
} as const;

const op = {
  globalGet: 0x23,
  globalSet: 0x24,
  storeFirst: 0x36,
  memoryCopy: 10,
  memoryFill: 11,
} as const;

/** The locals that are added to each function, with their types: one for each type of stored value, and one for the address. */
const addedLocals = { i32: 0x7f, i64: 0x7e, f32: 0x7d, f64: 0x7c, address: 0x7f } as const;
const localNames = Object.keys(addedLocals);
/** In the order of their opcodes. */
const stores =
  "i32.store i64.store f32.store f64.store i32.store8 i32.store16 i64.store8 i64.store16 i64.store32".split(
    " ",
  );

const markRange = `
  (local.set $count (i32.shr_u (i32.add (local.get $to) (local.get $count)) (i32.const ${lineShift})))
  (local.set $to (i32.shr_u (local.get $to) (i32.const ${lineShift})))
  loop
    (i32.store8 (i32.add (local.get $to) (i32.const ${marksAddress})) (i32.const 1))
    (br_if 0 (i32.le_u (local.tee $to (i32.add (local.get $to) (i32.const 1))) (local.get $count)))
  end`;

/** A store marks the line in which it begins, and may end up to 7 bytes behind that. */
const copyLine = Array.from(
  { length: lineBytes / 8 + 1 },
  (_, word) =>
    `(i64.store offset=${word * 8} (local.get $at) (i64.load offset=${word * 8} (local.get $saved)))`,
).join(" ");

const added: Readonly<Record<string, AddedFunction>> = {
  copy: {
    parameters: { to: "i32", from: "i32", count: "i32" },
    code: `(memory.copy (local.get $to) (local.get $from) (local.get $count)) ${markRange}`,
  },
  fill: {
    parameters: { to: "i32", byte: "i32", count: "i32" },
    code: `(memory.fill (local.get $to) (local.get $byte) (local.get $count)) ${markRange}`,
  },
  // From the line `first` to the line `last`, eight at a time.
  undo: {
    parameters: { first: "i32", last: "i32" },
    locals: { marks: "i64", at: "i32", saved: "i32" },
    code: `
      loop
        (local.tee $marks (i64.load (local.tee $at (i32.add (local.get $first) (i32.const ${marksAddress})))))
        i64.eqz i32.eqz if
          (i64.store (local.get $at) (i64.const 0))
          loop
            (i32.shr_u (i32.wrap_i64 (i64.ctz (local.get $marks))) (i32.const 3))
            (local.tee $at (i32.shl (i32.add (local.get $first)) (i32.const ${lineShift})))
            (local.set $saved (i32.add (i32.const ${savedAddress})))
            ${copyLine}
            (local.tee $marks (i64.and (local.get $marks) (i64.sub (local.get $marks) (i64.const 1))))
            i64.eqz i32.eqz br_if 0
          end
        end
        (br_if 0 (i32.le_u (local.tee $first (i32.add (local.get $first) (i32.const 8))) (local.get $last)))
      end`,
  },
};

/** `module`, which has been metered, with these changes. */
export function withWriteMarks(module: Uint8Array): Uint8Array<ArrayBuffer> {
  // The same few texts come thousands of times.
  const known = new Map<string, Uint8Array>();
  const rewrite = (body: Uint8Array, parameterCount: number, names: Names): Uint8Array =>
    markedBody(body, parameterCount, (code) => known.getOrInsertComputed(code, () => assemble(code, names)));
  return rewrittenModule(module, { added, exported: "undo", memoryPages, rewrite });
}

function markedBody(
  bytes: Uint8Array,
  parameterCount: number,
  assembled: (code: string) => Uint8Array,
): Uint8Array {
  const out = new ByteWriter(bytes.length * 2);
  const body: Cursor = { bytes, at: 0 };
  const groupCount = readUnsigned(body);
  let copied = body.at;
  let firstLocal = parameterCount;
  for (let left = groupCount; left > 0; left--, body.at++) firstLocal += readUnsigned(body);
  out.unsigned(groupCount + localNames.length);
  out.bytes(bytes.subarray(copied, body.at));
  for (const type of Object.values(addedLocals)) out.bytes([1, type]);
  copied = body.at;
  while (body.at < bytes.length) {
    const from = body.at;
    const code = replacement(body, firstLocal);
    if (code === null) continue;
    out.bytes(bytes.subarray(copied, from));
    out.bytes(assembled(code));
    copied = body.at;
  }
  out.bytes(bytes.subarray(copied));
  return out.taken();
}

/** Reads an instruction; gives the code that takes its place, or null if it stays. */
function replacement(body: Cursor, firstLocal: number): string | null {
  const opcode = body.bytes[body.at++]!;
  const operand = readOperands(body, opcode);
  const store = stores[opcode - op.storeFirst];
  const local = (name: string): number => firstLocal + localNames.indexOf(name);
  if (store !== undefined) {
    const [value, address] = [local(store.slice(0, 3)), local("address")];
    return `
      local.set ${value} local.tee ${address} local.get ${value} ${store} offset=${operand}
      (i32.shr_u (i32.add (local.get ${address}) (i32.const ${operand})) (i32.const ${lineShift}))
      (i32.store8 (i32.add (i32.const ${marksAddress})) (i32.const 1))`;
  }
  if ((opcode === op.globalGet || opcode === op.globalSet) && operand >= engineParts.stepsGlobal) {
    const counter = `(i32.const ${countersAddress + (operand - engineParts.stepsGlobal) * 4})`;
    if (opcode === op.globalGet) return `(i32.load ${counter})`;
    return `local.set ${local("i32")} (i32.store ${counter} (local.get ${local("i32")}))`;
  }
  if (operandsOf[opcode] !== operands.extended) return null;
  return operand === op.memoryCopy ? "call $copy" : operand === op.memoryFill ? "call $fill" : null;
}

/** Gives the last number among the operands of an instruction, or which of the extended instructions it is. */
function readOperands(body: Cursor, opcode: number): number {
  const kind = operandsOf[opcode];
  if (kind === operands.float || kind === operands.double) body.at += kind === operands.float ? 4 : 8;
  else if (kind === operands.number || kind === operands.byte) return readUnsigned(body);
  else if (kind === operands.twoNumbers || kind === operands.table) {
    const first = readUnsigned(body);
    if (kind === operands.table) for (let left = first; left > 0; left--) readUnsigned(body);
    return readUnsigned(body);
  } else if (kind === operands.extended) {
    const operation = readUnsigned(body);
    body.at += operation === op.memoryCopy ? 2 : operation === op.memoryFill ? 1 : 0;
    return operation;
  }
  return 0;
}
