import { expect, test } from "bun:test";
import { BlockedRequests } from "../../src/node/requests/blocked-requests.ts";
import { Request } from "../../src/engine/requests/request.ts";
import { AdoptedWait } from "../../src/forwarding/waiting-call.ts";
import { table } from "../commands/costs/loops.ts";

test("a former leader hands back the waiters of its own state, and keeps those of a later leader", () => {
  const clock = { wallMs: () => 0, monotonicMs: () => 0 };
  const blocked = new BlockedRequests(clock, { add: () => undefined, isUnheard: () => false });
  const outcomes = [];
  for (const waiterId of [1, 2]) {
    const requester = new AdoptedWait(
      2,
      () => outcomes.push([waiterId, "answered"]),
      (args) => outcomes.push([waiterId, args.join(" ")]),
    );
    blocked.add(waiterId, new Request(requester, table.find("blpop"), ["BLPOP", "list", "9"], 0, true));
  }
  blocked.takeBackAll((waiterId) => (waiterId === 1 ? ["BLPOP", "list", "5"] : []));
  blocked.resolved(2);
  expect(outcomes).toEqual([
    [1, "BLPOP list 5"],
    [2, "answered"],
  ]);
});
