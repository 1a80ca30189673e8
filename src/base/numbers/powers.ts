// Logarithms and powers that give the same bits on every machine, which those of `Math` do not (see trigonometry.ts). They are computed with
// integers of 192 fractional bits and rounded once, so they equal glibc's except where that is off by more than half of the last bit. A call
// takes 10 to 30 µs.

const fractionBits = 192n;
const one = 1n << fractionBits;
/** The bits of a result that are trusted. Rounding to them first makes a result that lies exactly between two doubles a tie. */
const trustedBits = 120;
const logOfTwo = logOfRatio(2n, 1n);
const view = new DataView(new ArrayBuffer(8));

/** The natural logarithm of a positive finite number. */
export function logarithm(value: number): number {
  const log = fixedLog(value);
  return log < 0n ? -nearestDouble(-log, -Number(fractionBits)) : nearestDouble(log, -Number(fractionBits));
}

/** As C's `pow`, for finite numbers. */
export function power(base: number, exponent: number): number {
  if (exponent === 0 || base === 1) return 1;
  if (base < 0 && !Number.isInteger(exponent)) return NaN;
  const sign = (base < 0 || Object.is(base, -0)) && Math.abs(exponent % 2) === 1 ? -1 : 1;
  if (base === 0) return sign * (exponent < 0 ? Infinity : 0);
  const { mantissa, shift } = partsOf(Math.abs(exponent));
  const log = (fixedLog(Math.abs(base)) * (exponent < 0 ? -mantissa : mantissa)) << BigInt(shift);
  const twos = log / logOfTwo;
  if (twos > 1100n || twos < -1100n) return sign * (twos > 0n ? Infinity : 0);
  const rest = log - twos * logOfTwo;
  let sum = 0n;
  for (let term = one, count = 1n; term !== 0n; term = ((term * rest) >> fractionBits) / count++) sum += term;
  return sign * nearestDouble(sum, Number(twos - fractionBits));
}

function fixedLog(value: number): bigint {
  const { mantissa, shift } = partsOf(value);
  // The power of two within a factor of 1.5, so that a value near 1 has a short series.
  const bits = bitLength((3n * mantissa) >> 1n) - 1;
  return logOfRatio(mantissa, 1n << BigInt(bits)) + BigInt(shift + bits) * logOfTwo;
}

/** By the series of 2 artanh((a - b) / (a + b)). */
function logOfRatio(a: bigint, b: bigint): bigint {
  if (a < b) return -logOfRatio(b, a);
  const ratio = ((a - b) << fractionBits) / (a + b);
  const square = (ratio * ratio) >> fractionBits;
  let sum = 0n;
  for (let term = ratio, odd = 1n; term !== 0n; term = (term * square) >> fractionBits, odd += 2n)
    sum += term / odd;
  return 2n * sum;
}

/** A positive double is `mantissa` × 2^`shift`. */
function partsOf(value: number): { readonly mantissa: bigint; readonly shift: number } {
  view.setFloat64(0, value);
  const bits = view.getBigUint64(0);
  const biased = Number(bits >> 52n);
  const fraction = BigInt.asUintN(52, bits);
  return { mantissa: biased === 0 ? fraction : fraction | (1n << 52n), shift: Math.max(biased, 1) - 1075 };
}

/** The double nearest to `integer` × 2^`shift`, with ties to even. `integer` is not negative. */
function nearestDouble(integer: bigint, shift: number): number {
  if (integer === 0n) return 0;
  const untrusted = Math.max(0, bitLength(integer) - trustedBits);
  const trusted = withoutLastBits(integer, untrusted);
  const lastBit = Math.max(shift + untrusted + bitLength(trusted) - 53, -1074);
  // The mantissa's leading bit adds 1 to the exponent's field, also when the rounding carries.
  const bits = (BigInt(lastBit + 1074) << 52n) + withoutLastBits(trusted, lastBit - shift - untrusted);
  if (bits >= 0x7ffn << 52n) return Infinity;
  view.setBigUint64(0, bits);
  return view.getFloat64(0);
}

/** Rounded, with ties to even. */
function withoutLastBits(integer: bigint, count: number): bigint {
  const kept = integer >> BigInt(count);
  if (count <= 0) return kept;
  return (integer + (1n << BigInt(count - 1)) - 1n + (kept & 1n)) >> BigInt(count);
}

function bitLength(integer: bigint): number {
  return integer.toString(2).length;
}
