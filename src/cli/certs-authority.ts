// The CA in the directory of `vlot certs`: one that an earlier call made, or one from another tool such as openssl.

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { IssuedCertificate } from "../tls/authority.ts";
import { extensionOf } from "../tls/certificate-fields.ts";
import { CertificateError, readAuthorities, readPrivateKey } from "../tls/certificate-files.ts";

/** Holds the password of an encrypted `ca.key`. */
export const passwordVariable = "VLOT_CA_KEY_PASS";

export interface SigningAuthority extends IssuedCertificate {
  /** All of `ca.crt`, which may hold several CAs, as PEM. */
  readonly bundle: readonly string[];
  /** The CA's own certificate if it is not a root, for peers that trust only the root; else "". */
  readonly intermediate: string;
  readonly expiresAtMs: number;
}

/** The CA in `ca.crt` that belongs to `ca.key`; null if the directory has neither file. Throws CertificateError. */
export function readSigningAuthority(directory: string): SigningAuthority | null {
  const [file, keyFile] = [join(directory, "ca.crt"), join(directory, "ca.key")];
  if (!existsSync(file) && !existsSync(keyFile)) return null;
  for (const path of [file, keyFile]) {
    if (!existsSync(path))
      throw new CertificateError(`${path} is missing: put it back, or name an empty directory for a new CA`);
  }
  const { X509Certificate: Certificate } = process.getBuiltinModule("node:crypto");
  const key = readPrivateKey(keyFile, process.env[passwordVariable] ?? "", ` in ${passwordVariable}`);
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
