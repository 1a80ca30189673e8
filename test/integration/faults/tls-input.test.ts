// What comes to the ports of a node with TLS and does not belong there: it ends, nobody else notices, and the log says why.

import { expect } from "bun:test";
import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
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

/** A connection on which bytes are sent as they are, and the end of it. */
async function open(
  place: Place,
  port: number,
): Promise<{ readonly socket: Socket; readonly ended: Promise<void> }> {
  const socket = connectTcp(port, "127.0.0.1");
  place.atEnd(() => void socket.destroy());
  const ended = new Promise<void>((resolve) => {
    socket.on("close", () => resolve());
    socket.on("error", () => resolve());
    socket.resume();
  });
  await new Promise((resolve) => socket.once("connect", resolve));
  return { socket, ended };
}

scenario(
  "plain text on the TLS port, and TLS on the plain one, end with a word in the log",
  async (place) => {
    const { node, tlsPort, authority } = await serve(place);
    const bystander = await place.connect(tlsPort, { tls: authority.client() });
    const texts = ["*1\r\n$4\r\nPING\r\n", "GET / HTTP/1.1\r\nHost: x\r\n\r\n", "\0".repeat(5000)];
    for (const text of texts) {
      const { socket, ended } = await open(place, tlsPort);
      socket.write(text);
      await ended;
    }
    await until(
      "lines about them",
      () => node.log.match(/from 127\.0\.0\.1:\d+ ended: the remote end does not use TLS/g)?.length === 3,
    );
    const lost = await place.connect(node.port, { tls: authority.client() });
    await expect(lost.ask("PING")).rejects.toThrow("was lost");
    await until("a line about it", () =>
      /127\.0\.0\.1:\d+ ended: the client used TLS on a plaintext port/.test(node.log),
    );
    expect(await bystander.ask("PING")).toBe("PONG");
    expect(await node.ask("PING")).toBe("PONG");
  },
);

long(scenario)("who says nothing in a handshake counts as a client until its time is over", async (place) => {
  const { node, tlsPort } = await serve(place, "--maxclients", "20");
  const silent = await Promise.all(Array.from({ length: 20 }, () => open(place, tlsPort)));
  silent[0]?.socket.write(Buffer.from([0x16, 3, 1]));
  const isFull = async (): Promise<boolean> =>
    (await node.ask("PING").catch(() => "")) === "-ERR max number of clients reached";
  await until("no room for clients", isFull);
  await Promise.all(silent.map(({ ended }) => ended));
  expect(await node.ask("PING")).toBe("PONG");
  expect(node.log).toContain("ended: the TLS handshake timed out");
  const lines = node.log.match(/the TLS handshake timed out/g) ?? [];
  expect(lines.length).toBeLessThan(15);
});

scenario("rubbish in an encrypted connection ends that one", async (place) => {
  const { node, tlsPort, authority } = await serve(place);
  const bystander = await place.connect(tlsPort, { tls: authority.client() });
  const { socket, ended } = await open(place, tlsPort);
  const encrypted = connectTls({ socket, ...authority.client() });
  encrypted.on("error", () => undefined);
  await new Promise((resolve) => encrypted.once("secureConnect", resolve));
  socket.write(
    Buffer.from("170303002000112233445566778899aabbccddeeff00112233445566778899aabbccddeeff", "hex"),
  );
  await ended;
  await until("a line about it", () =>
    /from 127\.0\.0\.1:\d+ ended: the received data cannot be decrypted/.test(node.log),
  );
  expect(await bystander.ask("PING")).toBe("PONG");
});

/** False when nobody reads any more. */
async function isTaken(input: Bun.FileSink, text: string): Promise<boolean> {
  try {
    input.write(text);
    await input.flush();
    return true;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "EPIPE") return false;
    throw error;
  }
}

if (Bun.which("openssl") !== null) {
  scenario("who wants new keys again and again is sent away", async (place) => {
    const { node, tlsPort, authority } = await serve(place, "--tls-auth-clients", "no");
    const bystander = await place.connect(tlsPort, { tls: authority.client(null) });
    for (const [version, request] of [
      ["-tls1_2", "R\n"],
      ["-tls1_3", "K\n"],
    ] as const) {
      const command = ["openssl", "s_client", "-connect", `127.0.0.1:${tlsPort}`, version];
      const child = place.adopt(Bun.spawn(command, { stdin: "pipe", stdout: "ignore", stderr: "ignore" }));
      const clients = async (): Promise<number> =>
        String(await bystander.ask("CLIENT", "LIST"))
          .trim()
          .split("\n").length;
      await until("a connection", async () => (await clients()) === 2);
      for (let count = 0; child.exitCode === null && count < 2000; count++) {
        // It may have ended just now.
        if (!(await isTaken(child.stdin, request))) break;
        if (count % 20 === 0) await Bun.sleep(5);
      }
      await child.exited;
    }
    expect(node.log).toMatch(/ended: no renegotiation/);
    expect(node.log).toMatch(/ended: too many key updates/);
    expect(await bystander.ask("PING")).toBe("PONG");
    expect(await node.ask("PING")).toBe("PONG");
  });

  scenario("the log tells when clients do not take the certificate", async (place) => {
    const { node, tlsPort } = await serve(place);
    const { ca } = new TestAuthority(place, "rogue");
    for (const version of ["-tls1_2", "-tls1_3"]) {
      const flags = ["-connect", `127.0.0.1:${tlsPort}`, "-CAfile", ca, "-verify_return_error", version];
      const output = { stdin: "ignore", stdout: "ignore", stderr: "ignore" } as const;
      await place.adopt(Bun.spawn(["openssl", "s_client", ...flags], output)).exited;
    }
    await until("a line about the older version", () =>
      node.log.includes("the remote end does not trust the CA of this node's certificate"),
    );
    await until("a line about the newer one", () =>
      node.log.includes("the remote end aborted the handshake: it may have rejected this node's certificate"),
    );
  });
}
