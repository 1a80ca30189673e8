import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { makeAuthority, makeCertificate } from "../../src/tls/authority.ts";
import { namesIn } from "../../src/tls/certificate-fields.ts";

const times = { fromMs: 0, untilMs: Date.UTC(2040, 0, 1) };
const authority = makeAuthority({ name: "authority", ...times });

function certificate(name: string, hosts: readonly string[] = []): Uint8Array {
  return new X509Certificate(makeCertificate(authority, { name, hosts, ...times }).certificate).raw;
}

test.each(["ann", "a, CN=admin", "a\nCN=admin", "é", "x".repeat(300)])(
  "the common name %j is one name",
  (name) => {
    expect(namesIn(certificate(name), "CN")).toEqual([Buffer.from(name).toString("latin1")]);
  },
);

test("a name with a zero byte in it names nobody", () => {
  expect(namesIn(certificate("admin\0.example"), "CN")).toEqual([]);
  expect(namesIn(certificate("", ["urn:admin\0x", "urn:ann", "example.org"]), "URI")).toEqual(["urn:ann"]);
  expect(namesIn(certificate(""), "CN")).toEqual([]);
});

test("what is no certificate names nobody, wherever it ends", () => {
  const whole = certificate("ann", ["urn:ann"]);
  for (let length = 0; length < whole.length; length++) {
    expect(namesIn(whole.subarray(0, length), "CN")).toEqual([]);
    expect(namesIn(whole.subarray(0, length), "URI")).toEqual([]);
  }
});
