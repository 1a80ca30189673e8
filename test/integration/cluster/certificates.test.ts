// Certificates that change while a node runs, as cert-manager and certbot change them, on the built executable.

import { describe, expect } from "bun:test";
import { createPrivateKey } from "node:crypto";
import { copyFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { connect } from "node:tls";
import { type CertificateOptions, type CertificatePaths, TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { Openssl, opensslPath } from "../../support/openssl.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

/** A node whose certificate is called "first", and how to ask whose it shows. */
async function serve(place: Place, options?: CertificateOptions) {
  const authority = new TestAuthority(place);
  const [port = 0] = freePorts(1);
  const flags = ["--tls-port", String(port), ...authority.flags("first", options)];
  const [node] = (await Cluster.form(place, 1, { flags })).nodes;
  const tls = authority.client();
  const shown = (): Promise<string> =>
    new Promise((resolve, reject) => {
      const socket = connect({ port, host: "127.0.0.1", ...tls }, () => {
        resolve(socket.getPeerCertificate().subject.CN);
        socket.destroy();
      });
      socket.on("error", reject);
    });
  return { authority, node: node!, shown, old: await place.connect(port, { tls }) };
}

scenario(
  "CONFIG SET gives new connections another certificate, and refuses what does not go together",
  async (place) => {
    const { authority, node, shown, old } = await serve(place);
    const [second, third] = [authority.issue("second"), authority.issue("third")];
    const set = (...settings: string[]): Promise<unknown> => node.ask("CONFIG", "SET", ...settings);
    expect(await shown()).toBe("first");
    expect(await set("tls-cert-file", second.cert, "tls-key-file", second.key)).toBe("OK");
    expect(await shown()).toBe("second");
    const refusal =
      /^-ERR CONFIG SET failed .*'tls-cert-file'\) - the certificate in .*third\.crt does not match the key in .*second\.key/;
    expect(await set("tls-cert-file", third.cert)).toMatch(refusal);
    expect(await set("tls-cert-file", join(place.folder, "gone"))).toContain("cannot read");
    expect(await node.ask("CONFIG", "GET", "tls-cert-file")).toEqual(["tls-cert-file", second.cert]);
    expect(await shown()).toBe("second");
    expect(await old.ask("PING")).toBe("PONG");
  },
);

scenario("files that are replaced are noticed, once they go together", async (place) => {
  const { authority, node, shown, old } = await serve(place);
  const [first, second] = [authority.issue("first"), authority.issue("second")];
  expect(await shown()).toBe("first");
  renameSync(second.cert, first.cert);
  await until("a word about it", async () => {
    await shown();
    return node.log.includes(
      "Keeping the current certificate, because the new one cannot be used: the certificate in",
    );
  });
  expect(await shown()).toBe("first");
  renameSync(second.key, first.key);
  await until("the new one", async () => (await shown()) === "second");

  const third = authority.issue("third");
  copyFileSync(third.cert, first.cert);
  copyFileSync(third.key, first.key);
  process.kill(node.pid, "SIGHUP");
  await until("the next one", async () => (await shown()) === "third");
  expect(await old.ask("PING")).toBe("PONG");
});

scenario("a certificate that ends soon is told of", async (place) => {
  const { authority, node } = await serve(place, { days: 12.5 });
  const secondsLeft = async (): Promise<number> =>
    Number(/tls_server_cert_expires_in_seconds:(\d+)/.exec(String(await node.ask("INFO", "server")))?.[1]);
  expect(node.log).toMatch(/# The certificate in .*first\.crt expires in 12 days, on \d{4}-\d\d-\d\d/);
  expect(Math.round((await secondsLeft()) / 3600)).toBe(12.5 * 24);
  const { cert, key } = authority.issue("second");
  await node.ask("CONFIG", "SET", "tls-cert-file", cert, "tls-key-file", key);
  expect(Math.round((await secondsLeft()) / 3600)).toBe(60 * 24);
  expect(node.log).not.toContain("second.crt expires in");
});

scenario(
  "a key may have a password, authorities a directory, and links a certificate of their own",
  async (place) => {
    const authority = new TestAuthority(place);
    const { cert, key } = authority.issue("node");
    const passphrase = "sécret";
    const form = { type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase } as const;
    writeFileSync(key, createPrivateKey(readFileSync(key)).export(form));
    const authorities = join(dirname(authority.ca), "authorities");
    mkdirSync(authorities);
    renameSync(authority.ca, join(authorities, "ca.pem"));
    const flags = ["--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-dir", authorities];
    const { nodes } = await Cluster.start(place, 2, {
      flags: [...flags, "--tls-cluster", "yes", "--join-timeout", "500"],
      envOf: () => ({ VLOT_TLS_KEY_FILE_PASS: passphrase }),
    });
    const [first, second] = nodes;
    await first?.ask("RAFT.CLUSTER", "INIT");
    const show = (paths: CertificatePaths): Promise<unknown> | undefined =>
      second?.ask("CONFIG", "SET", "tls-client-cert-file", paths.cert, "tls-client-key-file", paths.key);
    const rogue = new TestAuthority(place, "rogue").issue("link");
    expect(await show(rogue)).toContain("does not lead to a trusted root CA");
    await second?.kill();
    await second?.start(["--tls-client-cert-file", rogue.cert, "--tls-client-key-file", rogue.key]);
    expect(second?.log).toMatch(/TLS connections may fail: .*link\.crt does not lead to a trusted root CA/);
    expect(await second?.ask("RAFT.CLUSTER", "JOIN", first?.address ?? "")).not.toBe("OK");
    expect(await show(authority.issue("link"))).toBe("OK");
    expect(await second?.ask("RAFT.CLUSTER", "JOIN", first?.address ?? "")).toBe("OK");
  },
);

describe.skipIf(opensslPath === null)("with certificates from openssl", () => {
  scenario("one that other nodes would refuse does not replace a good one", async (place) => {
    const openssl = new Openssl(place.folder);
    const forHost = "subjectAltName=IP:127.0.0.1";
    for (const name of ["ca", "other"]) openssl.issue(name);
    openssl.issue("good", { issuer: "ca", extensions: [forHost] });
    openssl.issue("server", { issuer: "ca", extensions: [forHost, "extendedKeyUsage=serverAuth"] });
    openssl.issue("expired", { issuer: "ca", extensions: [forHost], days: -1 });
    openssl.issue("elsewhere", { issuer: "ca" });
    const flags = ["--tls-cluster", "yes", "--tls-ca-cert-file", "ca.crt"];
    const good = ["--tls-cert-file", "good.crt", "--tls-key-file", "good.key"];
    const node = (await Cluster.form(place, 1, { flags: [...flags, ...good] })).nodes[0]!;
    const use = (name: string, ...more: string[]): Promise<unknown> =>
      node.ask("CONFIG", "SET", "tls-cert-file", `${name}.crt`, "tls-key-file", `${name}.key`, ...more);
    expect(await use("server")).toContain("server.crt lacks the extended key usage clientAuth");
    expect(await use("expired")).toContain("expired.crt expired on");
    expect(await use("elsewhere")).toContain("elsewhere.crt is not for 127.0.0.1");
    expect(await use("good", "tls-ca-cert-file", "other.crt")).toContain(
      "does not lead to a trusted root CA",
    );
    expect(
      await use("server", "tls-client-cert-file", "elsewhere.crt", "tls-client-key-file", "elsewhere.key"),
    ).toBe("OK");

    const server = ["--tls-cert-file", "server.crt", "--tls-key-file", "server.key"];
    const start = await runVlot(place, ["--port", String(freePorts(1)[0]), ...flags, ...server]);
    expect([start.status, start.errors]).toEqual([1, expect.stringContaining("or set tls-client-cert-file")]);
  });
});
