// What doctor says of the members of a cluster, and of a cluster that it cannot ask.

import { expect, test } from "bun:test";
import { findingsOf, well } from "./made-up-cluster.ts";

test("two voters are a risk, four a hint, and neither while a node is joining", async () => {
  expect(await findingsOf([well, well])).toEqual([expect.stringMatching(/^risk \| There are two voters/)]);
  expect(await findingsOf([well, well, well, well])).toEqual([expect.stringMatching(/^hint \| There are 4/)]);
  expect(await findingsOf([well, well, { info: { raft_is_voting: "no" } }])).toEqual([]);
});

test.each([
  [{ isAway: true }, "ECONNREFUSED"],
  [{ info: { raft_node_id: 77 } }, "node 77 is at this address instead of node 3"],
  [{ info: { raft_node_id: 0, raft_state: "uninitialized" } }, "a node without a cluster is at this address"],
])("a voter that is gone comes with the command that removes it: %j", async (node, reason) => {
  const [finding, ...others] = await findingsOf([well, well, node]);
  expect(finding).toContain(`10.0.0.1:3 does not answer (${reason}`);
  expect(finding).toEndWith("vlot remove 3 --node 10.0.0.1:1");
  expect(others).toEqual([]);
});

test("a follower that redirects to an address of its own is found", async () => {
  const info = { master_host: "203.0.113.9", master_port: 6379 };
  const settings = { "cluster-announce-client-ipv4": "203.0.113.9", "cluster-announce-client-port": "6379" };
  expect(await findingsOf([well, { info, settings }, { info }])).toEqual([
    expect.stringMatching(
      /^down \| 10.0.0.1:2 redirects clients to 203.0.113.9:6379, which is its own address/,
    ),
  ]);
  const forwarding = { ...settings, "follower-mode": "proxy" };
  expect(await findingsOf([well, { info, settings: forwarding }, well])).toEqual([]);
});

test("a refused login is the only finding, and does not say that the cluster is down", async () => {
  expect(await findingsOf([{ refusal: "WRONGPASS invalid username-password pair" }, well, well])).toEqual([
    expect.stringMatching(/^risk \| The state of the cluster is unknown.*WRONGPASS.*--password/),
  ]);
});

test.each([
  [
    "LOADING Redis is loading the dataset in memory",
    /^risk \| The state of the cluster is unknown.*catching up/,
  ],
  ["ERR unknown command 'INFO'", /^risk \| The state of the cluster is unknown.*Ask another node/],
  ["ERR max number of clients reached", /has reached maxclients/],
])("the only known node refuses with %s, which says nothing about the leader", async (refusal, finding) => {
  expect(await findingsOf([{ refusal }, well, well])).toEqual([expect.stringMatching(finding)]);
});
