// A follower answers its clients from its own log. So it may acknowledge a write that the leader has committed, but not applied yet.

import { expect, test } from "bun:test";
import { VirtualWorld } from "../world/virtual-world.ts";
import { textOf } from "../world/virtual-client.ts";
import { Talk } from "./talk.ts";

const channel = "__keyspace@0__:k";

/** `line` has been acknowledged by a follower, while the leader still waits for a cold value of the entry before it. */
function overtake(line: string, ...subscribed: readonly string[]) {
  const world = new VirtualWorld({
    seed: 1,
    machines: 3,
    settingsOf: (name) => ({ "follower-mode": "proxy", "tier-memory": name === "n1" ? "8kb" : "0" }),
  });
  world.formCluster();
  const other = new Talk(
    world,
    "n2",
    "ACL SETUSER u on >p ~* &* +@all -echo",
    "CONFIG SET notify-keyspace-events K$",
  );
  other.ask(...Array.from({ length: 100 }, (_, at) => `SET s${at} ${"x".repeat(300)}`));
  const talk = new Talk(world, "n1", "HELLO 3 AUTH u p");
  for (const each of subscribed) talk.subscribe(each);
  world.run(300);
  const leader = world.machine("n1");
  leader.diskSpeed = { ...leader.diskSpeed, syncMsMin: 100, backgroundMsMax: 101 };
  other.ask("APPEND s1 y");
  other.ask(line);
  expect(leader.process.node.member.replica.isApplyLate).toBeTrue();
  return { talk, world };
}

test("a new subscriber of the leader gets no earlier notification", () => {
  const { talk, world } = overtake("SET k v");
  talk.send(`SUBSCRIBE ${channel}`);
  world.run(500);
  expect(talk.takePushes()).toEqual([`[subscribe, ${channel}, 1]`]);
});

test("a subscriber of the leader gets the notifications from before its UNSUBSCRIBE", () => {
  const { talk, world } = overtake("SET k v", channel);
  talk.send(`UNSUBSCRIBE ${channel}`);
  world.run(500);
  expect(talk.takePushes()[0]).toBe(`[message, ${channel}, set]`);
});

test("the leader goes by the new permissions", () => {
  expect(overtake("ACL SETUSER u +echo").talk.ask("ECHO a")).toEqual(["a"]);
  expect(overtake("ACL SETUSER u -ping").talk.ask("PING").join()).toStartWith("-NOPERM");
});

test("UNSUBSCRIBE on a new leader waits for the message that its predecessor has acknowledged", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "election-timeout": "1000" } });
  world.formCluster();
  const [leader, successor, other] = world.machines;
  const subscriber = world.connect(successor.name);
  subscriber.send(["HELLO", "3"], () => undefined);
  subscriber.send(["SUBSCRIBE", "news"], null);
  world.run(200);
  const runUntil = (isDone) => {
    for (let left = 200_000; left > 0 && !isDone(); left--) world.run(0.0625);
  };
  const { raft } = successor.process.node.member;
  const { lastIndex } = raft;
  world.network.cut(leader.name, other.name);
  const publisher = new Talk(world, leader.name);
  publisher.send("PUBLISH news last");
  runUntil(() => raft.lastIndex > lastIndex);
  world.network.cut(leader.name, successor.name);
  expect(publisher.ask()).toEqual(["1"]);
  leader.kill();
  runUntil(() => raft.role === "leader");
  world.time.after(50, world.network.cut(other.name, successor.name));
  subscriber.send(["UNSUBSCRIBE", "news"], null);
  world.run(1000);
  expect(subscriber.pushes.slice(1).map(textOf)).toEqual(["[message, news, last]", "[unsubscribe, news, 0]"]);
});
