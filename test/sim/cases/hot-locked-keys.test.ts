// Reads and transactions keep being answered while clients of many nodes contend for the same keys on two shards.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";
import { usualNetwork } from "../world/virtual-network.ts";

function worldOf(settings, delayMsMax) {
  const world = new GatewayWorld({ shards: 2, settings: { standalone: "yes", ...settings } }).form();
  world.migrate("b", 1);
  world.whole.network.character = { ...usualNetwork, delayMsMax };
  const { whole } = world;
  /** A client of the machine sends the command again after each reply. */
  const repeat = (machine, args, heard = () => undefined) => {
    const client = whole.connect(machine.name);
    const send = () => client.send(args, (reply) => void (heard(textOf(reply)), send()));
    send();
  };
  return { world, whole, repeat };
}

test.each(["STRLEN {a}k", "XREAD BLOCK 100 STREAMS {a}s 0", "MGET {a}k {b}k"])(
  "a forwarded read of a key that is locked again and again is answered: %s",
  (line) => {
    const { world, whole, repeat } = worldOf({ "leader-wait-timeout": "20" }, 10);
    const [{ leader, machines }, other] = world.shards;
    world.talk(leader, "XADD {a}s 1-1 f 1");
    const script =
      "redis.call('XTRIM', KEYS[1], 'MAXLEN', 9) redis.call('INCR', KEYS[2]) redis.call('INCR', KEYS[3])";
    for (const machine of other.machines) repeat(machine, ["EVAL", script, "3", "{a}s", "{a}k", "{b}k"]);
    const readers = [...machines.filter((machine) => machine !== leader), ...other.machines];
    let replies = [];
    for (const machine of readers)
      repeat(machine, line.split(" "), (text) => replies.push({ machine, text }));
    // Opening a link may take longer than that timeout.
    whole.run(500);
    replies = [];
    whole.run(4000);
    expect(new Set(replies.map(({ machine }) => machine)).size).toBe(readers.length);
    expect(replies.map(({ text }) => text).filter((text) => text.startsWith("-"))).toEqual([]);
  },
);

test("parallel PREPAREs that deadlock one after another do not stall their keys for long", () => {
  const { world, whole, repeat } = worldOf({ "election-timeout": "1000" }, 1);
  let [answeredMs, stallMs] = [whole.time.nowMs, 0];
  const heard = () => {
    stallMs = Math.max(stallMs, whole.time.nowMs - answeredMs);
    answeredMs = whole.time.nowMs;
  };
  const script = "redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2])";
  for (const machine of world.shards[1].machines)
    repeat(machine, ["EVAL", script, "2", "{a}k", "{b}k"], heard);
  for (const machine of whole.machines) repeat(machine, ["MGET", "{a}k", "{b}k"], heard);
  whole.run(1500);
  heard();
  expect(stallMs).toBeLessThan(500);
});
