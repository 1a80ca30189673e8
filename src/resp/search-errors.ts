// Error replies of the search commands. They have the codes and texts of Redis 8.8. Libraries also match the older texts about indexes that
// do not exist, so those are added.

import { shortened } from "../base/byte-strings.ts";

export const searchErrors = {
  exists: "SEARCH_INDEX_EXISTS Index already exists",
  // redis-om compares the whole reply.
  nothingToDrop: "Unknown index name",
  unknownIndex: (name: string): string =>
    `SEARCH_INDEX_NOT_FOUND Index not found: ${shortened(name, 128)} (Unknown index name)`,
  noSuchIndex: (name: string): string =>
    `SEARCH_INDEX_NOT_FOUND Index not found: ${shortened(name, 128)}: no such index`,
  aliasExists: "SEARCH_INDEX_EXISTS Alias already exists",
  unknownAlias: "SEARCH_INDEX_NOT_FOUND Alias does not exist",
  aliasTarget: "SEARCH_INDEX_NOT_FOUND Unknown index name (or name is an alias itself)",
  aliasIsIndex: "SEARCH_ALIAS_CONFLICT Alias conflicts with an existing index name",
  otherDatabase: "Cannot create index on db != 0",
  noPermission: "NOPERM User does not have the required permissions to query the index",
  amongWrites:
    "ERR an index cannot be read in a transaction or script that may write: send the command by itself, or use EVAL_RO",
  scriptOnShards: "ERR a script cannot read an index on several shards: send the command by itself",
  notCurrent: (name: string, progress: number): string =>
    `TRYAGAIN the index ${shortened(name, 128)} is still being built or updated (${Math.floor(100 * progress)}% of the keys scanned): see FT.INFO`,
  suspended: (name: string, cause: string): string =>
    `ERR the index ${shortened(name, 128)} is suspended on a node: ${cause}. vlot doctor names the node: drop an index, or give it more memory and check its search-max-memory`,
  inShardedTransaction:
    "ERR in a sharded cluster, search commands cannot be part of a transaction: send the command by itself",
  shardsChange: "TRYAGAIN The command was not executed: the cluster has just become one of several shards",
  shardTooOld: "ERR a shard runs below the feature level that has indexes: upgrade all shards",
  shardSilent: "TRYAGAIN a shard did not answer in time, or is still building the index: see vlot doctor",
  definitionsDiffer: "TRYAGAIN the shards do not have the same definition of the index yet",
  indexesFull: (limitBytes: number, cause: string): string =>
    `OOM command not allowed on an indexed key: the search indexes are near ${Math.floor(limitBytes)} bytes, ${cause}. Delete documents, drop an index, or raise search-max-memory`,
  tooManyQueries: (countMax: number): string =>
    `TRYAGAIN the node is running ${countMax} long queries, which is its limit, and none has ended in time`,
  abandoned: "ERR the query was stopped because its client has disconnected",
  cursorInTransaction: "ERR WITHCURSOR is not supported in a transaction or a script",
  cursorNotFound: (id: number): string => `Cursor not found, id: ${id}`,
  unknownCursor: "Cursor does not exist",
  tooManyCursors: (countMax: number, bytesMax: number): string =>
    `ERR INDEX_CURSOR_LIMIT reached: a node is limited to ${countMax} cursors with ${bytesMax / 1024 / 1024} MB: read them to their end, or use FT.CURSOR DEL`,
  unknownSetting: (name: string): string =>
    `ERR Invalid option: the setting ${shortened(name, 128)} is not supported`,
  tooMany: (what: string, countMax: number): string => `ERR a cluster is limited to ${countMax} ${what}`,
  listTooLarge: (bytesMax: number): string =>
    `ERR a dictionary, and the synonyms of an index, are limited to ${bytesMax} bytes`,
  synonymsNeedNoScan:
    "ERR the option SKIPINITIALSCAN is not supported: leave it out, since synonyms apply to all documents without a scan",
  nameTooLong: (bytesMax: number): string =>
    `ERR the name of an index, alias or dictionary is limited to ${bytesMax} bytes`,
  dropTooLarge: (keysMax: number, documentsMax: number): string =>
    `ERR DD is limited to ${documentsMax} documents among ${keysMax} keys: drop the index without DD, and delete its keys with SCAN and UNLINK`,
  resultTooLarge: (bytesMax: number): string =>
    `ERR the result would exceed ${bytesMax / 1024 / 1024} MB: use LIMIT or RETURN`,
} as const;
