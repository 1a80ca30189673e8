// Reads by lease (dissertation §6.4.1): how long a leader answers by itself, and what the followers' promises withstand.

import { describe, expect, test } from "bun:test";
import { LeaseGrant } from "../../src/raft/lease-grant.ts";
import type { Message, NodeId, RequestVote } from "../../src/raft/types.ts";
import { LocalCluster } from "./local-cluster.ts";

// Where answers come at once, at the usual election timeout of 1000 ms.
const promiseMs = 25;
const leaseMs = 20;

/** Node 1 leads, and has a lease from now on that all others have promised to respect. */
function leased(size = 3): LocalCluster {
  const cluster = new LocalCluster(size);
  cluster.elect(1).requestLeasedRead(cluster.nowMs);
  cluster.deliver();
  expect(cluster.raft(1).leaseEndMs).toBe(cluster.nowMs + leaseMs);
  return cluster;
}

function requestVote(cluster: LocalCluster, from: NodeId, to: NodeId, preVote = false): RequestVote {
  const { currentTerm, lastIndex } = cluster.raft(from);
  return {
    kind: "RequestVote",
    from,
    to,
    term: currentTerm + 1,
    preVote,
    lastLogIndex: lastIndex,
    lastLogTerm: cluster.raft(from).termAt(lastIndex),
    leadershipTransfer: false,
  };
}

/** Whether node `id` votes for `from` now, having lost its link to the leader. */
function votes(cluster: LocalCluster, id: NodeId, from: NodeId, preVote = false): boolean {
  cluster.raft(id).leaderUnreachable(cluster.nowMs);
  const answers = cluster.deliverOne(requestVote(cluster, from, id, preVote));
  return answers.some((answer) => answer.kind === "RequestVoteResponse" && answer.voteGranted);
}

describe("a leader", () => {
  test("answers by itself until its lease ends, counted from when it asked for it", () => {
    const cluster = new LocalCluster(3);
    const leader = cluster.elect(1);
    expect(leader.requestLeasedRead(0)).toBe(1);
    cluster.settleAll();
    cluster.nowMs = leaseMs / 2;
    cluster.deliver();
    expect(leader.requestLeasedRead(leaseMs - 1)).toBe(0);
    expect(leader.requestLeasedRead(leaseMs)).toBe(2);
  });

  test("asks anew while reads go on, and nobody when none come", () => {
    const cluster = leased();
    const leader = cluster.raft(1);
    for (let ms = 1; ms < 10 * promiseMs; ms++) {
      cluster.nowMs++;
      expect(leader.requestLeasedRead(cluster.nowMs)).toBe(0);
      cluster.deliver();
    }
    cluster.tick(promiseMs);
    cluster.deliver();
    cluster.tick(200);
    cluster.deliver();
    expect(leader.leaseEndMs).toBeLessThan(cluster.nowMs);
    expect(votes(cluster, 2, 3)).toBeTrue();
  });

  test("asks for longer promises where answers take long, and for shorter ones again", () => {
    const cluster = leased();
    const leader = cluster.raft(1);
    /** Lets answers take so long for a while; gives how long a promise is then, and the share of reads by lease. */
    const readFor = (forMs: number, answerMs: number): [number, number] => {
      const late: { readonly message: Message; readonly dueMs: number }[] = [];
      let [promised, byLease] = [0, 0];
      for (let ms = 0; ms < forMs; ms++) {
        cluster.nowMs++;
        if (leader.requestLeasedRead(cluster.nowMs) === 0) byLease++;
        for (const message of cluster.settle(cluster.node(1))) {
          if (message.kind === "AppendEntries") promised = message.promiseMs ?? promised;
          late.push({ message, dueMs: cluster.nowMs + answerMs });
        }
        while ((late[0]?.dueMs ?? Infinity) <= cluster.nowMs)
          for (const answer of cluster.deliverOne(late.shift()!.message)) cluster.deliverOne(answer);
        cluster.messages = [];
      }
      return [promised, byLease / forMs];
    };
    const [longMs, longShare] = readFor(2000, 35);
    const [shortMs, shortShare] = readFor(2000, 0);
    expect(longMs).toBeWithin(3 * promiseMs, 4 * promiseMs + 1);
    expect([shortMs, Math.min(longShare, shortShare) > 0.9]).toEqual([promiseMs, true]);
  });

  test("has none by the promises of few, and for ever as the only voter", () => {
    const cluster = new LocalCluster(5);
    const leader = cluster.elect(1);
    for (const id of [3, 4, 5]) cluster.isolated.add(id);
    leader.requestLeasedRead(0);
    cluster.deliver();
    expect(leader.leaseEndMs).toBe(0);
    expect(new LocalCluster(1).raft(1).requestLeasedRead(1e9)).toBe(0);
  });

  test("is asked for nothing by a follower that answers what was never asked", () => {
    const cluster = leased();
    const [heartbeat] = beatTo(cluster, 2);
    const [answer] = heartbeat === undefined ? [] : cluster.deliverOne(heartbeat);
    if (answer?.kind !== "AppendEntriesResponse") throw new Error("an answer");
    const forged = { ...answer, leaseEndMs: cluster.nowMs + 10 * leaseMs };
    expect(cluster.raft(1).step(forged, cluster.nowMs)).toBe("ahead-of-leader");
  });
});

function beatTo(cluster: LocalCluster, id: NodeId): Message[] {
  cluster.raft(1).beat();
  return cluster.settle(cluster.node(1)).filter(({ to }) => to === id);
}

