// Translates the text format of WebAssembly into bytes, for the few instructions that patches of the engine use.
//
// Instructions are written flat (`local.get $n i32.eqz`) or folded (`(i32.eqz (local.get $n))`), but `block`, `loop` and `if` only flat and
// without a result. Branches name their depth. `;;` begins a comment.

import { assert } from "../base/assert.ts";
import { ByteWriter } from "./byte-writer.ts";

/** Indexes of locals and functions, by their names without the `$`. */
export type Names = Readonly<Record<string, number>>;

/** Instructions with consecutive opcodes, after the first opcode. */
const opcodeRows: readonly (readonly [first: number, mnemonics: string])[] = [
  [0x00, "unreachable nop block loop if else"],
  [0x0b, "end br br_if br_table return call"],
  [0x1a, "drop select"],
  [0x20, "local.get local.set local.tee global.get global.set"],
  [0x28, "i32.load i64.load f32.load f64.load i32.load8_s i32.load8_u"],
  [0x36, "i32.store i64.store f32.store f64.store i32.store8 i32.store16 i64.store8 i64.store16 i64.store32"],
  [0x41, "i32.const i64.const f32.const f64.const"],
  [0x45, "i32.eqz i32.eq i32.ne i32.lt_s i32.lt_u i32.gt_s i32.gt_u i32.le_s i32.le_u i32.ge_s i32.ge_u"],
  [0x50, "i64.eqz i64.eq i64.ne i64.lt_s i64.lt_u i64.gt_s i64.gt_u"],
  [0x61, "f64.eq f64.ne f64.lt f64.gt f64.le f64.ge"],
  [0x6a, "i32.add i32.sub i32.mul"],
  [0x71, "i32.and i32.or i32.xor i32.shl i32.shr_s i32.shr_u"],
  [0x7a, "i64.ctz"],
  [0x7c, "i64.add i64.sub i64.mul i64.div_s i64.div_u"],
  [0x83, "i64.and i64.or i64.xor i64.shl i64.shr_s i64.shr_u"],
  [0x99, "f64.abs f64.neg f64.ceil f64.floor f64.trunc"],
  [0xa7, "i32.wrap_i64"],
  [0xac, "i64.extend_i32_s i64.extend_i32_u"],
  [0xb7, "f64.convert_i32_s f64.convert_i32_u f64.convert_i64_s f64.convert_i64_u"],
  [0xfc02, "i32.trunc_sat_f64_s i32.trunc_sat_f64_u"],
  [0xfc06, "i64.trunc_sat_f64_s i64.trunc_sat_f64_u"],
  [0xfc0a, "memory.copy memory.fill"],
];

const opcodes: ReadonlyMap<string, number> = new Map(
  opcodeRows.flatMap(([first, row]) => row.split(" ").map((mnemonic, at) => [mnemonic, first + at] as const)),
);

const noResult = 0x40;

/** The bytes of the instructions in `text`. Throws an AssertionError for what it does not know. */
export function assemble(text: string, names: Names): Uint8Array {
  const tokens = (text.replace(/;;.*/g, "").match(/[()]|[^\s()]+/g) ?? []).toReversed();
  const out = new ByteWriter(tokens.length * 2);
  /** Folded instructions whose operands are being written. */
  const open: Uint8Array[] = [];
  for (let token = tokens.pop(); token !== undefined; token = tokens.pop()) {
    if (token === "(") open.push(instruction(tokens.pop() ?? "", tokens, names));
    else if (token === ")") {
      const closed = open.pop();
      assert(closed !== undefined, "an opening parenthesis for each closing one");
      out.bytes(closed);
    } else out.bytes(instruction(token, tokens, names));
  }
  assert(open.length === 0, "a closing parenthesis for each opening one");
  return out.taken();
}

/** Takes the immediate operands from the end of `tokens`. */
function instruction(mnemonic: string, tokens: string[], names: Names): Uint8Array {
  const opcode = opcodes.get(mnemonic);
  assert(opcode !== undefined, `a known instruction, not ${mnemonic}`);
  const out = new ByteWriter(16);
  out.bytes(opcode > 0xff ? [opcode >> 8, opcode & 0xff] : [opcode]);
  if (/^(block|loop|if)$/.test(mnemonic)) out.byte(noResult);
  else if (/^(br|br_if|call|local\..*|global\..*)$/.test(mnemonic)) out.unsigned(numberOf(tokens, names));
  else if (/^i..\.const$/.test(mnemonic)) out.signed(numberOf(tokens, names));
  else if (mnemonic.startsWith("memory.")) out.bytes(mnemonic === "memory.copy" ? [0, 0] : [0]);
  else if (mnemonic === "f64.const")
    out.bytes(new Uint8Array(Float64Array.of(numberOf(tokens, names)).buffer));
  else if (/\.(load|store)/.test(mnemonic)) {
    // The natural alignment, as a power of two.
    out.byte(mnemonic.includes("8") ? 0 : mnemonic.includes("16") ? 1 : mnemonic.includes("32") ? 2 : 3);
    const hasOffset = tokens.at(-1)?.startsWith("offset=") === true;
    out.unsigned(hasOffset ? Number(tokens.pop()?.slice("offset=".length)) : 0);
  }
  return out.taken();
}

function numberOf(tokens: string[], names: Names): number {
  const token = tokens.pop() ?? "";
  const value = token.startsWith("$") ? names[token.slice(1)] : Number(token);
  assert(value !== undefined && !Number.isNaN(value), `a number or a known name, not ${token}`);
  return value;
}
