// The limit on a transaction's work must be reached at the same command on every replica, whoever reads the reply.

import { expect, test } from "bun:test";
import { TransactionBudget } from "../../../src/engine/limits/limit.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { workErrors } from "../../../src/resp/work-errors.ts";
import { startMs } from "../harness.ts";
import { ExtremeCalls, groups } from "../reachable/extreme-calls.ts";
import { ReplyRecorder } from "../reply-recorder.ts";
import { reloaded, Replica, table } from "./loops.ts";

const seed = Number(process.env["SEED"] ?? 1);
const rounds = Number(process.env["ROUNDS"] ?? 3);

function budgetOn(replica) {
  replica.replyTo(["DBSIZE"]);
  return new TransactionBudget(replica.execution);
}

/** What is left of a new budget after each of `calls`. */
function stepsLeftAfter(replica, calls, newReply) {
  const budget = budgetOn(replica);
  return calls.map((args) => {
    const { command } = table.lookup(args);
    if (command?.scope === "data") budget.execute({ command, args }, 0, newReply());
    return [args.join(" ").slice(0, 200), budget.stepsLeft];
  });
}

test.each(groups.filter((group) => group !== "scripting"))(
  `random calls of group %s are charged alike in RESP2, in RESP3 and without a reply (SEED=${seed})`,
  (group) => {
    const replica = new Replica();
    const extremeCalls = new ExtremeCalls(group, seed, () => replica.keyspace.db(0));
    for (let round = 0; round < rounds; round++) {
      const calls = Array.from({ length: 60 }, () => extremeCalls.next());
      const runs = [
        [reloaded(replica), () => new ReplyRecorder(2, group)],
        [reloaded(replica), () => new ReplyRecorder(3, group)],
        [replica, () => noReply],
      ];
      const [resp2, resp3, unread] = runs.map(([each, newReply]) => {
        each.beginEntry(startMs + round * 50);
        return stepsLeftAfter(each, calls, newReply);
      });
      expect(resp2).toEqual(unread);
      expect(resp3).toEqual(unread);
      expect(unread.at(-1)[1]).toBeLessThan(budgetOn(replica).stepsLeft);
    }
  },
);

test.each([
  ["SMEMBERS", "set"],
  ["COPY", "set", "copy", "REPLACE"],
])("repeating %s uses up the limit, and the commands after that are refused", (...args) => {
  const replica = new Replica();
  replica.beginEntry(startMs);
  replica.replyTo(["SADD", "set", ...Array.from({ length: 5000 }, (_, at) => `member:${at}`)]);
  const budget = budgetOn(replica);
  budget.stepsLeft = 500_000;
  const errors = Array.from({ length: 200 }, () => {
    const reply = new ReplyRecorder(2);
    budget.execute({ command: table.lookup(args).command, args }, 0, reply);
    return reply.only.kind === "error" ? reply.only.text : "";
  });
  expect([errors[0], errors.at(-1)]).toEqual(["", workErrors.tooMuchWork]);
});

test("XCLAIM that names a large entry too often is refused", () => {
  const replica = new Replica();
  replica.beginEntry(startMs);
  replica.replyTo(["XADD", "s", "1-1", "field", "x".repeat(4_000_000)]);
  replica.replyTo(["XGROUP", "CREATE", "s", "g", "0"]);
  const claim = (count, ...options) =>
    replica.replyTo(["XCLAIM", "s", "g", "c", "0", ...Array(count).fill("1-1"), "FORCE", ...options]);
  expect(claim(30_000).text).toBe(workErrors.tooMuchWork);
  expect(claim(2).kind).toBe("array");
});
