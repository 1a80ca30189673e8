// The prefixes whose keys should be on one shard, by what this node has seen commands do. It is not replicated, and no result depends on it.

import { flatCopyOf } from "../base/byte-strings.ts";
import { type Pins, prefixOfKeysFrom } from "../shard-state/pins.ts";

/** With one shard, the counts are of sampled scripts, and tell what would happen with several. */
export interface PrefixCounts {
  readonly prefix: string;
  /** Calls within scripts on an undeclared key of another shard. */
  undeclared: number;
  /** Commands for which values travelled between shards. */
  travelled: number;
  /** The keyspace's clock at the last of either. */
  lastMs: number;
}

/** The least recently used prefix makes way for a new one. */
const prefixesMax = 32;

export class PrefixUse {
  /** The most recently used last. */
  readonly #byPrefix = new Map<string, PrefixCounts>();

  /** Does nothing without a prefix. */
  record(prefix: string | null, kind: "undeclared" | "travelled", nowMs: number): void {
    if (prefix === null) return;
    const counts = this.#byPrefix.get(prefix) ?? {
      prefix: flatCopyOf(prefix),
      undeclared: 0,
      travelled: 0,
      lastMs: 0,
    };
    counts[kind]++;
    counts.lastMs = nowMs;
    this.#byPrefix.delete(prefix);
    this.#byPrefix.set(counts.prefix, counts);
    if (this.#byPrefix.size > prefixesMax) this.#byPrefix.delete(this.#byPrefix.keys().next().value!);
  }

  /** Those that can still be pinned. */
  unpinned(pins: Pins): readonly Readonly<PrefixCounts>[] {
    return [...this.#byPrefix.values()].filter(({ prefix }) => prefixOfKeysFrom(pins, prefix) === undefined);
  }

  clear(): void {
    this.#byPrefix.clear();
  }
}
