// Floats in arguments, read as C's strtod reads them: decimal, hexadecimal (`0x1.8p3`) or `inf`, each rounded once to the
// nearest double. Redis asks strtod in two ways: strictly for a score, and with less care for the end of a range.

import { asString, byteAt, type ByteString } from "../byte-range.ts";
import { bitLength, divideToNearest } from "./long-double.ts";
import { parseSafeInteger } from "./parse-integer.ts";

const decimalForm = /^[+-]?(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:e[+-]?[0-9]+)?$/i;
const hexadecimalForm = /^([+-]?)0x([0-9a-f]*)(?:\.([0-9a-f]*))?(?:p([+-]?[0-9]+))?$/i;
const infinityForm = /^([+-]?)inf(?:inity)?$/i;
/** A digit that counts, before the exponent. */
const notZero = /^[+-]?(?:0x[0-9a-f.]*[1-9a-f]|[0-9.]*[1-9])/i;
/** What C's isspace takes for space. */
const spaceBefore = /^[ \t-\r]+/;

const minus = 0x2d;
const point = 0x2e;
const zeroDigit = 0x30;
const exactDigitsMax = 15;

const mantissaBits = 53;
/** More than a double holds, and some to round it by. */
const hexadecimalDigitsMax = 32;
/** Exponent of the last bit of the smallest double. */
const exponentMin = -1074;
const exponentMax = 1024;

/** The double that all of `text` spells; null for `nan`, for anything else, and for numbers too large or too close to zero. */
export function parseDouble(argument: ByteString): number | null {
  const short = parseSafeInteger(argument) ?? parseShortDecimal(argument);
  if (short === short) return short;
  const text = asString(argument);
  const value = valueOf(text);
  if (value !== value) return null;
  if (value === 0) return notZero.test(text) ? null : value;
  return Math.abs(value) === Infinity && !infinityForm.test(text) ? null : value;
}

/**
 * As {@link parseDouble} for the end of a range of scores: space before the number and anything behind a zero byte do not
 * matter, an empty text is 0, and numbers out of range become infinite or zero.
 */
export function parseDoubleLoosely(text: string): number | null {
  const zero = text.indexOf("\0");
  const whole = zero < 0 ? text : text.slice(0, zero);
  if (whole === "") return 0;
  const value = valueOf(whole.replace(spaceBefore, ""));
  return value === value ? value : null;
}

/**
 * The value of up to 15 digits with an optional minus and point; NaN for any other text. The digits and the power of ten are both exact
 * as doubles, so one division rounds as strtod does.
 */
export function parseShortDecimal(text: ByteString): number {
  const from = text.length > 0 && byteAt(text, 0) === minus ? 1 : 0;
  let digits = 0;
  let value = 0;
  let scale = 0;
  for (let at = from; at < text.length; at++) {
    const digit = byteAt(text, at) - zeroDigit;
    if (digit === point - zeroDigit && scale === 0) scale = 1;
    else if (digit < 0 || digit > 9 || ++digits > exactDigitsMax) return NaN;
    else {
      value = value * 10 + digit;
      scale *= 10;
    }
  }
  if (digits === 0) return NaN;
  if (scale > 1) value /= scale;
  return from === 1 ? -value : value;
}

/** NaN when `text` is no number. */
function valueOf(text: string): number {
  if (decimalForm.test(text)) return Number(text);
  const infinity = infinityForm.exec(text);
  if (infinity !== null) return infinity[1] === "-" ? -Infinity : Infinity;
  const hexadecimal = hexadecimalForm.exec(text);
  return hexadecimal === null ? NaN : readHexadecimal(hexadecimal);
}

function readHexadecimal([, sign, whole = "", fraction = "", exponentText = "0"]: RegExpExecArray): number {
  if (whole.length + fraction.length === 0) return NaN;
  const digits = (whole + fraction).replace(/^0+/, "");
  const kept = digits.slice(0, hexadecimalDigitsMax);
  const dropped = digits.slice(hexadecimalDigitsMax);
  // Of the digits behind, which may be millions, it only matters whether there is one.
  const mantissa = BigInt("0x0" + kept + (/[1-9a-f]/i.test(dropped) ? "1" : "0"));
  const exponent = Number(exponentText) + 4 * (dropped.length - fraction.length - 1);
  const magnitude = mantissa === 0n ? 0 : roundedPower(mantissa, exponent);
  return sign === "-" ? -magnitude : magnitude;
}

/** mantissa × 2^exponent. */
function roundedPower(mantissa: bigint, exponent: number): number {
  const bits = bitLength(mantissa);
  if (bits + exponent > exponentMax) return Infinity;
  if (bits + exponent < exponentMin) return 0;
  const excess = Math.max(bits - mantissaBits, exponentMin - exponent);
  if (excess <= 0) return Number(mantissa) * 2 ** exponent;
  return Number(divideToNearest(mantissa, 1n << BigInt(excess))) * 2 ** (exponent + excess);
}
