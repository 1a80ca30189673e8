// The procedures of docs/reference/security.md, run as written on three nodes that speak only TLS and have two passwords, while clients write.

import { describe, expect } from "bun:test";
import { copyFileSync, mkdirSync } from "node:fs";
import { readPages } from "../../docs/pages.ts";
import type { ClientTls } from "../../support/client-socket.ts";
import { CounterLoad } from "../../support/counter-load.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { Openssl, opensslPath } from "../../support/openssl.ts";
import { isUnanswered, RespClient, type RespClientOptions } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const names = ["node1", "node2", "node3"];

/** Each machine is a folder and a port. Without --tls, `vlot cli` gets the operator's usual connection flags. */
const machines = `
  vlot() {
    [ "$1" = cli ] || { "$EXECUTABLE" "$@"; return; }
    host=$2 port=port_$2; shift 2
    [ "$1" = --tls ] || set -- --tls --cacert new/ca.crt --cert new/client.crt --key new/client.key "$@"
    "$EXECUTABLE" cli "127.0.0.1:\${!port}" --sni "$host" "$@"
  }
  scp() { cp "$1" "\${2%%:*}-etc/\${2##*/}"; }`;

/** The code blocks under a heading of docs/reference/security.md. */
function blocksOf(heading: string): string[] {
  const text = readPages().find(({ path }) => path === "docs/reference/security.md")?.text ?? "";
  const section = text.split(/^##+ /m).find((part) => part.startsWith(heading)) ?? "";
  return [...section.matchAll(/```sh\n([^`]*)```/g)].map(([, code = ""]) => code);
}

class Site {
  readonly files: Openssl;
  readonly ports = freePorts(names.length);
  readonly nodes: VlotProcess[];
  /** How applications connect now. */
  login: RespClientOptions = {};
  readonly #place: Place;

  constructor(place: Place) {
    this.#place = place;
    this.files = new Openssl(place.folder);
    const join = this.ports.map((port) => `127.0.0.1:${port}`).join(",");
    this.nodes = names.map((name, at) => {
      const port = this.ports[at] ?? 0;
      const flags = `--port 0 --tls-port ${port} --tls-cluster yes --bootstrap-expect 3 --join ${join} --follower-mode standalone
        --tls-ca-cert-file ${name}-etc/ca.crt --tls-cert-file ${name}-etc/node.crt --tls-key-file ${name}-etc/node.key`;
      const env = {
        VLOT_REQUIREPASS: "old-secret",
        VLOT_CLUSTER_PASSWORD: "another",
        VLOT_SHUTDOWN_DRAIN_TIMEOUT: "0",
      };
      return new VlotProcess(place, { name, port, flags: flags.split(/\s+/), env });
    });
  }

  async start(): Promise<void> {
    await runVlot(this.#place, ["certs", "--dir", "certs", ...names]);
    for (const name of names) {
      mkdirSync(this.files.path(`${name}-etc`));
      for (const [from, to] of [
        ["ca.crt", "ca.crt"],
        [`${name}.crt`, "node.crt"],
        [`${name}.key`, "node.key"],
      ])
        copyFileSync(this.files.path(`certs/${from}`), this.files.path(`${name}-etc/${to}`));
    }
    this.login = { password: "old-secret", tls: this.tls("certs/ca.crt", "certs") };
    for (const node of this.nodes) node.launch();
    for (const node of this.nodes) await this.served(node);
  }

  tls(ca: string, folder: string): ClientTls {
    const { files } = this;
    return {
      ca: files.read(ca),
      cert: files.read(`${folder}/client.crt`),
      key: files.read(`${folder}/client.key`),
    };
  }

  /** What a block prints. */
  async run(block: string | undefined, nodes = names, password = "old-secret"): Promise<string> {
    const ports = Object.fromEntries(names.map((name, at) => [`port_${name}`, String(this.ports[at])]));
    const env = {
      ...process.env,
      ...ports,
      nodes: nodes.join(" "),
      EXECUTABLE: vlotExecutable(),
      VLOT_REQUIREPASS: password,
    };
    const command = ["bash", "-c", `exec 2>&1; set -e; ${machines}\n${block ?? "echo no such block"}`];
    return await this.#place.adopt(Bun.spawn(command, { cwd: this.#place.folder, env })).stdout.text();
  }

  /** Whether a write on a new connection succeeds. */
  async isServed(node: VlotProcess, login: RespClientOptions = {}): Promise<boolean> {
    try {
      const client = await RespClient.connect(node.port, { ...this.login, ...login });
      return (await client.ask("SET", "probe", "1").finally(() => client.close())) === "OK";
    } catch (error) {
      if (isUnanswered(error) || String(error).includes("WRONGPASS")) return false;
      throw error;
    }
  }

  async served(node: VlotProcess): Promise<void> {
    await until(`${node.name} takes a write`, () => this.isServed(node));
  }

  /** All links of the node are made anew, with the files as they are now. */
  async restart(node: VlotProcess): Promise<void> {
    expect(await node.stop()).toBe(0);
    node.launch();
    await this.served(node);
  }
}

async function rotateAuthority(site: Site, load: CounterLoad): Promise<void> {
  const [trust, checkTrust, replace, checkReplace, distrust] = blocksOf("Rotate the CA");
  const [first, second, third] = site.nodes as [VlotProcess, VlotProcess, VlotProcess];
  const answers = (block: string | undefined) => async () => (await site.run(block)) === "PONG\n".repeat(3);
  expect(await site.run(trust)).toContain("The certificates are in new.");
  await until("all trust both", answers(checkTrust));
  site.login = { ...site.login, tls: site.tls("both.crt", "certs") };

  expect(await site.run(replace, ["node1"])).toBe("");
  await site.restart(first);
  await load.more(10);
  expect(await site.run(replace, ["node2", "node3"])).toBe("");
  await until("all present a new certificate", answers(checkReplace));
  site.login = { ...site.login, tls: site.tls("both.crt", "new") };

  const old = { tls: site.tls("both.crt", "certs") };
  expect(await site.isServed(third, old)).toBeTrue();
  expect(await site.run(distrust)).toBe("");
  await site.restart(second);
  for (const node of site.nodes) {
    await until(`${node.name} refuses the old CA`, async () => !(await site.isServed(node, old)));
    expect(await site.isServed(node)).toBeTrue();
  }
  await load.more(10);
}

async function rotatePasswords(site: Site, load: CounterLoad): Promise<void> {
  const [add, remove, addToDefault] = blocksOf("Rotate a client password");
  const accepted = (user: string, password: string): Promise<boolean[]> =>
    Promise.all(site.nodes.map((node) => site.isServed(node, { user, password })));
  const [all, none] = [
    [true, true, true],
    [false, false, false],
  ];
  expect(await site.run("vlot cli node1 ACL SETUSER app on '>old-secret' '~*' +@all")).toBe("OK\n");
  for (const [user, adding] of [
    ["app", add],
    ["default", addToDefault],
  ] as const) {
    expect(await site.run(adding)).toBe("OK\n");
    expect([await accepted(user, "old-secret"), await accepted(user, "new-secret")]).toEqual([all, all]);
    site.login = { ...site.login, user, password: "new-secret" };
    expect(await site.run(remove?.replace(" app ", ` ${user} `))).toBe("OK\n");
    expect([await accepted(user, "old-secret"), await accepted(user, "new-secret")]).toEqual([none, all]);
    await load.more(10);
  }
  // It still starts with the old requirepass.
  await site.restart(site.nodes[2]!);
  expect(await accepted("default", "old-secret")).toEqual(none);
}

describe.skipIf(opensslPath === null)("on three nodes under load", () => {
  long(scenario)(
    "a renewal without clientAuth is refused, and the CA and passwords are rotated",
    async (place) => {
      const site = new Site(place);
      await site.start();
      const load = new CounterLoad({ ports: site.ports, clients: 3, login: () => site.login });
      place.atEnd(() => load.abandon());

      const [first] = site.nodes as [VlotProcess];
      const extensions = ["subjectAltName=IP:127.0.0.1", "extendedKeyUsage=serverAuth"];
      site.files.issue("node1-etc/node", { issuer: "certs/ca", subject: "/CN=node1", extensions });
      process.kill(first.pid, "SIGHUP");
      const reason = "node.crt lacks the extended key usage clientAuth";
      await until("a warning", () => first.log.includes(reason));
      const flags = ["--cacert", "certs/ca.crt", "--cert", "certs/client.crt", "--key", "certs/client.key"];
      const doctor = await runVlot(place, ["doctor", `rediss://:old-secret@${first.address}`, ...flags]);
      expect(doctor.output.replaceAll(/\s+/g, " ")).toMatch(
        new RegExp(`still uses its previous certificate.*${reason}`),
      );
      expect(await site.isServed(first)).toBeTrue();
      for (const ending of ["crt", "key"])
        copyFileSync(site.files.path(`certs/node1.${ending}`), site.files.path(`node1-etc/node.${ending}`));

      await rotateAuthority(site, load);
      await rotatePasswords(site, load);
      await load.stop();
      const client = await place.connect(first.port, site.login);
      await load.verify((...args) => client.ask(...args));
      expect(await client.ask("INFO", "server")).not.toContain("tls_reload_error");
    },
  );
});
