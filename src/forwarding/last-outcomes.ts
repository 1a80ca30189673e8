// While a sender is cut off, the replies to the others displace its own (kept-replies.ts). So its last outcomes are kept longer.

import { byteStringOf } from "../base/byte-strings.ts";
import type { LogIndex } from "../raft/types.ts";
import { RecentReplies } from "../shard-state/recent-replies.ts";

/** The outcomes of some forwarded writes. */
export interface Chunk {
  /** Of each write, the low bits of its sender's node id. */
  readonly senders: readonly number[];
  readonly ids: readonly number[];
  /** Where each outcome ends in `bytes`. An empty one is unknown. */
  readonly ends: readonly number[];
  readonly bytes: Uint8Array;
  readonly mark: string;
  /** None of its writes is of a later entry. */
  readonly index: LogIndex;
}

/** A node's request ids ascend from a random start, so ids that differ by less than this are taken to be of one node. */
export const idsPerSender: number = 2 ** 32;

/** An outcome is kept if its sender has fewer later ones. */
const laterCountMax = 1000;
/** Unless it is small, those must also be smaller than this together. A busy sender of large replies would displace all others. */
const laterBytesMax = 1024 * 1024;
const smallBytesMax = 1024;
const sizeBytesMax = 4 * 1024 * 1024;

/** Follows the chunks of one `KeptReplies`. Each call takes time by its chunk. */
export class LastOutcomes {
  /** What the chunks have of each sender. Nodes of different shards can have the same id, so their request ids tell them apart. */
  readonly #later = new Map<number, { count: number; bytes: number }>();
  readonly #outcomes = new RecentReplies(sizeBytesMax);

  /** Null unless the outcome is kept here. */
  get(sender: number, requestId: number): string | null {
    return this.#outcomes.get(`${sender} ${requestId}`)?.[0] ?? null;
  }

  added(chunk: Chunk): void {
    eachRun(chunk, (range, from, to) => this.#record(chunk, range, [from, to], 1));
  }

  dropped(chunk: Chunk): void {
    const { bytes, ends, ids, mark, senders } = chunk;
    eachRun(chunk, (range, from, to) => {
      const later = this.#record(chunk, range, [from, to], -1);
      const bytesMax = later.bytes < laterBytesMax ? laterBytesMax : smallBytesMax;
      for (let at = from; at < to && later.count < laterCountMax; at++) {
        const reply = bytes.subarray(ends[at - 1] ?? 0, ends[at]);
        if (reply.length > 0 && reply.length <= bytesMax)
          this.#outcomes.add(`${senders[at]} ${ids[at]}`, [mark + byteStringOf(reply)]);
      }
    });
  }

  #record(
    { ends }: Chunk,
    range: number,
    [from, to]: readonly [number, number],
    sign: 1 | -1,
  ): { count: number; bytes: number } {
    const later = this.#later.getOrInsertComputed(range, () => ({ count: 0, bytes: 0 }));
    later.count += sign * (to - from);
    later.bytes += sign * (ends[to - 1]! - (ends[from - 1] ?? 0));
    if (later.count === 0) this.#later.delete(range);
    return later;
  }
}

/** Calls `visit` for each sequence of outcomes whose ids are in one sender's range. */
function eachRun({ ids }: Chunk, visit: (range: number, from: number, to: number) => void): void {
  for (let from = 0, to = 0; from < ids.length; from = to) {
    const range = Math.floor(ids[from]! / idsPerSender);
    while (to < ids.length && Math.floor(ids[to]! / idsPerSender) === range) to++;
    visit(range, from, to);
  }
}
