// The functions that lua-64-bit.ts adds to the engine: C's conversions and 64-bit arithmetic as Redis has them on x86-64.
//
// C does not define the conversion of a double that is NaN or out of an integer type's range. WebAssembly gives the nearest integer of the
// type; x86-64 gives the smallest signed one. Scripts see the difference, so the conversions here are those that GCC generates for x86-64.

import type { AddedFunction } from "./patching.ts";

/** Eight bytes below the C stack's end, for a 64-bit value that a patched function has no local variable for. */
export const scratchAddress = 31272;

const int32Min = -(2 ** 31);
const int32Max = 2 ** 31 - 1;
const int64Min = "(i64.shl (i64.const 1) (i64.const 63))";

const conversions = {
  /** `(int) n` */
  toInt: {
    parameters: { n: "f64" },
    result: "i32",
    code: `
      (select (i32.trunc_sat_f64_s (local.get $n)) (i32.const ${int32Min})
        (f64.lt (local.get $n) (f64.const ${2 ** 31})))`,
  },
  /** `(long) n` */
  toLong: {
    parameters: { n: "f64" },
    result: "i64",
    code: `
      (select (i64.trunc_sat_f64_s (local.get $n)) ${int64Min}
        (f64.lt (local.get $n) (f64.const ${2 ** 63})))`,
  },
  /** `(unsigned long) n`: as `(long) n` below 2^63 and for NaN, and 0 from 2^64 on. */
  toUnsignedLong: {
    parameters: { n: "f64" },
    result: "i64",
    code: `
      (f64.ge (local.get $n) (f64.const ${2 ** 64})) if (return (i64.const 0)) end
      (f64.ge (local.get $n) (f64.const ${2 ** 63})) if (return (i64.trunc_sat_f64_u (local.get $n))) end
      (call $toLong (local.get $n))`,
  },
  /** The nearest 32-bit integer. No string in the engine has 2^31 bytes, so as a position or length it has the same effect as `n`. */
  clamp: {
    parameters: { n: "i64" },
    result: "i32",
    code: `
      (i64.gt_s (local.get $n) (i64.const ${int32Max})) if (return (i32.const ${int32Max})) end
      (i64.lt_s (local.get $n) (i64.const ${int32Min})) if (return (i32.const ${int32Min})) end
      (i32.wrap_i64 (local.get $n))`,
  },
} as const satisfies Record<string, AddedFunction>;

const argumentReaders = {
  /** `luaL_checkinteger` where all 64 bits count. Gives the value clamped, and leaves it whole in the scratch bytes. */
  checkPosition: {
    parameters: { state: "i32", index: "i32" },
    locals: { value: "i64" },
    result: "i32",
    code: `
      (local.set $value (call $toLong (call $luaCheckNumber (local.get $state) (local.get $index))))
      (i64.store (i32.const ${scratchAddress}) (local.get $value))
      (call $clamp (local.get $value))`,
  },
  /** The same for `luaL_optinteger`. */
  optionalPosition: {
    parameters: { state: "i32", index: "i32", otherwise: "i32" },
    result: "i32",
    code: `
      (i32.gt_s (call $luaType (local.get $state) (local.get $index)) (i32.const 0)) if
        (return (call $checkPosition (local.get $state) (local.get $index)))
      end
      (i64.store (i32.const ${scratchAddress}) (i64.extend_i32_s (local.get $otherwise)))
      (local.get $otherwise)`,
  },
} as const satisfies Record<string, AddedFunction>;

const charOf = (char: string): string => `(i32.const ${char.charCodeAt(0)})`;
const charAt = (offset: number): string => `(i32.load8_u offset=${offset} (local.get $at))`;
const advance = (count: number): string => `(local.set $at (i32.add (local.get $at) (i32.const ${count})))`;

