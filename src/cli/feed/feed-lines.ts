// The JSON lines of `vlot feed`, and its position file.

import { isUtf8 } from "node:buffer";
import { closeSync, existsSync, openSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { escapeControlsInLines } from "../../base/control-characters.ts";
import { messageOf } from "../../base/message-of.ts";
import { ConfigError } from "../../config/config-error.ts";
import { withoutMark } from "../../config/configuration-file.ts";
import { platform } from "../../platform/platform.ts";
import type { FeedItem, StreamPosition } from "./feed-merge.ts";

/** One line, with its line break. */
export function lineOf(item: FeedItem): string {
  return `${escapeControlsInLines(JSON.stringify(objectOf(item)))}\n`;
}

function objectOf(item: FeedItem): object {
  const stream = jsonText(item.stream);
  if (item.kind === "gap") return { stream, event: "gap", "after-seq": item.afterSeq, missed: item.missed };
  const fields = Array.from(item.entry.fields, ([name, text]) => [name, jsonValue(name, text)]);
  return { stream, id: item.entry.id, ...Object.fromEntries(fields) };
}

function jsonValue(name: string, text: string): unknown {
  if (name === "effect" || name === "prefixes") return parsedEffect(text);
  return ["key", "event", "slots", "order"].includes(name) ? jsonText(text) : Number(text);
}

function parsedEffect(text: string): unknown {
  try {
    return JSON.parse(text, (_, value: unknown) => (typeof value === "string" ? jsonText(value) : value));
  } catch {
    // A client has added this entry.
    return jsonText(text);
  }
}

/** A byte string as a JSON string if it is valid UTF-8, and otherwise in Base64. */
function jsonText(text: string): string | { readonly base64: string } {
  const bytes = Buffer.from(text, "latin1");
  return isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString("base64") };
}

/** Null if there is no such file yet. Throws ConfigError if it is not a position in the feed `name`. */
export function readPosition(path: string, name: string): Map<string, StreamPosition> | null {
  if (!existsSync(path)) return null;
  try {
    const saved = JSON.parse(withoutMark(readFileSync(path, "latin1"))) as {
      readonly feed: string;
      readonly streams: Record<string, StreamPosition>;
    };
    if (saved.feed !== name) throw new Error("it is not a position in this feed");
    const positions = new Map(Object.entries(saved.streams));
    for (const { id, seq } of positions.values())
      if (!/^\d+-\d+$/.test(id) || !Number.isSafeInteger(seq)) throw new Error("it has an invalid position");
    return positions;
  } catch (error) {
    throw new ConfigError("BAD_VALUE", `cannot continue from ${path}: ${messageOf(error)}`, 1);
  }
}

/** Replaces the file atomically. Throws ConfigError. */
export function savePosition(
  path: string,
  name: string,
  positions: ReadonlyMap<string, StreamPosition>,
): void {
  try {
    const file = openSync(`${path}.tmp`, "w");
    writeFileSync(
      file,
      `${JSON.stringify({ feed: name, streams: Object.fromEntries(positions) })}\n`,
      "latin1",
    );
    platform.syncData(file);
    closeSync(file);
    renameSync(`${path}.tmp`, path);
  } catch (error) {
    throw new ConfigError("BAD_VALUE", `cannot save the position in ${path}: ${messageOf(error)}`, 1);
  }
}
