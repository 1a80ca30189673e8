// Each database has its own names of indexes and aliases. Definitions are kept under a stored name, which in database 0 is the name itself,
// and elsewhere has a prefix with the database's number. As in Redis, those of database 0 can be used from every database.

import type { Definitions } from "../keyspace/definitions.ts";

const databasePrefix = /^\0db([1-9]|1[0-5])\0/;

/** The name under which the definition of `name` in that database is kept. */
export function storedName(dbIndex: number, name: string): string {
  return dbIndex === 0 ? name : `\0db${dbIndex}\0${name}`;
}

/** The database of an index or alias. */
export function databaseOf(stored: string): number {
  return Number(databasePrefix.exec(stored)?.[1] ?? 0);
}

/** The name that clients use. */
export function givenName(stored: string): string {
  return stored.replace(databasePrefix, "");
}

/** For the log and for INFO; not escaped. */
export function describedName(stored: string): string {
  const dbIndex = databaseOf(stored);
  return givenName(stored) + (dbIndex === 0 ? "" : ` (database ${dbIndex})`);
}

/** The stored name of the index that a stored name of an index or alias stands for; undefined if there is none. */
export function indexBehind(definitions: Definitions, stored: string): string | undefined {
  const target = definitions.get("index", stored) === undefined ? definitions.get("alias", stored) : stored;
  return target !== undefined && definitions.get("index", target) !== undefined ? target : undefined;
}

/** The stored name of the index that a client in that database means by `name`; undefined if there is none. Uses replicated state only. */
export function resolveName(definitions: Definitions, dbIndex: number, name: string): string | undefined {
  return indexBehind(definitions, storedName(dbIndex, name)) ?? indexBehind(definitions, name);
}
