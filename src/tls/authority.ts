// Creates a CA and the certificates that it signs, for clusters whose operators have no CA yet. Keys use the curve P-256, which every client
// supports.

import type { KeyObject } from "node:crypto";
import { extensionIds as extensions, extensionOf, purposeIds, subjectOf } from "./certificate-fields.ts";
import { CertificateError } from "./certificate-files.ts";
import * as der from "./der.ts";

/** Loaded when it is needed: a node that serves without it starts sooner. */
const crypto = (): typeof import("node:crypto") => process.getBuiltinModule("node:crypto");

/** A certificate and its key, both as PEM. */
export interface IssuedCertificate {
  readonly certificate: string;
  readonly key: string;
}

export interface CertificateRequest {
  /** Its common name. */
  readonly name: string;
  /** Host names, IP addresses and URIs that it is valid for. */
  readonly hosts: readonly string[];
  /** Milliseconds since 1970. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/** How a CA signs, by the type of its key. */
const signatures: Readonly<Record<string, { readonly id: Buffer; readonly digest: string | null }>> = {
  ec: { id: der.sequence(der.objectId("1.2.840.10045.4.3.2")), digest: "sha256" },
  // Its parameters are an explicit NULL.
  rsa: { id: der.sequence(der.objectId("1.2.840.113549.1.1.11"), Buffer.of(5, 0)), digest: "sha256" },
  ed25519: { id: der.sequence(der.objectId("1.3.101.112")), digest: null },
};
const commonName = "2.5.4.3";
const serverAndClient = [purposeIds.server, purposeIds.client];

/** Usages are bits, the first one the highest. */
const signsCertificates = der.bits(Buffer.of(0b0000_0110), 1);
const signsHandshakes = der.bits(Buffer.of(0b1000_0000), 7);

/** Makes an authority, which vouches for itself. With another's `publicKey` it serves to trust that one: nobody verifies a root's signature. */
export function makeAuthority(
  request: Omit<CertificateRequest, "hosts">,
  privateKey = crypto().generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey,
  publicKey = crypto().createPublicKey(privateKey),
): IssuedCertificate {
  const self = { name: nameOf(request.name), key: privateKey, keyId: keyIdOf(publicKey) };
  const extra = [
    extension(extensions.constraints, der.sequence(der.yes()), true),
    extension(extensions.usage, signsCertificates, true),
  ];
  return { certificate: issue({ ...request, publicKey, extra }, self), key: pemOf(privateKey) };
}

/** Has `authority` sign a new certificate, by which its owner can serve as well as ask. Throws CertificateError if its key cannot sign. */
export function makeCertificate(
  authority: IssuedCertificate,
  request: CertificateRequest,
): IssuedCertificate {
  const { publicKey, privateKey } = crypto().generateKeyPairSync("ec", { namedCurve: "P-256" });
  const issuer = new (crypto().X509Certificate)(authority.certificate);
  const extra = [
    extension(extensions.usage, signsHandshakes, true),
    extension(extensions.purposes, der.sequence(...serverAndClient.map(der.objectId))),
    ...(request.hosts.length === 0
      ? []
      : [extension(extensions.otherNames, der.sequence(...request.hosts.map(otherName)))]),
  ];
  const certificate = issue(
    { ...request, publicKey, extra },
    {
      // Verifiers find the issuer by these two, so they are copied, not derived.
      name: der.sequence(subjectOf(issuer.raw) ?? Buffer.alloc(0)),
      key: crypto().createPrivateKey(authority.key),
      keyId: extensionOf(issuer.raw, "subjectKey"),
    },
  );
  return { certificate, key: pemOf(privateKey) };
}

interface Issuer {
  /** In DER. */
  readonly name: Uint8Array;
  readonly key: KeyObject;
  readonly keyId: Uint8Array | undefined;
}

interface Subject extends Omit<CertificateRequest, "hosts"> {
  readonly publicKey: KeyObject;
  readonly extra: readonly Uint8Array[];
}

/** The certificate as PEM. Its serial number follows from its key, of which there is no second. */
function issue({ name, fromMs, untilMs, publicKey, extra }: Subject, issuer: Issuer): string {
  const keyType = issuer.key.asymmetricKeyType ?? "unknown";
  const algorithm = signatures[keyType];
  if (algorithm === undefined)
    throw new CertificateError(
      `the key of the CA has the type ${keyType}; supported are RSA, EC and Ed25519`,
    );
  const keyId = keyIdOf(publicKey);
  const version3 = der.tagged(0, der.integer(Buffer.of(2)));
  const serial = Buffer.from(keyId.subarray(0, 16));
  serial[0] = ((serial[0] ?? 0) & 0x7f) | 0x40;
  const content = der.sequence(
    version3,
    der.integer(serial),
    algorithm.id,
    issuer.name,
    der.sequence(der.time(fromMs), der.time(untilMs)),
    nameOf(name),
    publicKey.export({ type: "spki", format: "der" }),
    der.tagged(
      3,
      der.sequence(
        ...extra,
        extension(extensions.subjectKey, der.bytes(keyId)),
        ...(issuer.keyId === undefined
          ? []
          : [extension(extensions.authorityKey, der.sequence(der.taggedBytes(0, issuer.keyId)))]),
      ),
    ),
  );
  const signature = crypto().sign(algorithm.digest, content, issuer.key);
  const base64 = der.sequence(content, algorithm.id, der.bits(signature)).toString("base64");
  const lines = base64.match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
}

function extension(id: string, content: Uint8Array, isCritical = false): Buffer {
  return der.sequence(der.objectId(id), ...(isCritical ? [der.yes()] : []), der.bytes(content));
}

function nameOf(name: string): Buffer {
  return der.sequence(der.setOf(der.sequence(der.objectId(commonName), der.text(name))));
}

function otherName(name: string): Buffer {
  const address = der.ipBytes(name);
  if (address !== null) return der.taggedBytes(7, address);
  return der.taggedBytes(name.includes(":") ? 6 : 2, Buffer.from(name));
}

function keyIdOf(publicKey: KeyObject): Buffer {
  return crypto()
    .createHash("sha1")
    .update(publicKey.export({ type: "spki", format: "der" }))
    .digest();
}

function pemOf(key: KeyObject): string {
  return String(key.export({ type: "pkcs8", format: "pem" }));
}
