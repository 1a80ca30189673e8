// What doctor says about the folders that a node keeps.

import { expect, test } from "bun:test";
import { findingsOf, well } from "./made-up-cluster.ts";

const kept = { raft_kept_dir0: "bytes=3221225472,reason=lost-writes,path=/my data,1/removed-7" };

test("a kept folder is a hint with its size, the reason and the command", async () => {
  expect(await findingsOf([well, { info: kept }, well])).toEqual([
    expect.stringMatching(
      /^hint \| 10.0.0.1:2 keeps 3.00 GB .* in \/my data,1\/removed-7: it has committed entries that the cluster has lost.*vlot log.*\| rm -r '\/my data,1\/removed-7'$/,
    ),
  ]);
});

test("it is a risk on a node that lacks disk space", async () => {
  const findings = await findingsOf([well, { info: { ...kept, raft_disk_nearly_full: "yes" } }, well]);
  expect(findings).toContainEqual(
    expect.stringMatching(/^risk \| 10.0.0.1:2 lacks disk space, and keeps 3.00 GB/),
  );
});
