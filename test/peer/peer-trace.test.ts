import { expect, test } from "bun:test";
import { appendEntries, appendEntriesResponse, heartbeat, requestVote } from "./messages.ts";
import { proxyRequest, TestWorld } from "./test-world.ts";

/** A pair of nodes whose logs are read, and what they say there. */
function tracedPair() {
  const world = new TestWorld();
  const { a, b } = world.pair();
  a.logger.showsDebug = true;
  b.logger.showsDebug = true;
  const said = (): string[][] => {
    world.clock.advance(50);
    return [a, b].map(({ logger }) => logger.debugs.splice(0));
  };
  return { world, a, b, said };
}

test("a message is told by both nodes, with its direction", () => {
  const { a, b, said } = tracedPair();
  a.records = [Buffer.alloc(100)];
  a.transport.send(appendEntries(1, 2, { prevLogIndex: 10, lastEntryIndex: 12 }));
  a.transport.send(requestVote(1, 2));
  const entries = "AppendEntries term 3, entries 11 to 12 after 10@2, committed 9, round 1";
  const vote = "RequestVote term 4, pre-vote, last entry 10@2";
  expect(said()).toEqual([
    [`To node 2: ${entries}`, `To node 2: ${vote}`],
    expect.arrayContaining([`From node 1: ${entries}`, `From node 1: ${vote}`]),
  ]);
  b.transport.send({ ...appendEntriesResponse(2, 1), success: false, rejectedIndex: 10, term: 5 });
  const rejection = "AppendEntriesResponse term 5, rejects entries after 10: term 3 is stale, round 1";
  expect(said()).toEqual([[`From node 2: ${rejection}`], [`To node 1: ${rejection}`]]);
  a.transport.proxySenderTo(2)?.request(proxyRequest(7, ["SET", "k", "secret"]));
  const command = "1 client command, request 7, 56 bytes";
  expect(said()).toEqual([[`To node 2: ${command}`], [`From node 1: ${command}`]]);
});

test("heartbeats and signs of life are left out, and answers that tell nothing new", () => {
  const { world, a, b, said } = tracedPair();
  const answer = { ...appendEntriesResponse(2, 1), matchIndex: 12 };
  const beat = (matchIndex = 12, full = false): void => {
    a.transport.send(heartbeat(1, 2));
    world.clock.advance(5);
    b.transport.send({ ...answer, matchIndex, full });
    world.clock.advance(5);
  };
  beat();
  expect(said()[0]).toEqual(["From node 2: AppendEntriesResponse term 3, stored up to 12, round 1"]);
  for (let count = 0; count < 5; count++) beat();
  // What the thread says for a busy node knows of no log.
  beat(0);
  beat();
  world.clock.advance(5000);
  expect(said()).toEqual([[], []]);
  beat(12, true);
  beat(12, true);
  beat(13, true);
  expect(said()[0]).toEqual([
    "From node 2: AppendEntriesResponse term 3, stored up to 12, round 1, log full",
    "From node 2: AppendEntriesResponse term 3, stored up to 13, round 1, log full",
  ]);
});

test("nothing is told while nobody reads it", () => {
  const { a, b, said } = tracedPair();
  a.logger.showsDebug = false;
  a.transport.send(requestVote(1, 2));
  expect(said().map((lines) => lines.length)).toEqual([0, 1]);
  expect(b.listener.messages).toHaveLength(1);
});
