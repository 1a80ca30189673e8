// A process that runs histories: it is sent seeds, one at a time, and answers with what became of each. A history that
// fails is run once more, with its text.

import { setCommandGarbageCollector } from "../../src/base/command-garbage.ts";
import { faultKinds, kindsBeyondThePromise } from "./faults/fault-kinds.ts";
import type { SeedResult } from "./history.ts";
import { type HistoryKind, historyKinds } from "./history-kinds.ts";

export interface SeedOrder {
  readonly seed: number;
  /** Whether faults strike that are beyond what is promised (fault-kinds.ts). */
  readonly beyond: boolean;
  readonly histories: HistoryKind;
  /** Lines to keep should it fail. */
  readonly linesMax: number;
}

async function follow({ seed, linesMax, beyond, histories }: SeedOrder): Promise<SeedResult> {
  const { run } = historyKinds[histories];
  const kinds = beyond ? [...faultKinds, ...kindsBeyondThePromise] : faultKinds;
  const result = await run(seed, { kinds });
  if (result.failure === null || linesMax === 0) return result;
  const again = await run(seed, { kinds, traceLinesMax: linesMax });
  if (again.hash === result.hash) return again;
  return { ...result, failure: `${result.failure}\nand it went another way when it was run again` };
}

// A young collection in each long script would take a tenth of the time.
setCommandGarbageCollector(null);
process.on("message", async (order: SeedOrder) => process.send?.(await follow(order)));
process.on("disconnect", () => process.exit(0));
process.send?.("ready");
