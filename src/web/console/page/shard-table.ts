// The shards of a cluster that has several, a row each.

import type { ShardSummary } from "../../../health/summaries.ts";
import type { ConsoleView } from "../console-view.ts";
import { h, type Piece } from "./dom.ts";
import { countText, sizeText } from "./words.ts";

const columns: readonly (readonly [title: string, of: (shard: ShardSummary) => string])[] = [
  ["Leader", leaderText],
  [
    "Nodes",
    ({ answering, leader, others }) => `${answering} of ${others.length + (leader === null ? 0 : 1)}`,
  ],
  ["Keys", ({ keys }) => (keys === null ? "" : countText(keys))],
  ["Memory", ({ memoryBytes }) => (memoryBytes === null ? "" : sizeText(memoryBytes))],
];
/** The index of the first numeric column. */
const firstNumber = 2;

/** All of them, with a word for this node's. A click on a row calls `open` with the number of its shard. */
export function shardTable(
  { shards, shardNumber, ownShardNumber }: Pick<ConsoleView, "ownShardNumber" | "shardNumber" | "shards">,
  open: (shardNumber: number) => void,
): Piece {
  const titles = ["Shard and slots", ...columns.map(([title]) => title)];
  return h(
    "table",
    { class: "shards" },
    h(
      "thead",
      null,
      h(
        "tr",
        null,
        titles.map((title, at) => h("th", { scope: "col", class: at >= firstNumber && "number" }, title)),
      ),
    ),
    h(
      "tbody",
      null,
      shards.map((shard) =>
        h(
          "tr",
          {
            class: shard.leader === null && "away",
            "aria-current": shard.number === shardNumber && "true",
            click: () => open(shard.number),
          },
          h(
            "th",
            { scope: "row" },
            // For keyboards; its click reaches the row.
            h("button", { type: "button", "aria-label": `Open shard ${shard.number}` }, String(shard.number)),
            `${shard.slots || "none"}${shard.number === ownShardNumber ? " (this node's)" : ""}`,
          ),
          columns.map(([title, of], at) =>
            h("td", { class: at + 1 >= firstNumber && "number", "data-title": title }, of(shard)),
          ),
        ),
      ),
    ),
  );
}

function leaderText({ leader, hasMajority, others }: ShardSummary): string {
  if (others.some(({ isLeadingWitness }) => isLeadingWitness)) return leader ?? "no data node";
  return leader ?? (hasMajority ? "none yet" : "no majority");
}
