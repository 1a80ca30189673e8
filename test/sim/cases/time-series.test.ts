// Time series in a cluster: rules, permissions, queries by label, a migration of their slot, and a failover.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { MoveMaker } from "../shards/move-maker.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const text = (talk, ...lines) => JSON.stringify(talk.ask(...lines));

test.each(["standalone", "redirect"])(
  "rules and queries by label work on two shards in follower-mode %s",
  (mode) => {
    const whole = new VirtualWorld({ seed: 1, machines: 0 });
    const settings = { "follower-mode": mode };
    const shards = ["a", "b"].map(
      (prefix, seed) => new VirtualWorld({ seed, machines: 1, within: { world: whole, prefix }, settings }),
    );
    for (const shard of shards) shard.formCluster();
    const mover = new MoveMaker(shards, new SeededRandom(1), []);
    const [one, other] = [new Talk(whole, "an1"), new Talk(whole, "bn1")];
    for (const tag of ["a", "b"])
      one.ask(
        `TS.CREATE {${tag}}s LABELS k v`,
        `TS.CREATE {${tag}}d`,
        `TS.CREATERULE {${tag}}s {${tag}}d AGGREGATION sum 10`,
        `TS.ADD {${tag}}s 1 21`,
      );
    one.ask("TS.CREATE {a}far", "TS.CREATE {b}far", "TS.CREATERULE {a}far {b}far AGGREGATION sum 10");
    one.ask("TS.CREATE {a}gone", "TS.CREATE {b}left", "TS.CREATERULE {a}gone {b}left AGGREGATION sum 10");
    const query = "TS.MRANGE - + WITHLABELS FILTER k=v GROUPBY k REDUCE sum";
    const before = text(one, query);
    mover.uniteWithFirst();
    mover.move(shards[0], shards[1], [keySlot("b")]);
    whole.runUntil("the migration has ended", () => mover.isIdle);
    whole.run(2000);
    expect(before).toContain("42");
    expect([text(one, query), text(other, query)]).toEqual([before, before]);
    other.ask("TS.ADD {b}s 11 33");
    expect(text(other, "TS.GET {b}d")).toContain("21");
    expect(text(one, "TS.ADD {a}far 1 1")).toContain("is not on this shard");
    expect(text(one, "MULTI", query, "EXEC")).toContain("cannot cover several shards");
    one.ask("CONFIG SET ts-compaction-policy max:1s:0", "TS.ADD {a}auto 1 1");
    expect(text(one, "TS.INFO {a}auto")).toContain("{a}auto_MAX_1000");
    expect(text(one, "TS.ADD untagged 1 7")).toContain("CROSSSLOT");
    expect(text(one, "TS.QUERYINDEX aggregation=MAX")).not.toContain("untagged");
    if (mode === "redirect") return;

    one.ask("MULTI", "COPY {a}auto {b}other", "TS.ADD {a}new 1 1", "TS.ADD {b}new 1 1", "EXEC");
    one.ask("TS.MADD {a}new 1000 1 {b}new 1000 1");
    for (const tag of ["a", "b"]) expect(text(one, `TS.GET {${tag}}new_MAX_1000`)).toContain("1");
    expect(text(one, "TS.QUERYINDEX aggregation=MAX").match(/new_MAX/g)).toHaveLength(2);

    // A timestamp beyond the limit keeps the other shard from storing its sample: alone, in a pipeline and in a transaction.
    const late = `TS.MADD {a}new 2000 777 {b}new ${2 ** 53} 1`;
    expect(text(one, late)).toContain("is limited to");
    expect(text(one, "SET {a}piped 1", "SET {b}piped 1", late, late, "SET {b}piped 2")).toContain(
      "is limited to",
    );
    expect(text(one, "MULTI", "DEL {a}piped", late, "EXEC")).toContain("EXECABORT");
    expect(text(one, "TS.GET {a}new")).not.toContain("777");
    expect(text(one, "EXISTS {a}piped")).toContain("1");

    one.ask("DEL {a}gone");
    expect(text(one, "TS.GET {b}left LATEST")).toContain("is not on this shard");
    expect(text(one, "TS.DELETERULE {a}gone {b}left")).toContain("the key does not exist");
    expect(text(one, "TS.GET {b}left LATEST")).not.toContain("ERR");
    one.ask("TS.DELETERULE {a}far {b}far");
    expect(text(one, "TS.ADD {a}far 1 1")).not.toContain("ERR");
    expect(text(one, "TS.CREATERULE {a}far {b}far AGGREGATION sum 10")).toContain("CROSSSLOT");
    expect(text(one, "RENAME {b}s {a}moved")).toContain("CROSSSLOT");
    one.ask("TS.MADD {a}s 21 1 {b}s 21 44");
    expect(text(one, "TS.GET {b}d")).toContain("33");
    // One of the sources travels to the other shard, and its destination has to follow.
    one.ask("MULTI", "COPY {a}far {b}copy", "TS.ADD {a}s 31 1", "TS.ADD {b}s 31 55", "EXEC");
    expect([text(one, "TS.GET {a}d"), text(one, "TS.GET {b}d")]).toEqual([
      expect.stringContaining("20"),
      expect.stringContaining("44"),
    ]);

    one.ask("ACL SETUSER u on nopass +@all ~{a}s ~{a}mine");
    whole.run(2000);
    one.ask("AUTH u x");
    for (const line of ["TS.ADD {a}s 32 1", "TS.ADD {a}mine 1 1", query])
      expect(text(one, line)).toContain("NOPERM");
    expect(text(one, "TS.QUERYINDEX k=v")).toContain("{b}s");
  },
);

