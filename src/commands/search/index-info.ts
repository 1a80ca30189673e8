// The reply of FT.INFO.

import type { Reply } from "../../resp/reply.ts";
import { type Failures, type IndexContents, noFailures } from "../../search/index-contents.ts";
import { type Field, indexFlags, type Schema } from "../../search/schema.ts";
import { textFieldsOf } from "../../search/query/clauses.ts";
import type { SearchIndex } from "../../search/search-index.ts";
import { graphDefaults } from "../../search/vectors/vector-field.ts";
import { defaultStopWords } from "../../search/words.ts";
import { type Nested, writeNested } from "./nested-reply.ts";
import { cursorCountMax } from "./open-cursors.ts";

/** What FT.INFO counts, on this node. Those of several shards can be added up. */
export interface IndexFigures {
  documents: number;
  documentIds: number;
  terms: number;
  records: number;
  invertedBytes: number;
  vectorBytes: number;
  shapeBytes: number;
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
  /** 1 if a query has had that dialect. Older versions do not send them. */
  dialect1?: number;
  dialect2?: number;
  dialect3?: number;
  dialect4?: number;
  /** Of this index, and of all. A shard of feature level 14 sends neither. */
  cursors?: number;
  allCursors?: number;
}

/** In Redis' order. */
const flagOrder = [
  "CASESENSITIVE",
  "SORTABLE",
  "UNF",
  "NOSTEM",
  "NOINDEX",
  "WITHSUFFIXTRIE",
  "INDEXEMPTY",
  "INDEXMISSING",
] as const;

/** node-redis 4 reads the fields up to `stopwords_list` by their positions. Those about parts that vlot does not have are 0. */
export function writeIndexInfo(
  reply: Reply,
  { isStrict, name, schema }: Pick<SearchIndex, "isStrict" | "name" | "schema">,
  { failures, fieldFailures }: Pick<IndexContents, "failures" | "fieldFailures">,
  figures: IndexFigures,
): void {
  writeNested(reply, {
    index_name: name,
    index_options: optionsInfo(schema),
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
    cursor_stats: {
      global_idle: BigInt(figures.allCursors ?? 0),
      global_total: BigInt(figures.allCursors ?? 0),
      index_capacity: BigInt(cursorCountMax),
      index_total: BigInt(figures.cursors ?? 0),
    },
    ...stopWordsInfo(schema, isStrict),
    tag_overhead_sz_mb: 0,
    text_overhead_sz_mb: 0,
    geoshapes_sz_mb: megabytes(figures.shapeBytes),
    total_index_memory_sz_mb: megabytes(figures.totalBytes),
    total_indexing_time: figures.indexingMs,
    vector_graph_backlog: BigInt(figures.graphBacklog),
    number_of_uses: BigInt(figures.uses),
    cleaning: 0n,
    dialect_stats: Object.fromEntries(
      ([1, 2, 3, 4] as const).map((each) => [
        `dialect_${each}`,
        BigInt(Math.min(1, figures[`dialect${each}`] ?? 0)),
      ]),
    ),
    "Index Errors": { ...failuresInfo(failures), "background indexing status": "OK" },
    "field statistics": [...schema.fields.values()].map((field) =>
      fieldStatistics(field, fieldFailures.get(field.name) ?? noFailures),
    ),
  });
}

/** RedisVL takes `stopwords_list` for a part of the definition. The default words have another name, and keep the position for node-redis 4. */
function stopWordsInfo({ stopWords }: Schema, isStrict: boolean): Record<string, Nested> {
  if (stopWords !== defaultStopWords) return { stopwords_list: [...stopWords] };
  return isStrict ? {} : { default_stopwords: [...stopWords] };
}

/** As in Redis, with those that follow from the others. */
function optionsInfo(schema: Schema): Nested {
  const flags = new Set(schema.flags);
  if (flags.has("NOOFFSETS")) flags.add("NOHL");
  if (!flags.has("NOFIELDS") && textFieldsOf(schema).length > 32) flags.add("MAXTEXTFIELDS");
  return indexFlags.filter((flag) => flags.has(flag));
}

/** Redis does not show PHONETIC. Here it does not disturb the clients that parse `attributes`. */
function fieldStatistics(field: Field, failures: Failures): Nested {
  return {
    identifier: field.identifier,
    attribute: field.name,
    "Index Errors": failuresInfo(failures),
    ...(field.type === "TEXT" && field.phonetic !== null && { PHONETIC: field.phonetic }),
  };
}

function failuresInfo({ count, key, message }: Failures): Record<string, Nested> {
  return {
    "indexing failures": BigInt(count),
    "last indexing error": message,
    "last indexing error key": key,
  };
}

function megabytes(bytes: number): number {
  return bytes / 1024 / 1024;
}

function definitionInfo(schema: Schema): Nested {
  const { defaultLanguage, filter, languageField, payloadField, scoreField } = schema;
  return {
    key_type: schema.keyType,
    prefixes: schema.prefixes,
    ...(filter !== null && { filter: filter.text }),
    ...(defaultLanguage !== "english" && { default_language: defaultLanguage }),
    ...(languageField !== null && { language_field: languageField }),
    default_score: schema.defaultScore,
    ...(scoreField !== null && { score_field: scoreField }),
    ...(payloadField !== null && { payload_field: payloadField }),
    indexes_all: String(schema.flags.has("INDEXALL")),
  };
}

/** In RESP2 the flags follow the pairs as single words. */
function fieldInfo(field: Field, protocol: 2 | 3): Nested {
  const pairs: Record<string, Nested> = {
    identifier: field.identifier,
    attribute: field.name,
    type: field.type,
    ...(field.type === "TEXT" && { WEIGHT: field.weight }),
    ...(field.type === "GEOSHAPE" && { coord_system: field.system }),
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
  const flags = flagOrder.filter((flag) => field.flags.has(flag));
  return protocol === 3 ? { ...pairs, flags } : [...Object.entries(pairs).flat(), ...flags];
}
