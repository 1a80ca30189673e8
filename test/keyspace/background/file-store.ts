// A tier's store in one real file, so that what is stored takes none of the memory that is measured.

import { closeSync, openSync, readSync, writeSync } from "node:fs";
import type { FetchState, TierStore } from "../../../src/keyspace/tier/tier-store.ts";

/** The places are allocated at first, because a table that doubles during a job would count as the job's memory. */
const countMax = 1_000_000;

/** It frees nothing, as during a checkpoint. */
export class FileStore implements TierStore {
  readonly canAppend = true;
  readonly isBusy = false;
  readonly corrupt = new Set<number>();
  count = 0;
  readonly #file: number;
  /** By the number of a page. It begins where the one before it ends. */
  readonly #ends = new Float64Array(countMax);
  readonly #checksums = new Uint32Array(countMax);
  readonly #users = new Int32Array(countMax);

  constructor(path: string) {
    this.#file = openSync(path, "w+");
  }

  add(bytes: Uint8Array): number {
    const offset = this.#ends[this.count]!;
    const number = ++this.count;
    if (number === countMax) throw new Error("the store is full");
    this.#ends[number] = offset + writeSync(this.#file, bytes, 0, bytes.length, offset);
    this.#checksums[number] = Bun.hash.crc32(bytes);
    this.#users[number] = 1;
    return number;
  }

  read(number: number): Buffer {
    const offset = this.#ends[number - 1]!;
    const bytes = Buffer.allocUnsafeSlow(this.#ends[number]! - offset);
    readSync(this.#file, bytes, 0, bytes.length, offset);
    return bytes;
  }

  has(number: number, bytes: Uint8Array): boolean {
    return this.read(number).equals(bytes);
  }

  checksumOf(number: number): number {
    return this.#checksums[number]!;
  }

  usersOf(number: number): number {
    return this.#users[number]!;
  }

  retain(number: number): void {
    this.#users[number]!++;
  }

  release(number: number): void {
    this.#users[number]!--;
  }

  prefetch(): FetchState {
    return "ready";
  }

  close(): void {
    closeSync(this.#file);
  }

  invalidate(): void {}

  keepUp(): void {}

  setBudget(): void {}
}
