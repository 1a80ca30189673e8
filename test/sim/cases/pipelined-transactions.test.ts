// Transactions that a client sends without waiting for replies: they share log entries, and their replies keep the order of the
// commands when leaders change.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { testHistories } from "../histories.ts";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { sized } from "../../support/long-tests.ts";

function clusterOf(seed) {
  const world = new VirtualWorld({ seed, machines: 3, settings: { "follower-mode": "proxy" } });
  world.formCluster();
  return world;
}

function sendAll(world, target, commands) {
  const client = world.connect(target);
  const replies = [];
  for (const command of commands)
    client.send(command.split(" "), (reply) => replies.push(reply === null ? "lost" : textOf(reply)));
  world.runUntil("all replies", () => replies.length === commands.length);
  return replies;
}

test.each(["n1", "n2"])(
  "20 pipelined transactions through %s take no more log entries than 20 pipelined SETs",
  (target) => {
    const world = clusterOf(1);
    // A pipeline that the network splits takes an entry for each part.
    world.network.character = { ...world.network.character, cutEvery: 0 };
    const { raft } = world.leader.process.node.member;
    const numbers = Array.from({ length: 20 }, (_, at) => at + 1);
    const start = raft.lastIndex;
    sendAll(
      world,
      target,
      numbers.map((n) => `SET k ${n}`),
    );
    const before = raft.lastIndex;
    const commands = numbers.flatMap(() => ["MULTI", "INCR n", "GET n", "EXEC"]);
    expect(sendAll(world, target, commands)).toEqual(
      numbers.flatMap((n) => ["OK", "QUEUED", "QUEUED", `[${n}, ${n}]`]),
    );
    expect(raft.lastIndex - before).toBeLessThanOrEqual(before - start);
    const statistics = textOf(world.call(target, ["INFO", "commandstats"]));
    expect(statistics).toMatch(/cmdstat_exec:calls=20,/);
    expect(statistics).toMatch(/cmdstat_multi:calls=20,/);
  },
);

test.each(["n1", "n2"])(
  "errors, DISCARD, SELECT and WATCH keep their places in a pipeline to %s",
  (target) => {
    const steps = [
      ["SET a 1", "OK"],
      ["MULTI", "OK"],
      ["INCR a", "QUEUED"],
      ["MULTI", "-ERR MULTI calls can not be nested"],
      ["EXEC", "[2]"],
      // Only RESET itself is not queued.
      ["MULTI", "OK"],
      ["SLOWLOG RESET", "QUEUED"],
      ["LATENCY RESET", "QUEUED"],
      ["EXEC", "[OK, 0]"],
      ["MULTI", "OK"],
      ["INCR a", "QUEUED"],
      ["INCR", "-ERR wrong number of arguments for 'incr' command"],
      ["EXEC", "-EXECABORT Transaction discarded because of previous errors."],
      ["INCR a", "3"],
      ["MULTI", "OK"],
      ["INCR a", "QUEUED"],
      ["DISCARD", "OK"],
      ["WATCH a", "OK"],
      ["INCR a", "4"],
      ["MULTI", "OK"],
      ["INCR a", "QUEUED"],
      ["EXEC", "(nil)"],
      ["GET a", "4"],
      ["MULTI", "OK"],
      ["SELECT 1", "QUEUED"],
      ["INCR a", "QUEUED"],
      ["EXEC", "[OK, 1]"],
      ["INCR a", "2"],
      ["MULTI", "OK"],
      ["EXEC", "[]"],
      ["EXEC", "-ERR EXEC without MULTI"],
    ];
    const commands = steps.map(([command]) => command);
    expect(sendAll(clusterOf(2), target, commands)).toEqual(steps.map(([, reply]) => reply));
  },
);

testHistories(
  "each pipelined transaction runs once and in order while leaders change",
  sized({ quick: 7, long: 12 }),
  (seed) => {
    const random = new SeededRandom(seed);
    const world = clusterOf(seed);
    const own = world.machines[seed % 3];
    const client = world.connect(own.name);
    const [expected, replies] = [[], []];
    const send = (command, reply) => {
      expected.push(reply);
      client.send(command.split(" "), (answer) => replies.push(answer === null ? "lost" : textOf(answer)));
      // Some transactions arrive in parts.
      if (random.below(6) === 0) world.run(random.below(3) / 4);
    };
    let count = 0;
    for (let round = 0; round < 8; round++) {
      const { leader } = world;
      for (let step = 0; step < 30; step++) {
        if (step === 15 && leader !== undefined && leader !== own && random.below(2) === 0) leader.kill();
        else if (step === 15 && leader !== undefined)
          world.connect(leader.name).send(["RAFT.TRANSFER_LEADER"], () => undefined);
        const kind = random.below(4);
        if (kind === 0) send("INCR n", String(++count));
        else if (kind === 1 && count > 0) send("GET n", String(count));
        else {
          const isRead = kind === 2 && count > 0;
          send("MULTI", "OK");
          for (let left = 2; left > 0; left--) send(isRead ? "GET n" : "INCR n", "QUEUED");
          send("EXEC", isRead ? `[${count}, ${count}]` : `[${++count}, ${++count}]`);
        }
      }
      world.runUntil("all replies", () => replies.length === expected.length);
      world.settle();
    }
    expect(replies).toEqual(expected);
    return { sentAgain: own.process.node.member.proxyOrigin.failedRequests };
  },
);
