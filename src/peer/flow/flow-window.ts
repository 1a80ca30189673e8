// How many bytes may be in transit on a forwarding link, or of a snapshot. A socket's buffer takes megabytes, which on a slow line are many seconds, and a
// small reply would have to wait behind them. So the window is what the line delivers in its shortest round trip plus `queueMs`.

/** 65 ms at 4 Mbit/s. */
export const windowBytesMin = 32 * 1024;
const firstWindowBytes = 64 * 1024;
const windowBytesMax = 16 * 1024 * 1024;
/** Of what the process has left. */
const memoryShare = 1 / 16;
/** More memory than this allows no larger window. */
export const usefulSpareBytesMax: number = windowBytesMax / memoryShare;
/** After this long without a measurement, the line may have become slower. */
const validMs = 1000;

/** One for each direction of a link. */
export class FlowWindow {
  sizeBytes = firstWindowBytes;
  /** The largest size that the memory allows, whatever the line delivers. */
  affordableBytes = windowBytesMax;
  #sentBytes = 0;
  #acknowledgedBytes = 0;
  #shortestMs = Infinity;
  #measuredMs = -Infinity;
  /** The part whose round trip is being measured: where it ends, when it was sent, and what had been acknowledged then. */
  #probe: { readonly endBytes: number; readonly sentMs: number; readonly acknowledgedBytes: number } | null =
    null;

  readonly #queueMs: number;

  constructor(queueMs: number = 50) {
    this.#queueMs = queueMs;
  }

  get transitBytes(): number {
    return this.#sentBytes - this.#acknowledgedBytes;
  }

  sent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  /** To be called before parts are sent. */
  forgetIfOld(nowMs: number): void {
    if (this.#probe !== null || nowMs - this.#measuredMs < validMs) return;
    this.sizeBytes = firstWindowBytes;
    this.#shortestMs = Infinity;
  }

  /** What is in transit waits in the sender while the socket is full, and reaches the receiver after a pause. `spareBytes` is as in `MemoryBudget`. */
  fitInto(spareBytes: number): void {
    const shareBytes = Math.floor(Math.min(spareBytes, usefulSpareBytesMax) * memoryShare);
    this.affordableBytes = Math.max(firstWindowBytes, shareBytes);
    this.sizeBytes = Math.min(this.sizeBytes, this.affordableBytes);
  }

  /** A part has been sent, which the receiver acknowledges at once. */
  measure(nowMs: number): void {
    this.#probe ??= { endBytes: this.#sentBytes, sentMs: nowMs, acknowledgedBytes: this.#acknowledgedBytes };
  }

  /** The receiver has got `totalBytes` since the link was opened. False if that cannot be true. */
  acknowledge(totalBytes: number, nowMs: number): boolean {
    if (totalBytes < this.#acknowledgedBytes || totalBytes > this.#sentBytes) return false;
    this.#acknowledgedBytes = totalBytes;
    const probe = this.#probe;
    if (probe === null || totalBytes < probe.endBytes) return true;
    const tookMs = Math.max(0.01, nowMs - probe.sentMs);
    this.#probe = null;
    this.#measuredMs = nowMs;
    this.#shortestMs = Math.min(this.#shortestMs, tookMs);
    const bytesPerMs = (totalBytes - probe.acknowledgedBytes) / tookMs;
    const queueMs = this.#queueMs;
    // Without a queue, the window and not the line has limited the rate.
    const wanted =
      tookMs < this.#shortestMs + queueMs / 2 ? Infinity : bytesPerMs * (this.#shortestMs + queueMs);
    if (wanted === Infinity && totalBytes - probe.acknowledgedBytes < this.sizeBytes / 2) return true;
    this.sizeBytes = Math.floor(
      Math.max(windowBytesMin, Math.min(wanted, 2 * this.sizeBytes, windowBytesMax)),
    );
    return true;
  }
}
