// The limits of the core's counters.

import { expect, test } from "bun:test";
import { termLeapMax } from "../../src/raft/message-fault.ts";
import { UncommittedBytes } from "../../src/raft/uncommitted.ts";
import { LocalCluster } from "./local-cluster.ts";
import { appendEntries, installSnapshot } from "./messages.ts";

const twentyYears = 6.4e14;

test("uncommitted bytes stay exact after 2^53 bytes in one term, at any index", () => {
  const uncommitted = new UncommittedBytes();
  let index = twentyYears;
  uncommitted.reset(index);
  for (let count = 0; count < 20; count++) {
    uncommitted.proposed(++index, 2 ** 50);
    uncommitted.proposed(++index, 1);
    uncommitted.committed(index - 1);
    expect(uncommitted.bytes).toBe(1);
  }
});

test("a node that joins believes a term of any height once, and a snapshot at the index of twenty years", () => {
  const { raft } = new LocalCluster(0).create(1);
  const term = 2 * termLeapMax;
  expect(raft.step(installSnapshot(twentyYears, term), 0)).toBeNull();
  expect([raft.currentTerm, raft.lastIndex]).toEqual([term, twentyYears]);
  expect(raft.step(appendEntries({ term: 2 * term }), 0)).toBe("bad-field");
});
