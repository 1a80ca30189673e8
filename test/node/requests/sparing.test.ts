// When a leader spares some followers, by a clock that the test moves.

import { expect, test } from "bun:test";
import { Sparing } from "../../../src/node/requests/sparing.ts";
import { VirtualClock } from "../../peer/virtual-clock.ts";

class Leader {
  readonly clock = new VirtualClock();
  isSparing = false;
  sentRest = 0;
  readonly raft = {
    membership: { members: [], usedIds: [] },
    spareFollowers: (isSparing: boolean) => void (this.isSparing = isSparing),
    sendSpared: () => void this.sentRest++,
  };
  readonly sparing: Sparing;
  #index = 0;

  constructor(hosts: readonly string[]) {
    const members = hosts.map((host, at) => ({ id: at + 1, host, port: 1, voting: true }));
    Object.assign(this.raft.membership, { members });
    this.sparing = new Sparing({ clock: this.clock, raft: this.raft, wake: () => undefined });
  }

  /** Lets entries pass, each after so long; gives how many were sent to a majority only. */
  pass(count: number, tookMs: number, sizeBytes = 100): number {
    let spared = 0;
    for (let i = 0; i < count; i++) {
      this.sparing.proposed(++this.#index, sizeBytes);
      if (this.isSparing) spared++;
      this.clock.advance(tookMs);
      this.sparing.answered(this.#index);
    }
    return spared;
  }
}

test("followers are spared small entries where all members are on one machine", () => {
  expect(new Leader(["a", "a", "a"]).pass(100, 0.5)).toBe(100);
  expect(new Leader(["a", "a", "a"]).pass(100, 0.5, 5000)).toBe(0);
  expect(new Leader(["a", "a", "b"]).pass(100, 0.5)).toBe(0);
  expect(new Leader(["a", "a"]).pass(100, 0.5)).toBe(0);
});

test("an entry that is not committed goes to all after 2 ms, and so does the last of a row", () => {
  const leader = new Leader(["a", "a", "a"]);
  leader.pass(1, 2);
  expect(leader.sentRest).toBe(1);
  leader.pass(6, 0.5);
  expect(leader.sentRest).toBe(1);
  leader.clock.advance(3);
  expect(leader.sentRest).toBe(2);
});

test("the spared get their entries soon, and a majority that does not answer ends the sparing for a while", () => {
  const leader = new Leader(["a", "a", "a"]);
  leader.pass(100, 0.5);
  expect(leader.sentRest).toBe(5);
  // Who was asked has stopped.
  expect(leader.pass(1000, 3)).toBe(18);
  expect(leader.pass(1000, 3)).toBe(3);
  // It is back, and a hitch after that is soon forgotten.
  expect(leader.pass(100, 0.5)).toBeGreaterThan(0);
  leader.pass(3, 3);
  expect(leader.pass(100, 0.5)).toBe(85);
});
