// How long elections are given when votes are slow to come.

import { expect, test } from "bun:test";
import { LocalCluster } from "./local-cluster.ts";
import { requestVote } from "./messages.ts";

/** A node campaigns and node 2 votes for it, but the vote never arrives. Returns how long each of them then waits. */
function failElection(cluster, candidate = 1) {
  cluster.raft(candidate).campaignNow(cluster.nowMs);
  cluster.deliverOne(cluster.settle(cluster.node(candidate)).find(({ to }) => to === 2));
  cluster.messages = [];
  // Less the random part, which is ten times the id here.
  return [candidate, 2].map((id) => cluster.raft(id).wakeAtMs - cluster.nowMs - 10 * id);
}

test("timeouts of candidate and voter double after failed elections, up to a limit, until there is a leader", () => {
  const cluster = new LocalCluster(3);
  const waits = Array.from({ length: 7 }, () => failElection(cluster));
  expect(waits.map(([candidate]) => candidate)).toEqual([125, 500, 1000, 2000, 4000, 4000, 4000]);
  expect(waits.map(([, voter]) => voter)).toEqual([1000, 1000, 1000, 2000, 4000, 4000, 4000]);
  cluster.elect(1);
  expect(failElection(cluster, 3)).toEqual([125, 1000]);
});

test("a node that is cut off does not back off", () => {
  const cluster = new LocalCluster(3);
  cluster.isolated.add(1);
  for (let count = 0; count < 20; count++) cluster.tick(cluster.raft(1).wakeAtMs - cluster.nowMs, [1]);
  expect(cluster.raft(1).wakeAtMs - cluster.nowMs).toBe(1010);
});

test("no election times out while the vote is being saved, and the voters get as long for theirs", () => {
  const cluster = new LocalCluster(3);
  const raft = cluster.raft(1);
  raft.campaignNow(0);
  raft.setSavingVote(true, 0);
  cluster.tick(600, [1]);
  expect(raft.role).toBe("candidate");
  raft.setSavingVote(false, 600);
  expect(raft.wakeAtMs).toBe(600 + 600 + 135);
});

test("a node that is saving its vote answers no PreVote but its candidate's", () => {
  const cluster = new LocalCluster(3);
  cluster.deliverOne(requestVote({ from: 2, term: 1 }));
  cluster.raft(1).setSavingVote(true, 0);
  expect(cluster.deliverOne(requestVote({ from: 3, term: 2, preVote: true }))).toEqual([]);
  expect(cluster.deliverOne(requestVote({ from: 2, term: 2, preVote: true }))).toMatchObject([
    { voteGranted: true },
  ]);
});
