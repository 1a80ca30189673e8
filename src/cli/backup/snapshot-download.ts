// Reads a snapshot of a running cluster, whatever happens to connections and nodes meanwhile:
//
//   ask any node ──MOVED──► the leader makes a snapshot and lends it ──► read in pieces ──► complete
//         ▲                                                    ▲            │
//         │                                                    └─ the connection broke: go on from there
//         └──────────── the node is gone, or lends it no more: begin anew ──┘
//
// It is given up when nothing has come forward for a while.

import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { ExportedSnapshot } from "../../engine/ports/snapshots-port.ts";
import { FlowWindow } from "../../peer/flow/flow-window.ts";
import type { Credentials } from "../../peer/hello.ts";
import { systemClock } from "../../platform/system-clock.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { ClusterClient } from "../cluster-client.ts";
import type { NodeConnection } from "../node-connection.ts";
import { Retries } from "../retries.ts";

export interface SnapshotDownload {
  readonly address: Address;
  readonly login: Credentials | null;
  readonly format: "snapshot" | "rdb";
  /** The file begins, again if one before was not completed. */
  readonly begin: () => void;
  /** Takes the next bytes. */
  readonly receive: (bytes: Uint8Array) => void;
  readonly progress: (receivedBytes: number, totalBytes: number) => void;
}

/** A snapshot that a node lends, as RAFT.SNAPSHOT CREATE answers. */
export interface LentSnapshot extends ExportedSnapshot {
  readonly address: Address;
}

/** The cluster does not give a snapshot; the message names the node and says why. */
export class DownloadError extends Error {
  override readonly name = "DownloadError";
}

/** The node sends them between other work: 0.15 ms each. */
const pieceBytes = 128 * 1024;
/** Asked for before they have come. A long line gets more, as far as they wait for no longer than `queueMs`, which is in the node's memory. */
const piecesAheadMin = 8;
const queueMs = 15;
const timeoutMs = 60_000;
const pauseMs = 250;
const answerMsMax = 10_000;
/** All data have to be written before the answer comes. */
const createMsMax = 3_600_000;
/** Attempts to reach the node that lends a snapshot before another one is asked for a new one. */
const attemptsAtLender = 8;

/** Downloads all of it; what `receive` throws ends the download. Throws DownloadError. */
export function downloadSnapshot(download: SnapshotDownload): Promise<LentSnapshot> {
  return new RunningDownload(download).run();
}

class RunningDownload {
  readonly #download: SnapshotDownload;
  readonly #client: ClusterClient;
  #snapshot: LentSnapshot | null = null;
  #receivedBytes = 0;
  #attempts = 0;
  /** How many nodes have answered that they are halted. */
  #haltedCount = 0;
  /** Since the last progress. */
  #retries = new Retries(timeoutMs, pauseMs);

  constructor(download: SnapshotDownload) {
    this.#download = download;
    this.#client = new ClusterClient(download.address, download.login);
  }