const parsing = {
  /** The value of a digit or letter; 36 for any other character. */
  digitOf: {
    parameters: { char: "i32" },
    locals: { value: "i32" },
    result: "i32",
    code: `
      (local.set $value (i32.sub (local.get $char) ${charOf("0")}))
      (i32.lt_u (local.get $value) (i32.const 10)) if (return (local.get $value)) end
      (local.set $value (i32.sub (i32.or (local.get $char) (i32.const 32)) ${charOf("a")}))
      (select (i32.add (local.get $value) (i32.const 10)) (i32.const 36)
        (i32.lt_u (local.get $value) (i32.const 26)))`,
  },
  /** `strtoul` for a base from 2 to 36, with the result in the scratch bytes. */
  parseUnsignedLong: {
    parameters: { at: "i32", endAddress: "i32", base: "i32" },
    locals: { isNegative: "i32", overflows: "i32", digit: "i32", value: "i64", next: "i64" },
    code: `
      (i32.store (local.get $endAddress) (local.get $at))
      loop ;; white space: a blank, or tab to carriage return
        (i32.or (i32.eq ${charAt(0)} ${charOf(" ")}) (i32.lt_u (i32.sub ${charAt(0)} ${charOf("\t")}) (i32.const 5)))
        if ${advance(1)} br 1 end
      end
      (local.set $isNegative (i32.eq ${charAt(0)} ${charOf("-")}))
      (i32.or (local.get $isNegative) (i32.eq ${charAt(0)} ${charOf("+")})) if ${advance(1)} end
      (i32.and (i32.eq (local.get $base) (i32.const 16)) (i32.eq ${charAt(0)} ${charOf("0")})) if
        (i32.eq (i32.or ${charAt(1)} (i32.const 32)) ${charOf("x")}) if
          (i32.lt_u (call $digitOf ${charAt(2)}) (i32.const 16)) if ${advance(2)} end
        end
      end
      loop
        (i32.lt_u (local.tee $digit (call $digitOf ${charAt(0)})) (local.get $base)) if
          (local.set $next (i64.add (i64.extend_i32_u (local.get $digit))
            (i64.mul (local.get $value) (i64.extend_i32_u (local.get $base)))))
          ;; The division undoes this step unless bits were lost.
          (i64.ne (local.get $value) (i64.div_u (local.get $next) (i64.extend_i32_u (local.get $base))))
          if (local.set $overflows (i32.const 1)) end
          (local.set $value (local.get $next))
          ${advance(1)}
          (i32.store (local.get $endAddress) (local.get $at))
          br 1
        end
      end
      (local.get $isNegative) if (local.set $value (i64.sub (i64.const 0) (local.get $value))) end
      (i64.store (i32.const ${scratchAddress}) (select (i64.const -1) (local.get $value) (local.get $overflows)))`,
  },
} as const satisfies Record<string, AddedFunction>;

/** Address of byte `$place` of a field, counted from the least significant one. */
const fieldByte = `
  (i32.add (local.get $field)
    (select (local.get $place) (i32.sub (i32.sub (local.get $size) (i32.const 1)) (local.get $place))
      (local.get $isLittleEndian)))`;

const structFields = {
  /** Bytes beyond the eighth are zero, also for a negative number. */
  writeField: {
    parameters: { field: "i32", size: "i32", isLittleEndian: "i32", n: "f64" },
    locals: { value: "i64", place: "i32" },
    code: `
      (local.set $value (call $toUnsignedLong (local.get $n)))
      loop
        (i32.lt_u (local.get $place) (local.get $size)) if
          (i32.store8 ${fieldByte} (i32.wrap_i64 (local.get $value)))
          (local.set $value (i64.shr_u (local.get $value) (i64.const 8)))
          (local.set $place (i32.add (local.get $place) (i32.const 1)))
          br 1
        end
      end`,
  },
  /** Bytes beyond the eighth are ignored. The position of the sign bit is taken modulo 64, as x86-64 shifts. */
  readField: {
    parameters: { field: "i32", size: "i32", isLittleEndian: "i32", isSigned: "i32" },
    locals: { value: "i64", signBits: "i64", place: "i32" },
    result: "f64",
    code: `
      (local.set $place (local.get $size))
      loop
        (local.get $place) if
          (local.set $place (i32.sub (local.get $place) (i32.const 1)))
          (local.set $value (i64.or (i64.shl (local.get $value) (i64.const 8))
            (i64.extend_i32_u (i32.load8_u ${fieldByte}))))
          br 1
        end
      end
      (i32.eqz (local.get $isSigned)) if (return (f64.convert_i64_u (local.get $value))) end
      (local.set $signBits (i64.shl (i64.const -1)
        (i64.extend_i32_u (i32.sub (i32.mul (local.get $size) (i32.const 8)) (i32.const 1)))))
      (f64.convert_i64_s (select (local.get $value) (i64.or (local.get $value) (local.get $signBits))
        (i64.eqz (i64.and (local.get $value) (local.get $signBits)))))`,
  },
  /** Pushes the position after the last field. One that was clamped has passed no field: the format was empty. */
  pushNextPosition: {
    parameters: { state: "i32", position: "i32" },
    code: `
      (call $luaPushNumber (local.get $state)
        (select (f64.convert_i64_s (i64.load (i32.const ${scratchAddress}))) (f64.convert_i32_s (local.get $position))
          (i32.or (i32.eq (local.get $position) (i32.const ${int32Max}))
            (i32.eq (local.get $position) (i32.const ${int32Min})))))`,
  },
} as const satisfies Record<string, AddedFunction>;

export const integerFunctions: Readonly<Record<string, AddedFunction>> = {
  ...conversions,
  ...argumentReaders,
  ...parsing,
  ...structFields,
};
