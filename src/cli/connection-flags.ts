// How every subcommand that talks to a running cluster is told where a node is, and how to log in: one set of flags, or a URL.

import { utf8Of } from "../base/byte-strings.ts";
import type { Environment } from "../base/environment.ts";
import { usageError } from "../config/config-error.ts";
import type { Address } from "../config/option.ts";
import { readSecretFile, secretByFileVariable } from "../config/secret-files.ts";
import type { Credentials } from "../peer/hello.ts";
import { encryptConnections, encryptionFlags, encryptionUsage } from "./encryption.ts";
import { addressArgument } from "./flags.ts";
import { redisAddress } from "./import/redis-address.ts";

export const connectionFlags = ["user", "password", "password-file", ...encryptionFlags] as const;

/** What `--help` says of NODE and of the flags. */
export const connectionUsage = `NODE is any node of the cluster: host:port (default 127.0.0.1:6379), redis://user:password@host:port, or rediss://... for TLS.

  --user       ACL user to log in as, if not default
  --password   the user's password; safer to set in VLOT_REQUIREPASS, or else REDISCLI_AUTH
  --password-file
               file with the password; or set VLOT_REQUIREPASS_FILE
${encryptionUsage}`;

/** A node to connect to. */
export interface NodeTarget {
  readonly address: Address;
  readonly login: Credentials | null;
}

/**
 * Reads NODE and the connection flags, and sets up TLS for this process's connections. A flag goes before the URL, and the URL before
 * the environment. `isSourceEncrypted` is as for `encryptConnections`. Throws ConfigError.
 */
export function nodeTarget(
  node: string,
  flags: ReadonlyMap<string, string>,
  env: Environment,
  isSourceEncrypted = false,
): NodeTarget {
  const url = /^\w+:\/\//.test(node) ? redisAddress(node) : null;
  if ((url?.database ?? 0) !== 0)
    throw usageError("the URL of a node must not name a database: the command covers all databases");
  encryptConnections(
    url?.isEncrypted === true ? new Map([...flags, ["tls", ""]]) : flags,
    env,
    isSourceEncrypted,
  );
  const user = bytesOf(flags.get("user")) ?? url?.login?.user;
  const passwordFile = flags.get("password-file");
  if (passwordFile !== undefined && flags.has("password"))
    throw usageError("give either --password or --password-file", "CONFLICT");
  const password =
    bytesOf(flags.get("password")) ??
    (passwordFile === undefined ? undefined : readSecretFile(passwordFile, "--password-file")) ??
    url?.login?.password ??
    secretByFileVariable(env, "VLOT_REQUIREPASS") ??
    bytesOf(env["VLOT_REQUIREPASS"] ?? env["REDISCLI_AUTH"]) ??
    "";
  return {
    address: url?.address ?? addressArgument(node),
    login: user === undefined && password === "" ? null : { user: user ?? "default", password },
  };
}

/** The UTF-8 of `text` as a byte string. */
function bytesOf(text: string | undefined): string | undefined {
  return text === undefined ? undefined : utf8Of(text);
}
