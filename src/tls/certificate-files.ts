// Reads a certificate, its key and the trusted CAs from files. Every fault is detected here, with a message that names the file, so whatever
// is returned can be used.

import type { KeyObject, X509Certificate } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../base/message-of.ts";
import { isObjectId, purposeIds, type Role, valuesIn } from "./certificate-fields.ts";
import { sequence } from "./der.ts";

/** The certificate files cannot be used. */
export class CertificateError extends Error {
  override readonly name = "CertificateError";
}

/** Where a certificate is; paths, and the password of the key if it has one. */
export interface KeyPairPlace {
  readonly certFile: string;
  readonly keyFile: string;
  readonly password: string;
}

export interface KeyPair extends KeyPairPlace {
  /** PEM: the certificate, and those between it and its authority. */
  readonly chain: string;
  /** The same, parsed. */
  readonly certificates: readonly [X509Certificate, ...X509Certificate[]];
  /** PEM, not encrypted. */
  readonly key: string;
  /** Milliseconds since 1970. */
  readonly expiresAtMs: number;
  /** Differs from that of every other certificate. */
  readonly fingerprint: string;
}

/** Where authorities are; "" for none. */
export interface AuthorityPlace {
  readonly file: string;
  /** All certificates in its files count. */
  readonly directory: string;
}

/** A certificate in a file. */
interface Entry {
  readonly certificate: X509Certificate;
  /** As a plain CERTIFICATE: the runtime ignores other labels among CAs. */
  readonly pem: string;
  /** The content of OpenSSL's trust settings, which follow the certificate in a TRUSTED CERTIFICATE. */
  readonly trust: Buffer | undefined;
}

const certificateForm =
  /-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----([^-]+)-----END (?:X509 |TRUSTED )?CERTIFICATE-----/g;
/** The byte order mark of UTF-8, read as Latin-1. Concatenated files have one at the start of a later line. */
const byteOrderMarks = /^\u00EF\u00BB\u00BF/gm;
const anyPurpose = "2.5.29.37.0";
/** The lists of purposes in trust settings. */
const trustedTag = 0x30;
const rejectedTag = 0xa0;

/** Reads a certificate and its key, or throws CertificateError. */
export function readKeyPair(place: KeyPairPlace): KeyPair {
  const { certFile, keyFile, password } = place;
  const entries = entriesIn(certFile);
  const [certificate, ...intermediates] = entries.map((entry) => entry.certificate);
  if (certificate === undefined) throw noCertificateIn(certFile);
  const key = readPrivateKey(keyFile, password);
  if (!certificate.checkPrivateKey(key))
    throw new CertificateError(`the certificate in ${certFile} does not match the key in ${keyFile}`);
  return {
    ...place,
    chain: entries.map(({ pem }) => `${pem}\n`).join(""),
    certificates: [certificate, ...intermediates],
    key: String(key.export({ type: "pkcs8", format: "pem" })),
    expiresAtMs: Date.parse(certificate.validTo),
    fingerprint: certificate.fingerprint256,
  };
}

/** Throws CertificateError. `passwordPlace` ends the message about a missing password. */
export function readPrivateKey(path: string, password: string, passwordPlace = ""): KeyObject {
  const key = readText(path);
  try {
    return process.getBuiltinModule("node:crypto").createPrivateKey({ key, passphrase: password });
  } catch (error) {
    const aboutPassword = password === "" ? `it needs a password${passwordPlace}` : "the password is wrong";
    const about = key.includes("ENCRYPTED")
      ? aboutPassword
      : `it is not a private key in PEM format (${messageOf(error)})`;
    throw new CertificateError(`the key in ${path} cannot be read: ${about}`, { cause: error });
  }
}

/**
 * The certificates, as PEM, of the authorities that are trusted for peers in all of `roles`; or throws CertificateError. It holds none only
 * when no place is given: the runtime takes an empty list for the public authorities.
 */
export function readAuthorities(
  { file, directory }: AuthorityPlace,
  roles: readonly Role[],
): readonly string[] {
  const inFile = file === "" ? [] : entriesIn(file);
  if (file !== "" && inFile.length === 0) throw noCertificateIn(file);
  const inDirectory = directory === "" ? [] : filesIn(directory).flatMap(entriesIn);
  if (directory !== "" && inDirectory.length === 0)
    throw new CertificateError(`there is no certificate in the files of ${directory}`);
  const all = [...inFile, ...inDirectory];
  const trusted = all.filter((entry) => roles.every((role) => isTrustedFor(entry, role)));
  if (all.length > 0 && trusted.length === 0) {
    const purposes = roles.map((role) => `${role}Auth`).join(" and ");
    throw new CertificateError(`the trust settings in ${file || directory} allow no CA for ${purposes}`);
  }
  // Directories for OpenSSL name each file twice, once by the hash of its subject.
  return [...new Set(trusted.map(({ pem }) => pem))];
}

/** As in OpenSSL: a rejected purpose is excluded, and a list of trusted purposes excludes all others. */
function isTrustedFor({ trust }: Entry, role: Role): boolean {
  const isListed = (listTag: number): boolean | undefined => {
    const list = valuesIn(trust).find(({ tag }) => tag === listTag);
    if (list === undefined) return undefined;
    return valuesIn(list.content).some(
      (id) => isObjectId(id, purposeIds[role]) || isObjectId(id, anyPurpose),
    );
  };
  return isListed(rejectedTag) !== true && isListed(trustedTag) !== false;
}

/** A text that changes whenever one of the files does. */
export function stateOfFiles(paths: readonly string[]): string {
  return paths
    .map((path) => {
      const found = path === "" ? undefined : statSync(path, { throwIfNoEntry: false, bigint: true });
      return found === undefined ? "" : `${found.ino}.${found.size}.${found.mtimeNs}.${found.ctimeNs}`;
    })
    .join();
}

function noCertificateIn(path: string): CertificateError {
  return new CertificateError(`there is no certificate in ${path}: expected PEM format`);
}

function entriesIn(path: string): Entry[] {
  const { X509Certificate: Certificate } = process.getBuiltinModule("node:crypto");
  const blocks = [...readText(path).matchAll(certificateForm)];
  try {
    return blocks.map(([, base64 = ""]) => {
      const [signed, trust] = valuesIn(Buffer.from(base64, "base64"));
      const certificate = new Certificate(sequence(signed?.content ?? Buffer.alloc(0)));
      return { certificate, pem: certificate.toString().trim(), trust: trust?.content };
    });
  } catch (error) {
    throw new CertificateError(`a certificate in ${path} is corrupt`, { cause: error });
  }
}

function filesIn(directory: string): string[] {
  try {
    const paths = readdirSync(directory).map((name) => join(directory, name));
    return paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true);
  } catch (error) {
    throw new CertificateError(`cannot read ${directory}: ${messageOf(error)}`, { cause: error });
  }
}

function readText(path: string): string {
  try {
    return readFileSync(path, "latin1").replace(byteOrderMarks, "");
  } catch (error) {
    throw new CertificateError(`cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
}
