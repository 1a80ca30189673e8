// Links that neither end uses have few keepalives, and their end is still noticed.

import { expect, test } from "bun:test";
import { ruleLevels } from "../../src/base/level-rules.ts";
import { appendEntries } from "./messages.ts";
import { TestWorld } from "./test-world.ts";

function idlePair(featureLevel) {
  const world = new TestWorld();
  const [a, b] = [world.node({ id: 1 }), world.node({ id: 2, featureLevel })];
  a.transport.setMembers([a.member, b.member]);
  world.clock.advance(60_000);
  for (const { listener } of [a, b]) listener.clear();
  return { a, b, world };
}

/** In a minute, at the ends of the three links that node 1 has opened. */
function keepaliveCount({ clock, network }) {
  let count = 0;
  for (const end of network.openConnections) {
    const write = end.write.bind(end);
    end.write = (bytes) => (count++, write(bytes));
  }
  clock.advance(60_000);
  return count;
}

test("an idle link has a keepalive every ten seconds, and stays open", () => {
  const { a, b, world } = idlePair();
  expect(keepaliveCount(world)).toBe(3 * 6);
  expect([...a.listener.events, ...b.listener.events]).toEqual([]);
});

test("a link to an older node has one every second", () => {
  const { a, b, world } = idlePair(ruleLevels.hasIdleLinks - 1);
  expect(keepaliveCount(world)).toBe(3 * 60);
  expect([...a.listener.events, ...b.listener.events]).toEqual([]);
});

test("an idle link stays open when it is used at any time between two keepalives", () => {
  const { a, b, world } = idlePair();
  for (let pauseMs = 9000; pauseMs < 35_000; pauseMs += 330) {
    a.transport.send(appendEntries(1, 2, { prevLogIndex: 1, lastEntryIndex: 1 }));
    world.clock.advance(pauseMs);
  }
  expect([...a.listener.events, ...b.listener.events].filter((event) => event.includes("connected"))).toEqual(
    [],
  );
});

test("a dead idle link ends two seconds after it is used, and the others two seconds later", () => {
  const { a, world } = idlePair();
  world.network.silent = true;
  a.transport.send(appendEntries(1, 2, { prevLogIndex: 1, lastEntryIndex: 1 }));
  world.clock.advance(2600);
  expect(a.listener.events).toEqual(["disconnected 2 control outgoing"]);
  world.clock.advance(2600);
  expect(a.listener.events).toContain("disconnected 2 bulk outgoing");
});

test("a dead idle link that is not used ends within 13 seconds at both ends", () => {
  const { a, b, world } = idlePair();
  world.network.silent = true;
  world.clock.advance(13_000);
  expect(a.listener.events).toContain("disconnected 2 control outgoing");
  expect(b.listener.events).toContain("disconnected 1 control incoming");
});
