// What a key of a redis-server holds, as its commands tell it, in the form of support/value-content.ts.

import type { ValueContent } from "../../support/value-content.ts";
import { bulkOf, elementsOf, integerOf } from "../comparison/reply-text.ts";
import type { Args, Target } from "./target.ts";

/** A reply as plain data; integers as their digits, nil as null. */
type Plain = string | null | readonly Plain[];

/** For the server and the name of a key that is there. */
export async function contentInRedis(server: Target, key: string): Promise<ValueContent> {
  const ask = async (...args: Args): Promise<Plain> => plainOf((await server.exchange([args]))[0] ?? "");
  const type = textOf(plainOf((await server.exchange([["TYPE", key]]))[0] ?? ""));
  switch (type) {
    case "string":
      return textOf(await ask("GET", key));
    case "list":
      return ["list", ...inGroups(await ask("LRANGE", key, "0", "-1"), 1)];
    case "set":
      return ["set", ...sorted(inGroups(await ask("SMEMBERS", key), 1))];
    case "hash":
      return ["hash", ...sorted(inGroups(await ask("HGETALL", key), 2))];
    case "zset": {
      const members = inGroups(await ask("ZRANGE", key, "0", "-1", "WITHSCORES"), 2);
      return ["zset", ...members.map(([member = "", score = ""]) => [member, scoreOf(score)])];
    }
    case "stream":
      return ["stream", ...streamParts(await ask("XINFO", "STREAM", key, "FULL", "COUNT", "0"))];
    default:
      throw new Error(`no content known for a ${type}`);
  }
}

function streamParts(info: Plain): string[][] {
  const stream = recordOf(info);
  const parts = [
    ["last-generated-id", "max-deleted-entry-id", "entries-added"].map((name) => textOf(stream[name])),
  ];
  for (const entry of listOf(stream["entries"])) {
    const [id, fields] = listOf(entry);
    parts.push([textOf(id), ...listOf(fields).map(textOf)]);
  }
  for (const group of listOf(stream["groups"]).map(recordOf)) {
    const read = group["entries-read"] ?? null;
    parts.push([
      "group",
      textOf(group["name"]),
      textOf(group["last-delivered-id"]),
      read === null ? "null" : textOf(read),
    ]);
    for (const consumer of listOf(group["consumers"]).map(recordOf))
      parts.push(["consumer", textOf(consumer["name"]), textOf(consumer["seen-time"])]);
    for (const pending of listOf(group["pending"])) parts.push(listOf(pending).map(textOf));
  }
  return parts;
}

function plainOf(reply: string): Plain {
  const integer = integerOf(reply);
  if (integer !== null) return String(integer);
  const elements = elementsOf(reply);
  if (elements !== null) return elements.map(plainOf);
  return reply.startsWith("+") ? reply.slice(1, -2) : bulkOf(reply);
}

function listOf(value: Plain | undefined): readonly Plain[] {
  if (!Array.isArray(value)) throw new Error(`no array: ${JSON.stringify(value)}`);
  return value;
}

function textOf(value: Plain | undefined): string {
  if (typeof value !== "string") throw new Error(`no text: ${JSON.stringify(value)}`);
  return value;
}

function recordOf(value: Plain): Record<string, Plain> {
  const parts = listOf(value);
  return Object.fromEntries(
    parts.flatMap((name, at) => (at % 2 === 0 ? [[textOf(name), parts[at + 1] ?? null]] : [])),
  );
}

function inGroups(value: Plain, length: number): string[][] {
  const texts = listOf(value).map(textOf);
  return Array.from({ length: texts.length / length }, (_, at) =>
    texts.slice(at * length, (at + 1) * length),
  );
}

function scoreOf(text: string): number {
  if (text === "inf") return Infinity;
  return text === "-inf" ? -Infinity : Number(text);
}

function sorted(entries: string[][]): string[][] {
  return entries.sort(([a = ""], [b = ""]) => (a < b ? -1 : 1));
}
