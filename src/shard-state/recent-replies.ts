// Replies that a replica keeps for a sender that asks again, such as those of the parts of a cross-shard transaction. They are no
// replicated state.

const overheadBytes = 200;

/** Beyond its size, the oldest are dropped. */
export class RecentReplies {
  readonly #bytesMax: number;
  /** Oldest first. */
  readonly #replies = new Map<string, readonly string[]>();
  #sizeBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get(id: string): readonly string[] | undefined {
    return this.#replies.get(id);
  }

  add(id: string, replies: readonly string[]): void {
    // They would displace all others, and then be dropped too.
    if (bytesOf(replies) > this.#bytesMax) return;
    this.delete(id);
    this.#replies.set(id, replies);
    this.#sizeBytes += bytesOf(replies);
    for (const oldest of this.#replies.keys()) {
      if (this.#sizeBytes <= this.#bytesMax) return;
      this.delete(oldest);
    }
  }

  delete(id: string): void {
    const replies = this.#replies.get(id);
    if (this.#replies.delete(id)) this.#sizeBytes -= bytesOf(replies!);
  }
}

function bytesOf(texts: readonly string[]): number {
  return texts.reduce((sum, { length }) => sum + length, overheadBytes);
}
