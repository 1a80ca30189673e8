// The chunks of a series by their first times, with the figures that follow from them.

import type { SharedPart } from "../pages/forkable.ts";
import type { Page, Pager } from "../pages/page.ts";
import { type ItemKind, OrderedItems, type ReadonlyItems } from "../stream/ordered-items.ts";
import type { Chunk } from "./chunk.ts";

type ChunkKey = Pick<Chunk, "firstTime">;

const chunkKind: ItemKind<ChunkKey, Chunk> = {
  compare: (one, other) => one.firstTime - other.firstTime,
  share(chunks) {
    for (const chunk of chunks) chunk.page.share();
    return chunks.slice();
  },
  release(chunks, from, to) {
    for (let at = from; at < to; at++) chunks[at]!.page.release();
  },
};

/** A series has at least one chunk, and only a sole chunk may be empty. */
export class Chunks implements SharedPart {
  /** The sums of `count` and `allocatedBytes`. A caller that changes a chunk updates them. */
  sampleCount = 0;
  allocatedBytes = 0;
  readonly #chunks: OrderedItems<ChunkKey, Chunk>;
  #pager: Pager | null = null;
  /** The result of `ownLast`, until the chunks change or are forked. Finding it takes several cache misses. */
  #ownLast: Chunk | null = null;

  constructor(chunks: OrderedItems<ChunkKey, Chunk> = new OrderedItems(chunkKind)) {
    this.#chunks = chunks;
  }

  get all(): ReadonlyItems<ChunkKey, Chunk> {
    return this.#chunks;
  }

  get last(): Chunk {
    return this.#ownLast ?? this.#chunks.last!;
  }

  /** The chunk where `time` belongs: the last that begins at or before it, or the first. */
  chunkFor(time: number): Chunk {
    return this.#chunks.nearest({ firstTime: time })!;
  }

  /** The chunks that may have samples from `first` to `last`, both included. None may come or go meanwhile. */
  *between(first: number, last: number): Generator<Chunk, void, void> {
    for (const chunk of this.#chunks.from(this.chunkFor(first))) {
      if (chunk.firstTime > last) return;
      if (chunk.count > 0 && chunk.end.time >= first) yield chunk;
    }
  }

  /** As `between`, the latest first. */
  *backwardsBetween(first: number, last: number): Generator<Chunk, void, void> {
    let chunk: Chunk | undefined = this.chunkFor(last);
    for (; chunk !== undefined && chunk.end.time >= first; chunk = this.#chunks.before(chunk))
      if (chunk.count > 0 && chunk.firstTime <= last) yield chunk;
  }

  /** The last chunk, or a copy that takes its place if a fork shares it. */
  ownLast(): Chunk {
    if (this.#ownLast?.page.holders !== 1) this.#ownLast = this.#chunks.replaceLast(ownChunk);
    return this.#ownLast;
  }

  add(chunk: Chunk): void {
    this.#ownLast = null;
    this.sampleCount += chunk.count;
    this.allocatedBytes += chunk.allocatedBytes;
    chunk.page.attach(this.#pager);
    this.#chunks.add(chunk);
  }

  /** The chunk's samples cannot be read afterwards. */
  delete(chunk: Chunk): void {
    this.#ownLast = null;
    this.sampleCount -= chunk.count;
    this.allocatedBytes -= chunk.allocatedBytes;
    this.#chunks.delete(chunk);
  }

  fork(): Chunks {
    this.#ownLast = null;
    const fork = new Chunks(this.#chunks.fork());
    fork.sampleCount = this.sampleCount;
    fork.allocatedBytes = this.allocatedBytes;
    fork.#pager = this.#pager;
    return fork;
  }

  free(): void {
    this.#chunks.free();
  }

  attach(pager: Pager): void {
    if (this.#pager !== null) return;
    this.#pager = pager;
    for (const page of this.pages()) page.attach(pager);
  }

  *pages(): Generator<Page, void, void> {
    for (const { page } of this.#chunks.from()) yield page;
  }
}

function ownChunk(chunk: Chunk): Chunk {
  return chunk.own();
}
