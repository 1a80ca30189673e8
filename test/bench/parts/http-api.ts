// The HTTP API of one node with a password, beside a bare Bun.serve handler: 50 connections, each with one request at a time.

import { SeededRandom } from "../../../src/base/random.ts";
import { Cluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { askByHttp, HttpPorts } from "../../support/http-nodes.ts";
import { until } from "../../support/until.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median, ratioOf } from "./statistics.ts";
import { count, digits, ratioText, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const connectionCount = 50;
const keyCount = 1000;
const password = "benchmark-password";
const value = "x".repeat(128);
const random = new SeededRandom(1);

interface Target {
  readonly pid: number;
  readonly port: number;
}

interface Figures {
  readonly perSecond: number;
  readonly cpuUs: number;
}

const loads: readonly (readonly [name: string, path: string, bodyOf: (key: string) => unknown])[] = [
  ["SET", "/", (key) => ["SET", key, value]],
  ["GET", "/", (key) => ["GET", key]],
  ["pipeline of 16 GETs", "/pipeline", (key) => Array.from({ length: 16 }, () => ["GET", key])],
];

export async function httpApi({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const place = newPlace();
  const ports = new HttpPorts();
  const flags = ["--log-segment-size", "64mb"];
  const options = { executable: builds[0]!.path, flags, password, envOf: ports.envOf };
  const node = await (await Cluster.form(place, 1, options)).leader();
  const [barePort = 0] = freePorts(1);
  const bare = place.adopt(
    Bun.spawn([process.execPath, `${import.meta.dir}/bare-http.ts`, String(barePort)]),
  );
  await until("the bare server", () => askByHttp(`http://127.0.0.1:${barePort}`));
  const rows: string[][] = [];
  for (const [name, path, bodyOf] of loads) {
    const requests = Array.from({ length: keyCount }, (_, at) => requestOf(path, bodyOf(`key:${at}`)));
    const [ours, theirs]: [Figures[], Figures[]] = [[], []];
    await alone(async () => {
      for (let round = 0; round <= rounds; round++) {
        ours.push(await measure({ pid: node.pid, port: ports.portOf(node) }, requests, 2000 * seconds));
        theirs.push(await measure({ pid: bare.pid, port: barePort }, requests, 2000 * seconds));
      }
    });
    // The first round compiles the code.
    const counted = (all: Figures[], field: keyof Figures): number[] =>
      all.slice(1).map((each) => each[field]);
    rows.push([
      name,
      ratioText(ratioOf(counted(ours, "perSecond"), counted(theirs, "perSecond"))),
      ...[ours, theirs].map((all) => count(median(counted(all, "perSecond")))),
      ...[ours, theirs].map((all) => digits(median(counted(all, "cpuUs")))),
    ]);
  }
  await remove(place);
  return {
    title: `The HTTP API beside a bare Bun.serve handler, ${connectionCount} connections`,
    text: table(["", "vlot : bare", "vlot, requests/s", "bare", "vlot, CPU us", "bare"], rows),
    figures: rows,
  };
}

function requestOf(path: string, body: unknown): Buffer {
  const json = JSON.stringify(body);
  const headers = `Host: localhost\r\nAuthorization: Bearer ${password}\r\nContent-Type: application/json`;
  return Buffer.from(`POST ${path} HTTP/1.1\r\n${headers}\r\nContent-Length: ${json.length}\r\n\r\n${json}`);
}

/** The responses are small enough to arrive in one piece; any other piece fails the measurement. */
async function measure({ pid, port }: Target, requests: readonly Buffer[], ms: number): Promise<Figures> {
  const beforeUs = cpuUsOf(pid);
  const untilMs = performance.now() + ms;
  let answered = 0;
  const send = (socket: Bun.Socket): void => void socket.write(requests[random.below(requests.length)]!);
  const runOne = async (): Promise<void> => {
    const { promise, reject, resolve } = Promise.withResolvers<void>();
    const data = (socket: Bun.Socket, bytes: Buffer): void => {
      if (bytes.latin1Slice(9, 12) !== "200") return reject(new Error(bytes.toString()));
      answered++;
      if (performance.now() < untilMs) send(socket);
      else resolve();
    };
    const socket = await Bun.connect({ hostname: "127.0.0.1", port, socket: { open: send, data } });
    await promise.finally(() => socket.end());
  };
  await Promise.all(Array.from({ length: connectionCount }, runOne));
  return { perSecond: (1000 * answered) / ms, cpuUs: (cpuUsOf(pid) - beforeUs) / answered };
}
