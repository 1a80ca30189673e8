// WITHCURSOR and FT.CURSOR, on the node that the client is connected to.

import { Budget } from "../../base/budget.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import type { Sliced } from "../../base/slices.ts";
import { documentsLevel } from "../../base/version.ts";
import type { CommonClusterPort } from "../../engine/ports/cluster-port.ts";
import { defaultLimits } from "../../keyspace/limits.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { Arguments, shown } from "../../search/arguments.ts";
import { limitQueryTime, SearchError, timeoutMsMax } from "../../search/limits.ts";
import { containerCommand, type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { budgetLimitsOf } from "../../engine/limits/command-budget.ts";
import type { LaterReply } from "../../engine/ports/client-port.ts";
import type { Remainder } from "../../engine/ports/continuation.ts";
import { isErrorReply } from "../../engine/slots/encoded-replies.ts";
import { helpSubcommand } from "../help.ts";
import { writeAggregateReply } from "./aggregate-reply.ts";
import { type CursorRows, cursorRowsOf } from "./cursor-rows.ts";
import { type Cursor, cursorsOf, showCursorsIn } from "./open-cursors.ts";
import { checkCursor } from "./permissions.ts";
import { withErrorReply } from "./queries.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { indexesOf } from "../../search/indexes.ts";

const facts = { since: "1.1.0", group: "search", level: documentsLevel } as const;

const read = localCommand({
  ...facts,
  name: "ft.cursor|read",
  summary: "Returns the next rows of an aggregation.",
  complexity: "O(N) with N rows in the page",
  flags: ["noscript"],
  categories: ["read"],
  syntax: "index cursor-id:int [COUNT count:int]",
  run: refusing((context, args) => {
    const { client, server } = context;
    const id = args.count("the cursor id");
    const count = args.take("COUNT") ? countIn(args.text("COUNT")) : 0;
    if (!args.isAtEnd) throw args.unknown();
    const cursor = cursorsOf(server).use(id, client.user);
    if (cursor === undefined) throw new SearchError(searchErrors.cursorNotFound(id));
    if (cursor.life?.isDropped === true) throw new SearchError(searchErrors.noSuchIndex(cursor.indexName));
    checkCursor(context, cursor);
    answerWithPage(context, cursor.rows, count || cursor.pageRows, id);
  }),
});

const remove = localCommand({
  ...facts,
  name: "ft.cursor|del",
  summary: "Closes a cursor before its last row, and frees its memory.",
  flags: ["noscript"],
  categories: ["read"],
  syntax: "index cursor-id:int",
  run: refusing(({ client, reply, server }, args) => {
    const id = args.count("the cursor id");
    if (cursorsOf(server).use(id, client.user) === undefined)
      throw new SearchError(searchErrors.unknownCursor);
    cursorsOf(server).delete(id);
    reply.ok();
  }),
});

const help = helpSubcommand({ container: "ft.cursor", group: "search", since: "1.1.0" });

export const ftCursorCommand = containerCommand({
  ...facts,
  name: "ft.cursor",
  onGateway: "local",
  summary: "Reads and closes the cursors of aggregations.",
  flags: [],
  subcommands: [read, remove, help],
});

/** Answers FT.AGGREGATE with the first page. `encoded` and `remainder` are from `passToCursor`, or `encoded` is an error. */
export function openCursor(
  context: LocalContext,
  options: Omit<Cursor, "rows" | "user">,
  encoded: Uint8Array,
  remainder: Remainder | null,
): void {
  const { client, reply, server } = context;
  const text = byteStringOf(encoded);
  if (isErrorReply(text)) return client.pass(encoded);
  const rows = cursorRowsOf(text, remainder);
  const { keyspace } = context.cluster;
  const life =
    keyspace === null ? undefined : indexesOf(keyspace).find(options.dbIndex, options.indexName)?.life;
  if (keyspace !== null) showCursorsIn(keyspace, server);
  const id =
    rows.leftCount >= options.pageRows
      ? cursorsOf(server).add({ ...options, user: client.user, rows, life })
      : 0;
  if (typeof id === "number") return answerWithPage(context, rows, options.pageRows, id);
  rows.close();
  reply.error(id);
}

/** The cursor is deleted after its last page, and after a failure. */
function answerWithPage(
  { client, cluster, reply, server }: LocalContext<CommonClusterPort>,
  rows: CursorRows,
  count: number,
  id: number,
): void {
  const budget = new Budget(budgetLimitsOf(cluster.keyspace?.limits ?? defaultLimits));
  // As in Redis, a full page is never the last.
  const isLast = rows.leftCount < count;
  const page = rows.take(count, budget);

  const written = new ReplyBuffer();
  written.protocol = reply.protocol;
  function* work(): Sliced {
    limitQueryTime(budget, server.slices.monotonicMs, timeoutMsMax);
    const result = yield* page;
    written.array(2);
    yield* writeAggregateReply(result.rows.length === 0 ? { ...result, total: 0 } : result, {
      budget,
      reply: written,
    });
    written.integer(isLast ? 0 : id);
  }
  let later: LaterReply | null = null;
  let isDone = false;
  const done = (error: string | null | undefined): void => {
    const write = (to: Reply): void => (error == null ? client.pass(written.takeAll()) : to.error(error));
    isDone = true;
    if (isLast || error !== null) {
      rows.close();
      cursorsOf(server).delete(id);
    }
    if (later === null) write(reply);
    else later.answer(write);
  };
  server.slices.start({ work: withErrorReply(work(), budget), budget, isAbandoned: () => false, done });
  if (!isDone) later = client.answerLater();
}

function countIn(text: string): number {
  const count = parseSafeInteger(text);
  if (count === null || count < 0) throw new SearchError(`ERR Bad value for COUNT: \`${shown(text)}\``);
  return count;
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
