// Long waits for locks on a busy machine, whose processes stall for longer than `election-timeout`, but not for `leader-wait-timeout`.

import { expect, test } from "bun:test";
import { long } from "../../support/long-tests.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";

const settings = {
  "election-timeout": "300",
  "leader-wait-timeout": "1200",
  "proxy-response-timeout": "60000",
};
const stallMs = 600;
const chainLength = 16;
const keyAt = (at) => `{${"ac"[at % 2]}}${at}`;
/** Each key names the next, on another shard. So the script needs a round for each, and keeps its locks from round to round. */
const longScript = `EVAL "local key = '{a}0' redis.call('INCR', '{b}hot') while true do local next = redis.call('GET', key) if not next then return key end key = next end" 0`;

const commands = [
  `EVAL "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])" 2 {b}hot {c}own`,
  `EVAL "return redis.call('INCR', '{b}hot')" 0`,
  "INCR {b}hot",
  "MSET {b}hot 1 {c}own 1",
  "EXISTS {b}hot {c}own",
];

/** The long script has locked the hot key. */
function lockedWorld(sizes) {
  const world = new StandaloneWorld(sizes, { settings });

  for (let at = 0; at < chainLength; at++) world.connect("an1", `SET ${keyAt(at)} ${keyAt(at + 1)}`);
  for (const machine of world.whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 50, backgroundMsMax: 51, loopMsMax: 51 };
  const holder = world.connect("an1");
  holder.send(longScript);
  world.whole.run(1000);
  return { world, holder };
}

const stalls = {
  "the coordinator that has the lock": { sizes: [1, 1, 1], shard: 0, define: test },
  "the only node of the key's shard": { sizes: [1, 1, 1], shard: 1, define: long(test) },
  "another coordinator": { sizes: [1, 1, 1], shard: 2, define: long(test) },
  "the leader of the key's shard": { sizes: [1, 3, 1], shard: 1, define: test },
};

for (const [name, { sizes, shard, define }] of Object.entries(stalls))
  define(`commands that have waited long for a lock are not refused when ${name} stalls briefly`, () => {
    const { world, holder } = lockedWorld(sizes);
    const talks = world.whole.machines.flatMap((machine) =>
      commands.map((command) => {
        const talk = world.connect(machine.name);
        talk.send(command);
        return talk;
      }),
    );
    world.whole.run(1500);
    expect(talks.flatMap((talk) => talk.takeReplies())).toEqual([]);
    world.shards[shard].leader.process.standStill(stallMs);
    expect(holder.ask()).toEqual([`{a}${chainLength}`]);
    expect(talks.flatMap((talk) => talk.ask()).filter((reply) => !/^(\d+|OK)$/.test(reply))).toEqual([]);
  });

test("a restarted shard refuses no command while it asks a slower one whether it was declared lost", () => {
  const world = new StandaloneWorld([1, 1], { settings: { ...settings, "leader-wait-timeout": "100" } });
  const restarted = world.whole.machine("an1");
  restarted.kill();
  world.whole.machine("bn1").process.standStill(2000);
  restarted.start();
  world.whole.runUntil("a leader", () => restarted.process.node.disposition === "serve");
  expect(world.connect("an1").ask("INCR {a}count")).toEqual(["1"]);
});

test("a read waits for one leader-wait-timeout if a shard dies between its two rounds", () => {
  const world = new StandaloneWorld([1, 1, 1], { settings });
  const talk = world.connect("cn1");
  expect(talk.ask("EXISTS {a}key {b}key")).toEqual(["0"]);
  world.whole.machine("an1").process.standStill(200);
  talk.send("EXISTS {a}key {b}key");
  world.whole.run(100);
  world.whole.machine("bn1").kill();
  world.whole.run(1.25 * Number(settings["leader-wait-timeout"]));
  expect(talk.takeReplies()).toEqual([expect.stringContaining("TRYAGAIN")]);
});

test("a read that has waited long for a lock still waits for a shard that restarts before its second round", () => {
  const { world } = lockedWorld([1, 1, 1]);
  const talk = world.connect("an1");
  talk.send("EXISTS {b}hot {c}own");
  const { transactions } = world.keyspaceOf("bn1").shard;
  const sentMs = world.whole.time.nowMs;
  while (!transactions.locks.isEmpty) world.whole.run(0.05);
  expect(world.whole.time.nowMs - sentMs).toBeGreaterThan(Number(settings["leader-wait-timeout"]));
  world.whole.machine("cn1").kill();
  world.whole.run(100);
  world.whole.machine("cn1").start();
  expect(talk.ask()).toEqual(["1"]);
});
