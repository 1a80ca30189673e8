// Which writes go together into an entry, by a clock that the test moves.

import { expect, test } from "bun:test";
import { GroupCommit } from "../../../src/node/requests/group-commit.ts";
import { VirtualClock } from "../../peer/virtual-clock.ts";
import { RecordingRequester } from "../recording-requester.ts";

/** A leader whose entries the test commits. */
class Leader {
  readonly clock = new VirtualClock();
  readonly raft = {
    canServe: true,
    isTransferring: false,
    commitIndex: 0,
  };
  readonly sync = { isUnderWay: false };
  readonly clients = Array.from({ length: 10 }, () => new RecordingRequester());
  readonly groupCommit: GroupCommit;
  lastIndex = 0;
  turns = 0;

  constructor() {
    this.groupCommit = new GroupCommit({ ...this, wake: () => this.turns++ });
  }

  /** The clients `[from, to)` write. */
  write(from: number, to: number): void {
    for (const client of this.clients.slice(from, to)) this.groupCommit.gathered(client);
  }

  get mayPropose(): boolean {
    return this.groupCommit.mayPropose(100);
  }

  propose(): void {
    expect(this.mayPropose).toBe(true);
    this.groupCommit.proposed(++this.lastIndex);
  }

  commit(): void {
    this.raft.commitIndex = this.lastIndex;
    this.groupCommit.answered(this.lastIndex);
  }

  /** Lets `count` entries pass, each with the writes of those clients who come back at once. */
  pass(count: number, from: number, to: number): void {
    for (let i = 0; i < count; i++) {
      this.write(from, to);
      this.propose();
      this.commit();
    }
  }
}

test("the first write goes at once, and what comes in meanwhile waits until it is committed", () => {
  const leader = new Leader();
  leader.write(0, 1);
  leader.propose();
  leader.write(1, 3);
  expect(leader.mayPropose).toBe(false);
  leader.commit();
  leader.write(0, 1);
  expect(leader.mayPropose).toBe(true);
});

test("an entry waits for all who come again and again, so that there is one group of clients", () => {
  const leader = new Leader();
  // Two groups that take turns.
  for (const [from, to] of [
    [0, 6],
    [6, 10],
    [0, 6],
  ] as const) {
    leader.write(from, to);
    leader.propose();
    leader.commit();
  }
  leader.write(6, 10);
  expect(leader.mayPropose).toBe(false);
  leader.write(0, 5);
  leader.write(0, 5);
  expect(leader.mayPropose).toBe(false);
  leader.write(5, 6);
  expect(leader.mayPropose).toBe(true);
});

test("nobody waits for those who write now and then", () => {
  const leader = new Leader();
  for (let entry = 0; entry < 100; entry++) {
    leader.write(0, 2);
    if (entry % 3 === 0) leader.write(2 + (entry % 8), 3 + (entry % 8));
    leader.propose();
    leader.commit();
  }
});

test("who does not return any more is waited for once, for a moment, and then less and less often", () => {
  const leader = new Leader();
  let waits = 0;
  for (let entry = 0; entry < 1000; entry++) {
    // Each comes back, but for the entry after the next.
    leader.write(entry % 2, (entry % 2) + 1);
    if (!leader.mayPropose) {
      waits++;
      leader.clock.advance(2);
      expect(leader.turns).toBeGreaterThan(0);
      expect(leader.mayPropose).toBe(false);
      leader.clock.advance(2);
    }
    leader.propose();
    leader.commit();
  }
  expect(waits).toBeGreaterThan(3);
  expect(waits).toBeLessThan(12);
});

test("after a pause in which all were absent, those who come back are waited for again soon", () => {
  const leader = new Leader();
  leader.pass(3, 0, 10);
  leader.clock.advance(1000);
  leader.write(0, 1);
  leader.propose();
  leader.commit();
  leader.pass(5, 0, 10);
  leader.write(0, 9);
  expect(leader.mayPropose).toBe(false);
});

test("a write after a pause goes at once", () => {
  const leader = new Leader();
  leader.pass(3, 0, 10);
  leader.clock.advance(4);
  leader.write(0, 1);
  expect(leader.mayPropose).toBe(true);
});

test("nobody waits for a slow majority, nor for other clients when much has come in or another node is to lead", () => {
  const leader = new Leader();
  leader.pass(1, 0, 10);
  leader.write(0, 10);
  leader.propose();
  leader.write(0, 1);
  expect(leader.mayPropose).toBe(false);
  leader.clock.advance(1);
  expect(leader.mayPropose).toBe(true);
  leader.sync.isUnderWay = true;
  expect(leader.mayPropose).toBe(false);
  expect(leader.groupCommit.mayPropose(1024 * 1024)).toBe(true);
  leader.raft.isTransferring = true;
  expect(leader.mayPropose).toBe(true);
});
