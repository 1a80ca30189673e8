import { afterAll, expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeAuthority, makeCertificate } from "../../src/tls/authority.ts";
import { readAuthorities, readKeyPair } from "../../src/tls/certificate-files.ts";

const folder = mkdtempSync(join(tmpdir(), "vlot-test-"));
afterAll(() => rmSync(folder, { recursive: true }));

const times = { fromMs: 0, untilMs: Date.UTC(2040, 0, 1) };
const authority = makeAuthority({ name: "authority", ...times });
const other = makeAuthority({ name: "other", ...times });
const issued = makeCertificate(authority, { name: "node", hosts: [], ...times });

function file(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

const certFile = file("node.crt", issued.certificate);
const keyFile = file("node.key", issued.key);
const empty = file("empty", "");

test("a certificate is read with what stands behind it", () => {
  const chain = file("chain.crt", `Subject: node\n${issued.certificate}${authority.certificate}`);
  const pair = readKeyPair({ certFile: chain, keyFile, password: "" });
  expect(pair.expiresAtMs).toBe(times.untilMs);
  expect(pair.chain).toContain(authority.certificate);
});

test("a key may need a password", () => {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const text = privateKey.export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: "secret",
  });
  const locked = file("locked.key", String(text));
  const read = (password: string) => () => readKeyPair({ certFile, keyFile: locked, password });
  expect(read("")).toThrow(`the key in ${locked} cannot be read: it needs a password`);
  expect(read("wrong")).toThrow(`the key in ${locked} cannot be read`);
  expect(read("secret")).toThrow(`the certificate in ${certFile} does not match the key in ${locked}`);
});

test.each([
  [{ certFile: join(folder, "gone"), keyFile }, "cannot read .*gone"],
  [{ certFile: empty, keyFile }, "there is no certificate in .*empty"],
  [{ certFile, keyFile: empty }, "the key in .*empty cannot be read"],
  [
    { certFile: file("damaged", issued.certificate.replace(/\n.{9}/, "\nAAAAAAAAA")), keyFile },
    "damaged is corrupt",
  ],
])("what is wrong with %j is said", (place, message) => {
  expect(() => readKeyPair({ ...place, password: "" })).toThrow(new RegExp(message));
});

test("authorities come from a file, a directory, or both", () => {
  const directory = join(folder, "authorities");
  mkdirSync(directory);
  const path = file("authorities/other.pem", other.certificate);
  symlinkSync(path, join(directory, "1a2b3c4d.0"));
  const ca = file("ca.crt", authority.certificate);
  const [own, others] = [authority.certificate.trim(), other.certificate.trim()];
  expect(readAuthorities({ file: ca, directory: "" }, ["server"])).toEqual([own]);
  expect(readAuthorities({ file: "", directory }, ["server"])).toEqual([others]);
  expect(readAuthorities({ file: ca, directory }, ["server"])).toEqual([own, others]);
  expect(readAuthorities({ file: "", directory: "" }, ["server"])).toEqual([]);
  expect(() => readAuthorities({ file: empty, directory: "" }, ["server"])).toThrow(
    "there is no certificate in",
  );
});
