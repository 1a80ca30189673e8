// The standard error of the process, to which the runtime writes when it dies of a fault of its own. While nobody reads there the process
// could not end, and would keep its port and its directory from the next: so what is written meanwhile goes nowhere.

import { closeSync, openSync } from "node:fs";
import { platform } from "../../platform/platform.ts";

const standardError = 2;

export class StandardError {
  /** The real one while it is mute; -1 while it is not. */
  #kept = -1;

  /** Does nothing where that cannot be, as when the process may open no more files. */
  mute(): void {
    if (this.#kept >= 0) return;
    const nowhere = openNowhere();
    if (nowhere === null) return;
    this.#kept = platform.duplicate(standardError);
    if (this.#kept >= 0) platform.duplicateTo(nowhere, standardError);
    closeSync(nowhere);
  }

  /** For good: who reads there wants to go on without this process. */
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
