// Compiled programs, up to a total size. The least recently used one is dropped first.

import type { Program } from "../../script/script-engine.ts";

/** For the key and the objects of an entry. */
const entryOverheadBytes = 640;

/** A program that it hands out is valid until the next `set`. */
export class ProgramCache<Entry extends { readonly program: Program }> {
  readonly #sizeBytesMax: number;
  /** From the least to the most recently used. */
  readonly #entries = new Map<string, Entry>();
  #newest: Entry | null = null;
  #sizeBytes = 0;

  constructor(sizeBytesMax: number) {
    this.#sizeBytesMax = sizeBytesMax;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined || entry === this.#newest) return entry;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    this.#newest = entry;
    return entry;
  }

  /** An entry that is larger than the limit by itself stays until the next one comes. */
  set(key: string, entry: Entry): void {
    this.#drop(key);
    this.#sizeBytes += sizeOf(entry.program);
    for (const oldest of this.#entries.keys()) {
      if (this.#sizeBytes <= this.#sizeBytesMax) break;
      this.#drop(oldest);
    }
    this.#entries.set(key, entry);
    this.#newest = entry;
  }

  #drop(key: string): void {
    const program = this.#entries.get(key)?.program;
    if (program === undefined) return;
    this.#entries.delete(key);
    this.#sizeBytes -= sizeOf(program);
    program.state.release();
  }
}

function sizeOf({ state }: Program): number {
  return state.sizeBytes + entryOverheadBytes;
}
