// The fields of a certificate that the runtime does not expose, read from its DER encoding (RFC 5280, section 4.1).
//
//   Certificate ─► TBSCertificate ─► [0] version, serial, algorithm, issuer, validity, SUBJECT, key, … [3] EXTENSIONS

import { objectId } from "./der.ts";

export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
}

/** Object identifiers of extensions. */
export const extensionIds = {
  subjectKey: "2.5.29.14",
  usage: "2.5.29.15",
  otherNames: "2.5.29.17",
  constraints: "2.5.29.19",
  nameConstraints: "2.5.29.30",
  authorityKey: "2.5.29.35",
  purposes: "2.5.29.37",
} as const;

/** The side of a TLS connection that presents a certificate. */
export type Role = "server" | "client";

/** The extended key usages serverAuth and clientAuth. */
export const purposeIds: Readonly<Record<Role, string>> = {
  server: "1.3.6.1.5.5.7.3.1",
  client: "1.3.6.1.5.5.7.3.2",
};

const objectIdTag = 0x06;
const versionTag = 0xa0;
const extensionsTag = 0xa3;
const subjectAt = 4;

/** The content of the subject's sequence. */
export function subjectOf(certificate: Uint8Array): Buffer | undefined {
  return fieldsOf(certificate)[subjectAt]?.content;
}

/** The content of the value of an extension; undefined if the certificate lacks it. */
export function extensionOf(certificate: Uint8Array, name: keyof typeof extensionIds): Buffer | undefined {
  const [list] = valuesIn(fieldsOf(certificate).find(({ tag }) => tag === extensionsTag)?.content);
  const extension = valuesIn(list?.content)
    .map(({ content }) => valuesIn(content))
    .find(([id]) => isObjectId(id, extensionIds[name]));
  return valuesIn(extension?.at(-1)?.content)[0]?.content;
}

function fieldsOf(certificate: Uint8Array): DerValue[] {
  const [whole] = valuesIn(Buffer.from(certificate));
  const [signed] = valuesIn(whole?.content);
  return valuesIn(signed?.content).filter(({ tag }) => tag !== versionTag);
}

/** Whether `value` is the object identifier `dotted`. */
export function isObjectId(value: DerValue | undefined, dotted: string): boolean {
  return value?.tag === objectIdTag && value.content.equals(objectId(dotted).subarray(2));
}

/** The consecutive DER values in `bytes`; none unless they fill `bytes` exactly. */
export function valuesIn(bytes: Buffer = Buffer.alloc(0)): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const tag = bytes[at] ?? 0;
    const first = bytes[at + 1] ?? 0;
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const from = at + 2 + lengthBytes;
    if (lengthBytes > 4 || from > bytes.length) return [];
    const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes);
    if (from + length > bytes.length) return [];
    values.push({ tag, content: bytes.subarray(from, from + length) });
    at = from + length;
  }
  return values;
}

const uriTag = 0x86;
/** Texts of UTF-8 or less: UTF8String, PrintableString, IA5String. */
const textTags: ReadonlySet<number> = new Set([0x0c, 0x13, 0x16]);

const commonName = "2.5.4.3";

/**
 * The common name of a certificate in DER, or its URIs, as byte strings. They are read from the certificate's bytes, because a library's
 * formatted name may end at a zero byte, or show one name as two. A name with a zero byte is left out, and so are several common names.
 */
export function namesIn(certificate: Uint8Array, kind: "CN" | "URI"): readonly string[] {
  const found = kind === "CN" ? commonNamesIn(certificate) : urisIn(certificate);
  return found.filter((name) => name !== "" && !name.includes("\0"));
}

function commonNamesIn(certificate: Uint8Array): string[] {
  const names = valuesIn(subjectOf(certificate))
    .flatMap(({ content }) => valuesIn(content))
    .map(({ content }) => valuesIn(content))
    .filter(([id]) => isObjectId(id, commonName))
    .map(([, text]) => (text !== undefined && textTags.has(text.tag) ? text.content.toString("latin1") : ""));
  return names.length === 1 ? names : [];
}

function urisIn(certificate: Uint8Array): string[] {
  return valuesIn(extensionOf(certificate, "otherNames"))
    .filter(({ tag }) => tag === uriTag)
    .map(({ content }) => content.toString("latin1"));
}
