// The streams of change feeds in `vlot restore --keys`. A feed creates its stream again as soon as a flush has deleted it, so the key
// exists, but without its consumer groups and the entries that they had yet to read. The source's stream is therefore merged with it:
//
//   1. The entries that the cluster's stream has now are appended to the source's, here.
//   2. A script replaces the key with the result. It adds the entries that came meanwhile, and the groups that clients have created.

import { parseId } from "../../commands/streams/ids.ts";
import { fieldsOf, itemsOf, textOf } from "../../health/reply-values.ts";
import { dumpOf } from "../../rdb/dump.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { idText } from "../../values/stream/stream-id.ts";
import type { StreamValue } from "../../values/stream/stream-value.ts";
import { RefusalError, type RoutedClient } from "./routed-client.ts";

/** An entry of a feed has at most 128 kB. */
const entriesAtOnce = 200;

/** ARGV: the payload, its last ID, and the groups in it that replace those of the same name. Permissions are checked before the first write. */
const replaceScript = `
local key, replaced, groups = KEYS[1], {}, {}
for at = 3, #ARGV do replaced[ARGV[at]] = true end
local function named(list)
  local fields = {}
  for at = 1, #list, 2 do fields[list[at]] = list[at + 1] end
  return fields
end
for _, call in ipairs({
  {'XADD', key, '*', 'f', 'v'}, {'XCLAIM', key, 'g', 'c', 0, 0}, {'XGROUP', 'DESTROY', key, 'g'},
  {'XGROUP', 'CREATE', key, 'g', 0}, {'XGROUP', 'CREATECONSUMER', key, 'g', 'c'},
}) do
  if not redis.acl_check_cmd(unpack(call)) then return redis.error_reply('NOPERM the user may not run ' .. call[1]) end
end
local entries = redis.call('XRANGE', key, '(' .. ARGV[2], '+')
for _, row in ipairs(redis.call('XINFO', 'GROUPS', key)) do
  local group = named(row)
  group.consumers = redis.call('XINFO', 'CONSUMERS', key, group.name)
  group.pending = redis.call('XPENDING', key, group.name, '-', '+', group.pending)
  if not replaced[group.name] then groups[#groups + 1] = group end
end
redis.call('RESTORE', key, math.max(0, redis.call('PTTL', key)), ARGV[1], 'REPLACE')
for _, entry in ipairs(entries) do redis.call('XADD', key, entry[1], unpack(entry[2])) end
for _, group in ipairs(groups) do
  redis.call('XGROUP', 'DESTROY', key, group.name)
  redis.call('XGROUP', 'CREATE', key, group.name, group['last-delivered-id'])
  for _, row in ipairs(group.consumers) do redis.call('XGROUP', 'CREATECONSUMER', key, group.name, named(row).name) end
  for _, row in ipairs(group.pending) do
    redis.call('XCLAIM', key, group.name, row[2], 0, row[1], 'IDLE', row[3], 'RETRYCOUNT', row[4], 'FORCE', 'JUSTID')
  end
end
return 1`;

/** One stream of the source, and the key of database 0 in the cluster. Methods throw ClusterError. */
export class FeedStream {
  readonly #client: RoutedClient;
  readonly #key: string;
  readonly #stream: StreamValue;
  readonly #groups: readonly string[];

  /** `merge` changes `stream`. */
  constructor(client: RoutedClient, key: string, stream: StreamValue) {
    this.#client = client;
    this.#key = key;
    this.#stream = stream;
    this.#groups = Array.from(stream.groups.from(), ({ name }) => name);
  }

  /** Whether the cluster's stream has begun after the source's last entry, and lacks entries or groups of the source. */
  async wasRecreated(): Promise<boolean> {
    const key = this.#key;
    const type = await this.#ask("TYPE", key);
    if (type.kind !== "simple" || type.text !== "stream") return false;
    if (itemsOf(await this.#ask("XRANGE", key, "-", idText(this.#stream.lastId), "COUNT", "1")).length > 0)
      return false;
    const info = fieldsOf(await this.#ask("XINFO", "STREAM", key));
    // Otherwise the old entries may just have been trimmed.
    if (this.#stream.size > 0 && Bun.deepEquals(info.get("length"), info.get("entries-added"))) return true;
    const present = itemsOf(await this.#ask("XINFO", "GROUPS", key)).map((group) =>
      textOf(fieldsOf(group).get("name")),
    );
    return this.#groups.some((name) => !present.includes(name));
  }

  /** A group that both have stays as it is in the cluster, unless `replacesGroups`. */
  async merge(replacesGroups: boolean): Promise<void> {
    const key = this.#key;
    const stream = this.#stream;
    for (let count = entriesAtOnce; count === entriesAtOnce;) {
      const entries = itemsOf(
        await this.#ask("XRANGE", key, `(${idText(stream.lastId)}`, "+", "COUNT", String(entriesAtOnce)),
      );
      for (const [id, fields] of entries.map(itemsOf))
        stream.append(parseId(textOf(id))!, itemsOf(fields).map(textOf));
      count = entries.length;
    }
    const payload = dumpOf(stream);
    if (payload === null) throw new RefusalError(["RESTORE", key], "the stream is too large");
    await this.#ask(
      "EVAL",
      replaceScript,
      "1",
      key,
      payload,
      idText(stream.lastId),
      ...(replacesGroups ? this.#groups : []),
    );
  }

  async #ask(...args: readonly string[]): Promise<ReplyValue> {
    const { reply } = await this.#client.ask(this.#key, args);
    if (reply.kind === "error") throw new RefusalError([args[0]!, this.#key], reply.text);
    return reply;
  }
}
