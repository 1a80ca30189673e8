// Replies in the two forms in which redis-cli prints them. All texts are byte strings.
//
//   for people               raw
//   1) "a"                   a
//   2) 1) (integer) 7        7
//      2) (nil)

import { unreachable } from "../../base/assert.ts";
import { formatDouble } from "../../base/numbers/format-double.ts";
import { quoted } from "../../base/quoting.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";

/** The commands whose bulk reply redis-cli prints as it is, in both forms. RESP2 does not mark such replies. */
const reportCommand =
  /^(info|lolwut|(cluster (info|nodes)|client (info|list)|memory (doctor|malloc-stats)|latency (doctor|graph)|debug (htstats|htstats-key|client-eviction)))( |$)/i;

/** What is printed for the reply to the command `args`. */
export function replyText(args: readonly string[], reply: ReplyValue, isRaw: boolean): string {
  const isText = reply.kind === "bulk" || reply.kind === "verbatim";
  if (isText && reportCommand.test(args.slice(0, 2).join(" "))) return reply.text;
  return isRaw ? `${rawText(reply)}\n` : readableText(reply, "");
}

/** Whether the reply is an error or contains one, as that of EXEC can. */
export function hasError(reply: ReplyValue): boolean {
  return reply.kind === "error" || (reply.kind === "array" && reply.items.some(hasError));
}

function rawText(reply: ReplyValue): string {
  switch (reply.kind) {
    case "simple":
    case "bulk":
    case "verbatim":
      return reply.text;
    case "error":
      return `${reply.text}\n`;
    case "nil":
      return "";
    case "integer":
      return String(reply.value);
    case "double":
      return formatDouble(reply.value);
    case "bigNumber":
      return reply.digits;
    case "boolean":
      return `(${reply.value})`;
    case "array":
    case "set":
    case "push":
      return reply.items.map(rawText).join("\n");
    case "map":
      return reply.entries.map((entry) => entry.map(rawText).join(" ")).join("\n");
    default:
      return unreachable(reply);
  }
}

/** Ends with a line feed. `indent` begins each line after the first. */
function readableText(reply: ReplyValue, indent: string): string {
  switch (reply.kind) {
    case "simple":
    case "verbatim":
      return `${reply.text}\n`;
    case "bulk":
      return `${quoted(reply.text)}\n`;
    case "error":
      return `(error) ${reply.text}\n`;
    case "nil":
      return "(nil)\n";
    case "integer":
    case "double":
      return `(${reply.kind}) ${rawText(reply)}\n`;
    case "bigNumber":
      return `(big number) ${reply.digits}\n`;
    case "boolean":
      return `${rawText(reply)}\n`;
    case "array":
    case "set":
    case "push":
      if (reply.items.length === 0) return `(empty ${reply.kind})\n`;
      return numbered(reply.items, reply.kind === "set" ? "~" : ")", indent, readableText);
    case "map":
      return reply.entries.length === 0 ? "(empty hash)\n" : numbered(reply.entries, "#", indent, entryText);
    default:
      return unreachable(reply);
  }
}

function numbered<Item>(
  items: readonly Item[],
  mark: string,
  indent: string,
  textOf: (item: Item, indent: string) => string,
): string {
  const width = String(items.length).length;
  const inner = indent + " ".repeat(width + 2);
  return items
    .map((item, at) => `${String(at + 1).padStart(width)}${mark} ${textOf(item, inner)}`)
    .join(indent);
}

function entryText([key, value]: readonly [ReplyValue, ReplyValue], indent: string): string {
  const gap = hasSeveralLines(value) ? `\n${indent}` : "";
  return `${readableText(key, indent).slice(0, -1)} => ${gap}${readableText(value, indent)}`;
}

function hasSeveralLines(reply: ReplyValue): boolean {
  const values =
    reply.kind === "map" ? reply.entries.map(([, value]) => value) : "items" in reply ? reply.items : [];
  return values.length > 1 || values.some(hasSeveralLines);
}
