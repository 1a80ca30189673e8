// The seam between the peers' links and a network: a connected stream of bytes, and how one is opened. `bun-network.ts`
// opens real sockets, the server wraps the ones it accepted, the simulator brings a network that delays, cuts and loses.
// Nothing here knows frames, nodes or Raft.

/** One connected stream. It buffers nothing: what `write` does not take stays with the caller until `drain`. */
export interface Connection {
  /** The descriptor of its socket; undefined where there is none. */
  readonly fd?: number | undefined;
  /** Of an accepted socket, also if it is encrypted. What is written there bypasses TLS. */
  readonly rawFd?: number | undefined;
  /** Left out where it cannot be. */
  readonly isEncrypted?: boolean;
  /** The id of the cluster token whose keys it uses. */
  readonly tokenId?: string | undefined;
  /** This end has opened it and proven the token, so it needs no other login. */
  readonly isLoggedIn?: boolean;
  /** The other end's address without its port, for the log. */
  readonly remoteAddress: string;
  /** This end's address without its port. Left out where it is not known. */
  readonly localAddress?: string | undefined;
  /**
   * Hands over as many of `bytes` as fit and answers how many; 0 when the buffer below is full, -1 when closed. The
   * caller may reuse `bytes` at once. After less than all was taken, `drain` says when to go on.
   */
  write(bytes: Uint8Array): number;
  /** Ends the stream: what was taken is still delivered if possible. Calling it twice does no harm. */
  close(): void;
}

/** Why a link with such a connection may not stay open, or null. */
export type LinkJudge = (link: Pick<Connection, "isEncrypted" | "tokenId">) => string | null;

/** What a connection tells its user. A user must bear any of these after it called `close`, and ignore them. */
export interface ConnectionHandlers {
  /** Bytes came in. `chunk` is valid during the call only. */
  data(chunk: Uint8Array): void;
  /** Bytes have arrived on an encrypted connection that was opened from here, whether or not they complete a TLS record. */
  packet?(sizeBytes: number): void;
  /** There is room again after a `write` that did not take everything. */
  drain(): void;
  /** The stream has ended, from either side. Nothing follows. */
  closed(): void;
}

/** The handlers of a connection that is opened from here. Exactly one of `connected` and `failed` is called. */
export interface DialHandlers extends ConnectionHandlers {
  /** The host's name is now an address; called before `connected` if the host is a name, otherwise not at all. */
  resolved(): void;
  connected(connection: Connection): void;
  /** No connection came about; `reason` says why, for the log. */
  failed(reason: string): void;
}

/** An attempt to connect. */
export interface Dial {
  /** Gives up the attempt: none of its handlers is called from now on. Without effect once `connected` was called. */
  cancel(): void;
}

export interface Network {
  /**
   * Opens a connection to `host` (a name, or an IPv4 or IPv6 address without brackets) within `timeoutMs`. No handler
   * is called before this returns.
   */
  connect(host: string, port: number, timeoutMs: number, handlers: DialHandlers): Dial;
  /** Calls `done` later with all addresses of a name; with none if it cannot be resolved within `timeoutMs`. Left out where a name has one. */
  resolve?(name: string, timeoutMs: number, done: (addresses: readonly string[]) => void): void;
}

/** Why a dial fails whose connection was accepted. The first messages of TLS are large packets. */
export const handshakeTimeout = "connection timed out in the TLS handshake";

/** The `remoteAddress` of a connection that was reset before its address could be read. */
export const unknownHost = "?";
