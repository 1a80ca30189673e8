// Memory of a size that must not wait for the garbage collector.

/** From this size on, freeing a temporary buffer at once costs less than the fresh memory that the next one would need. */
export const freedBytesMin = 8 * 1024;

/**
 * Frees the memory of `bytes`, into which nobody looks any more: it is empty from now on, and so is every other view of it. Does
 * nothing if it is only a part of something, or has been freed already.
 */
export function freeBytes(bytes: ArrayBufferView): void {
  const { buffer, byteLength } = bytes;
  if (byteLength > 0 && buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0);
}

/** A buffer with several users, which is freed when the last one releases it. Its creator is the first user. */
export class SharedBytes {
  readonly #bytes: Uint8Array;
  #userCount = 1;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get length(): number {
    return this.#bytes.length;
  }

  hold(): void {
    this.#userCount++;
  }

  release(): void {
    if (--this.#userCount === 0) freeBytes(this.#bytes);
  }
}
