// What is sent to one Redis replica after its PSYNC or SYNC. The replica stays a client, whose replies are dropped.
//
//   joining ──► +CONTINUE ───────────────────────────────────────────────────────► the stream, from the node's backlog
//      └──────► empty lines while the RDB file is made, +FULLRESYNC, $length, file ──┘
//
// A link has no buffer of its own for the stream, only an offset. The backlog is kept from that offset on, up to the replica's limit.

import { bytesOf } from "../../base/byte-strings.ts";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { RedisReplicaPort, SyncRequest } from "../../engine/ports/redis-replicas.ts";
import type { Config } from "../../config/config.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import type { ReplicationStream } from "../../keyspace/replication/replication-stream.ts";
import { streamPositionIn, writeRdb } from "../../rdb/rdb-writer.ts";
import { replicationErrors } from "../../resp/replication-errors.ts";
import { encodeRequest } from "../../resp/request-encoder.ts";
import type { Client } from "../client/client.ts";
import { OutputLimit } from "../client/output-limit.ts";
import type { Statistics } from "../metrics/statistics.ts";
import type { ExportedSnapshot } from "../../engine/ports/snapshots-port.ts";

export interface ReplicaLinkOptions {
  readonly clock: Clock;
  readonly cluster: ClusterPort;
  readonly config: Config;
  readonly logger: Logger;
  readonly statistics: Statistics;
}

const pieceBytes = 256 * 1024;
/** Then other work gets its turn. */
const writesPerTurnMax = 16;
/** The auxiliary fields of an RDB file are within these. */
const fileHeadBytes = 1024;
const keepAliveMs = 1000;

const noBytes = new Uint8Array(0);

export class ReplicaLink implements RedisReplicaPort {
  state: RedisReplicaPort["state"] = "wait_bgsave";
  acknowledgedOffset = 0;
  /** Null until `start`. */
  stream: ReplicationStream | null = null;
  /** Of the next byte of the stream to send. */
  offset = Infinity;
  readonly #client: Client;
  readonly #request: SyncRequest;
  readonly #options: ReplicaLinkOptions;
  readonly #limit: OutputLimit;
  readonly #backlogBytes: () => number;
  /** Goes out before the rest of the file and the stream. */
  #unsent: Uint8Array = noBytes;
  #file: ExportedSnapshot | null = null;
  #fileOffset = 0;
  /** The socket took less than it was offered. */
  #awaitsDrain = false;
  #sentAtMs: number;
  #acknowledgedAtMs: number;
  #isStopped = false;

  constructor(client: Client, request: SyncRequest, options: ReplicaLinkOptions) {
    this.#client = client;
    this.#request = request;
    this.#options = options;
    this.#limit = new OutputLimit(options.config.watch("client-output-buffer-limit"));
    this.#backlogBytes = options.config.watch("repl-backlog-size");
    this.#sentAtMs = options.clock.monotonicMs();
    this.#acknowledgedAtMs = this.#sentAtMs;
  }

  get host(): string {
    const { address, handshake } = this.#client;
    return handshake.host || address.slice(0, address.lastIndexOf(":")).replace(/^\[|\]$/g, "");
  }

  get port(): number {
    return this.#client.handshake.listeningPort;
  }

