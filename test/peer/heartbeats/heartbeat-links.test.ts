// The links that the heartbeat thread has for itself beside encrypted ones: a real thread, and somebody who takes its links by TLS.

import { afterAll, expect, test } from "bun:test";
import { systemClock } from "../../../src/platform/system-clock.ts";
import { FrameParser, frameType, encodeFrame } from "../../../src/peer/frame.ts";
import { HeartbeatThread, type WantedLink } from "../../../src/peer/heartbeats/heartbeat-thread.ts";
import { type IssuedCertificate, makeAuthority, makeCertificate } from "../../../src/tls/authority.ts";
import type { ContextOptions } from "../../../src/tls/secure-context.ts";
import { until } from "../../support/until.ts";

const frameBytesMax = 1024;
const validity = { fromMs: Date.now() - 86_400_000, untilMs: Date.now() + 86_400_000 };
const authority = makeAuthority({ name: "ours", ...validity });
const issue = (hosts: readonly string[], by = authority, name = "node"): IssuedCertificate =>
  makeCertificate(by, { name, hosts, ...validity });

const showing = ({ certificate, key }: IssuedCertificate): ContextOptions => ({
  keyPair: {
    certFile: "",
    keyFile: "",
    password: "",
    chain: certificate,
    key,
    expiresAtMs: validity.untilMs,
    fingerprint: "",
  },
  authorities: [authority.certificate],
  protocols: "",
  ciphers: "",
  prefersOwnCiphers: false,
  sessionSeconds: 0,
  demand: "valid certificate",
});

let encryption = [{ context: showing(issue(["127.0.0.1"])) }];

const told: string[] = [];
/** Nobody may get a link for that. */
const env = { ...process.env, NODE_TLS_REJECT_UNAUTHORIZED: "0" };
const heartbeats = new HeartbeatThread({
  start: (memory) => {
    const worker = new Worker(new URL("../../../src/heartbeat-worker.ts", import.meta.url), { env });
    worker.onmessage = ({ data }: MessageEvent<unknown>) => void told.push(String(data));
    worker.postMessage(memory);
    worker.unref();
    return worker;
  },
  encryption: () => encryption,
});

// Other tests look at what this process does.
afterAll(() => heartbeats.setResting(true));

/** Another node that takes links; it shows `certificate`, and wants to see one of the authority. */
class OtherNode {
  /** First fields of the frames that have come. */
  readonly heard: unknown[] = [];
  hellos = "";
  open = 0;
  /** Whose certificate was shown last. */
  shown = "";
  #socket: Bun.Socket<FrameParser | null> | null = null;
  readonly #listener: Bun.TCPSocketListener<FrameParser | null>;

  constructor(certificate: IssuedCertificate) {
    this.#listener = Bun.listen<FrameParser | null>({
      hostname: "127.0.0.1",
      port: 0,
      tls: {
        cert: certificate.certificate,
        key: certificate.key,
        ca: authority.certificate,
        requestCert: true,
        rejectUnauthorized: true,
      },
      socket: {
        open: () => void this.open++,
        close: () => void this.open--,
        error: () => undefined,
        data: (socket, chunk) => {
          if (socket.data instanceof FrameParser) return this.#take(socket.data, chunk);
          this.hellos += chunk.toString();
          this.#socket = socket;
          this.shown = socket.getPeerX509Certificate().subject;
          socket.data = new FrameParser(frameBytesMax);
          socket.write("+OK\r\n");
        },
      },
    });
    afterAll(() => this.#listener.stop(true));
  }

  get wanted(): WantedLink {
    const { port } = this.#listener;
    const hello = { version: 6, clusterId: "c", from: 1, to: 2, channel: "heartbeats" } as const;
    return { host: "127.0.0.1", address: "127.0.0.1", port, hello, credentials: null, timeoutMs: 3000 };
  }

  hangUp(): void {
    this.#socket?.terminate();
  }

  #take(parser: FrameParser, chunk: Uint8Array): void {
    parser.push(chunk);
    for (let frame = parser.next(); frame !== null; frame = parser.next()) this.heard.push(frame.fields[0]);
    expect(parser.error).toBeNull();
  }
}

const frameOf = (field: number): Uint8Array => encodeFrame(frameType.appendEntries, [field], [])[0]!;

function compute(forMs: number): void {
  const untilMs = systemClock.monotonicMs() + forMs;
  while (systemClock.monotonicMs() < untilMs);
}

test("speaks by TLS while the main thread computes, until the link is ended", async () => {
  const node = new OtherNode(issue(["127.0.0.1"]));
  heartbeats.turned(20);
  const speaker = heartbeats.speakerBeside(node.wanted);
  speaker?.setFrame(frameOf(7));
  await until("a hello", () => {
    heartbeats.turned(20);
    return node.hellos.includes("RAFT.PEER") && node.hellos.includes("heartbeats");
  });
  await Bun.sleep(20);
  const before = node.heard.length;
  compute(300);
  speaker?.setFrame(frameOf(8));
  compute(300);
  heartbeats.turned(20);
  await until("the frames have arrived", () => node.heard.filter((field) => field === 8).length > 3);
  const heard = node.heard.slice(before);
  expect(heard.filter((field) => field === 7).length).toBeGreaterThan(3);
  expect(heard.lastIndexOf(7)).toBeLessThan(heard.indexOf(8));
  expect(heard.filter((field) => field === 8).length).toBeGreaterThan(3);

  heartbeats.setResting(true);
  speaker?.end();
  await until("its end", () => node.open === 0);
});

test("a link that has ended comes again, with the certificate that is in use by then", async () => {
  const node = new OtherNode(issue(["127.0.0.1"]));
  heartbeats.turned(20);
  const speaker = heartbeats.speakerBeside(node.wanted);
  await until("a link", () => node.shown === "CN=node");
  encryption = [{ context: showing(issue(["127.0.0.1"], authority, "renewed")) }];
  heartbeats.encryptionChanged();
  await Bun.sleep(20);
  expect(node.open).toBe(1);
  node.hangUp();
  await until("the next one", () => node.shown === "CN=renewed");
  speaker?.end();
});

test("no link to who has no certificate of the authority, or one for another host", async () => {
  const rogue = makeAuthority({ name: "rogue", ...validity });
  const nodes = [new OtherNode(issue(["127.0.0.1"], rogue)), new OtherNode(issue(["elsewhere.example"]))];
  const speakers = nodes.map((node) => heartbeats.speakerBeside(node.wanted));
  await until("both are told", () => told.length === 2);
  const lines = told.join("\n");
  expect(lines).toMatch(/^Link to node 2 \(127\.0\.0\.1:\d+, heartbeats\) cannot connect: no TLS: /);
  expect(lines).toContain("the remote certificate is not for 127.0.0.1, but for DNS:elsewhere.example");
  expect(lines).toContain("the remote certificate is not signed by a trusted CA");
  expect(nodes.map(({ hellos }) => hellos)).toEqual(["", ""]);
  for (const speaker of speakers) speaker?.end();
});
