// LOLWUT: a raft at sea, another one every time. It has a log for each node of the cluster, the leader's carries the sail, and the
// logs of nodes that are out of reach drift some way off. The last line names the version of Redis, by which clients know the reply.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { type Random, SeededRandom } from "../../base/random.ts";
import { redisVersion } from "../../base/version.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, localCommand } from "../../engine/command.ts";

const columnsMin = 24;
const columnsMax = 200;
const columnsByDefault = 64;

const skyRows = 3;
const seaRows = 3;
const log = "(====)";
/** Its foot stands on the middle of the leader's log. */
const sail = ["|>", "|\\", "| \\", "|__\\", "|"];

const lolwut = localCommand({
  name: "lolwut",
  summary: "Draws the cluster as a raft, and names the version of Redis whose commands this server speaks.",
  since: "5.0.0",
  group: "server",
  flags: ["readonly", "fast"],
  syntax: "[VERSION version:int] [columns:int] [seed:int]",
  run({ reply, cluster, server }, args) {
    // There is one drawing, whichever version of Redis' is asked for.
    const hasVersion = args.length > 2 && args[1]?.toLowerCase() === "version";
    const numbers = args.slice(hasVersion ? 2 : 1).map(parseSafeInteger);
    if (numbers.includes(null)) return reply.error(errors.notAnInteger);
    const [columns, seed] = hasVersion ? numbers.slice(1) : numbers;
    const nodes = cluster.slots().map(({ connected }) => connected);
    const width = Math.min(columnsMax, Math.max(columnsMin, columns ?? columnsByDefault));
    const picture = raftAtSea(nodes, width, new SeededRandom(seed ?? server.wallMicros()));
    reply.verbatim("txt", `${picture.join("\n")}\n\n${captionFor(nodes)} Redis ver. ${redisVersion}\n`);
  },
});

export const lolwutCommands: readonly Command[] = [lolwut];

function captionFor(nodes: readonly boolean[]): string {
  if (nodes.length === 1) return "One log makes no raft yet.";
  const afloat = nodes.filter((connected) => connected).length;
  return `${afloat === nodes.length ? "All" : `${afloat} of`} ${nodes.length} logs hold together.`;
}

/** Lines of `width` characters at most. `nodes` tells which are within reach, the leader first. */
function raftAtSea(nodes: readonly boolean[], width: number, random: Random): readonly string[] {
  const afloat = nodes.filter((connected) => connected).length;
  const logs = Math.max(1, Math.min(afloat, Math.floor((width - 4) / log.length)));
  const left = 1 + random.below(width - logs * log.length - 1);
  const mast = left + Math.floor(random.below(logs)) * log.length + 2;
  const sky = Array.from({ length: skyRows + sail.length }, () => skyRow(width, random));
  sail.forEach((cloth, row) => {
    sky[skyRows + row] = over(sky[skyRows + row] ?? "", cloth, mast);
  });
  const sea = Array.from({ length: seaRows }, () => seaRow(width, random));
  sea[0] = over(sea[0] ?? "", log.repeat(logs), left);
  for (let lost = afloat; lost < nodes.length; lost++) {
    const row = 1 + random.below(seaRows - 1);
    sea[row] = over(sea[row] ?? "", log, random.below(width - log.length));
  }
  return [...sky, ...sea].map((line) => line.trimEnd());
}

function skyRow(width: number, random: Random): string {
  let row = "";
  while (row.length < width) {
    const chance = random.below(90);
    row += chance === 0 ? "v" : chance < 3 ? "." : " ";
  }
  return row;
}

function seaRow(width: number, random: Random): string {
  let row = "";
  while (row.length < width) row += ["~", "~", "~", "-", "^", " "][random.below(6)] ?? "~";
  return row;
}

/** `row` with `text` in the place of what is there from `column` on. */
function over(row: string, text: string, column: number): string {
  return (row.slice(0, column) + text + row.slice(column + text.length)).slice(0, row.length);
}
