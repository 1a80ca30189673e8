// The part of a keyspace that effects have to reproduce, read from vlot and from a real server.

import { parseInteger } from "../../../src/base/numbers/parse-integer.ts";
import type { KeyEntry } from "../../../src/keyspace/key-entry.ts";
import { contentOf, type ValueContent } from "../../support/value-content.ts";
import { bulkOf, elementsOf } from "../comparison/reply-text.ts";
import type { Release } from "../targets/real-servers.ts";
import { contentInRedis } from "../targets/redis-content.ts";
import type { Target } from "../targets/target.ts";
import { releasedConsumerName } from "../../../src/values/stream/rebuilding.ts";

export interface KeyContent {
  /** 0 without a TTL. */
  readonly expireAtMs: number;
  readonly value: unknown;
}

/** A real server caps the delivery times at its own clock, which is far behind that of the test. */
const cappedFromMs = Date.now() - 1000;

export function ownContent({ value, expireAtMs }: KeyEntry, release: Release): KeyContent {
  return { expireAtMs, value: comparable(contentOf(value), release) };
}

export async function keysOfServer(server: Target): Promise<string[]> {
  const [reply = ""] = await server.exchange([["KEYS", "*"]]);
  return (elementsOf(reply) ?? []).map((element) => bulkOf(element) ?? "");
}

export async function serverContent(server: Target, key: string, release: Release): Promise<KeyContent> {
  const [expiry = ""] = await server.exchange([["PEXPIRETIME", key]]);
  const content = await contentInRedis(server, key);
  if (typeof content !== "string" && content[0] === "hash" && release !== "redis-7.2") {
    const [, ...fields] = content;
    const names = fields.map(([name]) => String(name));
    const [reply = ""] = await server.exchange([
      ["HPEXPIRETIME", key, "FIELDS", String(names.length), ...names],
    ]);
    for (const [at, element] of (elementsOf(reply) ?? []).entries())
      if (numberOf(element) > 0) fields[at]!.push(numberOf(element));
  }
  return { expireAtMs: Math.max(0, numberOf(expiry)), value: comparable(content, release) };
}

function numberOf(reply: string): number {
  return Number(parseInteger(reply.slice(1, -2)));
}

function comparable(content: ValueContent, release: Release): unknown {
  if (typeof content === "string") return content;
  const [type, ...rows] = content;
  if (type === "hash" && release === "redis-7.2") return [type, ...rows.map((row) => row.slice(0, 2))];
  // Whether -0 keeps its sign depends on the encoding that the server chooses.
  if (type === "zset") return [type, ...rows.map(([member, score]) => [member, Number(score) + 0])];
  if (type !== "stream") return content;
  const texts = rows.map((row) => row.map(String));
  return [type, ...comparableStream(texts, release)];
}

/** Without what effects do not carry; docs/internals/architecture.md lists it. */
function comparableStream([counters = [], ...rows]: string[][], release: Release): string[][] {
  const groupsAt = rows.findIndex(([word]) => word === "group");
  const entries = groupsAt < 0 ? rows : rows.slice(0, groupsAt);
  const ids = new Set(entries.map(([id]) => id));
  const groups = rows.slice(entries.length).flatMap((row): string[][] => {
    const [word = "", name = "", time = "", count = ""] = row;
    if (word === "consumer") return name === releasedConsumerName ? [] : [[word, name]];
    // Later servers cap a group's count of read entries at the count of added ones.
    if (word === "group") return [release === "redis-7.2" ? row : row.slice(0, 3)];
    if (name === releasedConsumerName && !ids.has(word)) return [];
    return [[word, name, Number(time) >= cappedFromMs ? "recent" : time, count]];
  });
  const [lastId = "", maxDeletedId = "", added = ""] = counters;
  // A server shows this unsigned counter as a signed one.
  const unsignedAdded = String(BigInt.asUintN(64, BigInt(added)));
  return [[lastId, maxDeletedId === "0-1" ? "0-0" : maxDeletedId, unsignedAdded], ...entries, ...groups];
}
