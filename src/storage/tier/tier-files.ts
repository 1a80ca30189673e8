// The values of one tier on disk: appended, read back with their checksums, and moved by compaction. It knows a value only as bytes.

import { assert } from "../../base/assert.ts";
import type { ByteString } from "../../base/byte-range.ts";
import { DiskError, failureOf } from "../disk/disk.ts";
import { Compaction, type MoveFrame } from "./compaction.ts";
import { Fetches, type FetchWait } from "./fetches.ts";
import { checksumOf, fillFrame, frameHeadBytes, type Place, valueIn } from "./frames.ts";
import { type Segment, Segments } from "./segments.ts";
import type { TierDirectory } from "./tier-directory.ts";

const blockBytesMin = 256;
const blockBytesMax = 1024 * 1024;
/** Blocks that wait to be written take memory too, so they are smaller for a small budget. */
const blocksPerBudget = 32;
/** While compaction is overdue, it reads so many bytes for each that is appended. */
const compactedPerAppended = 4;

/** Implements `TierStore` of the keyspace. */
export class TierFiles {
  readonly segments: Segments;
  /** Set by the tier. */
  move: MoveFrame = () => undefined;
  readonly #directory: TierDirectory;
  readonly #fetches: Fetches;
  readonly #compaction: Compaction;
  #blockBytes = blockBytesMax;
  #appendedBytes = 0;
  #readBuffer = Buffer.alloc(0);

  constructor(directory: TierDirectory) {
    const blockBytes = (): number => this.#blockBytes;
    this.#directory = directory;
    this.segments = new Segments(directory, blockBytes);
    this.#fetches = new Fetches(directory);
    this.#compaction = new Compaction(this.segments, blockBytes, (...frame) => this.move(...frame));
  }

  get isEmpty(): boolean {
    return this.segments.liveBytes === 0;
  }

  get canAppend(): boolean {
    return this.segments.failure === null;
  }

  get isBusy(): boolean {
    return this.#fetches.isBusy;
  }

  setBudget(bytes: number): void {
    this.#blockBytes = Math.min(blockBytesMax, Math.max(blockBytesMin, Math.floor(bytes / blocksPerBudget)));
    this.#compaction.isEmptying = bytes === Infinity;
  }

  append(name: ByteString, value: Uint8Array): Place {
    const address = this.segments.end;
    const length = frameHeadBytes + name.length + value.length;
    fillFrame(this.segments.append(length), name, value);
    this.#appendedBytes += length;
    return { address, length, checksum: checksumOf(value) };
  }

  appendFrame(frame: Buffer): number {
    const address = this.segments.end;
    this.segments.append(frame.length).set(frame);
    return address;
  }

  canReuse({ address, checksum, length }: Place, name: ByteString, value: Uint8Array): boolean {
    if (this.segments.segmentOf(address)?.isLeaving !== false) return false;
    return length === frameHeadBytes + name.length + value.length && checksum === checksumOf(value);
  }

  newReferences(): References {
    return new References(this.segments);
  }

  read(place: Place, isScan: boolean): Buffer {
    const { address, checksum, length } = place;
    const segment = this.#segmentOf(address);
    const frame =
      (isScan ? null : this.#fetches.take(address)) ??
      segment.unwrittenAt(address, length) ??
      this.#readNow(segment, place, isScan);
    return (
      valueIn(frame, checksum) ?? this.#fail(corrupt(segment.file?.path ?? this.#directory.options.path))
    );
  }

  prefetch(place: Place, wait: FetchWait): void {
    const segment = this.#segmentOf(place.address);
    if (segment.unwrittenAt(place.address, place.length) === null) this.#fetches.begin(segment, place, wait);
  }

  keepUp(): void {
    const bytes = this.#appendedBytes;
    if (bytes < this.#blockBytes) return;
    this.#appendedBytes = 0;
    this.#compaction.catchUp(bytes * compactedPerAppended);
    this.#compaction.poll();
  }

  /** The periodic work. */
  poll(): void {
    this.#fetches.dropUnused();
    this.#compaction.poll();
    this.segments.retry();
  }

  close(): void {
    this.#compaction.stop();
    for (const segment of [...this.segments.all]) this.segments.remove(segment);
  }

  #segmentOf(address: number): Segment {
    const segment = this.segments.segmentOf(address);
    assert(segment !== null, "a value in a segment that exists");
    return segment;
  }

  #readNow(segment: Segment, { address, length }: Place, isScan: boolean): Buffer {
    const { counters, options } = this.#directory;
    if (this.#readBuffer.length < length) this.#readBuffer = Buffer.allocUnsafeSlow(length);
    const frame = this.#readBuffer.subarray(0, length);
    const file = segment.file!;
    const startMs = options.clock.monotonicMs();
    const error = failureOf(() => {
      if (file.read(frame, address - segment.address) < length) throw corrupt(file.path);
    });
    if (error !== null) this.#fail(error);
    if (isScan) counters.scanReads++;
    else {
      counters.reads++;
      counters.blockingReads++;
      counters.readMs += options.clock.monotonicMs() - startMs;
    }
    return frame;
  }

  #fail(error: DiskError): never {
    this.#directory.options.failed(error);
    throw error;
  }
}

/** The places that one set of keys refers to. It knows their sum for each segment, so that all can be given up at once. */
class References {
  readonly #segments: Segments;
  readonly #bytes = new Map<Segment, number>();

  constructor(segments: Segments) {
    this.#segments = segments;
  }

  add({ address, length }: Place): void {
    this.#change(this.#segments.segmentOf(address), length);
  }

  delete({ address, length }: Place): void {
    this.#change(this.#segments.segmentOf(address), -length);
  }

  clear(): void {
    for (const [segment, bytes] of this.#bytes) this.#change(segment, -bytes);
  }

  #change(segment: Segment | null, bytes: number): void {
    if (segment === null) return;
    const sum = (this.#bytes.get(segment) ?? 0) + bytes;
    if (sum === 0) this.#bytes.delete(segment);
    else this.#bytes.set(segment, sum);
    segment.liveBytes += bytes;
    this.#segments.liveBytes += bytes;
  }
}

function corrupt(path: string): DiskError {
  return new DiskError("verify a value in", path, "EBADMSG");
}
