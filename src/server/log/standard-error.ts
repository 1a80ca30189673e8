// The process's standard error, to which the runtime writes when it crashes. If nothing reads it, the write would block, and the
// process would keep its port and directory from its successor. So it is redirected to /dev/null while it has no reader.

import { closeSync, openSync } from "node:fs";
import { platform } from "../../platform/platform.ts";

const standardError = 2;

export class StandardError {
  /** A duplicate of the real descriptor while muted; otherwise -1. */
  #kept = -1;

  /** Does nothing if that is not possible, as when the process may open no more files. */
  mute(): void {
    if (this.#kept >= 0) return;
    const nowhere = openNowhere();
    if (nowhere === null) return;
    this.#kept = platform.duplicate(standardError);
    if (this.#kept >= 0) platform.duplicateTo(nowhere, standardError);
    closeSync(nowhere);
  }

  /** Detaches permanently, so that the reader does not wait for this process. */
  leave(): void {
    this.mute();
    if (this.#kept >= 0) closeSync(this.#kept);
    this.#kept = -1;
  }

  unmute(): void {
    if (this.#kept < 0) return;
    platform.duplicateTo(this.#kept, standardError);
    closeSync(this.#kept);
    this.#kept = -1;
  }
}

function openNowhere(): number | null {
  try {
    return openSync("/dev/null", "w");
  } catch {
    return null;
  }
}
