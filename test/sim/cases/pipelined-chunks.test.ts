// Pipelined commands and transactions stay bytes of their chunk. Nobody can tell them from inline commands, which are strings.

import { listOf } from "../../peer/frame-items.ts";
import { connectDirectly } from "../world/direct-connection.ts";
import { expect, spyOn, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { forEachCommand } from "../../../src/state-machine/batch-reader.ts";
import { ReplyParser } from "../../../src/resp/reply-parser.ts";
import { encodeRequests } from "../../../src/resp/request-encoder.ts";
import { long, sized } from "../../support/long-tests.ts";
import { testHistories } from "../histories.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

function clusterOf(seed) {
  const world = new VirtualWorld({ seed, machines: 3, settings: { "follower-mode": "proxy" } });
  world.formCluster();
  return world;
}

/** A client that decides where its chunks end. */
function connect({ process }) {
  const parser = new ReplyParser();
  const replies = [];
  const sendChunk = connectDirectly(process, (bytes) => {
    parser.push(new Uint8Array(bytes));
    for (let reply = parser.next(); reply !== null; reply = parser.next()) replies.push(textOf(reply));
  });
  const send = (lines) =>
    sendChunk(Buffer.from(new Uint8Array(encodeRequests(lines.map((line) => line.split(" ")))).buffer));
  const sendInline = (line) => (line.length < 60_000 ? sendChunk(Buffer.from(`${line}\r\n`)) : send([line]));
  return { replies, send, sendInline };
}

function randomPipeline(random) {
  const key = () => `${["a", "{a}b", "c"][random.below(3)]}${random.below(2)}`;
  const value = () => "v".repeat([1, 50, 5000, 70_000][random.below(4)]);
  const usual = [
    () => `SET s${key()} ${value()}`,
    () => `GET s${key()}`,
    () => `INCR n${key()}`,
    () => `INCR s${key()}`,
    () => `HSET h${key()} f${random.below(3)} ${value()}`,
    () => `LPUSH l${key()} x y`,
    () => `RPOP l${key()}`,
    () => `ZADD z${key()} ${random.below(9)} m${random.below(3)}`,
    () => `XADD x${key()} MAXLEN 2 1-* f ${random.below(9)}`,
    () => `STRLEN s${key()}`,
  ];
  const rare = ["GET", "NOSUCH k", "MGET a b", "PING", "SELECT 12", "SELECT 0", "MULTI", "DISCARD", "EXEC x"];
  const command = () =>
    random.below(25) === 0 ? rare[random.below(rare.length)] : usual[random.below(usual.length)]();
  return Array.from({ length: 40 }, () => [
    ...Array.from({ length: random.below(3) }, command),
    ...(random.below(10) === 0 ? [`WATCH n${key()}`] : []),
    "MULTI",
    ...Array.from({ length: random.below(5) === 0 ? 9 + random.below(8) : random.below(5) }, command),
    "EXEC",
  ]).flat();
}

/** What a client, a monitor and an operator see, and what the log has. */
function observe(seed, lines, isInline) {
  const world = clusterOf(seed);
  const { leader } = world;
  const [client, monitor] = [connect(leader), connect(leader)];
  monitor.send(["MONITOR"]);
  if (isInline) lines.forEach(client.sendInline);
  else client.send(lines);
  world.runUntil("all replies", () => client.replies.length === lines.length);
  world.settle();
  const { log } = leader.process.node.member.replica;
  const logged = [];
  for (let index = log.firstIndex; index <= log.lastIndex; index++)
    if (log.entry(index).kind === "command")
      forEachCommand(log.body(index), (...command) => void logged.push(command));
  const info = textOf(world.call(leader.name, ["INFO", "commandstats", "errorstats"]));
  return {
    replies: client.replies,
    logged,
    shown: monitor.replies.map((line) => line.replace(/^[0-9.]+ /, "")),
    statistics: info
      .replace(/usec=[0-9.]+,usec_per_call=[0-9.]+/g, "")
      .replace(/^cmdstat_(raft|ping|info).*\s+/gm, ""),
  };
}

long(test.each([1, 2, 3]))("commands in one chunk and inline ones do the same (seed %i)", (seed) => {
  const lines = randomPipeline(new SeededRandom(seed));
  const queued = observe(seed, lines, true);
  const whole = observe(seed, lines, false);
  expect(whole.replies).toEqual(queued.replies);
  expect(whole.logged).toEqual(queued.logged);
  expect(whole.shown).toEqual(queued.shown);
  expect(whole.statistics).toEqual(queued.statistics);
});

testHistories(
  "pipelined transactions that a leader hands back run once and in order",
  sized({ quick: 3, long: 12 }),
  (seed) => {
    const random = new SeededRandom(seed);
    const world = clusterOf(seed);
    const own = world.leader;
    const [client, operator] = [connect(own), connect(own)];
    const expected = [];
    let count = 0;
    const send = (transactionCount) => {
      const lines = [];
      for (let left = transactionCount; left > 0; left--) {
        if (random.below(3) === 0) {
          lines.push("INCR n");
          expected.push(String(++count));
        }
        // So large that the chunk is freed with its last reply.
        lines.push("MULTI", "INCR n", `SET large ${"v".repeat(random.below(2) * 40_000)}v`, "INCR n", "EXEC");
        expected.push("OK", "QUEUED", "QUEUED", "QUEUED", `[${++count}, OK, ${++count}]`);
      }
      client.send(lines);
    };
    for (let round = 0; round < 6; round++) {
      send(random.below(3));
      world.run(random.below(3) / 8);
      send(1 + random.below(6));
      operator.send(["RAFT.TRANSFER_LEADER"]);
      send(random.below(3));
      world.runUntil("all replies", () => client.replies.length === expected.length);
      world.settle();
      if (world.leader !== own)
        world.call(world.leader.name, ["RAFT.TRANSFER_LEADER", String(own.process.node.nodeId)]);
      world.settle();
    }
    expect(client.replies).toEqual(expected);
    return { increments: count };
  },
);

test("MONITOR on a follower shows a forwarded transaction once, also if the follower applies it before the reply comes", () => {
  const world = clusterOf(4);
  const follower = world.machines.find((machine) => machine !== world.leader);
  const [client, monitor] = [connect(follower), connect(follower)];
  const { responses } = follower.process.node.member.proxyOrigin;
  const delayed = [];
  const receiving = spyOn(responses, "receive").mockImplementation((from, items) => {
    delayed.push([from, listOf(items)]);
  });
  monitor.send(["MONITOR"]);
  client.send(["MULTI", "INCR n", "EXEC"]);
  world.run(300);
  receiving.mockRestore();
  follower.process.run(() => delayed.forEach((response) => responses.receive(...response)));
  world.runUntil("the reply", () => client.replies.length === 3);
  world.settle();
  expect(monitor.replies.slice(1).map((line) => line.replace(/^.*\] /, ""))).toEqual([
    '"MULTI"',
    '"INCR" "n"',
    '"EXEC"',
  ]);
});
