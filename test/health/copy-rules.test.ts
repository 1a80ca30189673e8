// What doctor says of a cluster with a witness, and of the copies of its data.

import { expect, test } from "bun:test";
import { differentArchives } from "../../src/health/archive-rules.ts";
import { commandToSkip } from "../../src/health/halted-nodes.ts";
import { roleText } from "../../src/health/member-roles.ts";
import { headlineOf } from "../../src/health/summaries.ts";
import { findingsOf, reporting, seen, well, witness } from "./made-up-cluster.ts";

const away = { isAway: true };
const leaderWith = (copies: number) => reporting(well, { raft_current_copies: copies });
const outdated = reporting(well, { raft_role: "follower", raft_leader_id: 3, raft_current_index: 10 });
const leadingWitness = reporting(witness, { raft_role: "leader", raft_leader_id: 3 });

test("two data nodes and a witness have no findings, whatever the witness lacks", async () => {
  const settings = { maxmemory: "1000", "follower-mode": "standalone", standalone: "yes" };
  const data = { settings, info: { archive_enabled: 1, raft_current_copies: 2 } };
  const small = {
    ...reporting(witness, { maxmemory: 0, machine_memory_limit_bytes: 1e8, raft_leader_priority: 5 }),
    settings: { maxmemory: "0", "follower-mode": "standalone", standalone: "no", "cluster-enabled": "no" },
  };
  const { nodes, findings } = await seen([data, data, small]);
  expect([...findings, ...differentArchives(nodes)]).toEqual([]);
  expect(nodes.map(({ role }) => role)).toEqual(["leader", "follower", "witness"]);
  expect(await findingsOf([well, well, reporting(witness, { maxmemory: 10, used_memory: 10 })])).toEqual([]);
});

test("a witness needs the same election-timeout as the data nodes", async () => {
  const slow = { ...witness, settings: { "raft.election-timeout": "5000" } };
  expect(await findingsOf([well, well, slow])).toEqual([expect.stringContaining("5000 on 10.0.0.1:3")]);
});

test("a witness that does not answer is shown as one, and costs no copy", async () => {
  const { nodes, findings } = await seen([leaderWith(2), well, { ...witness, ...away }]);
  expect(nodes.map(roleText)).toEqual(["leader", "follower", "unreachable (witness)"]);
  expect(findings.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^The witness 10.0.0.1:3 does not/),
  ]);
});

test("one current copy is a risk that names the other data node, but not for a single node", async () => {
  expect(await findingsOf([leaderWith(1), well, witness])).toEqual([
    expect.stringMatching(
      /^risk \| Only one copy .* on 10.0.0.1:1\..*reconnect 10.0.0.1:2, or .*witness-log-size/,
    ),
  ]);
  expect(await findingsOf([leaderWith(1), witness, witness])).toEqual([
    expect.stringMatching(/^risk \| Only one copy .*No other voter has data.*--join 10.0.0.1:1/),
  ]);
  expect(await findingsOf([leaderWith(1)])).toEqual([]);
});

test("witnesses do not make up for the last data node", async () => {
  const findings = await findingsOf([leaderWith(1), away, witness, witness, witness]);
  expect(findings).toContainEqual(expect.stringContaining("If the last data node fails, writes fail."));
});

test("the awaited data node is the only finding, and the witness is not called the leader", async () => {
  const { nodes, findings } = await seen([
    outdated,
    away,
    reporting(leadingWitness, { raft_awaited_nodes: 2 }),
  ]);
  expect(findings).toMatchObject([
    { severity: "down", text: expect.stringContaining("waits for node 2 (10.0.0.1:2).") },
  ]);
  expect(headlineOf(nodes, findings)).toMatchObject({
    text: "Writes fail",
    detail: expect.stringMatching(/^No node is the leader/),
  });
});

test("the witness's list of awaited nodes overrides a follower's", async () => {
  const follower = reporting(outdated, { raft_awaited_nodes: "2,4" });
  const waiting = reporting(leadingWitness, { raft_awaited_nodes: 4 });
  const [exact] = await findingsOf([follower, away, waiting, away, witness]);
  expect(exact).toContain("waits for node 4 (10.0.0.1:4).");
  const [estimated] = await findingsOf([follower, away, { ...witness, ...away }, away, witness]);
  expect(estimated).toContain("waits for node 2 (10.0.0.1:2) or node 4 (10.0.0.1:4).");
});

test("a witness that is handing over is not reported as a failed election", async () => {
  const catchingUp = reporting(outdated, { raft_current_index: 99_999 });
  expect(await findingsOf([catchingUp, away, leadingWitness])).toEqual([
    expect.stringMatching(/^down \| Reads and writes wait: the witness 10.0.0.1:3 has the newest/),
  ]);
});

test("a command can be skipped although the witness's applied index is beyond it", async () => {
  const halted = { info: { raft_halted: "yes", raft_halted_index: 7, raft_halted_position: 1 } };
  const { nodes } = await seen([halted, halted, reporting(witness, { raft_last_applied_index: 9 })]);
  expect(commandToSkip(nodes)).toMatchObject({ index: 7 });
});

test("writes that the witness has dropped depend on one disk", async () => {
  const [finding] = await findingsOf([
    leaderWith(1),
    well,
    reporting(witness, { raft_dropped_for_nodes: 2 }),
  ]);
  expect(finding).toContain(
    "no longer has all writes that 10.0.0.1:2 lacks, so those writes depend on one disk",
  );
  expect(finding).not.toContain("witness-log-size");
});

test("a witness that is slower than the writes is a risk", async () => {
  expect(await findingsOf([reporting(leaderWith(2), { raft_slow_witnesses: 3 }), well, witness])).toEqual([
    expect.stringMatching(/^risk \| The witness 10.0.0.1:3 has not kept up .* a failover would be slow/),
  ]);
});
