// Clients whose connections are encrypted, on the built executable, and those that must not come in.

import { expect } from "bun:test";
import { once } from "node:events";
import { createConnection } from "node:net";
import { join } from "node:path";
import { connect } from "node:tls";
import { type CertificatePaths, TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { redisCli, redisCliPath } from "../../support/redis-cli.ts";
import type { ClientTls } from "../../support/client-socket.ts";
import { RespClient } from "../../support/resp-client.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

interface Served {
  readonly node: VlotProcess;
  readonly tlsPort: number;
  readonly authority: TestAuthority;
}

async function serve(place: Place, ...flags: string[]): Promise<Served> {
  const authority = new TestAuthority(place);
  const [tlsPort = 0] = freePorts(1);
  const cluster = await Cluster.form(place, 1, {
    flags: ["--tls-port", String(tlsPort), ...authority.flags(), ...flags],
  });
  return { node: cluster.nodes[0]!, tlsPort, authority };
}

/** Nobody may get in for that. */
const careless = (): Record<string, string> => ({ NODE_TLS_REJECT_UNAUTHORIZED: "0" });

/** Whether a client with these certificates gets an answer. */
async function isServed(port: number, tls: ClientTls): Promise<boolean> {
  let client: RespClient | null = null;
  try {
    client = await RespClient.connect(port, { tls, timeoutMs: 3000 });
    return (await client.ask("PING")) === "PONG";
  } catch {
    return false;
  } finally {
    client?.close();
  }
}

scenario("clients with a certificate are served by TLS, beside those of the plain port", async (place) => {
  const { node, tlsPort, authority } = await serve(place);
  const client = await place.connect(tlsPort, { tls: authority.client() });
  expect(await client.ask("SET", "key", "value")).toBe("OK");
  expect(await node.ask("GET", "key")).toBe("value");
  const large = "x".repeat(3_000_000);
  expect(await client.ask("SET", "large", large)).toBe("OK");
  expect((await client.ask("GET", "large")) === large).toBeTrue();
  const many = Array.from({ length: 10_000 }, (_, at) => ["INCRBY", "count", String(at)]);
  expect((await client.askAll(many)).at(-1)).toBe((10_000 * 9_999) / 2);
  if (redisCliPath !== null) {
    const { cert, key } = authority.issue("cli");
    const flags = ["--tls", "--cacert", authority.ca, "--cert", cert, "--key", key];
    expect(await redisCli(tlsPort, ...flags, "GET", "key")).toBe("value");
  }
});

scenario(
  "who has no certificate of the authority is not let in, whatever the environment says",
  async (place) => {
    const authority = new TestAuthority(place);
    const rogue = new TestAuthority(place, "rogue");
    const [tlsPort = 0] = freePorts(1);
    const flags = ["--tls-port", String(tlsPort), ...authority.flags()];
    const [node] = (await Cluster.form(place, 1, { flags, envOf: careless })).nodes;
    const trusted = authority.client();
    const { ca } = trusted;
    expect(await isServed(tlsPort, trusted)).toBeTrue();
    expect(await isServed(tlsPort, { ca })).toBeFalse();
    expect(await isServed(tlsPort, { ...rogue.client(), ca })).toBeFalse();
    expect(await isServed(tlsPort, authority.client("old", { days: -1 }))).toBeFalse();
    const reasons = [
      "the remote end presented no certificate",
      "not signed by a trusted CA",
      "the remote certificate has expired",
    ];
    for (const reason of reasons)
      await until(reason, () =>
        new RegExp(`from 127\\.0\\.0\\.1:\\d+ ended: .*${reason}`).test(node?.log ?? ""),
      );

    await node?.ask("CONFIG", "SET", "tls-auth-clients", "optional");
    expect(await isServed(tlsPort, { ca })).toBeTrue();
    expect(await isServed(tlsPort, { ...rogue.client(), ca })).toBeFalse();
    await node?.ask("CONFIG", "SET", "tls-auth-clients", "no");
    expect(await isServed(tlsPort, { ca })).toBeTrue();
  },
);

const visitsAtOnce = 10;
const visitsInRow = 30;
/** What a connection may leave behind of objects, and of memory of any kind. One that is kept has 4 kB of the first, and more of the other. */
const objectBytesMax = 1200;
const residentBytesMax = 15_000;

scenario("connections that are over leave no memory behind", async (place) => {
  const { node, tlsPort, authority } = await serve(place);
  const tls = authority.client();
  const memory = async (): Promise<readonly [objects: number, resident: number]> => {
    await node.ask("MEMORY", "PURGE");
    const used = /^used_memory_process:(\d+)/m.exec(String(await node.ask("INFO", "memory")))?.[1];
    return [Number(used), node.residentBytes];
  };
  const growth = async (): Promise<readonly [objects: number, resident: number]> => {
    const before = await memory();
    for (let row = 0; row < visitsInRow; row++) {
      const visits = Array.from({ length: visitsAtOnce }, () => isServed(tlsPort, tls));
      expect((await Promise.all(visits)).every(Boolean)).toBeTrue();
    }
    const after = await memory();
    const count = visitsInRow * visitsAtOnce;
    return [(after[0] - before[0]) / count, (after[1] - before[1]) / count];
  };
  // The first ones have code compiled, and memory taken that serves the next.
  let last = await growth();
  for (let more = 0; more < 4 && (last[0] > objectBytesMax || last[1] > residentBytesMax); more++)
    last = await growth();
  expect(last[0]).toBeLessThan(objectBytesMax);
  expect(last[1]).toBeLessThan(residentBytesMax);
});

scenario("with port 0 there is nothing but TLS", async (place) => {
  const authority = new TestAuthority(place);
  const [port = 0] = freePorts(1);
  const tls = authority.client();
  const args = [
    "--port",
    "0",
    "--tls-port",
    String(port),
    "--bind",
    "127.0.0.1",
    "--init",
    ...authority.flags(),
  ];
  const child = place.adopt(Bun.spawn([vlotExecutable(), ...args], { cwd: place.folder, stdout: "ignore" }));
  await until("an answer", () => isServed(port, tls));
  const client = await place.connect(port, { tls });
  expect(await client.ask("SET", "key", "value")).toBe("OK");
  expect(await client.ask("INFO", "server")).toContain(`tcp_port:${port}\r\n`);
  const listening = await Bun.$`ss -ltnpH`.nothrow().quiet().text();
  if (listening !== "")
    expect(listening.split("\n").filter((line) => line.includes(`pid=${child.pid},`))).toHaveLength(1);
});

scenario("protocols and ciphers are those that were asked for", async (place) => {
  const { node, tlsPort, authority } = await serve(place, "--tls-protocols", "TLSv1.2");
  const protocolWith = (options: object): Promise<string | null> =>
    new Promise((resolve, reject) => {
      const socket = connect({ port: tlsPort, host: "127.0.0.1", ...authority.client(), ...options }, () => {
        resolve(`${socket.getProtocol()} ${socket.getCipher().name}`);
        socket.destroy();
      });
      socket.on("error", reject);
    });
  expect(await protocolWith({})).toStartWith("TLSv1.2 ");
  await expect(protocolWith({ minVersion: "TLSv1.3" })).rejects.toThrow();
  const cipher = "ECDHE-ECDSA-AES256-GCM-SHA384";
  expect(await node.ask("CONFIG", "SET", "tls-ciphers", cipher)).toBe("OK");
  expect(await protocolWith({})).toBe(`TLSv1.2 ${cipher}`);
  expect(await node.ask("CONFIG", "SET", "tls-ciphers", "nonsense")).toMatch(
    /^-ERR .*tls-ciphers contains no known cipher/,
  );
  expect(await node.ask("CONFIG", "SET", "tls-protocols", "TLSv1.3")).toBe("OK");
  expect(await protocolWith({})).toStartWith("TLSv1.3 ");
});

scenario("a certificate can say as which user a client comes", async (place) => {
  const { node, tlsPort, authority } = await serve(place, "--tls-auth-clients-user", "CN");
  await node.ask("ACL", "SETUSER", "ann", "on", "~a*", "+@all");
  await node.ask("ACL", "SETUSER", "urn:bob", "on", "+@all");
  await node.ask("ACL", "SETUSER", "gone", "off", "+@all");
  const whoIs = async (name: string, hosts?: readonly string[]): Promise<unknown> => {
    const tls = authority.client(`c${Bun.hash(name)}`, {
      commonName: name,
      ...(hosts === undefined ? {} : { hosts }),
    });
    const client = await place.connect(tlsPort, { tls });
    return client.ask("ACL", "WHOAMI");
  };
  expect(await whoIs("ann")).toBe("ann");
  for (const name of ["nobody", "gone", "ann\0x", "x, CN=ann"]) expect(await whoIs(name)).toBe("default");
  await node.ask("CONFIG", "SET", "tls-auth-clients-user", "URI");
  expect(await whoIs("ann", ["urn:nobody", "urn:bob"])).toBe("urn:bob");

  await node.ask("CONFIG", "SET", "tls-auth-clients-user", "CN", "requirepass", "secret");
  expect(await whoIs("ann")).toBe("ann");
  expect(await whoIs("nobody")).toStartWith("-NOAUTH");
});

/** How openssl is told what to show. */
const shown = ({ cert, key }: CertificatePaths): string[] => ["-cert", cert, "-key", key];

if (Bun.which("openssl") !== null) {
  scenario("a session that goes on later is worth what it was", async (place) => {
    const { node, tlsPort, authority } = await serve(place, "--tls-auth-clients-user", "CN");
    await node.ask("ACL", "SETUSER", "client", "on", "+@all");
    const session = join(place.folder, "session");
    const whoIs = async (...flags: string[]): Promise<string> => {
      const command = ["openssl", "s_client", "-connect", `127.0.0.1:${tlsPort}`, "-ign_eof", ...flags];
      const stdin = Buffer.from("ACL WHOAMI\r\nQUIT\r\n");
      const child = place.adopt(Bun.spawn(command, { stdin, stdout: "pipe", stderr: "ignore" }));
      const output = await new Response(child.stdout).text();
      return (output.match(/^(New|Reused)(?=, TLS)|^(client|default)(?=\r)/gm) ?? []).join(" ");
    };
    expect(await whoIs(...shown(authority.issue("client")), "-sess_out", session)).toBe("New client");
    expect(await whoIs("-sess_in", session)).toBe("Reused client");

    await node.ask("CONFIG", "SET", "tls-auth-clients", "no");
    const rogue = new TestAuthority(place, "rogue").issue("client");
    expect(await whoIs(...shown(rogue), "-sess_out", session)).toBe("New default");
    expect(await whoIs(...shown(rogue), "-sess_in", session)).toBe("Reused default");
    await node.ask("CONFIG", "SET", "tls-session-caching", "no");
    expect(await whoIs("-sess_in", session)).toBe("New default");
  });
}

scenario(
  "connections that are reset right after the handshake, as by a health check, do no harm",
  async (place) => {
    const { node, tlsPort, authority } = await serve(place, "--tls-auth-clients", "no");
    for (let round = 0; round < 20; round++) {
      const sockets = Array.from({ length: 5 }, () => createConnection(tlsPort, "127.0.0.1"));
      const options = { rejectUnauthorized: false, minVersion: "TLSv1.3" } as const;
      const clients = sockets.map((socket) => connect({ socket, ...options }));
      for (const each of [...sockets, ...clients]) each.on("error", () => undefined);
      // The node must find the end of the handshake and the reset waiting together.
      await Promise.race(clients.map((client) => once(client, "secureConnect").catch(() => undefined)));
      node.pause();
      await Bun.sleep(2);
      for (const socket of sockets) socket.resetAndDestroy();
      node.resume();
    }
    expect(await isServed(tlsPort, authority.client(null))).toBe(true);
  },
);

scenario("a client that ends its TLS session during a pause gets no element", async (place) => {
  const { node, tlsPort, authority } = await serve(place);
  const socket = connect({ port: tlsPort, host: "127.0.0.1", ...authority.client() });
  await once(socket, "secureConnect");
  expect(await node.ask("RPUSH", "jobs", "one")).toBe(1);
  expect(await node.ask("CLIENT", "PAUSE", "60000", "WRITE")).toBe("OK");
  socket.write("BLPOP jobs 0\r\n");
  await until("it is held", async () => (await node.ask("INFO", "clients")).includes("blocked_clients:1"));
  await Bun.sleep(50);
  socket.resume().end();
  await once(socket, "finish");
  // The node reads the end of the input no later than this command.
  expect(await node.ask("PING")).toBe("PONG");
  expect(await node.ask("CLIENT", "UNPAUSE")).toBe("OK");
  await until("the connection has ended", () => socket.closed);
  expect(await node.ask("LRANGE", "jobs", "0", "-1")).toEqual(["one"]);
});
