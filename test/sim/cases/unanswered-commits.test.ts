// A shard stops answering a gateway after a cross-shard transaction has been decided. Only a write has an outcome that can be unknown.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const waitMs = 500;
const settings = { "leader-wait-timeout": String(waitMs), "proxy-response-timeout": String(waitMs) };
const refused = expect.stringMatching(/^-LOADING /);

function hasDecided({ process }) {
  return process.node.keyspace.shard.transactions.decisions.size > 0;
}

/** Sends `lines`, and keeps the answer to `message` from the gateway for longer than its timeouts. A PING follows. */
function repliesWithout(message, ...lines) {
  const world = new GatewayWorld({ shards: 2, machines: 1, settings }).form();
  world.migrate("b", 1);
  const { whole, shards } = world;
  const gateway = world.addGateway({ settings });
  const app = world.talk(gateway, "SADD {a}s 1 2", "SADD {b}s 2 3");
  whole.run(500);
  const leaders = shards.map(({ leader }) => leader);
  app.send(...lines);
  for (let count = 0; count < 5000 && !leaders.some(hasDecided); count++) whole.run(0.02);
  const silent = leaders.filter((leader) => hasDecided(leader) === (message === "COMMIT"));
  expect(silent).toHaveLength(1);
  const heal = world.cut(gateway, silent);
  whole.run(10 * waitMs);
  heal();
  whole.run(2000);
  return app.ask("PING");
}

test.each(["COMMIT", "FINISH"])("a read with locks keeps its connection if %s has no answer", (message) => {
  const replies = repliesWithout(message, "MULTI", "SCARD {a}s", "DBSIZE", "EXEC");
  expect(replies.slice(3)).toEqual([refused, "PONG"]);
});

test("a pipelined read gets an error before its unknown writes close the connection", () => {
  const replies = repliesWithout("FINISH", "SCARD {b}s", "SADD {a}s 4", "SADD {b}s 4", "SADD {a}s 5");
  expect(replies.slice(0, 2)).toEqual([refused, "lost"]);
});
