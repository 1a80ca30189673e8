// Disconnects this node's subscribers when they have missed messages, as Redis does with one that falls too far behind. They would
// otherwise never know.

import type { ClientPort, SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { subscriptionKinds } from "../../keyspace/subscriber-counts.ts";

export interface MessageGapsOptions {
  readonly cluster: Pick<ClusterPort, "keyspace">;
  readonly clients: ReadonlyMap<number, ClientPort>;
  /** A snapshot has replaced entries that this node never applied. */
  readonly skipped: () => void;
}

/** One for each node. */
export class MessageGaps {
  readonly #options: MessageGapsOptions;
  /** Weak, so that the data of a node that has left its cluster can be freed. */
  readonly #seen = new WeakSet<Keyspace>();
  #hadEntries = false;
  #relayGapCount = 0;

  constructor(options: MessageGapsOptions) {
    this.#options = options;
  }

  /** To be called after entries have been applied. Cheap. */
  poll(): void {
    const { keyspace } = this.#options.cluster;
    const relayGapCount = keyspace?.shard?.messageGapCount ?? 0;
    const isNew = keyspace === null || !this.#seen.has(keyspace);
    // The state that a node loads when it starts or joins replaces an empty one.
    const isSkipped = isNew && this.#hadEntries;
    if (isSkipped) this.#options.skipped();
    if (isSkipped || relayGapCount > this.#relayGapCount) this.disconnect(() => true);
    if (isNew && keyspace !== null) this.#seen.add(keyspace);
    this.#hadEntries = (keyspace?.clockMs ?? 0) > 0;
    this.#relayGapCount = relayGapCount;
  }

  /** Disconnects the clients with a channel or pattern that `isAffected` names. */
  disconnect(isAffected: (kind: SubscriptionKind, name: string) => boolean): void {
    disconnectSubscribers(this.#options.clients.values(), isAffected);
  }
}

/** As `MessageGaps.disconnect`. */
export function disconnectSubscribers(
  clients: Iterable<ClientPort>,
  isAffected: (kind: SubscriptionKind, name: string) => boolean,
): void {
  for (const client of clients) {
    const { subscriber } = client.inbox;
    if (subscriptionKinds.some((kind) => subscriber.names(kind).some((name) => isAffected(kind, name))))
      client.dismiss();
  }
}
