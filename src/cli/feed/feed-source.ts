// Reads a change feed from a cluster with ordinary commands: CHANGEFEED LIST and XRANGE.

import type { ReplyValue } from "../../resp/reply-parser.ts";
import { ClusterError, type RoutedClient } from "../backup/routed-client.ts";

export interface ListedStream {
  readonly key: string;
  readonly lastId: string;
  readonly lastSequence: number;
}

export interface Listing {
  /** No stream can be missing. */
  readonly isComplete: boolean;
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

/** Its methods wait through failovers and migrations, and throw ClusterError. */
export function clusterSource(client: Pick<RoutedClient, "run">, name: string): FeedSource {
  const ask = async (args: readonly string[]): Promise<readonly ReplyValue[]> => {
    const replies: ReplyValue[] = [];
    await client.run(0, [{ args, answered: (reply) => void replies.push(reply) }]);
    const [reply] = replies;
    // A client has overwritten the stream. Its entries are reported as a gap.
    if (reply?.kind === "error" && !reply.text.startsWith("WRONGTYPE"))
      throw new ClusterError(`${args[0]} ${args[1]}: ${reply.text}`);
    return itemsOf(reply);
  };
  return {
    async list() {
      const feeds = (await ask(["CHANGEFEED", "LIST"])).map(pairsOf);
      const feed = feeds.find((pairs) => textOf(pairs.get("name")) === name);
      if (feed === undefined)
        throw new ClusterError(`there is no change feed '${name}'; CHANGEFEED LIST shows those that exist`);
      const streams = itemsOf(feed.get("streams")).map(pairsOf);
      return {
        isComplete: textOf(feed.get("complete")) === "1",
        streams: streams.map((pairs) => ({
          key: textOf(pairs.get("key")),
          lastId: textOf(pairs.get("last-id")),
          lastSequence: Number(textOf(pairs.get("last-seq"))),
        })),
      };
    },
    async read(key, afterId, lastId) {
      const entries = await ask(["XRANGE", key, `(${afterId}`, lastId, "COUNT", String(entriesPerRead)]);
      return entries.map(itemsOf).map(([id, fields]) => ({
        id: textOf(id),
        fields: new Map(Array.from(pairsOf(fields), ([field, value]) => [field, textOf(value)])),
      }));
    },
  };
}

function itemsOf(reply: ReplyValue | undefined): readonly ReplyValue[] {
  return reply?.kind === "array" ? reply.items : [];
}

function pairsOf(reply: ReplyValue | undefined): ReadonlyMap<string, ReplyValue> {
  const items = itemsOf(reply);
  const pairs = new Map<string, ReplyValue>();
  for (let at = 0; at + 1 < items.length; at += 2) pairs.set(textOf(items[at]), items[at + 1]!);
  return pairs;
}

function textOf(reply: ReplyValue | undefined): string {
  if (reply?.kind === "integer") return String(reply.value);
  return reply?.kind === "bulk" ? reply.text : "";
}
