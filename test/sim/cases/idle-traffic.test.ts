// A cluster without clients sends little besides the leader's heartbeats, and fails over as quickly as a busy one.

import { expect, test } from "bun:test";
import { Link } from "../../../src/peer/link.ts";
import { long } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const settings = {
  standalone: "yes",
  "election-timeout": "1000",
  "request-timeout": "200",
  "response-timeout": "1000",
};

/** How many packets all processes receive in a second. */
function packetRate({ whole }, seconds) {
  const { data } = Link.prototype;
  let count = 0;
  Link.prototype.data = function (chunk) {
    count++;
    data.call(this, chunk);
  };
  try {
    whole.run(1000 * seconds);
  } finally {
    Link.prototype.data = data;
  }
  return count / seconds;
}

long(test)("idle links fall quiet, and a silent leader is replaced within the usual time", () => {
  const world = new GatewayWorld({ settings }).form();
  const gateway = world.addGateway();
  const talk = world.talk(gateway, "SET a 1");
  const { whole, shards } = world;
  whole.network.character = { ...whole.network.character, cutEvery: 0 };
  whole.run(1000);
  const firstRate = packetRate(world, 3);
  whole.run(20_000);
  expect(packetRate(world, 20)).toBeLessThan(firstRate / 2.5);
  shards[0].leader.cutPower();
  const startMs = whole.time.nowMs;
  expect(talk.ask("INCR a")).toEqual(["2"]);
  expect(whole.time.nowMs - startMs).toBeLessThan(2500);
});
