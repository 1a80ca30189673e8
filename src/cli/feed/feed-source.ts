// Reads a change feed from a cluster with ordinary commands: CHANGEFEED LIST and XRANGE.

import { fieldsOf, integerOf, itemsOf, textOf } from "../../health/reply-values.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { ClusterError, type RoutedClient } from "../backup/routed-client.ts";

export interface ListedStream {
  readonly key: string;
  /** A shard appends to it. */
  readonly isCurrent: boolean;
  readonly lastId: string;
  readonly lastSequence: number;
}

export interface Listing {
  /** No stream can be missing. */
  readonly isComplete: boolean;
  /** The feed is gone. The streams are those that were listed earlier, up to their final entries. */
  readonly isDropped?: true;
  readonly streams: readonly ListedStream[];
}

export interface SourceEntry {
  readonly id: string;
  readonly fields: ReadonlyMap<string, string>;
}

export interface FeedSource {
  list(): Promise<Listing>;
  /** The first entries in `(afterId, lastId]`; none only if there are none. */
  read(key: string, afterId: string, lastId: string): Promise<readonly SourceEntry[]>;
}

const entriesPerRead = 500;
const incompleteMsMax = 60_000;

/** Its methods wait through failovers and migrations, and throw ClusterError. */
export function clusterSource(
  client: Pick<RoutedClient, "run">,
  name: string,
  monotonicMs: () => number,
): FeedSource {
  const ask = async (args: readonly string[]): Promise<readonly ReplyValue[]> => {
    const replies: ReplyValue[] = [];
    await client.run(0, [{ args, answered: (reply) => void replies.push(reply) }]);
    const [reply] = replies;
    // A client has overwritten the stream. Its entries are reported as a gap.
    if (reply?.kind === "error" && !reply.text.startsWith("WRONGTYPE"))
      throw new ClusterError(`${args[0]} ${args[1]}: ${reply.text}`);
    return itemsOf(reply);
  };
  const read: FeedSource["read"] = async (key, afterId, lastId) => {
    const entries = await ask(["XRANGE", key, `(${afterId}`, lastId, "COUNT", String(entriesPerRead)]);
    return entries.map(itemsOf).map(([id, fields]) => ({
      id: textOf(id),
      fields: new Map(Array.from(fieldsOf(fields), ([field, value]) => [field, textOf(value)])),
    }));
  };
  const known = new Map<string, ListedStream>();
  let final: Listing | null = null;
  let incompleteSinceMs = Infinity;
  const list = async (): Promise<Listing> => {
    if (final !== null) return final;
    const feeds = (await ask(["CHANGEFEED", "LIST"])).map(fieldsOf);
    const feed = feeds.find((pairs) => textOf(pairs.get("name")) === name);
    if (feed === undefined) {
      if (known.size === 0)
        throw new ClusterError(
          `there is no change feed '${name}' that this user may read; CHANGEFEED LIST shows those`,
        );
      final = await finalListing([...known.values()], read);
      return final;
    }
    const streams = itemsOf(feed.get("streams"))
      .map(fieldsOf)
      .map((pairs) => ({
        key: textOf(pairs.get("key")),
        isCurrent: integerOf(pairs.get("current")) === 1,
        lastId: textOf(pairs.get("last-id")),
        lastSequence: integerOf(pairs.get("last-seq")),
      }));
    for (const stream of streams) known.set(stream.key, stream);
    const isComplete = integerOf(feed.get("complete")) === 1;
    incompleteSinceMs = isComplete ? Infinity : Math.min(incompleteSinceMs, monotonicMs());
    if (monotonicMs() - incompleteSinceMs >= incompleteMsMax)
      throw new ClusterError(
        `a shard has been unavailable for ${incompleteMsMax / 1000} s; vlot doctor shows which`,
      );
    return { isComplete, streams };
  };
  return { list, read };
}

/** Finds the end of each stream by reading, because the user may have no command on the streams but XRANGE. */
async function finalListing(known: readonly ListedStream[], read: FeedSource["read"]): Promise<Listing> {
  const streams: ListedStream[] = [];
  for (const stream of known) {
    let { lastId } = stream;
    for (;;) {
      const last = (await read(stream.key, lastId, "+")).at(-1);
      if (last === undefined) break;
      lastId = last.id;
    }
    streams.push({ ...stream, isCurrent: false, lastId });
  }
  return { isComplete: true, isDropped: true, streams };
}
