// A user loses its permissions while a gateway commits its cross-shard transaction. Other clients need the same keys.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const electionTimeoutMs = 200;
const settings = { standalone: "yes", "election-timeout": String(electionTimeoutMs) };
const isDue = {
  COMMIT: (states) => states.every(({ prepared }) => prepared.size > 0),
  FINISH: (states) => states.some(({ decisions }) => decisions.size > 0),
};

/** Changes the user while the gateway has yet to hear the answer after which it sends `message`. */
function revokeBefore(message, change) {
  const world = new GatewayWorld({ shards: 2, machines: 1, settings }).form();
  world.migrate("b", 1);
  const { whole, shards } = world;
  const gateway = world.addGateway();
  const operator = world.talk(shards[0].leader, "ACL SETUSER app on >secret ~* +@all", "RPUSH {a}jobs 1 2");
  const other = world.talk(gateway);
  const app = world.talk(gateway, "AUTH app secret", "EXISTS {a}jobs {b}jobs");
  const states = shards.map(({ leader }) => leader.process.node.keyspace.shard.transactions);
  app.send("LMOVE {a}jobs {b}jobs LEFT RIGHT");
  for (let count = 0; count < 5000 && !isDue[message](states); count++) whole.run(0.02);
  expect(isDue[message](states)).toBe(true);
  const heals = shards.map(({ leader }) => whole.network.cut(gateway.name, leader.name));
  operator.send(change);
  whole.run(electionTimeoutMs / 4);
  for (const heal of heals) heal();
  return { whole, app, operator, other };
}

test.each([
  ["COMMIT", "ACL DELUSER app", "1", /^lost$/],
  ["COMMIT", "ACL SETUSER app resetkeys", "1", /^-NOPERM /],
  ["FINISH", "ACL DELUSER app", "2", /^lost$/],
  ["FINISH", "ACL SETUSER app resetkeys", "2", /^1$/],
])("a %s that is refused after %s does not hold up other transactions", (message, change, next, reply) => {
  const { whole, app, other } = revokeBefore(message, change);
  const startMs = whole.time.nowMs;
  expect(other.ask("LMOVE {a}jobs {b}jobs LEFT RIGHT")).toEqual([next]);
  expect(whole.time.nowMs - startMs).toBeLessThan(4 * electionTimeoutMs);
  expect(app.ask()[0]).toMatch(reply);
});

test.each(["COMMIT", "FINISH"])("a %s succeeds if the permission comes back at once", (message) => {
  const { whole, app, operator } = revokeBefore(message, "ACL SETUSER app resetkeys");
  whole.run(electionTimeoutMs / 4);
  operator.send("ACL SETUSER app ~*");
  expect(app.ask("LRANGE {b}jobs 0 -1")).toEqual(["1", "[1]"]);
});
