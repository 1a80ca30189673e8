// What a replica can say of the writes that other shards have forwarded.

import { expect, test } from "bun:test";
import { KeptReplies, originInOtherShard } from "../../src/forwarding/kept-replies.ts";

const sender = 7;
const originOf = (requestId: number) => ({ node: originInOtherShard(sender, 2), requestId });

function run(kept: KeptReplies, requestId: number, text: string): void {
  kept.begin(originInOtherShard(sender, 2)).bulk(text);
  kept.end(originOf(requestId), 0);
}

function outcome(kept: KeptReplies, requestId: number, appliedTerm = 4): string {
  return kept.outcomesOf(sender, [{ requestId, term: 3, index: 10 }], appliedTerm)[0]!;
}

test("a write that is not in the log counts as not executed only after its term", () => {
  const kept = new KeptReplies();
  run(kept, 1, "a");
  expect([outcome(kept, 1, 3), outcome(kept, 2, 3), outcome(kept, 2)]).toEqual(["x$1\r\na\r\n", "?", "n"]);
});

test("a write that a snapshot may cover is unknown", () => {
  const kept = new KeptReplies();
  kept.restored(10);
  expect(outcome(kept, 1)).toBe("n");
  kept.restored(11);
  expect(outcome(kept, 1)).toBe("?");
});

test("a write whose reply was dropped for lack of space is unknown", () => {
  const kept = new KeptReplies();
  for (let id = 1; id <= 10; id++) run(kept, id, "x".repeat(1_000_000));
  run(kept, 11, "x".repeat(9_000_000));
  expect([1, 10, 11, 12].map((id) => outcome(kept, id)[0])).toEqual(["?", "x", "?", "n"]);
});

test("a blocked write is unknown until it is served or dropped", () => {
  const kept = new KeptReplies();
  for (const id of [1, 2]) {
    kept.begin(originInOtherShard(sender, 3));
    kept.end(originOf(id), 100 + id);
  }
  expect(outcome(kept, 1)).toBe("?");
  // It is served by another forwarded write, whose reply stays apart.
  kept.begin(originInOtherShard(sender, 2)).integer(1);
  kept.replyToWaiter(101)!.nil();
  kept.waiterEnded(101, null);
  kept.end(originOf(3), 0);
  kept.waiterEnded(102, ["BLPOP", "k", "1"]);
  expect([outcome(kept, 1), outcome(kept, 2)[0], outcome(kept, 3)]).toEqual(["x_\r\n", "d", "x:1\r\n"]);
});

test("a write of another node with the same request id is a different write", () => {
  const kept = new KeptReplies();
  run(kept, 1, "a");
  expect(kept.outcomesOf(sender + 1, [{ requestId: 1, term: 3, index: 10 }], 4)).toEqual(["n"]);
});

test.each([
  ["many small replies", 20_000, 1000],
  ["few large ones", 2000, 10_000],
])("the last replies of a sender that is cut off outlast %s to a node with the same id", (_, count, size) => {
  const kept = new KeptReplies();
  const firstId = 2 ** 40;
  run(kept, 1, "element");
  for (let at = 0; at < count; at++) run(kept, firstId + at, "x".repeat(size));
  expect([outcome(kept, 1), outcome(kept, firstId)]).toEqual(["x$7\r\nelement\r\n", "?"]);
});
