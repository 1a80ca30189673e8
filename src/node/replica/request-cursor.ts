// Walks through requests and runs that are about to be executed, command by command. It reads ahead, so that the keys of several commands
// are prefetched together.

import { assert } from "../../base/assert.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { lookAheadMax } from "../../keyspace/table/key-table.ts";
import { Request } from "../requests/request.ts";
import { clearRequest, reusableRequest, Run, type Submission } from "../requests/run.ts";
import { prefetch } from "./key-prefetch.ts";

const none: readonly Submission[] = [];

export class RequestCursor {
  readonly #state: { readonly keyspace: Keyspace };
  #submissions = none;
  /** The submission with the next command. */
  #at = 0;
  /** The commands that have been read ahead are `[#taken, #count)` of these. */
  readonly #ahead: Request[] = [];
  #taken = 0;
  #count = 0;
  /** For those of runs: the request for each place, and where the command ends in its run. */
  readonly #reused: Request[] = [];
  readonly #ends = new Int32Array(lookAheadMax);
  #usedCount = 0;

  constructor(state: { readonly keyspace: Keyspace }) {
    this.#state = state;
  }

  /** Between `begin` and `end`. */
  get isInUse(): boolean {
    return this.#submissions !== none;
  }

  get hasNext(): boolean {
    return this.#at < this.#submissions.length;
  }

  begin(submissions: readonly Submission[]): void {
    assert(!this.isInUse, "a cursor that has ended");
    this.#submissions = submissions;
  }

  /** The next command, which is valid until the next call and no longer part of its run. Only if `hasNext`. */
  next(): Request {
    if (this.#taken === this.#count) this.#readAhead();
    const submission = this.#submissions[this.#at]!;
    const end = this.#ends[this.#taken]!;
    const request = this.#ahead[this.#taken++]!;
    if (submission instanceof Run) {
      submission.from = end;
      if (submission.longWait !== null && request.isWrite) {
        request.longWait = submission.longWait;
        submission.longWait = null;
      }
      if (--submission.count > 0) return request;
    }
    this.#at++;
    return request;
  }

  /** Returns what has not been walked through. */
  end(): readonly Submission[] {
    const rest = this.hasNext ? this.#submissions.slice(this.#at) : none;
    for (let at = 0; at < this.#usedCount; at++) clearRequest((this.#ahead[at] = this.#reused[at]!));
    this.#submissions = none;
    this.#at = this.#taken = this.#count = this.#usedCount = 0;
    return rest;
  }

  #readAhead(): void {
    const submissions = this.#submissions;
    let count = 0;
    for (let at = this.#at; at < submissions.length && count < lookAheadMax; at++) {
      const submission = submissions[at]!;
      if (submission instanceof Request) {
        this.#reused[count] ??= reusableRequest();
        this.#ahead[count++] = submission;
      } else
        for (let offset = submission.from; offset < submission.to && count < lookAheadMax; count++) {
          const request = (this.#ahead[count] = this.#reused[count] ??= reusableRequest());
          this.#ends[count] = offset = submission.read(offset, request);
        }
    }
    this.#taken = 0;
    this.#count = count;
    this.#usedCount = Math.max(this.#usedCount, count);
    prefetch(this.#state.keyspace, this.#ahead, count);
  }
}
