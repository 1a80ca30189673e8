// What a power cut now would leave of a node's term and vote for sure. The format (src/storage/notes/hard-state.ts) is read here
// by itself, so that a mistake of the code under test does not excuse itself.

import type { HardState, LogIndex } from "../../../src/raft/types.ts";
import { getUint53 } from "../../../src/storage/uint53.ts";
import type { MemoryDisk } from "../../storage/memory-disk.ts";

export interface DurableState extends HardState {
  readonly sequence: number;
  readonly securedIndex: LogIndex;
}

const pages = [
  [0, 2048],
  [4096, 6144],
];
const copyOffsets = pages.flat();
const crcOffset = 124;
const copyBytes = 128;

export class DurableHardState {
  readonly #disk: MemoryDisk;
  readonly #path: string;
  #last: DurableState | null = null;
  /** What was there when somebody damaged it: the node had it on disk, and owes nobody that it stays there. */
  #damaged: DurableState | null = null;
  /** The durable image at the last read, and the words of all copies in it. The file is read after every step and rarely changes. */
  #image: { readonly bytes: Uint8Array; readonly view: DataView } | null = null;
  readonly #words = new Int32Array((copyOffsets.length * copyBytes) / 4);

  constructor(disk: MemoryDisk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  /** The newest that the node has had on disk in this life, as of the last look when it was damaged since; or null. */
  get stored(): DurableState | null {
    const found = this.read();
    const damaged = this.#damaged;
    return damaged !== null && (found === null || found.sequence < damaged.sequence) ? damaged : found;
  }

  /** The disk was damaged from outside a moment ago. */
  noteDamage(): void {
    const before = this.#last;
    if (before !== null && before.sequence > (this.#damaged?.sequence ?? -1)) this.#damaged = before;
    // What was found good may be so no more.
    this.#last = null;
  }

  /** The newest state that has a good copy in both pages, and so survives the loss of either; null when there is none. */
  read(): DurableState | null {
    const bytes = this.#disk.durable(this.#path);
    if (bytes === null) return null;
    if (!this.#recordCopies(bytes) && this.#last !== null) return this.#last;
    const [first = [], second = []] = pages.map((offsets) => this.#statesAt(bytes, offsets));
    let newest: DurableState | null = null;
    for (const state of first) {
      const hasTwin = second.some(({ sequence }) => sequence === state.sequence);
      if (hasTwin && (newest === null || state.sequence > newest.sequence)) newest = state;
    }
    this.#last = newest;
    return newest;
  }

  /** The highest secured index in any good copy. */
  get securedIndex(): LogIndex {
    const bytes = this.#disk.durable(this.#path) ?? new Uint8Array();
    return Math.max(0, ...this.#statesAt(bytes, copyOffsets).map((state) => state.securedIndex));
  }

  /** Records the copies in `bytes`; returns whether they may differ from those that were recorded before. */
  #recordCopies(bytes: Uint8Array): boolean {
    let hasChanged = false;
    if (this.#image?.bytes !== bytes) {
      this.#image = { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
      hasChanged = true;
    }
    const { view } = this.#image;
    const words = this.#words;
    let count = 0;
    for (const offset of copyOffsets) {
      if (offset + copyBytes > bytes.length) return true;
      for (let at = offset; at < offset + copyBytes; at += 4, count++) {
        const word = view.getInt32(at, true);
        if (word === words[count]) continue;
        words[count] = word;
        hasChanged = true;
      }
    }
    return hasChanged;
  }

  #statesAt(bytes: Uint8Array, offsets: readonly number[]): DurableState[] {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const states: DurableState[] = [];
    for (const offset of offsets) {
      if (offset + copyBytes > bytes.length) continue;
      const isKnown = this.#last?.sequence === getUint53(view, offset + 16);
      const state = isKnown ? this.#last : stateOf(bytes, offset);
      if (state !== null) states.push(state);
    }
    return states;
  }
}

function stateOf(bytes: Uint8Array, offset: number): DurableState | null {
  const copy = bytes.subarray(offset, offset + copyBytes);
  const view = new DataView(copy.buffer, copy.byteOffset, copyBytes);
  if (view.getUint32(crcOffset, true) !== Bun.hash.crc32(copy.subarray(0, crcOffset))) return null;
  return {
    votedFor: view.getUint32(12, true),
    sequence: getUint53(view, 16),
    currentTerm: getUint53(view, 24),
    securedIndex: getUint53(view, 32),
  };
}
