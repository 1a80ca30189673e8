// A cross-shard transaction whose commands check permissions as they run, while a change of its user spreads from shard to shard.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const increment = (key: string) => `EVAL "return redis.call('INCR', KEYS[1])" 1 ${key}`;
const addSample = (key: string) => `TS.ADD ${key} 1 1`;
const withRule = (key: string) => [
  `TS.CREATE ${key}`,
  `TS.CREATE ${key}+`,
  `TS.CREATERULE ${key} ${key}+ AGGREGATION sum 10`,
];

test.each([
  ["ACL SETUSER app -incr", increment],
  ["ACL DELUSER app", increment],
  ["ACL SETUSER app -ts.add", addSample],
])("%s does not leave half of a transaction", (change, write) => {
  const world = new GatewayWorld({ shards: 2, settings: { standalone: "yes" } }).form();
  world.migrate("b", 1);
  const { shards, whole } = world;
  const operators = shards.map(({ leader }) => world.talk(leader));
  const outcomes = new Set<string>();
  for (let round = 0; round < 24; round++) {
    const keys = [`{a}${round}`, `{b}${round}`];
    operators[0].ask(
      "ACL SETUSER app on >secret ~* +@all",
      ...(write === addSample ? keys.flatMap(withRule) : []),
    );
    const client = world.talk(shards[0].leader, "AUTH app secret");
    whole.time.after(1.5 * Math.floor(round / 2), () => operators[round % 2].send(change));
    client.ask("MULTI", ...keys.map(write), "EXEC");
    whole.run(50);
    operators[round % 2].ask();
    const values = operators[0].ask(...keys.map((key) => `${write === addSample ? "TS.GET" : "GET"} ${key}`));
    outcomes.add(values.map((value) => value.includes("1")).join());
  }
  expect([...outcomes].toSorted()).toEqual(["false,false", "true,true"]);
});

test.each([
  ["+incr", "-incr", "[(nil), (nil)]"],
  ["-incr", "+incr", "[1, 1]"],
])(
  "a transaction that changes its own user from %s to %s runs its scripts with the change",
  (from, to, values) => {
    const world = new GatewayWorld({ shards: 2, settings: { standalone: "yes" } }).form();
    world.migrate("b", 1);
    const operator = world.talk(world.shards[0].leader, `ACL SETUSER app on >secret ~* +@all ${from}`);
    const client = world.talk(world.shards[0].leader, "AUTH app secret");
    client.ask("MULTI", `ACL SETUSER app ${to}`, increment("{a}"), increment("{b}"), "EXEC");
    expect(operator.ask("MGET {a} {b}")).toEqual([values]);
  },
);

test("a transaction that takes a permission from its own user and then needs it changes nothing", () => {
  const world = new GatewayWorld({ shards: 2, settings: { standalone: "yes" } }).form();
  world.migrate("b", 1);
  const operator = world.talk(world.shards[0].leader, "ACL SETUSER app on >secret ~* +@all");
  const client = world.talk(world.shards[0].leader, "AUTH app secret");
  const run = (rules: string) =>
    client.ask("MULTI", `ACL SETUSER app ${rules}`, "MSET {a} 1 {b} 1", "EXEC").at(-1);
  expect(run("resetkeys ~{a}")).toMatch(/^-EXECABORT .*NOPERM/);
  expect(operator.ask("MGET {a} {b}")).toEqual(["[(nil), (nil)]"]);
  expect(run("-incr")).toBe("[OK, OK]");
});
