// The user `u` of the cases about subscribers that lose channels.

import type { GatewayWorld } from "../gateways/gateway-world.ts";
import { Talk } from "./talk.ts";

export const settings = { standalone: "yes", "election-timeout": "1000", "notify-keyspace-events": "KEA" };
export const allowed = "ACL SETUSER u on >p ~* &* +@all";
export const changes = ["ACL SETUSER u resetchannels", "ACL DELUSER u"];

export function subscriberOn(world: GatewayWorld, host: { readonly name: string }, channel: string): Talk {
  const subscriber = new Talk(world.whole, host.name, "HELLO 3 AUTH u p");
  subscriber.subscribe(channel);
  return subscriber;
}