  get lagSeconds(): number {
    return Math.floor((this.#options.clock.monotonicMs() - this.#heardAtMs) / 1000);
  }

  /** Of the stream. */
  get unsentBytes(): number {
    return this.stream === null ? 0 : this.stream.offset - this.offset;
  }

  acknowledge(offset: number): void {
    this.acknowledgedOffset = Math.max(this.acknowledgedOffset, offset);
    this.#acknowledgedAtMs = this.#options.clock.monotonicMs();
  }

  /** Answers the request. The node has applied all that was committed before the request came. */
  start(stream: ReplicationStream): void {
    const { cluster, logger, statistics } = this.#options;
    const request = this.#request;
    this.stream = stream;
    if (request.kind === "psync" && canContinue(stream, request)) {
      statistics.partialSyncs++;
      logger.notice(`Redis replica ${this.#name} continues at offset ${request.offset}`);
      this.offset = request.offset;
      this.#goOnline();
      return this.#sendFirst(`+CONTINUE ${stream.id}\r\n`);
    }
    statistics.fullSyncs++;
    if (request.kind === "psync" && request.id !== "?") statistics.refusedPartialSyncs++;
    logger.notice(`Redis replica ${this.#name} needs a full sync`);
    this.offset = stream.offset;
    if (this.#client.handshake.filter === "nothing") this.#sendEmptyFile(stream);
    else cluster.snapshots.lendSnapshot("rdb", (result) => this.#fileMade(stream, result));
  }

  /** Answers the request with an error, and ends the connection. */
  refuse(reason: string): void {
    this.#client.connection.writeDirectly(bytesOf(`-${replicationErrors.cannotSync(reason)}\r\n`));
    this.close(reason);
  }

  close(reason: string): void {
    if (this.#isStopped) return;
    this.#options.logger.warning(`Disconnecting Redis replica ${this.#name}: ${reason}`);
    this.#client.connection.close();
  }

  /** The connection has ended. */
  stop(): void {
    this.#isStopped = true;
    this.#releaseFile();
  }

  /** The socket takes bytes again. */
  drained(): void {
    this.#awaitsDrain = false;
    this.send();
  }

  /** Sends what the socket takes, and disconnects the replica if too much is left. */
  send(): void {
    const { clock, statistics } = this.#options;
    if (!this.#awaitsDrain) this.#write();
    // As in Redis, what the backlog holds anyway does not count: a replica that continues may need all of it.
    const counted = this.unsentBytes > this.#backlogBytes() ? this.unsentBytes : 0;
    if (this.#isStopped || !this.#limit.isExceeded("replica", counted, clock.monotonicMs())) return;
    statistics.outputBufferDisconnections++;
    this.close(`${counted} unsent bytes exceed client-output-buffer-limit`);
  }

  /** To be called a few times a second. */
  tick(): void {
    const { clock, cluster, config } = this.#options;
    const nowMs = clock.monotonicMs();
    const idleMs = nowMs - this.#sentAtMs;
    const timeoutMs = config.get("repl-timeout") * 1000;
    // After SYNC a replica sends no acknowledgements.
    const mustSpeak = this.state === "online" && this.#request.kind === "psync";
    const isNotReading = this.#awaitsDrain && idleMs > timeoutMs;
    if (nowMs - this.#heardAtMs > timeoutMs && (mustSpeak || isNotReading))
      return this.close("it was silent for repl-timeout");
    // The node deletes a file that nobody reads for a minute, and a replica may pause for longer to flush its old data.
    if (this.#file !== null) cluster.snapshots.readSnapshot(this.#file.id, 0, 1);
    if (this.state === "wait_bgsave" && idleMs >= keepAliveMs) this.#unsent = bytesOf("\n");
    this.send();
  }

  /** While a replica loads its RDB file, it reads nothing and sends only empty lines. */
  get #heardAtMs(): number {
    return Math.max(this.#acknowledgedAtMs, this.#client.lastActiveAtMs);
  }

  get #name(): string {
    return this.port === 0 ? this.#client.address : `${this.host}:${this.port}`;
  }

  #fileMade(stream: ReplicationStream, result: ExportedSnapshot | { readonly error: string }): void {
    if ("error" in result) return this.refuse(result.error);
    this.#file = result;
    if (this.#isStopped) return this.#releaseFile();
    const head = this.#options.cluster.snapshots.readSnapshot(result.id, 0, fileHeadBytes);
    const position = head === null ? null : streamPositionIn(bytesOf(head));
    if (position === null || !canContinue(stream, position))
      return this.refuse("the replication stream ended during the full sync");
    this.offset = position.offset;
    this.state = "send_bulk";
    this.#sendFirst(this.#announcement(stream, result.sizeBytes));
  }

  #sendEmptyFile(stream: ReplicationStream): void {
    const origin = { nowMs: this.#options.clock.wallMs(), usedMemoryBytes: 0 };
    const file = Buffer.concat([...writeRdb(new Keyspace(0), origin)]).toString("latin1");
    // After PSYNC it would change the replica's offsets.
    const needsSelect = this.#request.kind === "sync" && stream.dbIndex >= 0;
    const select = needsSelect ? encodeRequest(["SELECT", String(stream.dbIndex)]).toString("latin1") : "";
    this.#goOnline();
    this.#sendFirst(this.#announcement(stream, file.length) + file + select);
  }

  #announcement({ id }: ReplicationStream, fileBytes: number): string {
    return `${this.#request.kind === "psync" ? `+FULLRESYNC ${id} ${this.offset}\r\n` : ""}$${fileBytes}\r\n`;
  }

  #sendFirst(text: string): void {
    this.#unsent = bytesOf(text);
    this.send();
  }

  #write(): void {
    const { clock } = this.#options;
    for (let writes = 0; writes < writesPerTurnMax; writes++) {
      if (this.#unsent.length === 0 && this.#file !== null) this.#readFile(this.#file);
      const isStream = this.#unsent.length === 0;
      if (this.#isStopped || (isStream && (this.state !== "online" || this.unsentBytes === 0))) return;
      const bytes = isStream ? this.stream!.backlog.bytesFrom(this.offset) : this.#unsent;
      const taken = this.#client.connection.writeDirectly(bytes);
      if (taken > 0) this.#sentAtMs = clock.monotonicMs();
      if (isStream) this.offset += taken;
      else this.#unsent = bytes.subarray(taken);
      this.#awaitsDrain = taken < bytes.length;
      if (this.#awaitsDrain) return;
    }
    this.#awaitsDrain = true;
    clock.endOfTurn(() => this.drained());
  }

  #readFile({ id, sizeBytes }: ExportedSnapshot): void {
    if (this.#fileOffset === sizeBytes) {
      this.#releaseFile();
      return this.#goOnline();
    }
    const piece = this.#options.cluster.snapshots.readSnapshot(id, this.#fileOffset, pieceBytes) ?? "";
    if (piece === "") return this.close("the RDB file cannot be read any more");
    this.#unsent = bytesOf(piece);
    this.#fileOffset += piece.length;
  }

  #releaseFile(): void {
    if (this.#file !== null) this.#options.cluster.snapshots.giveBackSnapshot(this.#file.id);
    this.#file = null;
  }

  #goOnline(): void {
    this.state = "online";
    this.#acknowledgedAtMs = this.#options.clock.monotonicMs();
  }
}

/** Whether the backlog has everything that follows `position`. */
function canContinue(
  { id, backlog }: ReplicationStream,
  position: { readonly id: string; readonly offset: number },
): boolean {
  return position.id === id && position.offset >= backlog.startOffset && position.offset <= backlog.endOffset;
}
