import { expect, test } from "bun:test";
import { jobsOf } from "../../src/shard-state/views/migration-jobs.ts";
import { Shard } from "../../src/shard-state/shard.ts";

/** A shard that knows of these moves of a job of three alone, which are over; when each began, and what it has lost of others. */
interface Known {
  readonly id: "from" | "to";
  readonly begunMs: Readonly<Record<number, number>>;
  readonly pastSinceMs?: number;
}

/** The job's phase, and how many of its moves are done. */
function viewOf({ id, begunMs, pastSinceMs = 0 }: Known, nowMs = 100): unknown {
  const shard = Shard.first(id);
  shard.pastSinceMs = pastSinceMs;
  for (const [number, begun] of Object.entries(begunMs)) {
    const slots = [{ first: Number(number), last: Number(number) }];
    const times = { begunMs: begun, changedMs: begun + 1 };
    shard.past.push({ id: `job:${number}/3`, source: "from", target: "to", slots, isDone: true, ...times });
  }
  const [job] = jobsOf(shard, nowMs);
  return [job?.phase, job?.doneCount];
}

test("a job is done for its source when it knows of no more moves", () => {
  expect(viewOf({ id: "from", begunMs: { 1: 1, 2: 1, 3: 1 } })).toEqual(["done", 3]);
  expect(viewOf({ id: "from", begunMs: { 2: 1 } })).toEqual(["done", 3]);
});

test("a job is done for its target with the last of its moves, or with those that may stand for it", () => {
  expect(viewOf({ id: "to", begunMs: { 1: 1, 2: 2 } })).toEqual(["waiting", 2]);
  expect(viewOf({ id: "to", begunMs: { 2: 2, 3: 3 } })).toEqual(["done", 3]);
  // What followed was over before the node started, or has been forgotten.
  expect(viewOf({ id: "to", begunMs: { 1: 1 }, pastSinceMs: 1 })).toEqual(["done", 3]);
  expect(viewOf({ id: "to", begunMs: { 1: 1, 2: 2 }, pastSinceMs: 1 })).toEqual(["waiting", 2]);
});

test("a job whose next move does not come is given up in the end", () => {
  expect(viewOf({ id: "to", begunMs: { 1: 1 } }, 61_000)).toEqual(["receiving-given-up", 1]);
});

test("a shard tells from when on it knows of all moves that are over", () => {
  const shard = new Shard("to", "from");
  const finish = (at: number): void => {
    shard.nowMs = at;
    const move = { id: `move ${at}`, slots: [{ first: 0, last: 0 }], epoch: at, source: "from" };
    shard.refuse(move);
    shard.forget(move.id);
  };
  for (let at = 1; at <= 1000; at++) finish(at);
  expect([shard.past.length, shard.pastSinceMs]).toEqual([1000, 0]);
  finish(1001);
  finish(1002);
  expect([shard.past.length, shard.pastSinceMs]).toEqual([1000, 2]);
});
