// The anonymous memory of nodes with `tier-memory 64mb` whose data are single large values (support/backlog-journey.ts): a list and a stream
// of 2 GB each, and then a hash of 1 GB. Every element is checked. BACKLOG_MEGABYTES sets another size. It needs 60 GB of disk.

import { backlogJourney } from "../../support/backlog-journey.ts";
import { Backlog } from "../../support/backlogs.ts";
import { measuredPhases } from "./measured-phases.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { digits, table } from "./table.ts";
import { setStallLimitMs } from "../../support/watchdog.ts";

const backlogBytes = Number(process.env["BACKLOG_MEGABYTES"] ?? 2048) * 2 ** 20;
const elementBytes = 1024;
const memoryBytesMax = 450e6;
const flags = ["--tier-memory", "64mb", "--log-segment-size", "64mb", "--follower-mode", "standalone"];

export async function backlogCapacity({ builds }: Options): Promise<Report> {
  const rows: [string, number, number][] = [];
  for (const [types, bytes] of [
    [["list", "stream"], backlogBytes],
    [["hash"], backlogBytes / 2],
  ] as const) {
    const place = newPlace();
    setStallLimitMs(1_800_000);
    await backlogJourney(place, {
      backlogs: types.map((type) => new Backlog(type, elementBytes)),
      count: bytes / elementBytes,
      options: { executable: builds[0]!.path, flags },
      phase: measuredPhases(rows, `${types.join(" and ")}: `),
    }).finally(() => remove(place));
  }
  return {
    title: "Single large values with tier-memory 64mb",
    text: table(
      ["", "seconds", "peak anonymous memory of any node, MB"],
      rows.map(([name, ...figures]) => [name, ...figures.map(digits)]),
    ),
    figures: rows,
    areKept: rows.every((row) => row[2] * 1e6 <= memoryBytesMax),
  };
}
