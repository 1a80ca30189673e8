// The Redis replicas of this node. While there are any, the node renews the replication stream through the log (RAFT.STREAM), and sends
// them what was appended to it at the end of each turn.
//
// Each PSYNC begins with such an entry, which is answered when this node has applied it. So the stream is on, the node has caught up with
// any node that the replica has read from before, and a node without a majority accepts no replica.

import type { Timer } from "../../base/clock.ts";
import type { SyncRequest } from "../../engine/ports/redis-replicas.ts";
import { renewalArgs } from "../../commands/server/stream-renewal.ts";
import type { ReplicationStream, StreamReaders } from "../../keyspace/replication/replication-stream.ts";
import type { Client } from "../client/client.ts";
import { ReplicaLink, type ReplicaLinkOptions } from "./replica-link.ts";

export interface RedisReplicasOptions extends ReplicaLinkOptions {
  /** Random, and new at each start of the process. */
  readonly runId: string;
}

const tickMs = 100;
/** After a renewal has failed, as during an election. */
const retryMs = 500;

export class RedisReplicas implements StreamReaders {
  readonly #options: RedisReplicasOptions;
  #links: readonly ReplicaLink[] = [];
  #timer: Timer | null = null;
  #isSendScheduled = false;
  /** On the monotonic clock; Infinity while a renewal is under way. */
  #renewAtMs = 0;
  #renewedAtMs = 0;
  #renewalCount = 0;

  constructor(options: RedisReplicasOptions) {
    this.#options = options;
  }

  /** Oldest first. */
  get links(): readonly ReplicaLink[] {
    return this.#links;
  }

  get neededOffset(): number {
    let offset = Infinity;
    for (const link of this.#links) offset = Math.min(offset, link.offset);
    return offset;
  }

  appended(): void {
    if (this.#isSendScheduled || this.#links.length === 0) return;
    this.#isSendScheduled = true;
    this.#options.clock.endOfTurn(this.#send);
  }

  /** Makes a replica of the client. */
  add(client: Client, request: SyncRequest): void {
    const link = new ReplicaLink(client, request, this.#options);
    client.replica = link;
    this.#links = [...this.#links, link];
    this.#timer ??= this.#options.clock.after(tickMs, this.#tick);
    this.#renew((error) => {
      if (!this.#links.includes(link)) return;
      const stream = this.#stream;
      if (error !== null || stream === null) return link.refuse(error ?? "the replication stream has ended");
      stream.readers = this;
      link.start(stream);
    });
  }

  /** The link's connection has ended. */
  remove(link: ReplicaLink): void {
    link.stop();
    this.#links = this.#links.filter((other) => other !== link);
    if (this.#links.length > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  get #stream(): ReplicationStream | null {
    return this.#options.cluster.keyspace?.replicationStream ?? null;
  }

  readonly #send = (): void => {
    this.#isSendScheduled = false;
    for (const link of this.#links) link.send();
  };

  readonly #tick = (): void => {
    const { clock, config } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#timer = clock.after(tickMs, this.#tick);
    const timeoutSeconds = config.get("repl-ping-replica-period") + config.get("repl-timeout");
    const isCutOff = nowMs - this.#renewedAtMs > timeoutSeconds * 1000;
    for (const link of this.#links) {
      if (link.stream === null) link.tick();
      else if (link.stream !== this.#stream)
        link.close("the replication stream does not continue on this node");
      else if (isCutOff) link.close("this node has not reached a majority for repl-timeout");
      else link.tick();
    }
    if (this.#links.length > 0 && nowMs >= this.#renewAtMs) this.#renew(() => undefined);
  };

  /** `done` is called at the end of a turn, so never while a command is applied. */
  #renew(done: (error: string | null) => void): void {
    const { clock, cluster, config, runId } = this.#options;
    const periodSeconds = config.get("repl-ping-replica-period");
    const startMs = clock.monotonicMs();
    this.#renewAtMs = Infinity;
    const id = Bun.SHA1.hash(`${runId} ${this.#renewalCount++}`, "hex");
    cluster.calls.write(renewalArgs(id, config.get("repl-backlog-ttl"), periodSeconds), (error) => {
      const nowMs = clock.monotonicMs();
      if (error === null) this.#renewedAtMs = nowMs;
      this.#renewAtMs = error === null ? startMs + periodSeconds * 1000 : nowMs + retryMs;
      clock.endOfTurn(() => done(error));
    });
  }
}