describe("a follower's promise", () => {
  test("holds for its whole length, counted from when it heard the question, for votes of both kinds", () => {
    const cluster = new LocalCluster(3);
    cluster.elect(1).requestLeasedRead(0);
    cluster.settleAll();
    const heardMs = 50;
    cluster.nowMs = heardMs;
    cluster.deliver();
    cluster.nowMs = heardMs + promiseMs - 1;
    expect(votes(cluster, 2, 3, true)).toBeFalse();
    expect(votes(cluster, 2, 3)).toBeFalse();
    expect(cluster.raft(2).currentTerm).toBe(1);
    cluster.nowMs++;
    expect(votes(cluster, 2, 3, true)).toBeTrue();
    expect(votes(cluster, 2, 3)).toBeTrue();
  });

  test("binds itself: it campaigns as soon as that is over, and an operator is refused before", () => {
    const cluster = leased();
    const follower = cluster.raft(2);
    follower.leaderUnreachable(cluster.nowMs);
    expect(follower.wakeAtMs).toBeGreaterThanOrEqual(promiseMs);
    expect(follower.wakeAtMs).toBeLessThan(promiseMs + 50);
    cluster.tick(promiseMs - 1, [2]);
    expect([follower.role, follower.campaignNow(cluster.nowMs)]).toEqual(["follower", "promised"]);
    cluster.tick(50, [2]);
    expect(follower.role).toBe("pre-candidate");
  });

  test("outlives its process, from the start of the next one on", () => {
    const cluster = leased();
    const node = cluster.node(2);
    expect(node.hardState.promisedMs).toBe(promiseMs);
    cluster.nowMs = 30;
    node.restart(cluster.nowMs);
    cluster.nowMs += promiseMs - 1;
    expect(votes(cluster, 2, 3)).toBeFalse();
    cluster.nowMs++;
    expect(votes(cluster, 2, 3)).toBeTrue();
    // What is over is not stored again.
    expect(node.hardState.promisedMs).toBeUndefined();
  });

  test("is given back to whoever is to take over, and the leader reads by it no more", () => {
    const cluster = leased();
    const leader = cluster.raft(1);
    expect(leader.transferLeadership(2, cluster.nowMs)).toBeNull();
    expect(leader.leaseEndMs).toBe(0);
    expect(leader.requestLeasedRead(cluster.nowMs)).toBeGreaterThan(0);
    cluster.deliver();
    expect(cluster.raft(2).role).toBe("leader");
  });

  test("withstands the late order to take over of a leader that has a new lease", () => {
    const cluster = leased();
    const leader = cluster.raft(1);
    leader.transferLeadership(2, cluster.nowMs);
    const late = cluster.settle(cluster.node(1)).find(({ kind }) => kind === "TimeoutNow");
    if (late === undefined) throw new Error("an order to take over");
    cluster.messages = [];
    for (let ms = 0; ms <= 2000; ms += 100) {
      cluster.tick(100);
      cluster.messages = cluster.messages.filter(({ kind }) => kind !== "TimeoutNow");
      for (const message of cluster.messages.splice(0))
        for (const answer of cluster.deliverOne(message)) cluster.deliverOne(answer);
      cluster.messages = [];
    }
    expect(leader.requestLeasedRead(cluster.nowMs)).toBeGreaterThan(0);
    cluster.deliver();
    expect(leader.requestLeasedRead(cluster.nowMs)).toBe(0);
    cluster.deliverOne(late);
    expect(cluster.raft(2).role).toBe("follower");
    // Had the other promised nothing, the voters would withstand.
    cluster.node(2).hardState = { currentTerm: 1, votedFor: 1 };
    cluster.node(2).restart(cluster.nowMs);
    for (const request of cluster.deliverOne(late)) if (request.to === 3) cluster.deliverOne(request);
    expect([cluster.raft(2).role, cluster.raft(3).currentTerm]).toEqual(["candidate", 1]);
  });
});

describe("LeaseGrant", () => {
  test("ends when a later leader is known, and not for what an earlier one gives back", () => {
    const promise = new LeaseGrant(0, 1, 0);
    promise.give({ term: 3, promiseMs: 100, leaseEndMs: 80 }, 0);
    expect([promise.binds(3, 0), promise.binds(4, 0), promise.binds(4, 100)]).toEqual([false, true, false]);
    expect([promise.binds(4, 0, 79), promise.binds(4, 0, 80), promise.binds(5, 0, 1)]).toEqual([
      true,
      false,
      false,
    ]);
    promise.leaderElected(3);
    expect(promise.binds(4, 0)).toBeTrue();
    promise.leaderElected(4);
    expect(promise.binds(5, 0)).toBeFalse();
  });

  test("of an earlier life binds whatever is given back, and ends with a later leader", () => {
    const promise = new LeaseGrant(100, 3, 1000);
    expect([promise.binds(4, 1099, 1e9), promise.binds(4, 1100), promise.endMs]).toEqual([true, false, 1100]);
    promise.leaderElected(3);
    expect(promise.binds(4, 1099)).toBeTrue();
    promise.leaderElected(4);
    expect(promise.binds(5, 1099)).toBeFalse();
  });

  test("tells when the disk has to know, and forgets there what is over", () => {
    const promise = new LeaseGrant(100, 1, 0);
    const terms = { term: 1, leaseEndMs: 1 };
    expect(promise.give({ ...terms, promiseMs: 100 }, 0)).toBeFalse();
    expect(promise.give({ ...terms, promiseMs: 101 }, 0)).toBeTrue();
    expect(promise.toStore(0)).toBe(101);
    expect(promise.give({ ...terms, promiseMs: 101 }, 0)).toBeFalse();
    const next = new LeaseGrant(101, 1, 0);
    expect([next.toStore(100), next.toStore(101), next.give({ ...terms, promiseMs: 1 }, 102)]).toEqual([
      101,
      0,
      true,
    ]);
  });
});
