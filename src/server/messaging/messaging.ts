// Everything that this node pushes to its clients: messages and changes of keys from the log, in log order, and other clients'
// commands for MONITOR. The pushes that a command causes are sent after its reply has been written.

import type { Clock } from "../../base/clock.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { Config } from "../../config/config.ts";
import type { Database } from "../../keyspace/database.ts";
import type { KeyspaceObserver } from "../../keyspace/keyspace-observer.ts";
import { slotOfName } from "../../shard-state/pins.ts";
import { KeyWatch } from "./key-watch.ts";
import { MessageGaps } from "./message-gaps.ts";
import { Monitors } from "./monitors.ts";
import { Outbox } from "./outbox.ts";
import { SentinelEvents } from "./sentinel-events.ts";
import { ShardChannels } from "./shard-channels.ts";
import { ShardChanges } from "./shard-changes.ts";
import { SubscriberReports } from "./subscriber-reports.ts";
import { Subscriptions } from "./subscriptions.ts";
import { Tracking, type TrackingClient } from "./tracking.ts";

export interface MessagingOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly cluster: ClusterPort;
  readonly runId: string;
  /** By id. */
  readonly clients: ReadonlyMap<number, ClientPort & { readonly inbox: TrackingClient }>;
  /** Sets the observer of changes to keys; null for none. */
  readonly observe: (observer: KeyspaceObserver | null) => void;
  /** Sends the commit index to the other nodes at once, because their subscribers wait for the same message. */
  readonly announce: () => void;
  /** Whether the entries being applied are from before this process started. Their messages are not delivered again. */
  readonly appliesPastEntries: () => boolean;
}

export class Messaging {
  readonly #outbox = new Outbox();
  readonly subscriptions = new Subscriptions(this.#outbox, (kind, name) => {
    this.reports.changed(kind, name);
    this.shardChanges.subscribersChanged(kind, name);
  });
  readonly reports: SubscriberReports;
  readonly tracking: Tracking;
  readonly shardChanges: ShardChanges;
  readonly monitors: Monitors;
  readonly #options: MessagingOptions;
  readonly #keyWatch: KeyWatch;
  readonly #sentinelEvents: SentinelEvents;
  readonly #shardChannels: ShardChannels;
  readonly #gaps: MessageGaps;
  #hasLeader = false;

  constructor(options: MessagingOptions) {
    const { config, clock, clients } = options;
    this.#options = options;
    this.reports = new SubscriberReports({ ...options, subscriptions: this.subscriptions });
    this.monitors = new Monitors(clock);
    this.tracking = new Tracking({
      outbox: this.#outbox,
      clientById: (id) => clients.get(id)?.inbox,
      keysMax: config.watch("tracking-table-max-keys"),
      isForeign: (key) => {
        const { keyspace } = options.cluster;
        if (keyspace?.shard == null || this.shardChanges.keyReaders.hearsAll) return false;
        const { table } = keyspace.shard;
        // Tracking knows keys by name alone, so the key may be in any pinned database.
        const isElsewhere = (database: Database): boolean => {
          const { pinnedSlot } = database.bySlot();
          return pinnedSlot !== null && !table.isOwn(pinnedSlot);
        };
        return (
          !table.isOwn(slotOfName(keyspace.pins, key)) ||
          (keyspace.pins.mask !== 0 && keyspace.databases.some(isElsewhere))
        );
      },
    });
    this.#gaps = new MessageGaps({ ...options, skipped: () => this.shardChanges.entriesSkipped() });
    this.shardChanges = new ShardChanges({
      ...options,
      gaps: this.#gaps,
      subscriptions: this.subscriptions,
      tracking: this.tracking,
      isCurrent: () => this.#hasLeader && !options.appliesPastEntries(),
      readersChanged: () => this.watchKeys(),
    });
    this.#keyWatch = new KeyWatch({
      buffer: this.shardChanges.keys,
      tracking: this.tracking,
      eventClasses: config.watch("notify-keyspace-events"),
      publish: (channel, message, isLogged) => {
        this.publish(channel, message, false);
        this.shardChanges.notified(channel, message, isLogged);
      },
    });
    this.#sentinelEvents = new SentinelEvents({
      ...options,
      // Sentinel events do not go through the log, unlike clients' messages.
      publish: (channel, messageFor) => this.subscriptions.publishToEach(channel, messageFor),
    });
    this.#shardChannels = new ShardChannels({
      ...options,
      clients: () => clients.values(),
      subscriptions: this.subscriptions,
    });
    config.onChange("notify-keyspace-events", () => this.watchKeys());
  }

  /** Queues a message for this node's subscribers, to be sent when the running command is done. Returns their number. */
  publish(channel: string, message: string, isSharded: boolean): number {
    this.#options.announce();
    if (this.#options.appliesPastEntries()) return 0;
    return this.subscriptions.publish(channel, message, isSharded);
  }

  /** Sends the pushes that logged commands have caused; to be called after a command's reply has been written. */
  send(): void {
    this.#keyWatch.tellAll();
    this.#outbox.send();
  }

  /** As `send`, and also sends the pushes that no local reply triggers and those that are batched once a turn. */
  endTurn(): void {
    this.#shardChannels.poll();
    this.#gaps.poll();
    this.reports.poll();
    this.shardChanges.poll();
    this.send();
    this.tracking.broadcast();
  }

  /** The client has switched tracking on or off. */
  trackingChanged(client: TrackingClient): void {
    if (client.tracking === null) this.tracking.remove(client);
    else this.tracking.add(client);
    this.watchKeys();
  }

  /** Starts or stops observing changes to keys, as clients and options require. */
  watchKeys(): void {
    this.#options.observe(this.#keyWatch.isNeeded ? this.#keyWatch : null);
  }

  /** A client has asked for the master by this name. */
  masterAskedFor(name: string): void {
    this.#sentinelEvents.addName(name);
  }

  /** Sends Sentinel events about changes of the nodes; to be called between replies. */
  publishNodeChanges(): void {
    this.#sentinelEvents.poll();
    this.#outbox.send();
  }

  /** Without a leader no changes arrive, so the clients' caches are invalidated. */
  leaderChanged(hasLeader: boolean): void {
    if (this.#hasLeader && !hasLeader) {
      this.tracking.allChanged();
      this.shardChanges.keys.interrupt();
      this.#outbox.send();
    }
    this.#hasLeader = hasLeader;
  }
}
