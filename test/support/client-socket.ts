// The socket of a test's client: it keeps what the kernel does not take at once, and knows nothing of RESP.

/** Of a client that encrypts: all as PEM. */
export interface ClientTls {
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
}

export interface SocketOptions {
  /** Encrypts the connection, with a certificate of its own if need be. */
  readonly tls?: ClientTls;
  /** A Unix socket to connect to, in the place of the port. */
  readonly unixPath?: string;
}

export interface SocketHandlers {
  readonly data: (chunk: Buffer) => void;
  /** The kernel has taken more of the unsent bytes. */
  readonly drain?: () => void;
  /** Nothing more will arrive. It may be called several times. */
  readonly closed: () => void;
}

export class ClientSocket {
  /** Null until it is connected. */
  raw: Bun.Socket | null = null;
  #unsent: Buffer = Buffer.alloc(0);

  async open(port: number, { tls, unixPath }: SocketOptions, handlers: SocketHandlers): Promise<void> {
    this.raw = await Bun.connect({
      ...(unixPath === undefined ? { hostname: "127.0.0.1", port } : { unix: unixPath }),
      allowHalfOpen: true,
      ...(tls === undefined ? {} : { tls: { ...tls, rejectUnauthorized: true } }),
      socket: {
        data: (_socket, chunk) => handlers.data(chunk),
        drain: () => {
          this.#flush();
          handlers.drain?.();
        },
        end: (socket) => {
          handlers.closed();
          socket.end();
        },
        close: handlers.closed,
        error: handlers.closed,
      },
    });
  }

  get hasUnsent(): boolean {
    return this.#unsent.length > 0;
  }

  send(bytes: Uint8Array): void {
    this.#unsent = this.hasUnsent ? Buffer.concat([this.#unsent, bytes]) : Buffer.from(bytes);
    this.#flush();
  }

  #flush(): void {
    const taken = this.raw?.write(this.#unsent) ?? 0;
    this.#unsent = this.#unsent.subarray(Math.max(0, taken));
  }
}
