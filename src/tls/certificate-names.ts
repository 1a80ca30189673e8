// Whom a certificate names, read from its own bytes: what libraries make of a name for people may end at a zero byte, or hold two names where
// there is one.

import { extensionOf, isObjectId, subjectOf, valuesIn } from "./certificate-fields.ts";

const uriTag = 0x86;
/** Texts of UTF-8 or less: UTF8String, PrintableString, IA5String. */
const textTags: ReadonlySet<number> = new Set([0x0c, 0x13, 0x16]);

const commonName = "2.5.4.3";

/**
 * The common name of a certificate in DER, or its URIs, as byte strings. One with a zero byte in it names nobody, and neither do several
 * common names.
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
