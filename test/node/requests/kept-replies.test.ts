// What a replica can say of the writes that other shards have forwarded.

import { expect, test } from "bun:test";
import { KeptReplies, originForProtocol } from "../../../src/node/requests/kept-replies.ts";

function run(kept: KeptReplies, requestId: number, text: string): void {
  kept.begin(originForProtocol(2)).bulk(text);
  kept.end(requestId, 0);
}

function outcome(kept: KeptReplies, requestId: number, appliedTerm = 4): string {
  return kept.outcomesOf([{ requestId, term: 3, index: 10 }], appliedTerm)[0]!;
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
    kept.begin(originForProtocol(3));
    kept.end(id, 100 + id);
  }
  expect(outcome(kept, 1)).toBe("?");
  // It is served by another forwarded write, whose reply stays apart.
  kept.begin(originForProtocol(2)).integer(1);
  kept.replyToWaiter(101)!.nil();
  kept.waiterEnded(101, null);
  kept.end(3, 0);
  kept.waiterEnded(102, ["BLPOP", "k", "1"]);
  expect([outcome(kept, 1), outcome(kept, 2)[0], outcome(kept, 3)]).toEqual(["x_\r\n", "d", "x:1\r\n"]);
});
