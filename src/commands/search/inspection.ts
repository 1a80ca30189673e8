// FT.INFO and FT._LIST.

import type { Reply } from "../../resp/reply.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { TextIndex } from "../../search/fields/text-index.ts";
import type { IndexContents } from "../../search/index-contents.ts";
import { type SlotFlags, visibilityOf } from "../../search/index-view.ts";
import { indexesOf } from "../../search/indexes.ts";
import { indexingBacklogMsMax, SearchError } from "../../search/limits.ts";
import type { Field, Schema } from "../../search/schema.ts";
import { graphDefaults } from "../../search/vectors/vector-field.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import type { DataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { catchUp, findIndex, indexArgument, searchCommand } from "./access.ts";
import { isPermitted } from "./permissions.ts";
import { ftTagValuesCommand } from "./tag-values.ts";

/** What FT.INFO counts, on this node. Those of several shards can be added up. */
export interface IndexFigures {
  documents: number;
  documentIds: number;
  terms: number;
  records: number;
  invertedBytes: number;
  vectorBytes: number;
  /** Changes of vectors that HNSW graphs have yet to get. */
  graphBacklog: number;
  tableBytes: number;
  sortableBytes: number;
  keyBytes: number;
  totalBytes: number;
  failures: number;
  /** 1 if `documents` may be incomplete. */
  indexing: number;
  /** From 0 to 1, of `indexCount` indexes. */
  progress: number;
  indexCount: number;
  indexingMs: number;
  uses: number;
}

/** A bigint is written as an integer, a number as a double, and an object as a map. */
type InfoValue = string | bigint | number | readonly InfoValue[] | { readonly [name: string]: InfoValue };

const ftInfoCommand: DataCommand = searchCommand({
  name: "ft.info",
  summary: "Returns the definition and the size of an index.",
  since: "1.0.0",
  complexity: "O(1), or on shards O(N) where N is the number of documents.",
  arity: 2,
  flags: ["readonly", "noscript"],
  usesAllKeys: true,
  arguments: [indexArgument],
  run(context, args) {
    const index = findIndex(context, args, searchErrors.unknownIndex);
    writeIndexInfo(context.reply, index, figuresOf(context, index, null));
  },
});

const list = searchCommand({
  name: "ft._list",
  summary: "Returns the names of the indexes that the user may query.",
  since: "2.0.0",
  complexity: "O(N) where N is the number of indexes.",
  arity: 1,
  flags: ["readonly", "noscript"],
  usesAllKeys: true,
  arguments: [],
  run: (context) => writeSet(context.reply, indexNamesFor(context)),
});

export const searchInspectionCommands: readonly DataCommand[] = [ftInfoCommand, list, ftTagValuesCommand];

/** Those that the caller may query, in order. Throws SearchError. */
export function indexNamesFor(context: DataContext): string[] {
  if (context.isLogged) throw new SearchError(searchErrors.amongWrites);
  const permitted = indexesOf(context.keyspace).all.filter(({ schema }) =>
    isPermitted(context, ["ft._list"], schema, false),
  );
  return permitted.map((index) => index.name).sort();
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
  const isVisible = visibilityOf(context.keyspace, contents, slots);
  const figures: IndexFigures = {
    documents: keys.size,
    documentIds: keys.idLimit - 1,
    terms: 0,
    records: 0,
    invertedBytes: 0,
    vectorBytes: 0,
    graphBacklog: contents.graphBacklog,
    tableBytes: contents.tableBytes,
    sortableBytes: 0,
    keyBytes: keys.bytes,
    totalBytes: contents.bytes,
    failures: contents.failureCount,
    indexing: Number(index.hasKeysToIndex),
    progress: index.progress,
    indexCount: 1,
    indexingMs: index.indexingMs,
    uses: index.useCount,
  };
  if (isVisible !== null)
    for (let document = 1; document < keys.idLimit; document++)
      if (keys.has(document) && !isVisible(document)) figures.documents--;
  for (const { field, index: part, sortTexts } of contents.fields.values()) {
    if (part instanceof TextIndex) figures.terms += part.postings.dictionary.size;
    figures.records += part?.recordCount ?? 0;
    figures[field.type === "VECTOR" ? "vectorBytes" : "invertedBytes"] += part?.bytes ?? 0;
    figures.sortableBytes += sortTexts?.bytes ?? 0;
  }
  return figures;
}

