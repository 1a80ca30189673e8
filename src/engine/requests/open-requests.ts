// The requests of one requester that this node answers by itself, and has not answered yet. Each is in one of two lanes. A requester's
// order depends on them, because a read must not overtake a write, nor a write a read:
//
//   batch   a write, or a read that has its place between writes
//   reads   a read that waits for a round of heartbeats, a key or an index; a pop that is not logged

import { assert } from "../../base/assert.ts";
import type { Request } from "./request.ts";

export type Lane = "batch" | "reads";

/** All operations are O(1). */
export class OpenRequests {
  /** The number of the last batch that has one of the requester's writes. */
  batchNumber = 0;
  #batchedCount = 0;
  #readCount = 0;

  get count(): number {
    return this.#batchedCount + this.#readCount;
  }

  get hasBatched(): boolean {
    return this.#batchedCount > 0;
  }

  get readCount(): number {
    return this.#readCount;
  }

  /** Adds a request, or moves it from its present lane. */
  put(request: Request, lane: Lane): void {
    if (request.lane !== null) this.remove(request);
    request.lane = lane;
    if (lane === "batch") this.#batchedCount++;
    else this.#readCount++;
  }

  remove(request: Request): void {
    assert(request.lane !== null, "only an open request to end");
    if (request.lane === "batch") this.#batchedCount--;
    else this.#readCount--;
    request.lane = null;
  }
}

/** Ends an open request whose reply has been written. */
export function endAnswered(request: Request): void {
  request.requester.open.remove(request);
  request.requester.answered(request);
}

/** Ends an open request that was certainly not executed. */
export function handBack(request: Request): void {
  request.requester.open.remove(request);
  request.requester.takeBack(request);
}
