// The output for diagnostics: standard output, or a file that logrotate may move at any time. SIGHUP reopens the file; without the
// signal, the move is detected at one of the next lines. Each line is written at once, because the last lines before a crash
// matter most. But the node never waits for the output: while the reader is stuck or the disk is full, lines are dropped, and a
// later line says how many. While the end of the file is being read from disk, lines are held, at the latest until the process
// exits.

import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { Clock, Timer } from "../../base/clock.ts";
import { LineOutput } from "./line-output.ts";
import type { StandardError } from "./standard-error.ts";

const standardOutput = 1;
const retryMs = 1000;
/** Checking whether the file has moved takes 14 µs. Until the next check, lines may go to the moved file. */
const pollIntervalMs = 100;
/**
 * Held lines are retried at this interval, for two seconds. After that, or at `heldLinesMax`, they are written even if that
 * blocks.
 */
const heldRetryMs = 2;
const heldRetriesMax = 1000;
const heldLinesMax = 1000;

export interface LogFileOptions {
  /** "" is standard output. */
  readonly path: string;
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  /** Makes the line that reports the number of dropped lines and the system's error. */
  readonly lossLine: (count: number, reason: string) => string;
  /** Muted while the log is not being read, because both usually have the same reader. */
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

  /** Throws the system's error if the file cannot be opened. */
  constructor(options: LogFileOptions) {
    this.#options = options;
    this.#output = open(options.path);
  }

  /** If this throws, the open file remains in use. */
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

  /** Checks the file, at most once in `pollIntervalMs`. True if its end must be read from disk. */
  #pollFindsEndUncached(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#polledAtMs < pollIntervalMs) return false;
    this.#polledAtMs = nowMs;
    this.#follow();
    return this.#output.fetchEnd();
  }

  /** Continues in a new file if the old one was moved. A failure to open it is retried at the next check. */
  #follow(): void {
    const { path } = this.#options;
    if (path === "") return;
    try {
      if (!this.#output.isAt(path)) this.reopen();
    } catch {
      return;
    }
  }

  /** Writes the rest of the last line, and the report of dropped lines. False if that is not possible now. */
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