/** node-redis 4 reads the fields up to `stopwords_list` by their positions. Those about parts that vlot does not have are 0. */
export function writeIndexInfo(
  reply: Reply,
  {
    name,
    schema,
    contents,
  }: Pick<SearchIndex, "name" | "schema"> & { readonly contents: Pick<IndexContents, "lastFailure"> },
  figures: IndexFigures,
): void {
  writeValue(reply, {
    index_name: name,
    index_options: [],
    index_definition: definitionInfo(schema),
    attributes: [...schema.fields.values()].map((field) => fieldInfo(field, reply.protocol)),
    num_docs: BigInt(figures.documents),
    max_doc_id: BigInt(figures.documentIds),
    num_terms: BigInt(figures.terms),
    num_records: BigInt(figures.records),
    inverted_sz_mb: megabytes(figures.invertedBytes),
    vector_index_sz_mb: megabytes(figures.vectorBytes),
    total_inverted_index_blocks: 0n,
    offset_vectors_sz_mb: 0,
    doc_table_size_mb: megabytes(figures.tableBytes),
    sortable_values_size_mb: megabytes(figures.sortableBytes),
    key_table_size_mb: megabytes(figures.keyBytes),
    records_per_doc_avg: figures.records / Math.max(1, figures.documents),
    bytes_per_record_avg: figures.invertedBytes / Math.max(1, figures.records),
    offsets_per_term_avg: 0,
    offset_bits_per_record_avg: 0,
    hash_indexing_failures: BigInt(figures.failures),
    indexing: BigInt(Math.min(1, figures.indexing)),
    percent_indexed: figures.progress / figures.indexCount,
    gc_stats: {},
    cursor_stats: {},
    stopwords_list: [...schema.stopWords],
    total_index_memory_sz_mb: megabytes(figures.totalBytes),
    total_indexing_time: figures.indexingMs,
    vector_graph_backlog: BigInt(figures.graphBacklog),
    number_of_uses: BigInt(figures.uses),
    "Index Errors": {
      "indexing failures": BigInt(figures.failures),
      "last indexing error": contents.lastFailure?.message ?? "N/A",
      "last indexing error key": contents.lastFailure?.key ?? "N/A",
    },
  });
}

function megabytes(bytes: number): number {
  return bytes / 1024 / 1024;
}

function definitionInfo({ keyType, prefixes, defaultScore, scoreField }: Schema): InfoValue {
  return {
    key_type: keyType,
    prefixes,
    default_score: defaultScore,
    ...(scoreField !== null && { score_field: scoreField }),
  };
}

/** In RESP2 the flags follow the pairs as single words. */
function fieldInfo(field: Field, protocol: 2 | 3): InfoValue {
  const pairs: Record<string, InfoValue> = {
    identifier: field.identifier,
    attribute: field.name,
    type: field.type,
    ...(field.type === "TEXT" && { WEIGHT: field.weight }),
    ...(field.type === "TAG" && { SEPARATOR: field.separator }),
    ...(field.type === "VECTOR" && {
      algorithm: field.algorithm,
      data_type: field.elementType,
      dim: BigInt(field.dimensions),
      distance_metric: field.metric,
    }),
    ...(field.type === "VECTOR" &&
      field.algorithm === "HNSW" && {
        M: BigInt(field.tuning.get("M") ?? graphDefaults.M),
        ef_construction: BigInt(field.tuning.get("EF_CONSTRUCTION") ?? graphDefaults.EF_CONSTRUCTION),
      }),
  };
  const flags = [...field.flags];
  return protocol === 3 ? { ...pairs, flags } : [...Object.entries(pairs).flat(), ...flags];
}

function writeValue(reply: Reply, value: InfoValue): void {
  if (typeof value === "string") return reply.bulk(value);
  if (typeof value === "bigint") return reply.integer(value);
  if (typeof value === "number") return reply.double(value);
  const isList = Array.isArray(value);
  const entries = Object.entries(value);
  if (isList) reply.array(entries.length);
  else reply.map(entries.length);
  for (const [name, each] of entries) {
    if (!isList) reply.simple(name);
    writeValue(reply, each);
  }
}
