// `vlot certs`: creates TLS certificates. The first call creates a CA in the directory, which signs one certificate for each named host, and
// one for clients. Later calls use the same CA, and replace only the certificates that they name.

import { chmodSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../base/message-of.ts";
import { ConfigError, startExitStatus, usageError } from "../config/config-error.ts";
import { systemClock } from "../platform/system-clock.ts";
import { type IssuedCertificate, makeAuthority, makeCertificate } from "../tls/authority.ts";
import { keyPasswordIn } from "../config/secret-files.ts";
import { chainFault } from "../tls/certificate-checks.ts";
import { extensionOf } from "../tls/certificate-fields.ts";
import { CertificateError, readAuthorities, readPrivateKey } from "../tls/certificate-files.ts";
import { numberFlag, printUsage, subcommandFlags } from "./flags.ts";

/** Holds the password of an encrypted `ca.key`. */
const passwordVariable = "VLOT_CA_KEY_PASS";

interface SigningAuthority extends IssuedCertificate {
  /** All of `ca.crt`, which may hold several CAs, as PEM. */
  readonly bundle: readonly string[];
  /** The CA's own certificate if it is not a root, for peers that trust only the root; else "". */
  readonly intermediate: string;
  readonly expiresAtMs: number;
}

/** The CA in `ca.crt` that belongs to `ca.key`; null if the directory has neither file. Throws CertificateError. */
function readSigningAuthority(directory: string): SigningAuthority | null {
  const [file, keyFile] = [join(directory, "ca.crt"), join(directory, "ca.key")];
  if (!existsSync(file) && !existsSync(keyFile)) return null;
  for (const path of [file, keyFile]) {
    if (!existsSync(path))
      throw new CertificateError(`${path} is missing: put it back, or name an empty directory for a new CA`);
  }
  const { X509Certificate: Certificate } = process.getBuiltinModule("node:crypto");
  const key = readPrivateKey(
    keyFile,
    keyPasswordIn(process.env, passwordVariable),
    ` in ${passwordVariable}`,
  );
  const bundle = readAuthorities({ file, directory: "" }, ["server", "client"]);
  // A CA that was renewed with the same key may be listed twice.
  const [signer] = bundle
    .map((pem) => new Certificate(pem))
    .filter((certificate) => certificate.checkPrivateKey(key))
    .toSorted((one, other) => Date.parse(other.validTo) - Date.parse(one.validTo));
  if (signer === undefined)
    throw new CertificateError(`no certificate in ${file} matches the key in ${keyFile}`);
  if (extensionOf(signer.raw, "nameConstraints") !== undefined)
    throw new CertificateError(
      `the CA in ${file} has name constraints: issue certificates with the tool that manages it`,
    );
  return {
    certificate: signer.toString(),
    key: String(key.export({ type: "pkcs8", format: "pem" })),
    bundle,
    intermediate: signer.subject === signer.issuer ? "" : signer.toString(),
    expiresAtMs: Date.parse(signer.validTo),
  };
}

const usage = `Usage: vlot certs --dir DIRECTORY host... [--days 730]

Creates a certificate authority (CA), a certificate for each host, and a client certificate. A host is the name or IP address at which
other nodes reach a node. Separate several names of one host with commas; the files are named after the first.

If the directory has ca.crt and ca.key, from an earlier call or from another tool, that CA is used. The password of an encrypted ca.key
is read from ${passwordVariable}, or from the file that ${passwordVariable}_FILE names.
The certificates of the named hosts are replaced; the client certificate only if 'client' is named.

  --days   validity period of the certificates`;

const dayMs = 86_400_000;
/** Certificates are backdated by this much, because a machine whose clock is behind would refuse them as not yet valid. */
const clockSkewMs = dayMs / 24;
const authorityDays = 3650;
const daysDefault = "730";
const hostsMax = 1000;
const forOwner = 0o600;
const forClients = "client";
/** The names by which a client on a node's own machine reaches it. */
const ownMachine = ["localhost", "127.0.0.1", "::1"];

/** Runs `vlot certs`, and returns an exit status of the table in docs/reference/cli.md#exit-statuses. */
export function certs(args: readonly string[]): Promise<number> {
  const { words, flags } = subcommandFlags("certs", args, ["dir", "days", "help"], hostsMax);
  if (flags.has("help")) return printUsage(usage);
  const directory = flags.get("dir") ?? "";
  if (directory === "" || words.length === 0)
    throw usageError("vlot certs takes --dir and the hosts of the nodes");
  const days = numberFlag("days", flags.get("days") ?? daysDefault, 1, authorityDays);
  const hosts = words.map((word) => word.split(","));
  checkHosts(hosts);
  let notes: readonly string[];
  try {
    notes = makeAll(directory, hosts, days);
  } catch (error) {
    throw new ConfigError("BAD_FILE", `cannot create certificates: ${messageOf(error)}`, startExitStatus);
  }
  const node = hosts.map(([name = ""]) => name).find((name) => name !== forClients);
  console.log([advice(directory, node ?? "HOST"), ...notes].join("\n\n"));
  return Promise.resolve(0);
}

function checkHosts(hosts: readonly (readonly string[])[]): void {
  for (const [name = ""] of hosts)
    if (name.startsWith("*"))
      throw usageError(`'${name}' cannot name a file: put another name first, as in node,${name}`);
  for (const host of hosts.flat()) {
    if (!/^(\*\.)?[\w.:-]+$/.test(host)) throw usageError(`'${host}' is not a valid host`);
    if (/^[\w.-]+:\d+$/.test(host)) throw usageError(`'${host}' is not a valid host: leave out the port`);
  }
  // Some file systems ignore case.
  const files = ["ca", ...hosts.map(([name = ""]) => name.toLowerCase())];
  const repeated = files.find((name, at) => files.indexOf(name) < at);
  if (repeated !== undefined)
    throw usageError(
      `two certificates would be written to ${repeated}.crt: put another name first, as in other,${repeated}`,
    );
}

/**
 * Writes `<host>.crt` and `<host>.key` for each, and the same for clients if they are missing, signed by `ca.crt`, which is made if need be.
 * Writes nothing unless all of them verify. Gives notes for the operator.
 */
export function makeAll(directory: string, hosts: readonly (readonly string[])[], days: number): string[] {
  const nowMs = systemClock.wallMs();
  const fromMs = nowMs - clockSkewMs;
  const existing = readSigningAuthority(directory);
  const authority = existing ?? newAuthority(fromMs);
  const untilMs = Math.min(nowMs + days * dayMs, authority.expiresAtMs);
  const isClientNamed = hosts.some(([name]) => name === forClients);
  const hasClient = ["crt", "key"].some((ending) => existsSync(join(directory, `${forClients}.${ending}`)));
  const made = [...hosts, ...(isClientNamed || hasClient ? [] : [[forClients]])].map((names) => {
    const [name = ""] = names;
    const request = {
      name,
      hosts: name === forClients ? names.slice(1) : [...names, ...ownMachine],
      fromMs,
      untilMs,
    };
    const issued = makeCertificate(authority, request);
    verify(issued, authority, nowMs);
    return { name, issued: { ...issued, certificate: issued.certificate + authority.intermediate } };
  });
  mkdirSync(directory, { recursive: true });
  if (existing === null) write(directory, "ca", authority);
  for (const { name, issued } of made) write(directory, name, issued);
  const notes: string[] = [];
  if (hasClient && !isClientNamed)
    notes.push(`client.crt and client.key were kept. To replace them: vlot certs --dir ${directory} client`);
  if (untilMs === authority.expiresAtMs)
    notes.push(
      `The new certificates expire with the CA, on ${new Date(untilMs).toISOString().slice(0, 10)}.`,
    );
  return notes;
}

function newAuthority(fromMs: number): SigningAuthority {
  const untilMs = fromMs + authorityDays * dayMs;
  const made = makeAuthority({ name: "vlot authority", fromMs, untilMs });
  return { ...made, bundle: [made.certificate], intermediate: "", expiresAtMs: untilMs };
}

function verify({ certificate }: IssuedCertificate, { bundle }: SigningAuthority, nowMs: number): void {
  const parsed = new (process.getBuiltinModule("node:crypto").X509Certificate)(certificate);
  for (const role of ["server", "client"] as const) {
    const fault = chainFault([parsed], bundle, role, nowMs);
    if (fault !== null)
      throw new CertificateError(
        `a certificate that is signed with ca.key would not verify against ca.crt: it ${fault}`,
      );
  }
}

/** The key is written first, so that a process that sees the new certificate also finds its key. */
function write(directory: string, name: string, { certificate, key }: IssuedCertificate): void {
  const keyPath = join(directory, `${name}.key`);
  writeFileSync(keyPath, key, { mode: forOwner });
  // A file that existed would keep its old mode.
  chmodSync(keyPath, forOwner);
  writeFileSync(join(directory, `${name}.crt`), certificate);
}

function advice(directory: string, host: string): string {
  return `The certificates are in ${directory}.

  ca.crt              CA certificate: copy to all nodes and clients
  ${`${host}.crt, .key`.padEnd(18)}  for that node only; each host has its own pair
  client.crt, .key    for applications
  ca.key              SECRET: anyone with this key can impersonate any node or client. Do not copy it
                      to the nodes; store it safely until you issue more certificates

Start each node with
  --tls-cluster yes --tls-port 6379 --port 0 --tls-cert-file ${host}.crt --tls-key-file ${host}.key --tls-ca-cert-file ca.crt`;
}
