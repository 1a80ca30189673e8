// A connection's input as the source of runs. A run refers to the chunk in which it arrived, so a large chunk is freed only when the parser
// has left it and its last run has been answered.

import type { ArgumentViews } from "../../base/argument-views.ts";
import { freeBytes, freedBytesMin } from "../../base/free-bytes.ts";
import type { Run } from "../../node/requests/run.ts";
import { type RequestLimits, RequestParser } from "../../resp/request-parser.ts";
import { RequestScanner } from "../../resp/request-scanner.ts";
import { copiedBytesMax } from "../../values/string/string-value.ts";

const noBytes = Buffer.alloc(0);

export class RunInput {
  readonly parser: RequestParser;
  /** Set by `begin`: the chunk in which the next command begins, and how many commands a run may have. */
  bytes: Buffer = noBytes;
  countMax = 0;
  /** Set by the dispatcher: the client has as many commands under way as it may. */
  mustWait = false;
  /** How many commands the last run has taken. */
  takenCount = 0;
  readonly #limits: RequestLimits;
  readonly #scanner = new RequestScanner();
  /** The newest run in the chunk at hand. */
  #run: Run | null = null;
  #isFirstCut = false;

  constructor(limits: RequestLimits, isLoggedIn: boolean) {
    this.#limits = limits;
    this.parser = new RequestParser(limits, isLoggedIn, (chunk) => this.#left(chunk));
  }

  get position(): number {
    return this.parser.position;
  }

  /** False if no command begins at the parser's position. */
  begin(countMax: number): boolean {
    const chunk = this.parser.chunkAtCommand;
    if (chunk === null) return false;
    this.bytes = chunk;
    this.countMax = countMax;
    this.#isFirstCut = this.mustWait = false;
    return true;
  }

  /** As `RequestScanner.scan`. */
  scan(offset: number, views: ArgumentViews): number {
    const end = this.#scanner.scan(
      this.bytes,
      offset,
      views,
      Math.min(this.#limits.maxBulkBytes, copiedBytesMax),
    );
    if (end === 0) this.#isFirstCut = offset === this.position;
    return end;
  }

  taken(run: Run): void {
    this.#run = run;
    this.takenCount = run.count;
    this.parser.skipTo(run.to);
  }

  /** After no run was taken: as `RequestParser.joinCutCommand`. */
  joinCutCommand(): "joined" | "incomplete" | "no" {
    return this.#isFirstCut ? this.parser.joinCutCommand(this.#scanner) : "no";
  }

  #left(chunk: Buffer): void {
    const run = this.#run;
    this.#run = null;
    this.bytes = noBytes;
    if (chunk.length < freedBytesMin) return;
    if (run === null) freeBytes(chunk);
    else run.takeBytes();
  }
}
