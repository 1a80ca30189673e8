// The digits that Redis 7.2 finds for a double, to the last one, by the same way: Grisu2 (F. Loitsch, "Printing Floating-Point Numbers
// Quickly and Accurately with Integers", 2010). They always read back as the same number, but one time in 500 there would be fewer.
// `formatDouble` gives those, in a tenth of the time; this module is for callers that need exactly Redis' text.
//
// A number is fraction * 2^exponent here, the fraction with all of its 64 bits. One half of the way to the neighbours of a double is the
// interval in which its digits may end. All of it is brought near 1 by a power of ten, so that digits come out at the front.

/** The number is `digits` times a power of ten. */
interface DecimalDigits {
  readonly digits: string;
  readonly exponent: number;
}

interface Float {
  readonly fraction: bigint;
  readonly exponent: number;
}

const fractionBits = 64;
const doubleBits = 52;
const exponentBias = 1075;
/** The lowest binary exponent of a number that has been scaled to near 1. */
const exponentMin = -60;
const exponentMax = -32;
/** There is a power of ten for every eighth exponent. */
const powerStep = 8;
const firstPower = -348;
const logOfTwo = 0.30102999566398114;
const powerCount = 87;

/** A number is written out with up to so many zeros behind its digits, or places behind the point. */
const zerosMax = 7;
const placesMax = 6;
const plainExponentMax = 3;

/** Integers below this come out as they are: all of them were compared. */
const plainIntegerEnd = 1e7;

/** Any `value` but NaN as Redis' fpconv_dtoa writes it. About 10 µs where it is no small integer. */
export function formatByGrisu(value: number): string {
  const sign = value < 0 || Object.is(value, -0) ? "-" : "";
  const magnitude = Math.abs(value);
  if (magnitude === 0 || magnitude === Infinity) return sign + (magnitude === 0 ? "0" : "inf");
  if (magnitude < plainIntegerEnd && Number.isInteger(magnitude)) return String(value);
  const { digits, exponent } = grisuDigits(magnitude);
  const first = exponent + digits.length - 1;
  if (exponent >= 0 && exponent <= zerosMax) return sign + digits + "0".repeat(exponent);
  if (exponent < 0 && (exponent >= -placesMax || Math.abs(first) <= plainExponentMax)) {
    const padded = digits.padStart(1 - exponent, "0");
    return `${sign}${padded.slice(0, exponent)}.${padded.slice(exponent)}`;
  }
  const mantissa = digits.length > 1 ? `${digits[0]}.${digits.slice(1)}` : digits;
  return `${sign}${mantissa}e${first < 0 ? "-" : "+"}${Math.abs(first)}`;
}

/** `value` is finite and above 0. */
function grisuDigits(value: number): DecimalDigits {
  const bits = new DataView(new ArrayBuffer(8));
  bits.setFloat64(0, value);
  const stored = BigInt.asUintN(doubleBits, bits.getBigUint64(0));
  const biased = Number(bits.getBigUint64(0) >> BigInt(doubleBits));
  const fraction = biased === 0 ? stored : stored + (1n << BigInt(doubleBits));
  const exponent = Math.max(biased, 1) - exponentBias;
  // Below a power of two the neighbour is only half as far away.
  const isPowerOfTwo = stored === 0n;
  const upper = normalized({ fraction: fraction * 2n + 1n, exponent: exponent - 1 });
  const lowerShift = isPowerOfTwo ? 2 : 1;
  const lower: Float = {
    fraction: (fraction * 2n ** BigInt(lowerShift) - 1n) << BigInt(exponent - lowerShift - upper.exponent),
    exponent: upper.exponent,
  };
  const { power, tenth } = powerNear(upper.exponent);
  const top = product(upper, power).fraction - 1n;
  const bottom = product(lower, power).fraction + 1n;
  const wanted = product(normalized({ fraction, exponent }), power).fraction;
  const shift = -(upper.exponent + power.exponent + fractionBits);
  const found = digitsBetween({ top, width: top - bottom, distance: top - wanted, shift });
  return { digits: found.digits, exponent: found.exponent - tenth };
}

