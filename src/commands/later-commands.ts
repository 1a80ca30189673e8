// Translates commands of Redis 8 and Valkey 9 into commands that a cluster below feature level 10 knows too. They occur in append-only files and
// replication streams. A server logs a command only if it has changed something, so its conditions were met and are not checked again.

import { bytesOf } from "../base/byte-strings.ts";
import { rulesAt } from "../base/level-rules.ts";
import { featureLevel } from "../base/version.ts";
import { parseId } from "./streams/ids.ts";
import { HashValue } from "../values/hash/hash-value.ts";
import { compareIds, type StreamId } from "../values/stream/stream-id.ts";
import { StreamValue } from "../values/stream/stream-value.ts";
import type { Database } from "../keyspace/database.ts";
import { dumpOf, laterValue } from "../rdb/dump.ts";

type Args = readonly string[];

/** The commands to run instead; `[]` where nothing is to be done. */
type Translation = (args: Args, database: Database, level: number) => readonly Args[];

const translations: ReadonlyMap<string, Translation> = new Map<string, Translation>([
  ["set", (args) => [withoutComparison(args)]],
  ["msetex", setMany],
  ["hsetex", belowLevel10(setFields)],
  ["hgetdel", (args) => [["HDEL", args[1] ?? "", ...args.slice(4)]]],
  ["restore", (args) => [withOlderPayload(args)]],
  ["xdelex", belowLevel10((args, database) => deleteEntries(args, 2, database))],
  [
    "xackdel",
    belowLevel10((args, database) => [
      ["XACK", args[1] ?? "", args[2] ?? "", ...idsIn(args)],
      ...deleteEntries(args, 3, database),
    ]),
  ],
]);

/** Whether the translation depends on the stored data, so that only a node that has the data can do it. */
export function dependsOnData(args: Args): boolean {
  return /^(hsetex|xdelex|xackdel)$/i.test(args[0] ?? "");
}

/** The commands to run for `args`, which is not empty; `args` itself if it needs no translation. `database` is the one that it runs in. */
export function knownCommands(args: Args, database: Database, level: number = featureLevel): readonly Args[] {
  return translations.get(args[0]!.toLowerCase())?.(args, database, level) ?? [args];
}

/** For a command that is translated when its entry is applied: stored entries must keep their results. */
function belowLevel10(translation: Translation): Translation {
  return (args, database, level) =>
    rulesAt(level).hasRedis8Commands ? [args] : translation(args, database, level);
}

function has(args: Args, from: number, word: string): boolean {
  return args.some((arg, at) => at >= from && arg.toLowerCase() === word);
}

/** SET key value … [IFEQ | IFNE | IFDEQ | IFDNE other] … */
function withoutComparison(args: Args): Args {
  const at = args.findIndex((word, place) => place > 2 && /^ifd?(eq|ne)$/i.test(word));
  return at < 0 ? args : [...args.slice(0, at), ...args.slice(at + 2)];
}

/** MSETEX count (key value)… [NX | XX] [deadline | KEEPTTL] */
function setMany(args: Args): readonly Args[] {
  const end = 2 + 2 * Number(args[1]);
  const options = args.slice(end).filter((word) => !/^[nx]x$/i.test(word));
  return Array.from({ length: Number(args[1]) }, (_, at) => [
    "SET",
    args[2 + 2 * at] ?? "",
    args[3 + 2 * at] ?? "",
    ...options,
  ]);
}

/** HSETEX key [FNX | FXX] [deadline | KEEPTTL] FIELDS count (field value)… */
function setFields(args: Args, database: Database): readonly Args[] {
  const key = args[1] ?? "";
  const at = args.findIndex((word, place) => place > 1 && word.toLowerCase() === "fields");
  const pairs = args.slice(at + 2);
  const fields = pairs.filter((_, place) => place % 2 === 0);
  const commands: Args[] = [["HSET", key, ...pairs]];
  const unit = args.findIndex((word, place) => place > 1 && place < at && /^p?x(at)?$|^ex(at)?$/i.test(word));
  if (unit > 0) {
    const command = { ex: "HEXPIRE", px: "HPEXPIRE", exat: "HEXPIREAT", pxat: "HPEXPIREAT" }[
      args[unit]!.toLowerCase()
    ];
    commands.push([command ?? "", key, args[unit + 1] ?? "", "FIELDS", String(fields.length), ...fields]);
  } else if (has(args.slice(0, at), 2, "keepttl")) {
    const value = database.peek(key)?.value;
    for (const field of fields) {
      const deadlineMs = value instanceof HashValue ? (value.deadlines?.of(field) ?? 0) : 0;
      if (deadlineMs > 0) commands.push(["HPEXPIREAT", key, String(deadlineMs), "FIELDS", "1", field]);
    }
  }
  return commands;
}

/** RESTORE key ttl payload …: a payload of a later RDB version is encoded again in vlot's version. */
function withOlderPayload(args: Args): Args {
  const value = laterValue(bytesOf(args[3] ?? ""));
  const payload = value === null ? null : dumpOf(value);
  return payload === null ? args : [...args.slice(0, 3), payload, ...args.slice(4)];
}

/** The IDs behind `IDS count`. */
function idsIn(args: Args): Args {
  return args.slice(args.findIndex((word, at) => at > 1 && word.toLowerCase() === "ids") + 2);
}

/** … [policy] IDS count id …, with the policy at `from`. */
function deleteEntries(args: Args, from: number, database: Database): readonly Args[] {
  const key = args[1] ?? "";
  const policy = args[from]?.toLowerCase() ?? "";
  const value = database.peek(key)?.value;
  if (!(value instanceof StreamValue)) return [];
  const ids = idsIn(args).filter((id) => policy !== "acked" || isDone(value, parseId(id)));
  if (ids.length === 0) return [];
  const commands: Args[] = [["XDEL", key, ...ids]];
  if (policy === "delref")
    for (const { name } of value.groups.from()) commands.push(["XACK", key, name, ...ids]);
  return commands;
}

/** Whether all groups have read the entry and none has it pending. */
function isDone(stream: StreamValue, id: StreamId | null): boolean {
  if (id === null) return false;
  for (const group of stream.groups.from())
    if (compareIds(group.lastId, id) < 0 || group.pending.find(id) !== undefined) return false;
  return true;
}
