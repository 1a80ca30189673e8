// The TLS context for one side of connections, built once and reused: certificate, key, trusted CAs, and the allowed protocols and ciphers.

import type { SecureContextOptions } from "node:tls";
import { messageOf } from "../base/message-of.ts";
import { type TlsVersion, tlsVersions } from "../config/tls-options.ts";
import { CertificateError, type KeyPair } from "./certificate-files.ts";

/** The default; the older versions are insecure. */
const versionsDefault: readonly TlsVersion[] = ["TLSv1.2", "TLSv1.3"];

/** Bits of OpenSSL: the server's order of ciphers counts, and clients get no tickets by which they could resume a session. */
const serverPreference = 0x0040_0000;
const noTickets = 0x0000_4000;

/** What is required of the other side: nothing, a certificate if it has one, or a valid certificate. */
export type Demand = "nothing" | "certificate" | "valid certificate";

export interface ContextOptions {
  /** Null for a client that shows none. */
  readonly keyPair: Pick<KeyPair, "chain" | "key"> | null;
  /** The trusted CAs as PEM. Without any, the runtime's built-in CAs are used. */
  readonly authorities: readonly string[];
  /** As in tls-protocols; "" for the default. */
  readonly protocols: string;
  /** As OpenSSL writes lists of them; "" for the default. */
  readonly ciphers: string;
  readonly prefersOwnCiphers: boolean;
  /** 0 when sessions are not resumed. */
  readonly sessionSeconds: number;
  readonly demand: Demand;
}

/** What a connection is upgraded with. */
export interface Upgrade {
  /** Bun's types lack it. */
  readonly secureContext: unknown;
  readonly requestCert: boolean;
  /** Always given: without it the environment of the process would decide. */
  readonly rejectUnauthorized: boolean;
}

/** The option `tls` of `Bun.serve`. No client certificate is requested. */
export interface HttpsOptions {
  readonly cert: string;
  readonly key: string;
  readonly ciphers?: string;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  readonly secureOptions: number;
}

/** The same certificate, protocols and ciphers for an HTTP port. */
export function httpsOptionsOf(
  wanted: Omit<ContextOptions, "demand"> & { readonly keyPair: Pick<KeyPair, "chain" | "key"> },
): HttpsOptions {
  const { keyPair, ciphers, protocols } = wanted;
  const allowed = versionsIn(protocols);
  return {
    cert: keyPair.chain,
    key: keyPair.key,
    ...(ciphers === "" ? {} : { ciphers }),
    minVersion: allowed[0] ?? "TLSv1.2",
    maxVersion: allowed.at(-1) ?? "TLSv1.3",
    secureOptions: secureOptionsOf(wanted),
  };
}

/** Makes one, or throws CertificateError. */
export function makeUpgrade(wanted: ContextOptions): Upgrade {
  const { keyPair, authorities, ciphers, sessionSeconds, demand } = wanted;
  const allowed = versionsIn(wanted.protocols);
  const asks = {
    requestCert: demand !== "nothing",
    rejectUnauthorized: demand === "valid certificate",
  };
  const options: SecureContextOptions & typeof asks = {
    ...(keyPair === null ? {} : { cert: keyPair.chain, key: keyPair.key }),
    ...(authorities.length === 0 ? {} : { ca: [...authorities] }),
    ...(ciphers === "" ? {} : { ciphers }),
    minVersion: allowed[0] ?? "TLSv1.2",
    maxVersion: allowed.at(-1) ?? "TLSv1.3",
    secureOptions: secureOptionsOf(wanted),
    ...(sessionSeconds === 0 ? {} : { sessionTimeout: sessionSeconds }),
    ...asks,
  };
  try {
    const made = process.getBuiltinModule("node:tls").createSecureContext(options);
    return { secureContext: made.context, ...asks };
  } catch (error) {
    const isNoCipher = messageOf(error).includes("NO_CIPHER_MATCH");
    throw new CertificateError(
      isNoCipher ? `tls-ciphers contains no known cipher: ${ciphers}` : messageOf(error),
      {
        cause: error,
      },
    );
  }
}

function secureOptionsOf({ prefersOwnCiphers, sessionSeconds }: Omit<ContextOptions, "demand">): number {
  return (prefersOwnCiphers ? serverPreference : 0) | (sessionSeconds === 0 ? noTickets : 0);
}

/** The versions that a value of `tls-protocols` allows. */
export function versionsIn(protocols: string): readonly TlsVersion[] {
  const words = protocols.toLowerCase().split(/\s+/);
  const named = tlsVersions.filter((version) => words.includes(version.toLowerCase()));
  return named.length === 0 ? versionsDefault : named;
}