interface Range {
  /** The digits lie within `width` below this. */
  readonly top: bigint;
  readonly width: bigint;
  /** From the top to the number itself. */
  readonly distance: bigint;
  /** Bits behind the point. */
  readonly shift: number;
}

function digitsBetween({ top, width, distance, shift }: Range): DecimalDigits {
  const one = 1n << BigInt(shift);
  const whole = (top >> BigInt(shift)).toString();
  // From the front, until the rest is within the width.
  for (let count = 1; count <= whole.length; count++) {
    const zeros = whole.length - count;
    const unit = one * 10n ** BigInt(zeros);
    const rest = top % unit;
    if (rest <= width)
      return { digits: nearest(whole.slice(0, count), { rest, unit, width, distance }), exponent: zeros };
  }
  let digits = whole === "0" ? "" : whole;
  let rest = top % one;
  for (let places = 1, scale = 10n; ; places++, scale *= 10n) {
    rest *= 10n;
    const digit = rest >> BigInt(shift);
    if (digit > 0n || digits !== "") digits += digit.toString();
    rest %= one;
    const scaled = BigInt.asUintN(fractionBits, width * scale);
    if (rest >= scaled) continue;
    const end = { rest, unit: one, width: scaled, distance: BigInt.asUintN(fractionBits, distance * scale) };
    return { digits: nearest(digits, end), exponent: -places };
  }
}

/** Takes from the last digit as long as that brings the text nearer to the number. */
function nearest(
  digits: string,
  end: { readonly rest: bigint; readonly unit: bigint; readonly width: bigint; readonly distance: bigint },
): string {
  const { unit, width, distance } = end;
  let { rest } = end;
  let last = digits.charCodeAt(digits.length - 1);
  while (
    rest < distance &&
    width - rest >= unit &&
    (rest + unit < distance || distance - rest > rest + unit - distance)
  ) {
    last--;
    rest += unit;
  }
  return digits.slice(0, -1) + String.fromCharCode(last);
}

function normalized({ fraction, exponent }: Float): Float {
  const shift = fractionBits - fraction.toString(2).length;
  return { fraction: fraction << BigInt(shift), exponent: exponent - shift };
}

function product(left: Float, right: Float): Float {
  const half = 1n << BigInt(fractionBits - 1);
  return {
    fraction: (left.fraction * right.fraction + half) >> BigInt(fractionBits),
    exponent: left.exponent + right.exponent + fractionBits,
  };
}

const powers = new Map<number, Float>();

/** The power of ten that brings a number with this exponent near 1, and which one that is. */
function powerNear(exponent: number): { readonly power: Float; readonly tenth: number } {
  let at = Math.trunc((-(exponent + powerCount) * logOfTwo - firstPower) / powerStep);
  for (;;) {
    const tenth = firstPower + at * powerStep;
    const power = powerOfTen(tenth);
    const reached = exponent + power.exponent + fractionBits;
    if (reached >= exponentMin && reached <= exponentMax) return { power, tenth };
    at += reached < exponentMin ? 1 : -1;
  }
}

function powerOfTen(tenth: number): Float {
  const known = powers.get(tenth);
  if (known !== undefined) return known;
  // Enough bits that the 64 in front are the nearest.
  const spareBits = 2 * Math.abs(firstPower) * 4;
  const exact =
    tenth >= 0
      ? (10n ** BigInt(tenth)) << BigInt(spareBits)
      : (1n << BigInt(spareBits)) / 10n ** BigInt(-tenth);
  const excess = exact.toString(2).length - fractionBits;
  const power = {
    fraction: (exact + (1n << BigInt(excess - 1))) >> BigInt(excess),
    exponent: excess - spareBits,
  };
  powers.set(tenth, power);
  return power;
}
