// What somebody reads on the page who knows nothing but that writes fail.

import { expect, test } from "bun:test";
import { headlineOf } from "../../../src/health/summaries.ts";
import { textOf } from "../../../src/web/console/page/dom.ts";
import { nodeTable } from "../../../src/web/console/page/node-table.ts";
import { findingsView, headlineView } from "../../../src/web/console/page/overview.ts";
import { wordingOf } from "../../../src/web/console/page/questions.ts";
import { type MadeUpNode, nowMs, seen, spare, well, witness } from "../../health/made-up-cluster.ts";

/** The top of the page, for a cluster of these nodes. */
async function read(...nodes: readonly MadeUpNode[]): Promise<string> {
  const { nodes: found, findings } = await seen(nodes);
  const headline = headlineOf(found, findings);
  return [headlineView({ archive: "", tiers: [], headline }), ...findingsView(findings)]
    .map(textOf)
    .join(" ");
}

/** That it says these, in this order. */
function expectWords(text: string, ...words: readonly string[]): void {
  let at = 0;
  for (const word of words) {
    expect(text.slice(at)).toContain(word);
    at = text.indexOf(word, at) + word.length;
  }
}

test("no majority: who has to be started", async () => {
  const page = await read({ info: { raft_role: "pre-candidate" } }, { isAway: true }, { isAway: true });
  expectWords(page, "Writes fail", "no majority", "Start 10.0.0.1:2, 10.0.0.1:3", "No data is lost");
});

test("a full disk: whose, and that space is enough", async () => {
  const full = { info: { raft_disk_full: "yes" } };
  const advice = ["Free disk space on", "df -h"];
  expectWords(await read(full, well, well), "Writes fail", "disk of 10.0.0.1:1 is full", ...advice);
  expectWords(await read(well, full, full), "Writes fail", "10.0.0.1:2 and 10.0.0.1:3", ...advice);
});

test("a clock that is an hour off: whose, and how to set it", async () => {
  const wrong = { info: { server_time_usec: (nowMs + 3_600_000) * 1000 } };
  const page = await read(wrong, well, well);
  expectWords(page, "clock of 10.0.0.1:1 is 1 hour ahead", "key expiry", "timedatectl set-ntp true");
});

test("a follower that is too slow: that writes wait for it, and why", async () => {
  const slow = {
    info: { raft_current_index: 10, raft_fsync_count: 100, raft_fsync_total_microseconds: 9_000_000 },
  };
  const page = await read(well, slow, { isAway: true });
  expectWords(
    page,
    "Writes fail",
    "Writes wait for 10.0.0.1:2, which is too slow",
    "90.0 ms",
    "Restart the nodes that are down",
  );
});

test("witnesses and spares: their roles, also while they do not answer", async () => {
  const { nodes } = await seen([well, witness, spare, { ...witness, isAway: true }]);
  const table = textOf(nodeTable({ view: { nodes, may: { removeNodes: true } }, change: () => undefined }));
  expectWords(table, "10.0.0.1:2", "witness", "10.0.0.1:3", "spare", "10.0.0.1:4", "not running (witness)");
});

test("changes of a cluster with a witness and voter-count: what follows", async () => {
  const { nodes } = await seen([{ settings: { "voter-count": "3" } }, well, witness]);
  const asked = (kind: string, at: number) => wordingOf({ kind, node: nodes[at] }, { nodes }).text.join(" ");
  expect(asked("remove", 1)).toContain("only one voter would have a copy");
  expect(asked("remove", 2)).not.toContain("a copy");
  expect(asked("replace", 2)).toContain("--role witness");
  expect(asked("add", 0)).toContain("waits as a spare");
});
