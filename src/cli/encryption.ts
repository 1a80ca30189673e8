// How subcommands connect to nodes, and to the source of an import. The TLS flags are those of redis-cli. A process runs one subcommand, so
// all its connections share these settings.

import type { Environment } from "../base/environment.ts";
import { ConfigError, startExitStatus, usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { keyPasswordIn } from "../config/secret-files.ts";
import type { ClusterToken } from "../config/tokens.ts";
import { systemClock } from "../platform/system-clock.ts";
import type { Network } from "../peer/connection.ts";
import { BunNetwork } from "../peer/sockets/bun-network.ts";
import { CertificateError, readAuthorities, readKeyPair } from "../tls/certificate-files.ts";
import { type Exit, exitOf } from "../tls/dial.ts";
import { makeUpgrade, type Upgrade } from "../tls/secure-context.ts";
import { TokenContexts } from "../tls/token-contexts.ts";

/** The flags of every subcommand that asks nodes. */
export const encryptionFlags = ["tls", "cacert", "cacertdir", "cert", "key", "sni", "insecure"] as const;

/** What `--help` says of them. */
export const encryptionUsage = `  --tls        connect with TLS
  --cacert     CA certificates that verify the node's certificate (default: the public CAs)
  --cacertdir  directory of CA certificates
  --cert       client certificate; give its private key with --key
  --sni        name to verify in the node's certificate (default: the host in its address)
  --insecure   do not verify the node's certificate; for tests only`;

let toNodes: Exit | null = null;
let toSource: Exit | null = null;

/** For connections to nodes. */
export const commandNetwork: Network = new BunNetwork(systemClock, undefined, () => toNodes);

/** For connections to the server whose data are taken. */
export const sourceNetwork: Network = new BunNetwork(systemClock, undefined, () => toSource);

/** Whether connections to nodes use the TLS flags: they are then reached at their ports for that. A token works on any port. */
export function isEncrypting(): boolean {
  return toNodes !== null && toNodes.token === undefined;
}

/** What to add to the reason why a connection to a node has failed; "" unless the token may be the cause. A Redis does not answer the handshake. */
export function tokenAdvice(reason: string): string {
  if (toNodes?.token === undefined || !/^no TLS|timed out/.test(reason)) return "";
  return (
    ". The connection was tried with a cluster's token, and the server may have none or another one. " +
    "For a Redis, a gateway or a cluster without a token, add --token '' before the command, which connects without encryption"
  );
}

/**
 * Sets up TLS for connections to nodes as the flags say, and for the source of an import if `isSourceEncrypted`. A file that no flag names is
 * taken from a node's environment variables, such as VLOT_TLS_CERT_FILE. Throws ConfigError.
 */
export function encryptConnections(
  flags: ReadonlyMap<string, string>,
  env: Environment,
  isSourceEncrypted = false,
): void {
  if (!flags.has("tls") && !isSourceEncrypted) {
    const idle = encryptionFlags.find((name) => flags.has(name));
    if (idle === undefined) return;
    throw usageError(`--${idle} requires --tls`);
  }
  const upgrade = upgradeFor(flags, env);
  const serverName = flags.get("sni");
  const named = { upgrade, ...(serverName === undefined ? {} : { serverName }) };
  if (isSourceEncrypted) toSource = named;
  // `--sni` gives only one host name, so with an encrypted source it applies to the source, and not to the nodes.
  if (flags.has("tls")) toNodes = isSourceEncrypted ? { upgrade } : named;
}

/** Encrypts connections to nodes with the cluster's tokens. With `isLogin` they prove the token, and so are an administrator's. */
export function encryptByToken(tokens: readonly ClusterToken[], isLogin: boolean): void {
  toNodes = exitOf(new TokenContexts(tokens).exitSteps(isLogin));
}

/** The flags by which a subcommand connects with a node's certificates. */
export function tlsFlagsOf(config: Config): ReadonlyMap<string, string> {
  return new Map([
    ["tls", ""],
    ["cacert", config.get("tls-ca-cert-file")],
    ["cacertdir", config.get("tls-ca-cert-dir")],
    ["cert", config.get(`${clientPairOf(config)}-cert-file`)],
    ["key", config.get(`${clientPairOf(config)}-key-file`)],
  ]);
}

/** The password of the key in `tlsFlagsOf`. */
export function keyPasswordVariableOf(config: Config): Environment {
  return { VLOT_TLS_KEY_FILE_PASS: config.get(`${clientPairOf(config)}-key-file-pass`) };
}

function clientPairOf(config: Config): "tls" | "tls-client" {
  return config.get("tls-client-cert-file") === "" ? "tls" : "tls-client";
}

function upgradeFor(flags: ReadonlyMap<string, string>, env: Environment): Upgrade {
  const fileOf = (flag: string, variable: string): string => flags.get(flag) ?? env[variable] ?? "";
  const certFile = fileOf("cert", "VLOT_TLS_CERT_FILE");
  const keyFile = fileOf("key", "VLOT_TLS_KEY_FILE");
  if ((certFile === "") !== (keyFile === "")) throw usageError("--cert and --key must be given together");
  try {
    return makeUpgrade({
      keyPair:
        certFile === ""
          ? null
          : readKeyPair({ certFile, keyFile, password: keyPasswordIn(env, "VLOT_TLS_KEY_FILE_PASS") }),
      authorities: readAuthorities(
        {
          file: fileOf("cacert", "VLOT_TLS_CA_CERT_FILE"),
          directory: fileOf("cacertdir", "VLOT_TLS_CA_CERT_DIR"),
        },
        ["server"],
      ),
      protocols: "",
      ciphers: "",
      prefersOwnCiphers: false,
      sessionSeconds: 0,
      demand: flags.has("insecure") ? "certificate" : "valid certificate",
    });
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new ConfigError("BAD_FILE", error.message, startExitStatus);
  }
}
