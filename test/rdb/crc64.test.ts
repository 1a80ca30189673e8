import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { Crc64 } from "../../src/values/rdb/crc64.ts";

/** The definition: one bit after the other. */
function bitByBit(bytes: Uint8Array): bigint {
  let checksum = 0n;
  for (const byte of bytes) {
    checksum ^= BigInt(byte);
    for (let bit = 0; bit < 8; bit++) checksum = (checksum >> 1n) ^ ((checksum & 1n) * 0x95ac9329ac4bc9b5n);
  }
  return checksum;
}

function valueOf({ high, low }: Crc64): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

test("Crc64 gives the check value that Redis' own test has", () => {
  const checksum = new Crc64();
  checksum.update(Buffer.from("123456789"));
  expect(valueOf(checksum)).toBe(0xe9c6d914c4b8d9can);
});

test("Crc64 follows the definition, in however many parts the bytes come", () => {
  const random = new SeededRandom(64);
  for (let length = 0; length < 100; length++) {
    const bytes = Buffer.from(Array.from({ length }, () => random.below(256)));
    const cut = random.below(length + 1);
    const checksum = new Crc64();
    checksum.update(bytes, 0, cut);
    checksum.update(bytes, cut);
    expect(valueOf(checksum)).toBe(bitByBit(bytes));
  }
});
