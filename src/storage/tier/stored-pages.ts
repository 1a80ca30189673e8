// The pages of a tier's segments: their places, their users, and whether they are intact.

import { assert } from "../../base/assert.ts";
import { DiskError, failureOf } from "../disk/disk.ts";
import { checksumOf, frameHeadBytes, numberIn } from "./frames.ts";
import { type Place, Places } from "./places.ts";
import type { CheckedPages } from "./segment-check.ts";
import type { Segment, Segments } from "./segments.ts";

/** Between two pauses of `checkPlaces`. */
const numbersPerStep = 4096;
const readsPerStep = 64;

/** One for each `TierFiles`. */
export class StoredPages implements CheckedPages {
  readonly places = new Places();
  /** The pages in use that were found corrupt. They are not read again. */
  readonly corrupt = new Set<number>();
  /** How many have ever joined `corrupt`. */
  foundCount = 0;
  readonly #segments: Segments;
  readonly #found: (segment: Segment, error: DiskError) => void;
  #holdCount = 0;
  /** Pages that have lost their last user during a hold. */
  #held: number[] = [];

  /** `found` is called once for each page that joins `corrupt`. */
  constructor(segments: Segments, found: (segment: Segment, error: DiskError) => void) {
    this.#segments = segments;
    this.#found = found;
  }

  /** Sets the place of a page that has none. */
  put(number: number, place: Place): void {
    this.places.set(number, place);
    this.#segments.countLive(place.address, frameHeadBytes + place.length);
  }

  release(number: number): void {
    if (this.#holdCount > 0 && this.places.usersOf(number) === 1) return void this.#held.push(number);
    const place = this.places.release(number);
    if (place === null) return;
    this.#segments.countLive(place.address, -frameHeadBytes - place.length);
    if (this.corrupt.size > 0) this.corrupt.delete(number);
  }

  /** No page is freed until the returned function is called, once. */
  hold(): () => void {
    this.#holdCount++;
    return () => {
      if (--this.#holdCount > 0) return;
      for (const number of this.#held.splice(0)) this.release(number);
    };
  }

  /** Appends a frame again, unless its page is dead, has moved, or is corrupt. */
  move(address: number, frame: Buffer): void {
    const number = numberIn(frame);
    if (!this.checkFrame(address, frame) || this.corrupt.has(number)) return;
    const segments = this.#segments;
    const to = segments.end;
    segments.append(frame.length).set(frame);
    this.put(number, { ...this.places.get(number), address: to });
    segments.countLive(address, -frame.length);
  }

  checkFrame(address: number, frame: Buffer): boolean {
    const number = numberIn(frame);
    const place = this.places.usersOf(number) === 0 ? null : this.places.get(number);
    if (place?.address !== address || frameHeadBytes + place.length !== frame.length) return false;
    if (checksumOf(frame.subarray(frameHeadBytes)) !== place.checksum)
      this.report(number, this.corruptAt(address));
    return true;
  }

  *checkPlaces(segment: Segment): Generator<void, void, void> {
    const { places } = this;
    for (let number = 1, readCount = 0; number <= places.numberMax; number++) {
      if (number % numbersPerStep === 0) yield;
      if (places.usersOf(number) === 0 || this.segmentOf(places.get(number).address) !== segment) continue;
      this.check(number);
      if (++readCount % readsPerStep === 0) yield;
    }
  }

  /** Reads a page unless it is known to be corrupt, and returns whether it is intact. Any other number is. */
  check(number: number): boolean {
    if (this.corrupt.has(number)) return false;
    const place = this.places.usersOf(number) === 0 ? null : this.places.get(number);
    if (place === null || this.segmentOf(place.address).unwrittenAt(place.address, 0) !== null) return true;
    const bytes = Buffer.allocUnsafe(place.length);
    const error = failureOf(() => {
      this.readInto(bytes, place.address);
      if (checksumOf(bytes) !== place.checksum) throw this.corruptAt(place.address);
    });
    if (error !== null && !error.leavesOpen) this.report(number, error);
    return !this.corrupt.has(number);
  }

  /** Checks the bytes that were read in the background for a page, which may have been freed since; null if that read has failed. */
  checkFetched(number: number, bytes: Buffer | null): void {
    if (this.places.usersOf(number) === 0) return;
    if (bytes === null || checksumOf(bytes) !== this.places.get(number).checksum) this.check(number);
  }

  /** Fills `bytes` with those of the frame at `address`. Throws DiskError. */
  readInto(bytes: Buffer, address: number): void {
    const { address: first, file, path } = this.segmentOf(address);
    if (file === null) throw new DiskError("open", path, "ENOENT");
    if (file.read(bytes, address + frameHeadBytes - first) < bytes.length) throw this.corruptAt(address);
  }

  segmentOf(address: number): Segment {
    const segment = this.#segments.segmentOf(address);
    assert(segment !== null, "a page in a segment that exists");
    return segment;
  }

  corruptAt(address: number): DiskError {
    return new DiskError("verify the checksum of a value in", this.segmentOf(address).path, "EBADMSG");
  }

  report(number: number, error: DiskError): void {
    if (this.corrupt.has(number)) return;
    this.foundCount++;
    this.corrupt.add(number);
    this.#found(this.segmentOf(this.places.get(number).address), error);
  }
}
