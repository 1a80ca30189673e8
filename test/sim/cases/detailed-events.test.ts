// Notifications of overwritten keys and of the fields of hashes reach a subscriber on any node or gateway, from every shard.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { long } from "../../support/long-tests.ts";

long(test)("overwrites and fields are reported from all shards, also by commands that span them", () => {
  const world = new GatewayWorld({ shards: 2, settings: { standalone: "yes" } }).form();
  world.migrate("b", 1);
  const gateway = world.addGateway();
  const talk = world.talk(gateway);
  expect(talk.ask("CONFIG SET notify-keyspace-events EShoc")).toEqual(["OK"]);
  const subscribers = [gateway, world.shards[0].machines[1]].map((node) => world.talk(node, "HELLO 3"));
  const heard = (...lines) => {
    talk.ask(...lines);
    world.whole.run(300);
    const [first, second] = subscribers.map(
      (subscriber) => (subscriber.ask("PING"), subscriber.takePushes()),
    );
    expect(second).toEqual(first);
    return first.map((push) =>
      push.slice(1, -1).split(", ").slice(-2).join(" ").replace("__keyevent@0__:", ""),
    );
  };
  for (const subscriber of subscribers) subscriber.subscribe("__subkey*", "PSUBSCRIBE");
  expect(heard("HSET {b}h f 1 g 2")).toEqual(["__subkeyspace@0__:{b}h hset|1:f,1:g"]);
  expect(heard("MULTI", "SET {a}k 1", "HDEL {b}h f x", "EXEC")).toEqual(["__subkeyspace@0__:{b}h hdel|1:f"]);
  const script = "redis.call('HSET', KEYS[1], 'e', 1) redis.call('HDEL', '{b}h', 'g')";
  expect(heard(`EVAL "${script}" 1 {a}h`)).toEqual([
    "__subkeyspace@0__:{a}h hset|1:e",
    "__subkeyspace@0__:{b}h hdel|1:g",
  ]);

  for (const subscriber of subscribers)
    for (const event of ["overwritten", "type_changed"]) subscriber.subscribe(`__keyevent@0__:${event}`);
  for (const [from, to] of [
    ["{a}s", "{b}t"],
    ["{b}s", "{a}t"],
  ]) {
    const [overwritten, typeChanged] = [`overwritten ${to}`, `type_changed ${to}`];
    expect(heard(`SADD ${from} 1 2 3`, `SUNIONSTORE ${to} ${from}`)).toEqual([]);
    expect(heard(`SUNIONSTORE ${to} ${from}`)).toEqual([overwritten]);
    expect(heard(`ZUNIONSTORE ${to} 1 ${from}`)).toEqual([overwritten, typeChanged]);
    expect(heard(`COPY ${from} ${to} REPLACE`)).toEqual([overwritten, typeChanged]);
    expect(heard(`RENAME ${from} ${to}`)).toEqual([overwritten]);
    expect(heard(`MSET ${from} 1 ${to} 1`)).toEqual([overwritten, typeChanged]);
    talk.ask(`DEL ${from} ${to}`);
  }
});

test("the classes are refused while a node may not know them", () => {
  const world = new GatewayWorld({ settings: { "max-feature-level": "18" } }).form();
  const talk = world.talk(world.shards[0].leader);
  expect(talk.ask("CONFIG SET notify-keyspace-events Sh", "CONFIG SET notify-keyspace-events Kh")).toEqual([
    expect.stringContaining("'notify-keyspace-events S' needs feature level 19"),
    "OK",
  ]);
});
