// The core's rules for witnesses and spares.

import { expect, test } from "bun:test";
import { changeMembership, mayFollow } from "../../src/raft/membership.ts";
import { Peers } from "../../src/raft/peers.ts";
import { decodeMembership, encodeMembership } from "../../src/storage/log/membership-codec.ts";
import { LocalCluster } from "./local-cluster.ts";

/** Node 1 leads nodes 2 and 3, and 3 is a witness. */
function withWitness() {
  const cluster = new LocalCluster(2);
  cluster.create(3);
  cluster.elect(1).proposeMembership({ kind: "add-learner", id: 3, host: "w", port: 1, isWitness: true }, 0);
  pass(cluster, 500);
  expect(cluster.raft(1).membership.members.at(-1)).toMatchObject({ voting: true, isWitness: true });
  return cluster;
}

/** Returns the nodes that have led meanwhile, in order. */
function pass(cluster, forMs) {
  const leaders = new Set();
  for (let ms = 0; ms < forMs; ms += 10) {
    cluster.tick(10);
    for (let message = cluster.messages.shift(); message !== undefined; message = cluster.messages.shift()) {
      cluster.deliverOne(message);
      for (const [id, { raft }] of cluster.nodes)
        if (raft.role === "leader" && !cluster.isolated.has(id)) leaders.add(id);
    }
  }
  return [...leaders];
}

/** Node 1 commits an entry with the witness alone, and fails. */
function loseLeaderAhead(cluster) {
  cluster.isolated.add(2);
  const { index } = cluster.propose(1);
  cluster.deliver();
  expect(cluster.raft(1).commitIndex).toBe(index);
  cluster.isolated.clear();
  cluster.isolated.add(1);
  return index;
}

test("a witness is not elected while a data node has all its entries", () => {
  const cluster = withWitness();
  cluster.isolated.add(1);
  cluster.nowMs += 5000;
  cluster.tick(0, [3]);
  cluster.deliver();
  expect(cluster.raft(3).currentTerm).toBe(1);
  expect(pass(cluster, 3000)).toEqual([2]);
});

test("a witness with the only copy of an entry passes it on and hands over", () => {
  const cluster = withWitness();
  const index = loseLeaderAhead(cluster);
  expect(pass(cluster, 4000)).toEqual([3, 2]);
  expect(cluster.raft(2).termAt(index)).toBe(1);
  expect(cluster.raft(2).canServe).toBe(true);
});

test("a witness hands over to a data node that is still loading", () => {
  const cluster = withWitness();
  loseLeaderAhead(cluster);
  cluster.raft(2).setLoading(true);
  expect(pass(cluster, 5000)).toEqual([3, 2]);
});

test.each([
  ["needs a snapshot", (voter) => voter.becomeSnapshot()],
  ["does not answer", (voter) => (voter.heardMs = 0)],
])("a voter that %s is no successor, although only it has free space", (_, impair) => {
  const peers = new Peers(3);
  peers.adopt(membershipOf("data", "data", "witness"), 1, 1, 1000);
  peers.get(1).noteRoom(true);
  peers.get(1).growthBytes = 0;
  expect(peers.successor(500).id).toBe(2);
  impair(peers.get(2));
  expect(peers.successor(500).id).toBe(1);
});

test("a witness that leads takes no proposals", () => {
  const cluster = withWitness();
  loseLeaderAhead(cluster);
  const witness = cluster.raft(3);
  while (witness.role !== "leader") {
    if (cluster.messages.length === 0) cluster.tick(10);
    else cluster.deliverOne(cluster.messages.shift());
  }
  expect(witness.propose("command", 0, null)).toBe("transferring");
  expect(witness.proposeMembership({ kind: "remove", id: 1 }, 0)).toBe("transferring");
});

test("leadership is not given to a witness", () => {
  const cluster = withWitness();
  expect(cluster.raft(1).transferLeadership(3, cluster.nowMs)).toBe("target-witness");
  expect(cluster.raft(3).campaignNow(cluster.nowMs)).toBe("witness");
  cluster.isolated.add(2);
  pass(cluster, 600);
  cluster.raft(1).transferLeadership(0, cluster.nowMs);
  expect(pass(cluster, 2000)).toEqual([1]);
});

const roles = {
  data: { voting: true },
  witness: { voting: true, isWitness: true },
  learner: { voting: false },
  spare: { voting: false, staysLearner: true, isSpare: true },
  spareWitness: { voting: false, staysLearner: true, isSpare: true, isWitness: true },
  learnerWitness: { voting: false, isWitness: true },
};

function membershipOf(...names) {
  const members = names.map((name, at) =>
    Object.assign({ id: at + 1, host: "h", port: at + 1 }, roles[name]),
  );
  return { members, usedIds: members.map(({ id }) => id), level: 17 };
}

const newcomer = { host: "new", port: 1 };

test.each([
  [["data", "witness"], { kind: "remove", id: 1 }],
  [["data", "witness"], { kind: "demote", id: 1 }],
  [["data", "witness"], { kind: "replace", id: 1, by: 9, ...newcomer }],
  [["data", "witness"], { kind: "add-learner", id: 9, ...newcomer, isWitness: true }],
  [["data", "data", "witness"], { kind: "replace", id: 1, by: 9, ...newcomer, isWitness: true }],
  [["data", "witness", "learner", "learnerWitness"], { kind: "promote", id: 4 }],
])("among %p, %p would leave a majority of witnesses", (names, change) => {
  expect(changeMembership(membershipOf(...names), change)).toBe("witness-majority");
});

test("a spare succeeds a voter as a learner, so that one voter changes at a time", () => {
  const before = membershipOf("data", "data", "witness", "spareWitness");
  const after = changeMembership(before, { kind: "succeed", id: 3, by: 4 });
  expect(after.members.slice(2)).toEqual([{ id: 4, host: "h", port: 4, voting: false, isWitness: true }]);
  expect(mayFollow(before, after)).toBe(true);
});

test("a node that replaces a witness has the role that it asks for", () => {
  const before = membershipOf("data", "data", "witness");
  const roleOf = (role) =>
    changeMembership(before, { kind: "replace", id: 3, by: 9, ...newcomer, ...role }).members[2].isWitness;
  expect([roleOf({}), roleOf({ isWitness: true })]).toEqual([undefined, true]);
});

test("all roles survive the encoding", () => {
  const membership = membershipOf(...Object.keys(roles));
  expect(decodeMembership(encodeMembership(membership))).toEqual(membership);
});
