// Marks buffers that are filled once and never reused, so that a reader may keep a view instead of a copy. Copying a reply of 300 MB
// holds up all other clients for 150 ms.

const lasting = new WeakSet<ArrayBufferLike>();
/** Smaller buffers are copied faster than they are recorded. */
const markedBytesMin = 1024 * 1024;

/** The caller fills the buffer before anybody reads it, and never changes or frees it afterwards. */
export function newLastingBytes(sizeBytes: number): Uint8Array {
  const bytes = Buffer.allocUnsafeSlow(sizeBytes);
  if (sizeBytes >= markedBytesMin) lasting.add(bytes.buffer);
  return bytes;
}

/** The bytes of a byte string. */
export function lastingBytesOf(text: string): Uint8Array {
  const bytes = newLastingBytes(text.length);
  Buffer.prototype.latin1Write.call(bytes, text, 0, text.length);
  return bytes;
}

/** The same bytes, in memory that does not change later. */
export function lastingCopyOf(bytes: Uint8Array): Uint8Array {
  return bytes.length >= markedBytesMin && lasting.has(bytes.buffer) ? bytes : new Uint8Array(bytes);
}
