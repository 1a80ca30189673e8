// What `vlot restore --keys` brings back beside the keys, and what it prints about that: feed streams before the keys, indexes after them.
// A refusal here does not keep the keys from being restored.

import type { Keyspace } from "../../keyspace/keyspace.ts";
import { shownKey } from "../../values/rdb/rdb-error.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { literalPrefixOf } from "../../base/glob.ts";
import { FeedStream } from "./restore-feed-streams.ts";
import { define, isUndefined, mayOverlap, searchDefinitionsFor } from "./restore-indexes.ts";
import { RefusalError, type RoutedClient } from "./routed-client.ts";
import type { SnapshotKey } from "./snapshot-keys.ts";

export interface RelatedOptions {
  readonly client: RoutedClient;
  /** Has the source's feeds, indexes and aliases. */
  readonly source: Keyspace;
  /** A byte string. */
  readonly pattern: string;
  readonly replace: boolean;
  readonly dryRun: boolean;
}

/** One run. Methods throw ClusterError if the cluster is unavailable. */
export class RelatedRestore {
  /** For the summary. */
  readonly lines: string[] = [];
  readonly problems: string[] = [];
  readonly #options: RelatedOptions;

  constructor(options: RelatedOptions) {
    this.#options = options;
  }

  /** Whether a key of database 0 is the stream of a feed that can record one of the restored keys. */
  isRecording(key: string): boolean {
    const { pattern, source } = this.#options;
    const feed = source.feeds.ownerOf(key);
    return feed !== undefined && mayOverlap(pattern, literalPrefixOf(feed.pattern));
  }

  /** Merges a feed's stream with the cluster's, if the feed has created that again. Returns whether it was such a stream. */
  async mergeStream({ key, value }: SnapshotKey): Promise<boolean> {
    const { client, dryRun, replace } = this.#options;
    if (!(value instanceof StreamValue)) return false;
    const stream = new FeedStream(client, key, value);
    const title = `entries and consumer groups of the feed stream ${shownKey(key)}`;
    const found = { wasRecreated: false };
    await this.#attempt(title, async () => {
      found.wasRecreated = await stream.wasRecreated();
      if (found.wasRecreated && !dryRun) await stream.merge(replace);
      return found.wasRecreated;
    });
    return found.wasRecreated;
  }

  /** Creates the missing indexes and aliases. */
  async defineIndexes(): Promise<void> {
    const { client, dryRun, pattern, source } = this.#options;
    for (const definition of searchDefinitionsFor(source.definitions, pattern))
      await this.#attempt(definition.title, async () => {
        const isMissing = await isUndefined(client, definition);
        if (!isMissing) this.lines.push(`The ${definition.title} exists, and is left unchanged.`);
        else if (!dryRun) await define(client, definition);
        return isMissing;
      });
  }

  /** `restore` returns whether there was anything to restore. */
  async #attempt(title: string, restore: () => Promise<boolean>): Promise<void> {
    try {
      if (await restore())
        this.lines.push(`${this.#options.dryRun ? "Would restore" : "Restored"} the ${title}.`);
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
      this.problems.push(
        `cannot restore the ${title}: ${error.message} --keys-only leaves out indexes and feeds.`,
      );
    }
  }
}
