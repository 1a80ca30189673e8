// How far a transfer is, on one line of the terminal that is written again and again. Nothing where there is no terminal.

import { systemClock } from "../platform/system-clock.ts";

const periodMs = 100;

/** The line of one transfer; `clear` it before anything else is printed. */
export class Progress {
  readonly #isShown: boolean;
  #shownAtMs = 0;
  #width = 0;

  constructor(isQuiet: boolean) {
    this.#isShown = !isQuiet && process.stderr.isTTY;
  }

  /** `totalBytes` is null when it is not known. */
  show(doneBytes: number, totalBytes: number | null): void {
    const nowMs = systemClock.monotonicMs();
    if (!this.#isShown || (nowMs - this.#shownAtMs < periodMs && doneBytes !== totalBytes)) return;
    this.#shownAtMs = nowMs;
    const percent = totalBytes === null ? 0 : Math.floor((100 * doneBytes) / Math.max(1, totalBytes));
    this.#write(
      totalBytes === null
        ? megabytes(doneBytes)
        : `${percent} %, ${megabytes(doneBytes)} of ${megabytes(totalBytes)}`,
    );
  }

  /** Anything else that changes all the time. */
  showText(text: string): void {
    const nowMs = systemClock.monotonicMs();
    if (!this.#isShown || nowMs - this.#shownAtMs < periodMs) return;
    this.#shownAtMs = nowMs;
    this.#write(text);
  }

  /** Clears the line, for what is said next. */
  clear(): void {
    if (this.#width > 0) process.stderr.write(`\r${" ".repeat(this.#width)}\r`);
    this.#width = 0;
  }

  #write(text: string): void {
    process.stderr.write(`\r${text.padEnd(this.#width)}`);
    this.#width = text.length;
  }
}

/** For people: `12.3 MB`. */
export function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
