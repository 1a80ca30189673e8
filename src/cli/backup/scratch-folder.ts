// A private temporary folder for a copy of the data, which must not outlive the subcommand.

import { constants, tmpdir } from "node:os";
import { createScratchFolder } from "../../storage/disk/scratch-folder.ts";

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Runs `work` with a new folder in `parent`. The folder is removed afterwards, and also if the process exits or is interrupted. */
export async function withScratchFolder<Result>(
  work: (folder: string) => Promise<Result>,
  parent = tmpdir(),
): Promise<Result> {
  const { path, remove } = createScratchFolder(parent);
  process.on("exit", remove);
  for (const signal of signals) process.on(signal, exitOnSignal);
  try {
    return await work(path);
  } finally {
    for (const signal of signals) process.removeListener(signal, exitOnSignal);
    process.removeListener("exit", remove);
    remove();
  }
}

function exitOnSignal(signal: NodeJS.Signals): void {
  process.exit(128 + constants.signals[signal]);
}
