// Reads replies that are one line each, and that no response shows: those of AUTH and MULTI, `QUEUED`, and the header of EXEC's array.

import type { ReplyReader, RequestClient } from "./request-client.ts";

export interface StatusLines {
  /** The first error among them; if the client was closed before the last one, the reason. */
  readonly error: string | null;
  /** With its type byte. */
  readonly last: string;
}

/** The client's next `count` lines. What follows them stays in its output buffer. */
export function readStatusLines(client: RequestClient, count: number): Promise<StatusLines> {
  return new Promise((resolve) => client.readWith(new LineReader(count, resolve)));
}

class LineReader implements ReplyReader {
  readonly heldBytes = 0;
  readonly #done: (lines: StatusLines) => void;
  #missingCount: number;
  #line = "";
  #error: string | null = null;

  constructor(count: number, done: (lines: StatusLines) => void) {
    this.#missingCount = count;
    this.#done = done;
  }

  take(chunk: Buffer): number {
    let from = 0;
    while (this.#missingCount > 0) {
      const end = chunk.indexOf(0x0a, from);
      this.#line += chunk.latin1Slice(from, end === -1 ? chunk.length : end);
      if (end === -1) return chunk.length;
      const line = this.#line.slice(0, -1);
      this.#line = "";
      from = end + 1;
      if (line.startsWith("-")) this.#error ??= line.slice(1);
      if (--this.#missingCount === 0) this.#done({ error: this.#error, last: line });
    }
    return from;
  }

  ended(error: string): void {
    this.#done({ error: this.#error ?? error, last: "" });
  }
}
