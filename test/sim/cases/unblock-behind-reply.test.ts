// CLIENT UNBLOCK gets its reply although the other client's large reply is on its way from the leader.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";

test("CLIENT UNBLOCK is answered if that client leaves before its reply has arrived", () => {
  const world = new GatewayWorld({ settings: { standalone: "yes" } }).form();
  const { whole } = world;
  const { leader } = world.shards[0];
  const gateway = world.addGateway();
  world.talk(leader, "SETRANGE text 3000000 x");
  const [reader, operator] = [whole.connect(gateway.name), world.talk(gateway, "PING")];
  let id;
  reader.send(["CLIENT", "ID"], (reply) => (id = reply.value));
  whole.runUntil("its id", () => id !== undefined);
  whole.network.throttle(leader.name, gateway.name, 1000);
  reader.send(["GET", "text"], null);
  whole.run(100);
  operator.send(`CLIENT UNBLOCK ${id}`);
  whole.run(20);
  world.talk(gateway, `CLIENT KILL ID ${id}`);
  expect(operator.ask()).toEqual(["0"]);
});
