// What the coordinator of a blocking command on several shards asks of each shard.

import { dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { type NamedKey, TextReader, type TextWriter } from "../../engine/slots/text-lists.ts";
import { errors } from "../../resp/errors.ts";
import { permitsUsedKeys } from "../../shard-entries/cross-shard/gateway-rules.ts";
import { readUsedKeys, requestWriter } from "../../shard-entries/cross-shard/messages.ts";
import { readFacts, usedKeysIn } from "../../shard-entries/cross-shard/parts.ts";
import { idAfter, idText, minStreamId } from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { parseId } from "../streams/ids.ts";
import { always } from "./timeout.ts";

/** What a blocking command waits for in one shard. All keys are of the request's database. */
export interface Awaited {
  readonly keys: readonly NamedKey[];
  readonly type: "list" | "zset" | "stream";
  /** For streams: the consumer group, or else for each key the last ID that was seen. */
  readonly group: string | null;
  readonly ids: readonly string[];
}

/** The RAFT.AWAIT for one shard. */
export function awaitArgs(awaited: Awaited): readonly string[] {
  return awaitedWriter(awaitCommand.name, awaited).texts;
}

/** Begins a request of that name. */
export function awaitedWriter(name: string, { keys, type, group, ids }: Awaited): TextWriter {
  const writer = requestWriter(name, 0, { keys, isWhole: false }).text(type);
  return writer.textList(group === null ? [] : [group]).textList(ids);
}

/** Reads what `awaitedWriter` wrote after the clock; null if it is malformed. */
export function readAwaited(reader: TextReader): Awaited | null {
  const { keys } = readUsedKeys(reader);
  const type = reader.text();
  const [group = null] = reader.textList();
  const ids = reader.textList();
  const isValid =
    reader.isValid && keys.length > 0 && (type === "list" || type === "zset" || type === "stream");
  return isValid ? { keys, type, group, ids } : null;
}

/** Whether the blocked command could finish with the key at index `at`, even if with an error. */
export function isReady({ db }: DataContext, { keys, type, group, ids }: Awaited, at: number): boolean {
  const entry = db.peek(keys[at]!.key, true);
  if (entry?.type !== "stream" || type !== "stream") return entry !== undefined || group !== null;
  return hasNewEntries(entry.value as StreamValue, group, ids[at] ?? "");
}

export const awaitCommand = dataCommand({
  ...readFacts,
  name: "raft.await",
  summary: "Internal: waits until a blocking command may find something in one of the keys.",
  complexity: "O(N) with N keys",
  usedKeys: usedKeysIn,
  permitsGateway: permitsUsedKeys,
  waits: always,
  run(context, args) {
    const awaited = readAwaited(new TextReader(args, 2));
    if (awaited === null) return context.reply.error(errors.syntax);
    const { group, type } = awaited;
    const keys = awaited.keys.map(({ key }) => key);
    if (!context.mayWait || keys.some((_, at) => isReady(context, awaited, at))) context.reply.integer(1);
    else context.waitFor({ type, keys, deadlineMs: Infinity, args, group });
  },
});

/** Whether the stream has an entry after the position of the group, or without one after `seenId`; true if there is no such group or ID. */
export function hasNewEntries(stream: StreamValue, group: string | null, seenId: string): boolean {
  const lastId = group === null ? parseId(seenId) : stream.groups.find({ name: group })?.lastId;
  if (lastId === undefined || lastId === null) return true;
  const from = idAfter(lastId);
  return from !== null && stream.entries(from).next().done !== true;
}

/** What `$` stands for in XREAD. */
export const lastIdCommand = dataCommand({
  ...readFacts,
  name: "raft.lastid",
  summary: "Internal: returns the last ID of a stream, or 0-0.",
  keys: ["RO"],
  complexity: "O(1)",
  syntax: "key",
  permitsGateway: (args, rights, dbIndex) => rights.mayName({ dbIndex, key: args[1]! }),
  run({ db, reply }, args) {
    const entry = db.peek(args[1]!, true);
    const value = entry?.type === "stream" ? entry.value : null;
    reply.simple(idText(value instanceof StreamValue ? value.lastId : minStreamId));
  },
});
