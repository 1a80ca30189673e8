// How every subcommand that talks to a running cluster is told where a node is, and how to log in: one set of flags, or a URL.

import { utf8Of } from "../base/byte-strings.ts";
import type { Environment } from "../base/environment.ts";
import { orNull } from "../base/or-null.ts";
import { ConfigError, usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import { readSecretFile, secretByFileVariable } from "../config/secret-files.ts";
import { type ClusterToken, clusterTokenProblem, clusterTokensIn } from "../config/tokens.ts";
import type { Credentials } from "../peer/hello.ts";
import {
  encryptByToken,
  encryptConnections,
  encryptionFlags,
  encryptionUsage,
  keyPasswordVariableOf,
  tlsFlagsOf,
} from "./encryption.ts";
import { addressArgument } from "./flags.ts";
import { redisAddress } from "./import/redis-address.ts";
import { installedPath, readInstallation, usableInstallation } from "./installation.ts";
import { isInstalledNode, localAddress } from "./installed-node.ts";

export const connectionFlags = [
  "token",
  "token-file",
  "user",
  "password",
  "password-file",
  ...encryptionFlags,
] as const;

/** Where install.sh puts the token. */
const installedTokenPath = "/etc/vlot/cluster-token";

/** What `--help` says of NODE and of the flags. */
export const connectionUsage = `NODE is any node of the cluster: host:port, redis://user:password@host:port, or rediss://... for TLS. The default is the node that
is installed on this machine, or else 127.0.0.1:6379. Without any login, the installed token or password is used if it can be read.

  --token      the cluster's token, which encrypts the connection and is an administrator's login; safer to set in
               VLOT_CLUSTER_TOKEN. Empty: none
  --token-file file with the token; or set VLOT_CLUSTER_TOKEN_FILE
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
 * the environment, in which a token goes before a password. The installation comes last.
 * `isSourceEncrypted` is as for `encryptConnections`. Throws ConfigError.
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
  const { login, isExplicit } = givenLogin(url?.login ?? null, flags, env);
  const named = url?.address ?? (node === "" ? null : addressArgument(node));
  const config = named === null || login === null ? installedConfig(env) : undefined;
  const isTls = url?.isEncrypted === true || flags.has("tls");
  const address = named ?? (config === undefined ? addressArgument("") : localAddress(config, isTls));
  const installed = config !== undefined && isInstalledNode(config, address) ? config : undefined;
  if (isTls && (flags.has("token") || flags.has("token-file")))
    throw usageError("give either a token or --tls", "CONFLICT");
  // A node without a password needs no login, and may not run with the token in its options yet.
  const guarded = installed?.get("requirepass") === "" && installed.get("port") !== 0 ? undefined : installed;
  const tokens = isTls
    ? []
    : tokensFrom(flags, env, () => (login === null ? installedToken(env, guarded) : ""));
  const needsTls = !isTls && tokens.length === 0 && installed?.get("port") === 0;
  const implied = needsTls ? tlsFlagsOf(installed) : new Map(isTls ? [["tls", ""]] : []);
  const variables = needsTls ? { ...keyPasswordVariableOf(installed), ...env } : env;
  encryptConnections(new Map([...implied, ...flags]), variables, isSourceEncrypted);
  if (tokens.length > 0) {
    encryptByToken(tokens, !isExplicit);
    return { address, login: isExplicit ? login : null };
  }
  // An empty flag asks for a connection without the installed login.
  const password = isExplicit || flags.has("token") ? "" : (installed?.get("requirepass") ?? "");
  return { address, login: login ?? (password === "" ? null : { user: "default", password }) };
}

/** `isExplicit` if the command line has the login, and not only the environment. */
function givenLogin(
  inUrl: Credentials | null,
  flags: ReadonlyMap<string, string>,
  env: Environment,
): { readonly login: Credentials | null; readonly isExplicit: boolean } {
  const user = bytesOf(flags.get("user")) ?? inUrl?.user;
  const passwordFile = flags.get("password-file");
  if (passwordFile !== undefined && flags.has("password"))
    throw usageError("give either --password or --password-file", "CONFLICT");
  const given =
    bytesOf(flags.get("password")) ??
    (passwordFile === undefined ? undefined : readSecretFile(passwordFile, "--password-file")) ??
    inUrl?.password;
  const password =
    given ??
    secretByFileVariable(env, "VLOT_REQUIREPASS") ??
    bytesOf(env["VLOT_REQUIREPASS"] ?? env["REDISCLI_AUTH"]) ??
    "";
  const login = user === undefined && password === "" ? null : { user: user ?? "default", password };
  return { login, isExplicit: user !== undefined || given !== undefined };
}

/** The cluster's tokens that the flags or the environment give; or else, if `readsInstalled`, those of this machine. Throws ConfigError. */
export function tokensOf(
  flags: ReadonlyMap<string, string>,
  env: Environment,
  readsInstalled: boolean,
): readonly ClusterToken[] {
  return tokensFrom(flags, env, () => (readsInstalled ? installedToken(env, installedConfig(env)) : ""));
}

function tokensFrom(
  flags: ReadonlyMap<string, string>,
  env: Environment,
  fallback: () => string,
): readonly ClusterToken[] {
  const file = flags.get("token-file");
  if (file !== undefined && flags.has("token"))
    throw usageError("give either --token or --token-file", "CONFLICT");
  const text =
    flags.get("token") ??
    (file === undefined ? undefined : readSecretFile(file, "--token-file")) ??
    secretByFileVariable(env, "VLOT_CLUSTER_TOKEN") ??
    env["VLOT_CLUSTER_TOKEN"] ??
    fallback();
  const problem = clusterTokenProblem(text);
  if (problem !== null) throw usageError(`the cluster's token is not valid: ${problem}`, "BAD_VALUE");
  return clusterTokensIn(text);
}

/** Invalid options need no warning if there is a token's file, because a connection with it reaches no other cluster. */
function installedConfig(env: Environment): Config | undefined {
  const hasToken = installedToken(env, undefined) !== "";
  return (hasToken ? orNull(() => readInstallation(env), ConfigError) : usableInstallation(env))?.config;
}

/** A token is never sent, so its file is used for any server, and also while the installed options are invalid. */
function installedToken(env: Environment, config: Config | undefined): string {
  const path = installedPath(env, installedTokenPath);
  return config?.get("cluster-token") || (orNull(() => readSecretFile(path, ""), ConfigError) ?? "");
}

/** The UTF-8 of `text` as a byte string. */
function bytesOf(text: string | undefined): string | undefined {
  return text === undefined ? undefined : utf8Of(text);
}
