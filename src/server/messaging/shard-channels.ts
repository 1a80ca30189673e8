// Shard channels belong to slots as keys do: when a slot has gone to another shard, messages come there, and whoever listens here is told that
// this has an end.

import { keySlot } from "../../base/key-slot.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { SubscriptionsPort } from "../../engine/ports/server-port.ts";
import { type MessageTarget, PushMessage } from "./push-message.ts";

export interface ShardChannelsOptions {
  readonly cluster: Pick<ClusterPort, "keyspace">;
  readonly subscriptions: Pick<SubscriptionsPort, "count">;
  readonly clients: () => Iterable<ClientPort & { readonly inbox: MessageTarget }>;
}

export class ShardChannels {
  readonly #options: ShardChannelsOptions;
  /** Of the table of slots, when it was looked at last. */
  #revision = 0;

  constructor(options: ShardChannelsOptions) {
    this.#options = options;
  }

  /** To be called between replies; costs next to nothing while no slot moves. */
  poll(): void {
    const { cluster, subscriptions, clients } = this.#options;
    const shard = cluster.keyspace?.shard ?? null;
    if (shard === null || shard.table.revision === this.#revision) return;
    this.#revision = shard.table.revision;
    if (subscriptions.count("shard") === 0) return;
    for (const { inbox } of clients()) {
      for (const name of inbox.subscriber.names("shard")) {
        if (shard.standingOf(keySlot(name)) !== "elsewhere") continue;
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
