// A private temporary folder for a copy of the data, which must not outlive the subcommand.

import { mkdtempSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Runs `work` with a new folder in `parent`. The folder is removed afterwards, and also if the process exits or is interrupted. */
export async function withScratchFolder<Result>(
  work: (folder: string) => Promise<Result>,
  parent = tmpdir(),
): Promise<Result> {
  const folder = mkdtempSync(join(parent, "vlot-"));
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  process.on("exit", remove);
  for (const signal of signals) process.on(signal, exitOnSignal);
  try {
    return await work(folder);
  } finally {
    for (const signal of signals) process.removeListener(signal, exitOnSignal);
    process.removeListener("exit", remove);
    remove();
  }
}

function exitOnSignal(signal: NodeJS.Signals): void {
  process.exit(128 + constants.signals[signal]);
}
