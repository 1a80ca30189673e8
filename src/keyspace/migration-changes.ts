// Records the changes to keys whose slots are migrating to another shard, so that they are sent again.

import type { ChangeEvent, ChangeSubscriber } from "./change-events.ts";
import { deferredBytes } from "./savepoint/savepoint.ts";
import type { Timeline } from "./timeline.ts";

/** Subscribed while the keyspace is one of several shards. */
export class MigrationChanges implements ChangeSubscriber {
  /**
   * By the id of an outgoing stepwise migration that this node drives; each gets the changes of its own keys. No replicated state
   * may depend on them.
   */
  readonly watchers = new Map<string, ChangeSubscriber>();
  readonly #timeline: Timeline;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  keyChanged(event: ChangeEvent): void {
    const { pins, revision, savepoint, shard } = this.#timeline;
    const outgoing = shard?.migrationSending(event.dbIndex, event.name, pins);
    if (outgoing === undefined) return;
    const { dbIndex, key } = event;
    this.#timeline.whenFinal(() => outgoing.changes.record(dbIndex, key, revision));
    if (savepoint !== null) savepoint.heldBytes += deferredBytes + key.length;
    this.watchers.get(outgoing.id)?.keyChanged(event);
  }

  databaseChanged(dbIndex: number): void {
    const { revision, shard } = this.#timeline;
    this.#timeline.whenFinal(() => shard?.databaseEmptied(dbIndex, revision));
    for (const watcher of this.watchers.values()) watcher.databaseChanged(dbIndex);
  }
}
