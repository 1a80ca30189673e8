// A gateway's catch-up during a failover, for which SUBSCRIBE and UNSUBSCRIBE wait.

import { expect, spyOn, test } from "bun:test";
import { ProxySender } from "../../../src/peer/proxy-sender.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { textOf } from "../world/virtual-client.ts";

function worldOf() {
  const world = new GatewayWorld({ settings: { standalone: "yes", "election-timeout": "1000" } }).form();
  return { world, whole: world.whole, network: world.whole.network, leader: world.shards[0].leader };
}

test("UNSUBSCRIBE on an idle gateway waits for the next leader, which has an earlier message", () => {
  const { world, whole, leader, network } = worldOf();
  const gateway = world.addGateway();
  const subscriber = whole.connect(gateway.name);
  subscriber.send(["HELLO", "3"], () => undefined);
  subscriber.send(["SUBSCRIBE", "news"], null);
  whole.run(2000);
  network.cut(leader.name, gateway.name);
  expect(world.talk(leader).ask("PUBLISH news first")).toEqual(["1"]);
  leader.kill();
  while (network.breakOne(new Set([leader.name, gateway.name])));
  const { links } = gateway.serving.gateway;
  for (let left = 1000; left > 0 && links.homeLink() !== 0; left--) whole.run(0.05);
  expect(links.homeLink()).toBe(0);
  subscriber.send(["UNSUBSCRIBE", "news"], null);
  whole.run(1000);
  expect(subscriber.pushes.slice(1).map(textOf)).toEqual([
    "[message, news, first]",
    "[unsubscribe, news, 0]",
  ]);
});

test("a gateway asks a new leader whether it has caught up only after it has asked for the messages", () => {
  const { world, whole, leader } = worldOf();
  const { gateway } = world.addGateway().serving;
  const { links } = gateway;
  const { update } = links;
  const oldLink = links.homeLink();
  const results = [];
  // This catch-up begins in the turn in which the new leader becomes known.
  links.update = () => {
    update.call(links);
    if (links.homeLink() === 0 || links.homeLink() === oldLink) return;
    links.update = update;
    gateway.catchUp((hasCaughtUp) => results.push(hasCaughtUp));
  };
  const words = [];
  const { request } = ProxySender.prototype;
  using _ = spyOn(ProxySender.prototype, "request").mockImplementation(function (sent) {
    words.push(...[...sent.args].filter((word) => word === "sync" || word === "follow"));
    return request.call(this, sent);
  });
  leader.kill();
  whole.runUntil("the catch-up", () => results.length > 0);
  expect([results, words]).toEqual([[true], ["follow", "sync"]]);
});
