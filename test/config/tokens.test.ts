// The texts of tokens, and the keys that must stay the same in every version.

import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import {
  clusterTokenProblem,
  clusterTokensIn,
  clusterTokenText,
  gatewayTokenIn,
  gatewayTokenProblem,
  gatewayTokenText,
} from "../../src/config/tokens.ts";
import { holderCertificateOf, tokenAuthorityOf } from "../../src/tls/token-authority.ts";

const text = clusterTokenText(Uint8Array.from({ length: 32 }, (_, at) => at));
const [token] = clusterTokensIn(text);
const gateway = {
  id: token.id,
  publicKey: tokenAuthorityOf(token).publicKey,
  password: "ab".repeat(24),
  user: "gw",
};

test("a token gives the same id and key as in its first release", () => {
  expect([text, token.id, Buffer.from(gateway.publicKey).toString("hex")]).toMatchInlineSnapshot(`
    [
      "vlot_cluster_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh9jDc0p",
      "2d7def738681",
      "049c158fddc58cdb38719686e4802721eb68b99673811347adb2a8c76ab2aff1c0547f3a42c7db6abf4c6c1f20906081f98339baa0dc25495c52e7e7fbccdbb133",
    ]
  `);
});

test.each([
  [text, clusterTokenProblem],
  [gatewayTokenText(gateway), gatewayTokenProblem],
])("every changed, lost or added character of %s is noticed", (right, problemOf) => {
  expect(problemOf(right)).toBeNull();
  for (let at = 0; at < right.length; at++) {
    const [before, after] = [right.slice(0, at), right.slice(at + 1)];
    const typos = [
      before + after,
      `${before}x${right.slice(at)}`,
      before + (right[at] === "A" ? "B" : "A") + after,
    ];
    for (const typo of typos) expect(problemOf(typo), typo).toBeString();
  }
});

test("a refusal says what the text is, and does not quote it", () => {
  expect(clusterTokenProblem("secret")).toBe("this is not a token: make one with `vlot token`");
  expect(clusterTokenProblem(gatewayTokenText(gateway))).toStartWith("this is a gateway-token");
  expect(gatewayTokenProblem(text)).toStartWith("this is a cluster-token");
  expect(clusterTokenProblem([text, text, text].join())).toContain("at most 2");
});

test("a gateway's token gives back what it was made of", () => {
  expect(gatewayTokenIn(gatewayTokenText(gateway))).toEqual(gateway);
});

test("each node's certificate verifies against the CA that any other derives", () => {
  const [authority, other] = [tokenAuthorityOf(token), tokenAuthorityOf(token)];
  const root = new X509Certificate(other.issued.certificate);
  const own = new X509Certificate(holderCertificateOf(authority, ["m1", "10.0.0.1"]).certificate);
  expect([own.checkIssued(root), own.verify(root.publicKey), own.ca]).toEqual([true, true, false]);
  expect([own.checkHost("m1"), own.checkIP("10.0.0.1")]).toEqual(["m1", "10.0.0.1"]);
  expect([own.validFromDate.getTime(), own.validToDate.getUTCFullYear()]).toEqual([0, 9999]);
});
