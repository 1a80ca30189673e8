// What doctor says of spares, and of the options that replace voters by them.

import { expect, test } from "bun:test";
import { roleText } from "../../src/health/member-roles.ts";
import { findingsOf, type MadeUpNode, reporting, seen, spare, well, witness } from "./made-up-cluster.ts";

const leader = { settings: { "voter-count": "3", "dead-member-timeout": "60000" } };
const away = (node: MadeUpNode) => ({ ...node, isAway: true });
const spareWitness = {
  ...reporting(spare, { raft_is_witness: "yes" }),
  listed: `${spare.listed},witness=yes`,
};

async function unreplaced(nodes: readonly MadeUpNode[]): Promise<string[]> {
  return (await findingsOf(nodes)).filter((finding) => finding.includes("No spare"));
}

test("healthy spares are shown as such, and have no findings", async () => {
  const { nodes, findings } = await seen([leader, well, witness, spare, spareWitness]);
  expect(nodes.slice(3).map(roleText)).toEqual(["spare", "spare (witness)"]);
  expect(findings).toEqual([]);
});

test("a spare that does not answer is still a spare", async () => {
  const { nodes, findings } = await seen([leader, well, well, away(spare)]);
  expect(roleText(nodes[3]!)).toBe("unreachable (spare)");
  expect(findings.map(({ text }) => text)).toEqual([expect.stringMatching(/^The spare 10.0.0.1:4 does not/)]);
});

test("a silent voter needs a running spare with its own role", async () => {
  expect(await unreplaced([leader, away(well), witness, spare])).toEqual([]);
  expect(await unreplaced([leader, away(well), witness, spareWitness, away(spare)])).toEqual([
    expect.stringMatching(/^risk \| No spare can replace the data node 10.0.0.1:2.*with --join 10.0.0.1:1/),
  ]);
  expect(await unreplaced([leader, well, away(witness), spare])).toEqual([
    expect.stringMatching(/the witness 10.0.0.1:3.*--role witness --join/),
  ]);
  expect(await unreplaced([leader, well, well, away(well), away(well), spare])).toHaveLength(1);
  expect(await unreplaced([well, well, away(well)])).toEqual([]);
});

test("dead-member-timeout without voter-count is a hint", async () => {
  const settings = { "voter-count": "0", "dead-member-timeout": "60000" };
  expect(await findingsOf([{ settings }, well, well])).toEqual([
    expect.stringMatching(/^hint \| dead-member-timeout has no effect.*CONFIG SET voter-count 3$/),
  ]);
});

test("a third voter needs a higher voter-count", async () => {
  expect(await findingsOf([{ settings: { "voter-count": "2" } }, well, spare])).toEqual([
    expect.stringMatching(/There are two voters.*Set voter-count to 3/),
  ]);
});

const withTimeout = (ms: string) =>
  findingsOf([{ settings: { "voter-count": "3", "dead-member-timeout": ms } }, well, well]);

test("a dead-member-timeout under ten seconds is a hint", async () => {
  expect(await withTimeout("300")).toEqual([expect.stringMatching(/^hint .* only 300 milliseconds/)]);
  expect([...(await withTimeout("0")), ...(await withTimeout("10000"))]).toEqual([]);
});

test("voter-count 1 is a risk with several members, and missing voters are a hint", async () => {
  const single = { settings: { "voter-count": "1" } };
  expect(await findingsOf([single, spare, spare])).toEqual([expect.stringMatching(/^risk .*from one disk/)]);
  expect(await findingsOf([single])).toEqual([]);
  expect(await findingsOf([{ settings: { "voter-count": "3" } }])).toEqual([
    expect.stringMatching(/^risk .*only 1 voter, so writes are acknowledged from one disk/),
  ]);
  expect(await findingsOf([{ settings: { "voter-count": "5" } }, well, well])).toEqual([
    expect.stringMatching(/^hint \| voter-count is 5, but the cluster has only 3 voters/),
  ]);
});

test("writes do not wait for the disk of a spare", async () => {
  const slow = { raft_slow_fsyncs: "ms=2000,count=3" };
  expect(await findingsOf([leader, well, reporting(well, slow)])).toHaveLength(1);
  expect(await findingsOf([leader, well, well, reporting(spare, slow)])).toEqual([]);
});
