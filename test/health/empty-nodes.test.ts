// What doctor says of nodes without a cluster, also at the address of a member.

import { expect, test } from "bun:test";
import { findingsOf, reporting, well, witness } from "./made-up-cluster.ts";

const empty = { info: { raft_state: "uninitialized", raft_node_id: 0, raft_role: "(none)" } };
const joining = reporting(empty, { raft_join_status: "no leader" });
const follower = reporting(well, { raft_role: "follower" });
const lastWitness = reporting(witness, { raft_role: "follower" });

test("a witness beside two empty nodes points to the archive or a backup", async () => {
  const [finding] = await findingsOf([lastWitness, joining, empty]);
  expect(finding).toMatch(
    /Empty nodes run at 10.0.0.1:2, 10.0.0.1:3.*No data node has its files.*archive or a backup/,
  );
  expect(finding).toContain("10.0.0.1:2 waits to join: no leader");
  expect(finding).not.toMatch(/Start |No data is lost|vlot recover|systemctl/);
});

test("only the node that is down is to be started", async () => {
  const [finding] = await findingsOf([lastWitness, empty, { isAway: true }]);
  expect(finding).toMatch(/An empty node runs at 10.0.0.1:2,.*Start 10.0.0.1:3, or.*archive or a backup/);
  expect(finding).not.toContain("No data is lost");
});

test("a data node that has its files can be recovered", async () => {
  expect(await findingsOf([follower, empty, empty])).toEqual([expect.stringContaining("vlot recover")]);
});

test("an awaited node that returns empty is not to be started", async () => {
  const waiting = reporting(witness, { raft_role: "leader", raft_awaited_nodes: 2 });
  const [finding] = await findingsOf([follower, empty, waiting]);
  expect(finding).toMatch(/waits for node 2.*An empty node runs at 10.0.0.1:2,.*archive or a backup/);
  expect(finding).not.toMatch(/Start |without losing|systemctl/);
});

test("a node that looks for a cluster, or is a witness, is not to be bootstrapped", async () => {
  expect(await findingsOf([empty])).toEqual([expect.stringMatching(/RAFT.CLUSTER INIT$/)]);
  for (const raft_state of ["uninitialized", "joining"])
    expect(await findingsOf([reporting(joining, { raft_state })])).toEqual([
      expect.stringMatching(/waits to join one: no leader .* \| $/),
    ]);
  expect(await findingsOf([reporting(empty, { raft_is_witness: "yes" })])).toEqual([
    expect.stringMatching(/A witness cannot bootstrap.* \| $/),
  ]);
});

test("a node that waits because of another token is told to correct the token", async () => {
  const raft_join_status = "cannot ask m3:6379: no TLS: the remote end has another cluster-token";
  expect(await findingsOf([reporting(empty, { raft_join_status })])).toEqual([
    expect.stringMatching(/cannot ask m3:6379.*All nodes need the same cluster-token/),
  ]);
});
