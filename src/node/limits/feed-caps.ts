// An append to a change feed is never refused, and pops, deletions and expiries continue on a full cluster. So once it has used
// up its first reserve, the leader trims each feed's stream to the size that it had then. One trim is in flight for each stream.

import { streamAt } from "../../engine/feeds/streams.ts";
import { type LeadingMember, ownClientOf, writeAs } from "../../engine/requests/own-call.ts";
import type { CommandTable } from "../../engine/table.ts";
import { idText, type StreamId } from "../../values/stream/stream-id.ts";
import type { StreamValue } from "../../values/stream/stream-value.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { EntryAllowance } from "../space/entry-allowance.ts";

export interface FeedCapsOptions {
  readonly commands: CommandTable;
  readonly member: LeadingMember & Pick<ClusterMember, "replica">;
}

/** One for each member. */
export class FeedCaps {
  readonly #options: FeedCapsOptions;
  readonly #allowance: EntryAllowance;
  /** By the stream's key: what its entries may take. Empty while the first reserve lasts. */
  readonly #capsBytes = new Map<string, number>();
  readonly #trimming = new Set<string>();

  constructor(options: FeedCapsOptions, allowance: EntryAllowance) {
    this.#options = options;
    this.#allowance = allowance;
  }

  /** To be called when entries have been applied, and periodically. */
  tick(): void {
    const { commands, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const hasFeeds = member.disposition === "serve" && keyspace.feeds.all.length > 0;
    if (!hasFeeds || (this.#allowance.next()?.dataBytes ?? 0) >= 0) return this.#capsBytes.clear();
    for (const { cursor } of keyspace.feeds.all) {
      const { key } = cursor;
      const stream = key === null || this.#trimming.has(key) ? undefined : streamAt(keyspace, key);
      if (key === null || stream === undefined) continue;
      const firstKept = firstKeptId(stream, this.#capsBytes.getOrInsert(key, stream.entryBytes));
      if (firstKept === null) continue;
      this.#trimming.add(key);
      const args = ["XTRIM", key, "MINID", idText(firstKept)];
      writeAs(ownClientOf(member), commands, args, () => this.#trimming.delete(key));
    }
  }
}

/** Only whole nodes free memory, and the newest one stays. Null if none has to go. */
function firstKeptId(stream: StreamValue, capBytes: number): StreamId | null {
  if (stream.entryBytes <= capBytes || stream.nodeCount === 1) return null;
  let keptBytes = stream.entryBytes;
  let firstKept: StreamId | null = null;
  for (const node of stream.nodes()) {
    firstKept = node;
    if (keptBytes <= capBytes) break;
    keptBytes -= node.dataBytes;
  }
  return firstKept;
}
