// Predicts why the other side of a connection would refuse a certificate, so that it is reported when the file is loaded and not when the next
// link fails. This grants no access: the TLS library verifies every peer.

import type { X509Certificate } from "node:crypto";
import { isIpAddress } from "../base/ip-address.ts";
import { extensionOf, isObjectId, purposeIds, type Role, valuesIn } from "./certificate-fields.ts";
import type { KeyPair } from "./certificate-files.ts";

/** One use of a certificate. */
export interface Use {
  readonly keyPair: Pick<KeyPair, "certFile" | "certificates">;
  readonly role: Role;
  /** The CAs, as PEM, against which other nodes verify it. Null if only clients see it: their CAs are not known here. */
  readonly authorities: readonly string[] | null;
}

export interface Fault {
  readonly kind: "usage" | "expired" | "not yet valid" | "chain" | "host";
  readonly role: Role;
  /** A sentence that names the file. */
  readonly text: string;
}

/** In the first byte of the key usage. */
const digitalSignature = 0x80;
const chainLengthMax = 10;

/** Everything that is wrong with `uses` at `nowMs`. Other nodes connect to `host`; null while that is unknown. */
export function faultsOf(uses: readonly Use[], nowMs: number, host: string | null): Fault[] {
  return uses.flatMap(({ keyPair, role, authorities }) => {
    const [own] = keyPair.certificates;
    const isLink = authorities !== null;
    const clauses: [Fault["kind"], string | null][] = [
      ["usage", usageFault(own, role)],
      ["expired", Date.parse(own.validTo) < nowMs ? `expired on ${own.validTo}` : null],
      ["not yet valid", Date.parse(own.validFrom) > nowMs ? `is not valid before ${own.validFrom}` : null],
      ["chain", isLink ? chainFault(keyPair.certificates, authorities, role, nowMs) : null],
      ["host", isLink && role === "server" && host !== null ? hostFault(own, host) : null],
    ];
    return clauses.flatMap(([kind, clause]) =>
      clause === null ? [] : [{ kind, role, text: `the certificate in ${keyPair.certFile} ${clause}` }],
    );
  });
}

/** Why a certificate may not be presented in `role`, as a clause about it; null if it may. */
export function usageFault(certificate: X509Certificate, role: Role): string | null {
  if (!hasPurpose(certificate, role)) return `lacks the extended key usage ${role}Auth`;
  // A bit string begins with its number of unused bits.
  const usage = extensionOf(certificate.raw, "usage");
  const maySign = usage === undefined || ((usage[1] ?? 0) & digitalSignature) !== 0;
  return maySign ? null : "lacks the key usage digitalSignature";
}

/** Without the extension every purpose is allowed. TLS libraries do not accept anyExtendedKeyUsage in place of these two. */
function hasPurpose({ raw }: X509Certificate, role: Role): boolean {
  const purposes = extensionOf(raw, "purposes");
  return purposes === undefined || valuesIn(purposes).some((id) => isObjectId(id, purposeIds[role]));
}

function hostFault(certificate: X509Certificate, host: string): string | null {
  if ((isIpAddress(host) ? certificate.checkIP(host) : certificate.checkHost(host)) !== undefined)
    return null;
  const names = certificate.subjectAltName ?? nameText(certificate.subject);
  return `is not for ${host}, where other nodes reach this one, but for ${names}`;
}

/** Why no valid path leads from the first of `chain`, through the others, to a root among `authorities`; null if one does. */
export function chainFault(
  [own, ...intermediates]: KeyPair["certificates"],
  authorities: readonly string[],
  role: Role,
  nowMs: number,
): string | null {
  const { X509Certificate: Certificate } = process.getBuiltinModule("node:crypto");
  const trusted = authorities.map((pem) => new Certificate(pem));
  const candidates = [...trusted, ...intermediates];
  const faultAbove = (path: readonly X509Certificate[], last: X509Certificate): string | null => {
    if (last.subject === last.issuer && trusted.some(({ raw }) => raw.equals(last.raw))) return null;
    const issuers = candidates.filter(
      (each) => !path.some(({ raw }) => raw.equals(each.raw)) && isIssuedBy(last, each),
    );
    const faults = (path.length < chainLengthMax ? issuers : []).map(
      (issuer) => issuerFault(issuer, role, nowMs) ?? faultAbove([...path, issuer], issuer),
    );
    if (faults.includes(null)) return null;
    return (
      faults[0] ??
      `does not lead to a trusted root CA: the certificate of its issuer (${nameText(last.issuer)}) is missing`
    );
  };
  return faultAbove([own], own);
}

function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function issuerFault(issuer: X509Certificate, role: Role, nowMs: number): string | null {
  const start = `depends on a CA (${nameText(issuer.subject)}) that`;
  if (Date.parse(issuer.validTo) < nowMs) return `${start} expired on ${issuer.validTo}`;
  if (Date.parse(issuer.validFrom) > nowMs) return `${start} is not valid before ${issuer.validFrom}`;
  if (!isAuthority(issuer)) return `${start} lacks the basic constraint CA:TRUE`;
  return hasPurpose(issuer, role) ? null : `${start} lacks the extended key usage ${role}Auth`;
}

/** A root of X.509 version 1 has no extensions, and counts as a CA. */
function isAuthority({ ca, raw, subject, issuer }: X509Certificate): boolean {
  return ca || (subject === issuer && extensionOf(raw, "constraints") === undefined);
}

function nameText(name: string | undefined): string {
  return (name ?? "").replaceAll("\n", ", ");
}
