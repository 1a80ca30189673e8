// A tier's store in one real file, so that what is stored takes none of the memory that is measured.

import { closeSync, openSync, readSync, writeSync } from "node:fs";
import type { FetchState, TierStore } from "../../../src/keyspace/tier/tier-store.ts";

interface Place {
  readonly offset: number;
  readonly length: number;
  readonly checksum: number;
  users: number;
}

/** It frees nothing, as during a checkpoint. */
export class FileStore implements TierStore {
  readonly canAppend = true;
  readonly isBusy = false;
  readonly corrupt = new Set<number>();
  readonly #file: number;
  readonly #places = new Map<number, Place>();
  #sizeBytes = 0;

  constructor(path: string) {
    this.#file = openSync(path, "w+");
  }

  get count(): number {
    return this.#places.size;
  }

  add(bytes: Uint8Array): number {
    const { length } = bytes;
    const place = { offset: this.#sizeBytes, length, checksum: Bun.hash.crc32(bytes), users: 1 };
    this.#sizeBytes += writeSync(this.#file, bytes, 0, length, place.offset);
    return this.#places.set(this.count + 1, place).size;
  }

  read(number: number): Buffer {
    const { length, offset } = this.#places.get(number)!;
    const bytes = Buffer.allocUnsafeSlow(length);
    readSync(this.#file, bytes, 0, length, offset);
    return bytes;
  }

  has(number: number, bytes: Uint8Array): boolean {
    return this.read(number).equals(bytes);
  }

  checksumOf(number: number): number {
    return this.#places.get(number)!.checksum;
  }

  usersOf(number: number): number {
    return this.#places.get(number)!.users;
  }

  retain(number: number): void {
    this.#places.get(number)!.users++;
  }

  release(number: number): void {
    this.#places.get(number)!.users--;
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
