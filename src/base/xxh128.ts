// The 128-bit variant of the hash XXH3, with seed 0 and the default secret. The runtime has only the 64-bit variant.
//
// Inputs of up to 240 bytes take a few multiplications of bigints. Longer ones are accumulated in halves of 32 bits.

export interface Hash128 {
  readonly low: bigint;
  readonly high: bigint;
}

const secret = Buffer.from(
  "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221" +
    "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
    "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb" +
    "170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e",
  "hex",
);

const prime32 = [0x9e3779b1n, 0x85ebca77n, 0xc2b2ae3dn] as const;
const prime64 = [
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x27d4eb2f165667c5n,
] as const;

const stripeBytes = 64;
const stripesPerBlock = 16;

/** The hash of `input`, which has at least 4 bytes. */
export function xxh128(input: Buffer): Hash128 {
  if (input.length <= 8) return hashOf4To8(input);
  if (input.length <= 16) return hashOf9To16(input);
  return input.length <= 240 ? hashOf17To240(input) : hashOfLong(input);
}

function hashOf4To8(input: Buffer): Hash128 {
  const joined = BigInt(input.readUInt32LE(0)) | (BigInt(input.readUInt32LE(input.length - 4)) << 32n);
  const product = (joined ^ word(secret, 16) ^ word(secret, 24)) * (prime64[0] + BigInt(input.length << 2));
  const high = wrap((product >> 64n) + (product << 1n));
  const low = wrap(product) ^ (high >> 3n);
  return { low: xorShift(wrap(xorShift(low, 35n) * 0x9fb21c651e98df25n), 28n), high: avalanche(high) };
}

function hashOf9To16(input: Buffer): Hash128 {
  const last = word(input, input.length - 8);
  const product = (word(input, 0) ^ last ^ word(secret, 32) ^ word(secret, 40)) * prime64[0];
  const keyed = last ^ word(secret, 48) ^ word(secret, 56);
  const high = wrap((product >> 64n) + keyed + (keyed & 0xffff_ffffn) * (prime32[1] - 1n));
  const swapped = Buffer.allocUnsafe(8);
  swapped.writeBigUInt64BE(high);
  const low = wrap(product + (BigInt(input.length - 1) << 54n)) ^ word(swapped, 0);
  const mixed = low * prime64[1];
  return { low: avalanche(wrap(mixed)), high: avalanche(wrap((mixed >> 64n) + high * prime64[1])) };
}

function hashOf17To240(input: Buffer): Hash128 {
  const { length } = input;
  let low = wrap(BigInt(length) * prime64[0]);
  let high = 0n;
  const mix = (firstAt: number, secondAt: number, secretAt: number): void => {
    const [a, b] = [word(input, firstAt), word(input, firstAt + 8)];
    const [c, d] = [word(input, secondAt), word(input, secondAt + 8)];
    low = wrap((low + fold(a, b, secretAt)) ^ (c + d));
    high = wrap((high + fold(c, d, secretAt + 16)) ^ (a + b));
  };
  if (length <= 128) {
    for (let round = (length - 1) >> 5; round >= 0; round--)
      mix(16 * round, length - 16 * (round + 1), 32 * round);
  } else {
    for (let at = 0; at < 128; at += 32) mix(at, at + 16, at);
    low = avalanche(low);
    high = avalanche(high);
    for (let at = 128; at + 32 <= length; at += 32) mix(at, at + 16, at - 125);
    mix(length - 16, length - 32, 103);
  }
  const spread = wrap(low * prime64[0] + high * prime64[3] + BigInt(length) * prime64[1]);
  return { low: avalanche(wrap(low + high)), high: wrap(-avalanche(spread)) };
}

function hashOfLong(input: Buffer): Hash128 {
  const [p1, p2, p3, p4, p5] = prime64;
  const lanes = BigUint64Array.of(prime32[2], p1, p2, p3, p4, prime32[1], p5, prime32[0]);
  // Of each lane the lower half comes first: all platforms of the runtime are little-endian.
  const halves = new Uint32Array(lanes.buffer);
  const stripeCount = Math.floor((input.length - 1) / stripeBytes);
  for (let stripe = 0; stripe < stripeCount; stripe++) {
    accumulate(halves, input, stripe * stripeBytes, (stripe % stripesPerBlock) * 8);
    if ((stripe + 1) % stripesPerBlock !== 0) continue;
    for (let lane = 0; lane < 8; lane++)
      lanes[lane] = (xorShift(lanes[lane]!, 47n) ^ word(secret, 128 + 8 * lane)) * prime32[0];
  }
  accumulate(halves, input, input.length - stripeBytes, 121);
  const merge = (secretAt: number, start: bigint): bigint => {
    let sum = start;
    for (let lane = 0; lane < 8; lane += 2) sum += fold(lanes[lane]!, lanes[lane + 1]!, secretAt + 8 * lane);
    return avalanche(wrap(sum));
  };
  const length = BigInt(input.length);
  return { low: merge(11, length * p1), high: merge(117, ~(length * p2)) };
}

function accumulate(halves: Uint32Array, input: Buffer, inputAt: number, secretAt: number): void {
  for (let lane = 0; lane < 8; lane++) {
    const lower = input.readUInt32LE(inputAt + 8 * lane);
    const upper = input.readUInt32LE(inputAt + 8 * lane + 4);
    addToLane(halves, lane ^ 1, lower, upper);
    const a = (lower ^ secret.readUInt32LE(secretAt + 8 * lane)) >>> 0;
    const b = (upper ^ secret.readUInt32LE(secretAt + 8 * lane + 4)) >>> 0;
    // Products of 16 and 32 bits are exact in a double.
    const upperProduct = (a >>> 16) * b + Math.floor(((a & 0xffff) * b) / 0x1_0000);
    addToLane(halves, lane, Math.imul(a, b) >>> 0, Math.floor(upperProduct / 0x1_0000));
  }
}

function addToLane(halves: Uint32Array, lane: number, lower: number, upper: number): void {
  const sum = halves[2 * lane]! + lower;
  halves[2 * lane] = sum;
  halves[2 * lane + 1]! += upper + (sum > 0xffff_ffff ? 1 : 0);
}

/** Both halves of the product of two words, each combined with a word of the secret, in one. */
function fold(a: bigint, b: bigint, secretAt: number): bigint {
  const product = (a ^ word(secret, secretAt)) * (b ^ word(secret, secretAt + 8));
  return wrap(product) ^ (product >> 64n);
}

function avalanche(value: bigint): bigint {
  return xorShift(wrap(xorShift(value, 37n) * 0x165667919e3779f9n), 32n);
}

function xorShift(value: bigint, bits: bigint): bigint {
  return value ^ (value >> bits);
}

function word(bytes: Buffer, at: number): bigint {
  return bytes.readBigUInt64LE(at);
}

function wrap(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}