test("an open bucket and the index of labels survive a failover and a power cut", () => {
  const world = new VirtualWorld({ seed: 1, machines: 3 });
  world.formCluster();
  const ask = (...lines) => new Talk(world, world.leader.name).ask(...lines).at(-1);
  ask(
    "TS.CREATE s",
    "TS.CREATE d LABELS k v",
    "TS.CREATERULE s d AGGREGATION sum 10",
    "TS.ADD s 1 100",
    "TS.ADD now * 1",
  );
  const before = ask("TS.GET now");
  world.leader.kill();
  world.runUntil("another leader", () => world.leader !== undefined);
  ask("TS.ADD s 2 20");
  for (const machine of world.running) machine.cutPower();
  for (const machine of world.machines) machine.start();
  world.runUntil("a leader", () => world.leader !== undefined);
  expect(ask("TS.ADD s 3 3", "TS.ADD s 11 0", "TS.MGET FILTER k=v")).toContain("123");
  expect(ask("TS.GET now")).toBe(before);
});

test("all replicas create series with the leader's options, until CONFIG SET overrides them", () => {
  const world = new VirtualWorld({
    seed: 1,
    machines: 3,
    settingsOf: (name) => ({ "ts-retention-policy": `700${name.at(-1)}` }),
  });
  world.formCluster();
  const ask = (...lines) => JSON.stringify(new Talk(world, world.leader.name).ask(...lines).at(-1));
  const own = () => `700${world.leader.name.at(-1)}`;
  const first = own();
  expect(ask("TS.ADD a 1 1", "TS.INFO a")).toContain(first);
  world.leader.kill();
  world.runUntil("another leader", () => world.leader !== undefined);
  expect(ask("TS.ADD b 1 1", "TS.INFO b")).toContain(own());
  expect(ask("TS.INFO a")).toContain(first);
  expect(ask("CONFIG SET ts-retention-policy 9009", "TS.ADD c 1 1", "TS.INFO c")).toContain("9009");
  expect(ask("RAFT.CONFIG RESET ts-retention-policy", "TS.ADD d 1 1", "TS.INFO d")).toContain(own());
});
