// Files from openssl: what vlot predicts when it loads them must be what happens in a real handshake.

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, createServer } from "node:tls";
import { faultsOf } from "../../src/tls/certificate-checks.ts";
import type { Role } from "../../src/tls/certificate-fields.ts";
import { type KeyPair, readAuthorities, readKeyPair } from "../../src/tls/certificate-files.ts";
import { authorityExtensions, Openssl, opensslPath } from "../support/openssl.ts";

const openssl = new Openssl(mkdtempSync(join(tmpdir(), "vlot-test-")));
afterAll(() => rmSync(openssl.folder, { recursive: true }));

const host = "127.0.0.1";
const forHost = `subjectAltName=IP:${host}`;
const dayMs = 86_400_000;

function pairOf(name: string, keyName = name): KeyPair {
  return readKeyPair({
    certFile: openssl.path(`${name}.crt`),
    keyFile: openssl.path(`${keyName}.key`),
    password: "",
  });
}

function authoritiesIn(name: string, role: Role): readonly string[] {
  return readAuthorities({ file: openssl.path(`${name}.crt`), directory: "" }, [role]);
}

/** Whether a peer that trusts `ca` accepts `pair` in `role`. */
function isAccepted(pair: KeyPair, role: Role, ca = authoritiesIn("ca", role)): Promise<boolean> {
  const shown = { cert: pair.chain, key: pair.key, ca: [...authoritiesIn("ca", "server")] };
  const good = pairOf("good");
  const peer = { cert: good.chain, key: good.key, ca: [...ca] };
  const [serving, asking] = role === "server" ? [shown, peer] : [peer, shown];
  const server = createServer({ ...serving, requestCert: true }, (socket) =>
    socket.on("error", () => socket.destroy()).end("in"),
  );
  return new Promise<boolean>((resolve) => {
    server.listen(0, host, () => {
      const { port } = server.address() as { port: number };
      const socket = connect({ ...asking, host, port });
      socket
        .on("data", () => resolve(true))
        .on("error", () => resolve(false))
        .on("close", () => resolve(false));
    });
  }).finally(() => server.close());
}

function predicted(keyPair: KeyPair, role: Role, ca = "ca", nowMs = Date.now()): string {
  const faults = faultsOf([{ keyPair, role, authorities: authoritiesIn(ca, role) }], nowMs, host);
  return faults.map(({ text }) => text.replace(/^.*?\.crt /, "")).join("; ");
}

function inDays(days: number): string {
  return predicted(pairOf("good"), "server", "ca", Date.now() + days * dayMs);
}

async function expectVerdict(pair: KeyPair, role: Role, fault: string, ca = "ca"): Promise<void> {
  expect(predicted(pair, role, ca)).toMatch(fault === "" ? /^$/ : fault);
  expect([role, await isAccepted(pair, role, authoritiesIn(ca, role))]).toEqual([role, fault === ""]);
}

