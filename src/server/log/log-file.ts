// Where diagnostics go: standard output, or a file that logrotate may move away at any time. SIGHUP reopens it; where nobody sends that,
// it is noticed with one of the next lines. Each line is written at once, as the last words before a crash count most. But nobody waits
// for it: while nobody reads the log, or its disk is full, lines are lost, and once there is room again a line says how many. While the
// end of the file is being fetched from the disk they are held, until the process ends at the latest.

import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { Clock, Timer } from "../../base/clock.ts";
import { LineOutput } from "./line-output.ts";
import type { StandardError } from "./standard-error.ts";

const standardOutput = 1;
const retryMs = 1000;
/** A look at where the file is takes 14 µs. Until the next one its old place may be written to. */
const pollIntervalMs = 100;
/** Lines that are held are tried so often, for two seconds; they are written in any case then, or when they are so many. */
const heldRetryMs = 2;
const heldRetriesMax = 1000;
const heldLinesMax = 1000;

export interface LogFileOptions {
  /** "" is standard output. */
  readonly path: string;
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  /** A line that says how many are missing, and what the system said to that. */
  readonly lossLine: (count: number, reason: string) => string;
  /** Mute while nobody reads the log: who reads the one reads the other, as a rule. */
  readonly standardError: Pick<StandardError, "mute" | "unmute">;
}

export class LogFile {
  readonly #options: LogFileOptions;
  #output: LineOutput;
  #unreported = 0;
  #retry: Timer | null = null;
  #polledAtMs = -Infinity;
  #held: string[] = [];
  /** Since the start. */
  lostLines = 0;

  /** Throws what the system says when the file cannot be opened. */
  constructor(options: LogFileOptions) {
    this.#options = options;
    this.#output = open(options.path);
  }

  /** The file that is open goes on being written to when this throws. */
  reopen(): void {
    const { path } = this.#options;
    if (path === "") return;
    const opened = open(path);
    this.#output.close();
    this.#output = opened;
  }

  write(line: string): void {
    if (this.#held.length === 0 && !this.#pollFindsEndUncached()) return this.#writeNow(line);
    const count = this.#held.push(line);
    if (count === 1) this.#flushSoon(heldRetriesMax);
    else if (count >= heldLinesMax) this.flush();
  }

  /** Writes the lines that are held, however long that takes. */
  flush(): void {
    for (const line of this.#held.splice(0)) this.#writeNow(line);
  }

  #flushSoon(retries: number): void {
    this.#options.clock.after(heldRetryMs, () => {
      if (retries > 0 && this.#held.length > 0 && this.#output.fetchEnd()) this.#flushSoon(retries - 1);
      else this.flush();
    });
  }

  #writeNow(line: string): void {
    const isTaken = this.#hasCaughtUp() && this.#output.write(line);
    if (!isTaken) {
      this.lostLines++;
      this.#unreported++;
    }
    if (!isTaken || this.#output.isBehind) this.#tryLater();
  }

  /** Looks at the file, unless it has a moment ago; true when its end has to be fetched. */
  #pollFindsEndUncached(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#polledAtMs < pollIntervalMs) return false;
    this.#polledAtMs = nowMs;
    this.#follow();
    return this.#output.fetchEnd();
  }

  /** Goes on in a new file when the old one was moved. One that cannot be opened is tried again. */
  #follow(): void {
    const { path } = this.#options;
    if (path === "") return;
    try {
      if (!this.#output.isAt(path)) this.reopen();
    } catch {
      return;
    }
  }

  /** Whether nothing is missing that could be written now. */
  #hasCaughtUp(): boolean {
    if (!this.#output.finish()) return false;
    if (this.#unreported === 0) return true;
    if (!this.#output.hasCapacity) return false;
    if (!this.#output.write(this.#options.lossLine(this.#unreported, this.#output.refusal))) return false;
    this.#unreported = 0;
    return true;
  }

  #tryLater(): void {
    if (this.#retry !== null) return;
    const { clock, standardError } = this.#options;
    if (this.#output.refusal === "EAGAIN") standardError.mute();
    this.#retry = clock.after(retryMs, () => {
      this.#retry = null;
      if (this.#hasCaughtUp()) standardError.unmute();
      else this.#tryLater();
    });
  }
}

function open(path: string): LineOutput {
  if (path === "") return LineOutput.over(standardOutput);
  mkdirSync(dirname(path), { recursive: true });
  return LineOutput.toFile(path);
}
