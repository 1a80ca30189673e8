// `vlot certs` beside a CA from openssl, which also verifies the result.

import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { certs, makeAll } from "../../src/cli/certs.ts";
import { authorityExtensions, Openssl, opensslPath, type OpensslWish } from "../support/openssl.ts";

const root = mkdtempSync(join(tmpdir(), "vlot-test-"));
afterAll(() => rmSync(root, { recursive: true }));

function folderWith(wish: OpensslWish = {}): Openssl {
  const openssl = new Openssl(mkdtempSync(join(root, "certs-")));
  openssl.issue("ca", { extensions: authorityExtensions, subject: "/C=DE/O=Müller AG/CN=Root", ...wish });
  return openssl;
}

function verify(openssl: Openssl, ...flags: string[]): string {
  return openssl.run(["verify", "-purpose", "sslclient", "-verify_hostname", "n1", ...flags, "n1.crt"]);
}

function contentsOf(openssl: Openssl): string[][] {
  return readdirSync(openssl.folder).map((name) => [name, openssl.read(name)]);
}

function expectRefusal(openssl: Openssl, reason: string): void {
  const before = contentsOf(openssl);
  expect(() => certs(["--dir", openssl.folder, "n1"])).toThrow(reason);
  expect(contentsOf(openssl)).toEqual(before);
}

describe.skipIf(opensslPath === null)("with a CA from openssl", () => {
  test.each<[string, OpensslWish]>([
    ["RSA", { key: ["-newkey", "rsa:2048"] }],
    ["P-384", { key: ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384"] }],
    ["Ed25519", { key: ["-newkey", "ed25519"] }],
    ["no extensions", { extensions: [] }],
  ])("certificates verify: %s", (_, wish) => {
    const openssl = folderWith(wish);
    expect(makeAll(openssl.folder, [["n1"]], 730)).toEqual([expect.stringContaining("expire with the CA")]);
    expect(verify(openssl, "-CAfile", "ca.crt")).toBe("n1.crt: OK\n");
  });

  test("an intermediate CA needs its root in ca.crt, and is sent along", () => {
    const openssl = folderWith();
    openssl.write("root.crt", openssl.read("ca.crt"));
    openssl.write("root.key", openssl.read("ca.key"));
    openssl.issue("ca", { issuer: "root", extensions: authorityExtensions });
    expectRefusal(openssl, "CN=Root) is missing");
    openssl.write("ca.crt", openssl.read("root.crt") + openssl.read("ca.crt"));
    makeAll(openssl.folder, [["n1"]], 1);
    expect(verify(openssl, "-CAfile", "root.crt", "-untrusted", "n1.crt")).toBe("n1.crt: OK\n");
  });

  test("client.crt is replaced only when it is named", () => {
    const openssl = folderWith();
    openssl.issue("client", { issuer: "ca" });
    const client = (): string[] => [openssl.read("client.crt"), openssl.read("client.key")];
    const before = client();
    expect(makeAll(openssl.folder, [["n1"]], 1)).toEqual([expect.stringContaining("were kept")]);
    expect(client()).toEqual(before);
    expect(makeAll(openssl.folder, [["client"]], 1)).toEqual([]);
    expect(client().filter((text) => before.includes(text))).toEqual([]);
  });

  test.each<[string, OpensslWish]>([
    ["CA:TRUE", { extensions: ["basicConstraints=CA:FALSE"] }],
    ["clientAuth", { extensions: [...authorityExtensions, "extendedKeyUsage=serverAuth"] }],
    ["name constraints", { extensions: [...authorityExtensions, "nameConstraints=permitted;DNS:example"] }],
    ["expired on", { days: -1 }],
  ])("nothing is written if it would not verify: %s", (reason, wish) => {
    expectRefusal(folderWith(wish), reason);
  });

  test("nothing is written with a key that is encrypted, wrong or missing", () => {
    const openssl = folderWith();
    openssl.write("ca.key", openssl.run(["pkey", "-in", "ca.key", "-aes128", "-passout", "pass:secret"]));
    expectRefusal(openssl, "it needs a password in VLOT_CA_KEY_PASS");
    openssl.write("ca.key", folderWith().read("ca.key"));
    expectRefusal(openssl, "matches the key in");
    rmSync(openssl.path("ca.key"));
    expectRefusal(openssl, "ca.key is missing");
  });
});

test.each([
  [["CA"], "two certificates would be written to ca.crt"],
  [["n1,a", "n1,b"], "two certificates would be written to n1.crt"],
  [["n1:6379"], "leave out the port"],
])("the hosts %j are refused", (hosts, reason) => {
  expect(() => certs(["--dir", join(root, "unused"), ...hosts])).toThrow(reason);
});
