// The CA that every holder of a cluster's token derives from it. It signs nothing but the certificates that those holders issue to
// themselves, so its signature proves the token. Those certificates are valid at any time and for the token's own name, so neither
// a clock nor an address matters between them.

import type { KeyObject, X509Certificate } from "node:crypto";
import { type ClusterToken, derived } from "../config/tokens.ts";
import { type IssuedCertificate, makeAuthority, makeCertificate } from "./authority.ts";

/** What verifies the holders of a token. It has no secret. */
export interface TokenKey {
  readonly id: string;
  /** An uncompressed point of P-256. */
  readonly publicKey: Uint8Array;
}

export interface TokenAuthority extends TokenKey {
  readonly issued: IssuedCertificate;
}

const crypto = (): typeof import("node:crypto") => process.getBuiltinModule("node:crypto");

/** The order of the group of P-256. */
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
/** 128 bits more than a key has, so that the remainder is uniform (FIPS 186-5, A.2.1). */
const seedBytes = 48;
/** The end is that of RFC 5280 for no expiry. */
const always = { fromMs: 0, untilMs: Date.UTC(9999, 11, 31, 23, 59, 59) };
const authorityName = "vlot cluster";
const serverNameEnd = ".token.vlot.invalid";
const serverNameForm = /([0-9a-f]{12})\.token\.vlot\.invalid/;

/** Its certificate differs each time in the signature alone, and all those certificates are equivalent. */
export function tokenAuthorityOf(token: ClusterToken): TokenAuthority {
  const seed = BigInt(`0x${derived(token, "authority", seedBytes).toString("hex")}`);
  const scalar = Buffer.from(((seed % (order - 1n)) + 1n).toString(16).padStart(64, "0"), "hex");
  const curve = crypto().createECDH("prime256v1");
  curve.setPrivateKey(scalar);
  const publicKey = curve.getPublicKey();
  const key = { ...webKeyOf(publicKey), d: scalar.toString("base64url") };
  const privateKey = crypto().createPrivateKey({ key, format: "jwk" });
  const issued = makeAuthority({ name: `${authorityName} ${token.id}`, ...always }, privateKey);
  return { id: token.id, publicKey, issued };
}

/** The CA's certificate, as PEM, for a process that knows only its public key. */
export function trustAnchorOf({ id, publicKey }: TokenKey): string {
  return makeAuthority({ name: `${authorityName} ${id}`, ...always }, undefined, publicKeyOf(publicKey))
    .certificate;
}

/** A new certificate for a holder of the token. Only clients look at its `hosts`. */
export function holderCertificateOf(
  { id, issued }: TokenAuthority,
  hosts: readonly string[],
): IssuedCertificate {
  return makeCertificate(issued, { name: "vlot", hosts: [serverNameOf(id), ...hosts], ...always });
}

/** Why a certificate that the TLS library has refused does not prove the token `id`, as a clause about the remote end. */
export function holderFault(id: string, certificate: X509Certificate): string {
  const otherId = new RegExp(`^CN=${authorityName} ([0-9a-f]+)$`).exec(certificate.issuer)?.[1];
  return otherId === undefined || otherId === id
    ? "the remote end has no cluster-token"
    : otherTokenFault(otherId, id);
}

export const otherToken = "the remote end has another cluster-token";

/** As a clause about the remote end. */
export function otherTokenFault(remoteId: string, ownId: string): string {
  return `${otherToken}: its id is ${remoteId}, and here it is ${ownId}`;
}

/** The name by which a client's first message asks for the keys of a token (SNI). */
export function serverNameOf(id: string): string {
  return id + serverNameEnd;
}

/** The id that a ClientHello asks for. This only chooses the keys, so a match in another field does no harm. */
export function tokenIdIn(hello: Buffer): string | undefined {
  return serverNameForm.exec(hello.toString("latin1"))?.[1];
}

function publicKeyOf(point: Uint8Array): KeyObject {
  return crypto().createPublicKey({ key: webKeyOf(point), format: "jwk" });
}

function webKeyOf(point: Uint8Array): Readonly<Record<"kty" | "crv" | "x" | "y", string>> {
  const part = (from: number): string => Buffer.from(point.subarray(from, from + 32)).toString("base64url");
  return { kty: "EC", crv: "P-256", x: part(1), y: part(33) };
}
