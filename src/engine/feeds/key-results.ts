// Effects for a command such as RENAME or SUNIONSTORE, which takes a key's value from other keys. A consumer may not have those: they may
// not match the feed, and the feed is in order only for each key. So from feature level 15 on, each key gets its own result instead.
// From level 17 on, so does the key of a command such as TOPK.ADD, whose random choices a consumer cannot repeat.
//
// RENAME takes constant time and its result does not, hence the limits. Changing them needs a feature level.

import { matchesKey } from "../../keyspace/feeds/feed.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { DataCommand } from "../command.ts";
import type { Effect } from "../effects/effect.ts";
import { rebuildingCommands } from "../effects/rebuilding.ts";
import type { CommandTable } from "../table.ts";

/** All as MEMORY USAGE counts keys. A larger key would hardly fit into an entry. */
const keyBytesMax = 256 * 1024;
/** After a command that `isUnrepeatable`. It is far more frequent than RENAME, and takes microseconds itself. */
const unrepeatableBytesMax = 32 * 1024;
const stepBytesMax = 32 * 1024 * 1024;

/** The effects on one key, or their size if they are too large. */
export type KeyResult = readonly Effect[] | number;

/** To be asked right after the command. */
export class KeyResults {
  readonly #keyspace: Keyspace;
  #stepBytes = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** A command of the log has ended, with all that it has run. */
  endStep(): void {
    this.#stepBytes = 0;
  }

  /** Whether repeating the command may give another value. */
  isUnrepeatable({ drawsRandom }: DataCommand): boolean {
    return drawsRandom === true && this.#keyspace.rules.feedsRandomResults;
  }

  /** Effects that rebuild or delete the key; none if no feed would show them. */
  of(dbIndex: number, key: string, isUnrepeatable: boolean): KeyResult {
    const { feeds, level } = this.#keyspace;
    if (!feeds.all.some((feed) => feed.hasValues && matchesKey(feed, key))) return [];
    const entry = this.#keyspace.db(dbIndex).peek(key, true);
    const sizeBytes = entry?.recordBytes ?? 0;
    const bytesMax = isUnrepeatable ? unrepeatableBytesMax : keyBytesMax;
    if (sizeBytes > bytesMax || this.#stepBytes + sizeBytes > stepBytesMax) return sizeBytes;
    this.#stepBytes += sizeBytes;
    return Array.from(rebuildingCommands(key, entry, level), (args) => ({ dbIndex, args }));
  }

  /** A move of one element as a removal and an insertion, so that no collection is rebuilt. Any other effect stays as it is. */
  split(effect: Effect, commands: CommandTable): readonly Effect[] {
    const { args, dbIndex } = effect;
    const found = commands.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data" || args[1] === args[2]) return [effect];
    const parts = found.command.removalAndInsertion?.(args, this.#keyspace.db(dbIndex));
    return parts?.map((part) => ({ dbIndex, args: part })) ?? [effect];
  }
}
