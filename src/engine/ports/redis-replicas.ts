// What commands know of the Redis replicas of this node. The server implements it (server/replicas).

/** What a Redis replica has announced with REPLCONF. */
export interface ReplicaHandshake {
  /** 0 when it has named none, as tools do. */
  listeningPort: number;
  /** "" when it is the address of its connection. */
  host: string;
  /** It wants the RDB file and no commands after it. */
  wantsDataOnce: boolean;
  /** What the RDB file is to hold. `redis-cli --functions-rdb` asks for `functions`, and `redis-cli --replica` for `nothing`. */
  filter: "all" | "functions" | "nothing";
}

/** The handshake of a client that has sent no REPLCONF. */
export function newHandshake(): ReplicaHandshake {
  return { listeningPort: 0, host: "", wantsDataOnce: false, filter: "all" };
}

/** With PSYNC, the replica has the bytes before `offset` of the stream `id`; "?" when it has none. */
export type SyncRequest =
  { readonly kind: "sync" } | { readonly kind: "psync"; readonly id: string; readonly offset: number };

export interface RedisReplicaPort {
  readonly host: string;
  readonly port: number;
  /** In the words of Redis' INFO. */
  readonly state: "wait_bgsave" | "send_bulk" | "online";
  /** The offset of its last REPLCONF ACK, and how long ago it last sent anything. */
  readonly acknowledgedOffset: number;
  readonly lagSeconds: number;
  acknowledge(offset: number): void;
}

/**
 * The replication offset that INFO and ROLE show for a Raft member at log index `index`, on a node that has applied `ownIndex`. Without a
 * stream it is that index. With one, it is the stream's offset less the entries that the member lacks, so the difference stays the same.
 */
export function memberOffset(index: number, ownIndex: number, streamOffset: number | undefined): number {
  return streamOffset === undefined ? index : Math.max(0, streamOffset - Math.max(0, ownIndex - index));
}