describe.skipIf(opensslPath === null)("files from openssl", () => {
  beforeAll(() => {
    openssl.issue("ca", { extensions: authorityExtensions, subject: "/O=Acme/CN=Acme CA", days: 30 });
    openssl.issue("good", { issuer: "ca", extensions: [forHost] });
  });

  test.each([
    ["extendedKeyUsage=serverAuth,clientAuth", "", ""],
    ["extendedKeyUsage=serverAuth", "", "lacks the extended key usage clientAuth"],
    ["extendedKeyUsage=clientAuth", "lacks the extended key usage serverAuth", ""],
    ["extendedKeyUsage=anyExtendedKeyUsage", "serverAuth", "clientAuth"],
    ["subjectAltName=DNS:other.example", "is not for 127.0.0.1", ""],
  ])("a certificate with %s", async (extension, asServer, asClient) => {
    openssl.issue("leaf", { issuer: "ca", extensions: [forHost, extension] });
    await expectVerdict(pairOf("leaf"), "server", asServer);
    await expectVerdict(pairOf("leaf"), "client", asClient);
  });

  test("a key that may not sign is of no use", () => {
    openssl.issue("leaf", { issuer: "ca", extensions: [forHost, "keyUsage=keyAgreement"] });
    expect(predicted(pairOf("leaf"), "client")).toBe("lacks the key usage digitalSignature");
    expect(() => isAccepted(pairOf("leaf"), "server")).toThrow("KEY_USAGE_BIT_INCORRECT");
  });

  test("an intermediate CA has to be present, be a CA, and allow the usage", async () => {
    openssl.issue("middle", {
      issuer: "ca",
      extensions: [...authorityExtensions, "extendedKeyUsage=serverAuth"],
    });
    openssl.issue("leaf", { issuer: "middle", extensions: [forHost] });
    await expectVerdict(pairOf("leaf"), "server", "its issuer (CN=middle) is missing");
    await expectVerdict(pairOf("leaf"), "server", "its issuer (O=Acme, CN=Acme CA) is missing", "middle");
    openssl.write("chain.crt", openssl.read("leaf.crt") + openssl.read("middle.crt"));
    await expectVerdict(pairOf("chain", "leaf"), "server", "");
    await expectVerdict(
      pairOf("chain", "leaf"),
      "client",
      "(CN=middle) that lacks the extended key usage clientAuth",
    );
    openssl.issue("leaf", { issuer: "good", extensions: [forHost] });
    openssl.write("chain.crt", openssl.read("leaf.crt") + openssl.read("good.crt"));
    await expectVerdict(pairOf("chain", "leaf"), "server", "CA:TRUE");
  });

  test("a root is known by its key, and may be the certificate itself", async () => {
    openssl.issue("twin", { extensions: authorityExtensions, subject: "/O=Acme/CN=Acme CA" });
    await expectVerdict(pairOf("good"), "server", "does not lead to a trusted root CA", "twin");
    openssl.write("both.crt", openssl.read("twin.crt") + openssl.read("ca.crt"));
    await expectVerdict(pairOf("good"), "server", "", "both");
    openssl.issue("self", { extensions: [forHost] });
    await expectVerdict(pairOf("self"), "server", "", "self");
  });

  test("the certificate and its CA have to be valid now", () => {
    expect(inDays(-1)).toStartWith("is not valid before");
    expect(inDays(40)).toStartWith("depends on a CA (O=Acme, CN=Acme CA) that expired on");
    expect(inDays(70)).toStartWith("expired on");
  });

  test.each([
    [[], ["server", "client"]],
    [
      ["-addtrust", "anyExtendedKeyUsage", "-setalias", "ours"],
      ["server", "client"],
    ],
    [["-addtrust", "serverAuth"], ["server"]],
    [["-addreject", "serverAuth"], ["client"]],
  ])("a TRUSTED CERTIFICATE with %j is trusted for %j", async (settings, roles) => {
    openssl.run(["x509", "-in", "ca.crt", "-trustout", ...settings, "-out", "trusted.crt"]);
    for (const role of ["server", "client"] as const) {
      if (roles.includes(role)) await expectVerdict(pairOf("good"), role, "", "trusted");
      else expect(() => authoritiesIn("trusted", role)).toThrow(`allow no CA for ${role}Auth`);
    }
  });

  test("byte order marks, CRLF, text and a key in the certificate's file do no harm", async () => {
    const windows = (name: string): string => `\uFEFF${openssl.read(name).replaceAll("\n", "\r\n")}`;
    const forms = [
      windows("good.key") + windows("good.crt"),
      windows("good.crt") + windows("good.key"),
      `${openssl.run(["x509", "-in", "good.crt", "-text", "-trustout"])}é\n${openssl.run(["ec", "-in", "good.key"])}`,
    ];
    openssl.write("windows.crt", windows("ca.crt"));
    for (const text of forms) {
      for (const name of ["form.crt", "form.key"]) openssl.write(name, text);
      await expectVerdict(pairOf("form"), "server", "", "windows");
    }
  });
});