  async run(): Promise<LentSnapshot> {
    await this.#client.meet();
    for (;;) {
      const address = this.#snapshot?.address ?? this.#client.address;
      const connection = this.#client.connectionTo(address);
      const attempt = async (): Promise<string | null> =>
        (await this.#create(connection)) ?? this.#read(connection);
      const problem = await attempt().finally(() => this.#client.close());
      if (problem === null && this.#snapshot !== null) return this.#snapshot;
      if (!(await this.#retries.next())) throw new DownloadError(`${formatAddress(address)}: ${problem}`);
    }
  }

  /** Has a snapshot made unless there is one; null when there is, else why it has to be tried again. */
  async #create(connection: NodeConnection): Promise<string | null> {
    if (this.#snapshot !== null) return null;
    const format = this.#download.format === "rdb" ? ["RDB"] : [];
    const reply = await connection.ask(["RAFT.SNAPSHOT", "CREATE", ...format], createMsMax);
    if (reply.kind === "lost") return this.#askAnother(reply.reason);
    if (reply.kind === "error") return this.#refused(reply);
    this.#snapshot = lentSnapshot(this.#client.address, reply);
    if (this.#snapshot === null)
      throw new DownloadError(`${formatAddress(this.#client.address)} is not a vlot node`);
    this.#download.begin();
    this.#receivedBytes = 0;
    this.#cameForward();
    return null;
  }

  /** Reads on from where it stopped; null when all is there. */
  async #read(connection: NodeConnection): Promise<string | null> {
    const { receive, progress } = this.#download;
    const snapshot = this.#snapshot;
    if (snapshot === null) return null;
    const { id, sizeBytes } = snapshot;
    const asked: ReturnType<NodeConnection["ask"]>[] = [];
    const window = new FlowWindow(queueMs);
    const firstOffset = this.#receivedBytes;
    const hasSpace = (): boolean => asked.length < piecesAheadMin || window.transitBytes < window.sizeBytes;
    for (let next = firstOffset; this.#receivedBytes < sizeBytes;) {
      for (; hasSpace() && next < sizeBytes; next += pieceBytes) {
        asked.push(
          connection.ask(["RAFT.SNAPSHOT", "READ", id, String(next), String(pieceBytes)], answerMsMax),
        );
        window.sent(pieceBytes);
        window.measure(systemClock.monotonicMs());
      }
      const reply = await asked.shift();
      if (reply?.kind !== "bulk" || reply.text === "") {
        const reason = reply?.kind === "lost" ? reply.reason : "the node stopped exporting the snapshot";
        if (reply?.kind !== "lost" || ++this.#attempts >= attemptsAtLender) this.#snapshot = null;
        return this.#snapshot === null ? this.#askAnother(reason) : reason;
      }
      receive(Buffer.from(reply.text, "latin1"));
      this.#receivedBytes += reply.text.length;
      window.acknowledge(this.#receivedBytes - firstOffset, systemClock.monotonicMs());
      this.#cameForward();
      progress(this.#receivedBytes, sizeBytes);
    }
    await connection.ask(["RAFT.SNAPSHOT", "CLOSE", id], answerMsMax);
    return null;
  }

  #cameForward(): void {
    this.#attempts = 0;
    this.#retries = new Retries(timeoutMs, pauseMs);
  }

  #askAnother(reason: string): string {
    this.#client.avoid();
    return reason;
  }

  /** Goes where the leader is, or waits for one; throws for an error that will not pass. */
  #refused(reply: Extract<ReplyValue, { kind: "error" }>): string {
    const client = this.#client;
    const { text } = reply;
    const areAllHalted = text.includes("has halted") && ++this.#haltedCount >= client.nodeCount;
    if (areAllHalted || !client.mayRetry(reply))
      throw new DownloadError(`${formatAddress(client.address)} ${reasonOf(text)}`);
    const leader = client.redirectionOf(text, client.address);
    if (leader === null) return this.#askAnother(text);
    client.prefer(leader);
    return text;
  }
}

function reasonOf(error: string): string {
  if (/^ERR unknown command/i.test(error))
    return "is not a vlot node, or is too old for vlot backup: try redis-cli --rdb";
  return `refused the backup: ${error}${error.startsWith("NOAUTH") ? " Give --password, or VLOT_REQUIREPASS." : ""}`;
}

function lentSnapshot(address: Address, reply: ReplyValue): LentSnapshot | null {
  if (reply.kind !== "array") return null;
  const [id, ...numbers] = reply.items;
  const [index, sizeBytes, checksum, mayLackValues] = numbers.map((item) =>
    item.kind === "integer" ? Number(item.value) : NaN,
  );
  if (id?.kind !== "bulk" || index === undefined || sizeBytes === undefined || checksum === undefined)
    return null;
  return { address, id: id.text, index, sizeBytes, checksum, mayLackValues: mayLackValues === 1 };
}
