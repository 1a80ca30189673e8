// support/checkpoint-journey.ts with 4 GB of all types on each node and `tier-memory 64mb`. TIERED_MEGABYTES sets another size. It needs
// 35 GB of disk, and a loopback that nothing else uses.

import { checkpointJourney } from "../../support/checkpoint-journey.ts";
import { mixedValueBytes } from "../../support/mixed-values.ts";
import { measuredPhases } from "./measured-phases.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { count, digits, table } from "./table.ts";
import { setStallLimitMs } from "../../support/watchdog.ts";

const keyCount = Math.round((Number(process.env["TIERED_MEGABYTES"] ?? 4096) * 2 ** 20) / mixedValueBytes);
const sentShareMax = 0.05;
const flags = ["--tier-memory", "64mb", "--log-segment-size", "64mb", "--follower-mode", "standalone"];

export async function checkpointCapacity({ builds }: Options): Promise<Report> {
  const place = newPlace();
  setStallLimitMs(1_800_000);
  const rows: [string, number, number][] = [];
  const { sentShare } = await checkpointJourney(place, {
    keyCount,
    options: { executable: builds[0]!.path, flags },
    phase: measuredPhases(rows, ""),
  }).finally(() => remove(place));
  const cells = rows.map(([name, ...figures]) => [name, ...figures.map(digits)]);
  return {
    title: `Three nodes with ${count(keyCount)} values of 1 to 20 kB and tier-memory 64mb`,
    text:
      table(["", "seconds", "peak anonymous memory of any node, MB"], cells) +
      `\nBytes sent to the follower, beside the data: ${digits(sentShare)} (at most ${sentShareMax})`,
    figures: { rows, sentShare },
    areKept: sentShare <= sentShareMax,
  };
}
