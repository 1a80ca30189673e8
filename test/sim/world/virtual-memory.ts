// The memory of a virtual process: none beside its data, so that nothing of the real process gets into a history.

import type { Memory } from "../../../src/server/metrics/memory-usage.ts";

export const virtualMemory: Memory = {
  usage: () => ({ used: 0, rss: 0, files: 0 }),
  collect: () => undefined,
  collectYoung: () => undefined,
  collectOld: () => undefined,
};
