// How a running Redis is named: redis://user:password@host:port/db, or rediss:// when it is reached by TLS.

import { utf8Of } from "../../base/byte-strings.ts";
import { orNull } from "../../base/or-null.ts";
import { ConfigError, usageError } from "../../config/config-error.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { readSecretFile } from "../../config/secret-files.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { Credentials } from "../../peer/hello.ts";

/** A running Redis. */
export interface RedisAddress {
  readonly address: Address;
  readonly login: Credentials | null;
  /** The only database to take; null for all. */
  readonly database: number | null;
  /** It is reached by TLS. */
  readonly isEncrypted: boolean;
}

/** The address as it may be shown: without the login. */
export function shownAddress({ address, database, isEncrypted }: RedisAddress): string {
  return `${isEncrypted ? "rediss" : "redis"}://${formatAddress(address)}${database === null ? "" : `/${database}`}`;
}

/** What `--help` says of the flag for `passwordFile`. */
export const sourcePasswordUsage = `  --source-password-file
                       file with the source's password; the URL then names only the user, if not default`;

/**
 * Reads `redis[s]://[user:password@]host[:port][/db]`, or with `?db=`. A word alone before the @ is a password, as for redis-cli, or with
 * `passwordFile` a user.
 */
export function redisAddress(source: string, passwordFile?: string): RedisAddress {
  const url = URL.parse(source);
  if (url === null || url.hostname === "") throw malformed("not a valid Redis URL");
  const isEncrypted = url.protocol === "rediss:";
  if (!isEncrypted && url.protocol !== "redis:")
    throw malformed(`'${url.protocol}//' is not a Redis URL scheme`);
  const path = url.pathname.replace(/^\//, "");
  const text = path === "" ? (url.searchParams.get("db") ?? "") : path;
  const database = text === "" ? null : Number(/^\d{1,2}$/.exec(text)?.[0] ?? NaN);
  if (database !== null && !(database < databaseCount))
    throw malformed(`the database must be from 0 to ${databaseCount - 1}`);
  const hasUser = url.password !== "" || passwordFile !== undefined;
  const [user, password] = hasUser ? [url.username, url.password] : ["", url.username];
  const userBytes = byteString(user);
  const passwordBytes =
    passwordFile === undefined
      ? byteString(password)
      : readSecretFile(passwordFile, "--source-password-file");
  if (userBytes === null || passwordBytes === null)
    throw malformed("a % in the user or password must be encoded as %25");
  const login =
    passwordBytes === "" ? null : { user: userBytes === "" ? "default" : userBytes, password: passwordBytes };
  const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
  return { address: { host, port: url.port === "" ? 6379 : Number(url.port) }, login, database, isEncrypted };
}

function malformed(what: string): ConfigError {
  const text = `${what}: use redis://user:password@host:port/db`;
  return usageError(text);
}

/** Null when a % does not stand before two hexadecimal digits, or they spell no text. */
function byteString(encoded: string): string | null {
  return orNull(() => utf8Of(decodeURIComponent(encoded)), URIError);
}
