// LZF, in which Redis compresses longer strings. The compressed bytes are a row of
//
//   000nnnnn                      n + 1 bytes follow as they are
//   nnnddddd dddddddd             the n + 2 bytes that start d + 1 before the end of what is there so far; n is 1 to 6
//   111ddddd nnnnnnnn dddddddd    the same with n + 9 bytes
//
// A copy may overlap its own end, which repeats a pattern.

/** No three bytes stand for more than 264, nor do fewer for more each. */
const expansionMax = 88;

/** The `length` bytes that `packed` stands for; null when it stands for none or others than that many. */
export function decompressLzf(packed: Uint8Array, length: number): Buffer | null {
  if (length > packed.length * expansionMax) return null;
  const unpacked = Buffer.allocUnsafeSlow(length);
  let from = 0;
  let to = 0;
  while (from < packed.length) {
    const control = packed[from++]!;
    if (control < 32) {
      const end = from + control + 1;
      if (end > packed.length || to + control + 1 > length) return null;
      while (from < end) unpacked[to++] = packed[from++]!;
      continue;
    }
    const isLong = control >= 0xe0;
    if (from + (isLong ? 2 : 1) > packed.length) return null;
    const copied = isLong ? packed[from++]! + 9 : (control >> 5) + 2;
    let source = to - ((control & 0x1f) << 8) - packed[from++]! - 1;
    if (source < 0 || to + copied > length) return null;
    for (const end = to + copied; to < end;) unpacked[to++] = unpacked[source++]!;
  }
  return to === length ? unpacked : null;
}
