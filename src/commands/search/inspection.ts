// FT.INFO and FT._LIST.

import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { TextIndex } from "../../search/fields/text-index.ts";
import { type SlotFlags, visibilityOf } from "../../search/index-view.ts";
import { indexesOf } from "../../search/indexes.ts";
import { indexingBacklogMsMax, SearchLimitError } from "../../search/limits.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { catchUp, findIndex, searchCommand } from "./access.ts";
import { type IndexFigures, writeIndexInfo } from "./index-info.ts";
import { isPermitted } from "./permissions.ts";
import { ftTagValuesCommand } from "./tag-values.ts";
import { cursorsIn } from "./open-cursors.ts";
import { givenName, resolveName } from "../../search/index-names.ts";

const ftInfoCommand: DataCommand = searchCommand({
  name: "ft.info",
  summary: "Returns the definition and the size of an index.",
  since: "1.0.0",
  complexity: "O(K) with K fields; on shards, also a pass over the documents",
  flags: ["readonly", "noscript"],
  usesAllKeys: "shard",
  syntax: "index",
  run(context, args) {
    const index = findIndex(context, args, searchErrors.unknownIndex(args[1]!));
    const figures = figuresOf(context, index, null);
    writeIndexInfo(context.reply, { ...index, name: givenName(index.name) }, index.contents, figures);
  },
});

const list = searchCommand({
  name: "ft._list",
  summary: "Returns the names of the indexes that the user may query.",
  since: "2.0.0",
  complexity: "O(N log N) to sort N index names",
  flags: ["readonly", "noscript"],
  usesAllKeys: "shard",
  run: (context) => writeSet(context.reply, indexNamesFor(context)),
});

export const searchInspectionCommands: readonly DataCommand[] = [ftInfoCommand, list, ftTagValuesCommand];

/** Those that the caller may query, in order. Throws SearchError. */
export function indexNamesFor(context: DataContext): string[] {
  if (context.isLogged) throw new SearchLimitError(searchErrors.amongWrites);
  const permitted = indexesOf(context.keyspace).all.filter(
    ({ dbIndex, name, schema }) =>
      (dbIndex === 0 || dbIndex === context.dbIndex) &&
      isPermitted(context, ["ft._list"], { name, schema }, false),
  );
  return [...new Set(permitted.map(({ name }) => givenName(name)))].sort();
}

/** In RESP2 an array. */
function writeSet(reply: Reply, texts: readonly string[]): void {
  reply.set(texts.length);
  for (const text of texts) reply.bulk(text);
}

/** First indexes what is left, unless that takes long. */
export function figuresOf(context: DataContext, index: SearchIndex, slots: SlotFlags | null): IndexFigures {
  catchUp(context, index, indexingBacklogMsMax);
  const { contents } = index;
  const { keys } = contents;
  const isVisible = visibilityOf(context.keyspace, index, slots);
  const cursors = cursorsIn(context.keyspace);
  const figures: IndexFigures = {
    documents: keys.size,
    documentIds: keys.idLimit - 1,
    terms: 0,
    records: 0,
    invertedBytes: 0,
    vectorBytes: 0,
    shapeBytes: 0,
    graphBacklog: contents.graphBacklog,
    tableBytes: contents.tableBytes,
    sortableBytes: 0,
    keyBytes: keys.bytes,
    totalBytes: contents.bytes,
    failures: contents.failures.count,
    indexing: Number(index.hasKeysToIndex),
    progress: index.progress,
    indexCount: 1,
    indexingMs: index.indexingMs,
    uses: ++index.useCount,
    dialect1: Number(index.usedDialects.has(1)),
    dialect2: Number(index.usedDialects.has(2)),
    dialect3: Number(index.usedDialects.has(3)),
    dialect4: Number(index.usedDialects.has(4)),
    cursors: cursors.filter(
      ({ dbIndex, indexName }) =>
        resolveName(context.keyspace.definitions, dbIndex, indexName) === index.name,
    ).length,
    allCursors: cursors.length,
  };
  if (isVisible !== null)
    for (let document = 1; document < keys.idLimit; document++)
      if (keys.has(document) && !isVisible(document)) figures.documents--;
  for (const { field, index: part, sortTexts } of contents.fields.values()) {
    if (part instanceof TextIndex) figures.terms += part.postings.dictionary.size;
    figures.records += part?.recordCount ?? 0;
    const kind =
      field.type === "VECTOR" ? "vectorBytes" : field.type === "GEOSHAPE" ? "shapeBytes" : "invertedBytes";
    figures[kind] += part?.bytes ?? 0;
    figures.sortableBytes += sortTexts?.bytes ?? 0;
  }
  return figures;
}
