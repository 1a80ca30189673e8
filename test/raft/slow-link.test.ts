// A link on which one message with entries takes longer than the leader waits for its acknowledgement.

import { expect, test } from "bun:test";
import { LocalCluster } from "./local-cluster.ts";

const stepMs = 50;
const transferMs = 2000;

/** Heartbeats to node 3 arrive at once. Its entries wait in `queue`, which delivers one message each `transferMs`. */
function runWithSlowLink(cluster, queue, durationMs) {
  for (let elapsedMs = stepMs; elapsedMs <= durationMs; elapsedMs += stepMs) {
    cluster.tick(stepMs);
    if (elapsedMs % transferMs === 0 && queue.length > 0) cluster.deliverOne(queue.shift());
    for (let message = cluster.messages.shift(); message !== undefined; message = cluster.messages.shift()) {
      if (message.to === 3 && message.lastEntryIndex > message.prevLogIndex) queue.push(message);
      else cluster.deliverOne(message);
    }
  }
}

test("copies of entries do not pile up on a slow link", () => {
  const cluster = new LocalCluster(3);
  cluster.elect(1);
  const queue = [];
  for (let count = 0; count < 20; count++) {
    cluster.propose(1);
    runWithSlowLink(cluster, queue, 2 * transferMs);
    expect(queue.length).toBeLessThanOrEqual(4);
  }
  runWithSlowLink(cluster, queue, 5 * transferMs);
  expect(cluster.terms(3)).toEqual(cluster.terms(1));
});

test("a new link ends the longer wait", () => {
  const cluster = new LocalCluster(3);
  const leader = cluster.elect(1);
  cluster.propose(1);
  for (let count = 0; count < 30; count++) runWithSlowLink(cluster, [], transferMs / 2);
  leader.peerReachable(3);
  const queue = [];
  runWithSlowLink(cluster, queue, transferMs / 2);
  expect(queue.length).toBeGreaterThan(1);
});
