// WITHCURSOR and FT.CURSOR, on the node that the client is connected to. The rows are kept in an encoding of their own, because the next
// page may be read by a connection with the other protocol.

import { byteStringOf } from "../../base/byte-strings.ts";
import { documentsLevel } from "../../base/version.ts";
import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import type { AggregateResult } from "../../search/aggregation/pipeline.ts";
import { encodeRows } from "../../search/aggregation/resources.ts";
import { decodeCells, type Value } from "../../search/aggregation/values.ts";
import { Arguments } from "../../search/arguments.ts";
import { SearchError } from "../../search/limits.ts";
import type { ArgumentSpec, Command, LocalCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { isErrorReply, textsIn } from "../../engine/slots/encoded-replies.ts";
import { answerTexts } from "../../sharding/entries/cross-shard/parts.ts";
import { helpSubcommand } from "../help.ts";
import { indexArgument } from "./access.ts";
import { writeAggregateReply } from "./aggregate-reply.ts";
import { type Cursor, type CursorOptions, cursorsOf } from "./open-cursors.ts";
import { checkCursor } from "./permissions.ts";

/** For the string that stands for a row, beside its characters. */
const rowBytes = 48;
const idArgument: ArgumentSpec = { name: "cursor-id", type: "integer" };

const facts = { since: "1.1.0", group: "search", level: documentsLevel, keySpecs: [] } as const;

const read: LocalCommand = {
  ...facts,
  scope: "local",
  name: "read",
  summary: "Returns the next rows of an aggregation.",
  complexity: "O(N) where N is the number of rows returned.",
  arity: -4,
  flags: ["noscript"],
  categories: ["read"],
  arguments: [indexArgument, idArgument, { name: "count", type: "integer", token: "COUNT", optional: true }],
  run: refusing((context, args) => {
    const { client, reply, server } = context;
    const id = args.count("the cursor id");
    const count = args.take("COUNT") ? args.count("COUNT") : 0;
    if (!args.isAtEnd) throw args.unknown();
    const cursor = cursorsOf(server).use(id, client.user);
    if (cursor === undefined) throw new SearchError(searchErrors.cursorNotFound(id));
    checkCursor(context, cursor.indexName);
    if (writePage(reply, cursor, count || cursor.pageRows, id)) cursorsOf(server).delete(id);
  }),
};

const remove: LocalCommand = {
  ...facts,
  scope: "local",
  name: "del",
  summary: "Deletes a cursor.",
  complexity: "O(1)",
  arity: 4,
  flags: ["noscript"],
  categories: ["read"],
  arguments: [indexArgument, idArgument],
  run: refusing(({ client, reply, server }, args) => {
    const id = args.count("the cursor id");
    if (cursorsOf(server).use(id, client.user) === undefined)
      throw new SearchError(searchErrors.unknownCursor);
    cursorsOf(server).delete(id);
    reply.ok();
  }),
};

const help = helpSubcommand({
  container: "ft.cursor",
  group: "search",
  since: "1.1.0",
  lines: [
    "READ <index> <cursor-id> [COUNT <count>]",
    "    Return the next rows, and the cursor's id, or 0 after the last row.",
    "DEL <index> <cursor-id>",
    "    Delete the cursor.",
  ],
});

export const ftCursorCommand: Command = {
  ...facts,
  scope: "container",
  name: "ft.cursor",
  summary: "A container for the cursors of aggregations.",
  complexity: "Depends on subcommand.",
  arity: -2,
  flags: [],
  arguments: [],
  subcommands: [read, remove, help],
};

/** The whole result, for `openCursor`. Throws SearchError. */
export function writeForCursor(reply: Reply, { total, rows }: AggregateResult): void {
  answerTexts(reply, [String(total), ...encodeRows(rows)]);
}

/** Answers FT.AGGREGATE with the first page. `encoded` is from `writeForCursor`, or an error. */
export function openCursor(
  { client, reply, server }: LocalContext,
  indexName: string,
  options: CursorOptions,
  encoded: Uint8Array,
): void {
  const text = byteStringOf(encoded);
  if (isErrorReply(text)) return client.pass(encoded);
  const rows = textsIn(text);
  const total = Number(rows.shift());
  const bytes = text.length + rows.length * rowBytes;
  const cursor: Cursor = { ...options, user: client.user, indexName, total, rows, bytes, readCount: 0 };
  const id = rows.length > options.pageRows ? cursorsOf(server).add(cursor) : 0;
  if (typeof id === "string") reply.error(id);
  else writePage(reply, cursor, options.pageRows, id);
}

/** True if it was the last page. */
function writePage(reply: Reply, cursor: Cursor, count: number, id: number): boolean {
  const { readCount, rows, total } = cursor;
  const page = rows.slice(readCount, readCount + count);
  cursor.readCount += page.length;
  const isLast = cursor.readCount === rows.length;
  reply.array(2);
  writeAggregateReply(reply, { total, rows: page.map((row) => decodeCells(row) as Value[]) });
  reply.integer(isLast ? 0 : id);
  return isLast;
}

/** `run` gets the arguments after the index, and may throw SearchError. */
function refusing(run: (context: LocalContext, args: Arguments) => void): LocalCommand["run"] {
  return (context, args) => {
    try {
      run(context, new Arguments(args, 3));
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      context.reply.error(error.message);
    }
  };
}
