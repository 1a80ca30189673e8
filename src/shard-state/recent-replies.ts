// The replies of ended parts of cross-shard transactions, for a coordinator that asks again. They are no replicated state.

const overheadBytes = 200;

/** Beyond its size, the oldest are dropped. */
export class RecentReplies {
  readonly #bytesMax: number;
  /** By the id of the transaction, oldest first. */
  readonly #replies = new Map<string, readonly string[]>();
  #sizeBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get(id: string): readonly string[] | undefined {
    return this.#replies.get(id);
  }

  add(id: string, replies: readonly string[]): void {
    // They would displace the replies of all other parts, and then be dropped too.
    if (bytesOf(replies) > this.#bytesMax) return;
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
