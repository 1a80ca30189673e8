// A shard channel belongs to a slot, like a key. When the slot has migrated, its messages go to the new shard, so this node's
// subscribers are unsubscribed and told so.

import type { ClientPort } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { SubscriptionsPort } from "../../engine/ports/server-port.ts";
import { slotOfName } from "../../shard-state/pins.ts";
import { type MessageTarget, PushMessage } from "./push-message.ts";

export interface ShardChannelsOptions {
  readonly cluster: Pick<ClusterPort, "keyspace">;
  readonly subscriptions: Pick<SubscriptionsPort, "count">;
  readonly clients: () => Iterable<ClientPort & { readonly inbox: MessageTarget }>;
}

export class ShardChannels {
  readonly #options: ShardChannelsOptions;
  /** The sum of the slot table's revision and the pins' epoch at the last poll. */
  #revision = 0;

  constructor(options: ShardChannelsOptions) {
    this.#options = options;
  }

  /** To be called between replies; cheap while no slot migrates. */
  poll(): void {
    const { cluster, subscriptions, clients } = this.#options;
    if (cluster.keyspace?.shard == null) return;
    const { pins, shard } = cluster.keyspace;
    if (shard.table.revision + pins.epoch === this.#revision) return;
    this.#revision = shard.table.revision + pins.epoch;
    if (subscriptions.count("shard") === 0) return;
    for (const { inbox } of clients()) {
      for (const name of inbox.subscriber.names("shard")) {
        if (shard.standingOf(slotOfName(pins, name)) !== "elsewhere") continue;
        inbox.subscriber.remove("shard", name);
        inbox.send(endOf(name, inbox.subscriber.count("shard")));
      }
    }
  }
}

/** The message of SUNSUBSCRIBE; `left` is the count of shard channels that the client still listens to. */
function endOf(name: string, left: number): PushMessage {
  return new PushMessage((reply) => {
    reply.push(3);
    reply.bulk("sunsubscribe");
    reply.bulk(name);
    reply.integer(left);
  });
}
