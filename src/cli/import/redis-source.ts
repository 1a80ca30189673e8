// Gets the data of a running Redis as one of its replicas would: as an RDB file that arrives over the network.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Address } from "../../config/option.ts";
import type { Connection, Network } from "../../peer/connection.ts";
import type { Credentials } from "../../peer/hello.ts";
import { RedisSourceError } from "./import-errors.ts";
import { type CommandReader, ReplicaConversation } from "./replica-conversation.ts";

export interface Download {
  readonly network: Network;
  readonly clock: Clock;
  readonly address: Address;
  readonly login: Credentials | null;
  /** Takes the next bytes of the RDB file, which are valid during the call. What it throws ends the download. */
  readonly receive: (chunk: Uint8Array) => void;
  /** Told after each chunk: bytes so far, and of how many; null = not known, as the file is made on the way. */
  readonly progress?: (receivedBytes: number, totalBytes: number | null) => void;
}

/** A connection to a server that is followed. */
export interface SourceLink {
  /** Tells the server that all before `offset` has arrived. */
  acknowledge(offset: number): void;
  /** `ended` is not called any more. */
  close(): void;
}

const connectTimeoutMs = 5000;
/** A Redis that prepares its data says so every second. */
const silenceMsMax = 60_000;

/**
 * Downloads all data of the Redis at `address`; resolves when `receive` has got the last byte. Rejects with a
 * {@link RedisSourceError} that names the server, or with what `receive` threw.
 *
 * The bytes are handed over within the event that brought them: a receiver that is slower than the network slows it down,
 * and nothing piles up.
 */
export function downloadRdb(download: Download): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  new RunningDownload(download, (error) => (error === null ? resolve() : reject(error)));
  return promise;
}

/**
 * Stays connected to the Redis as its replica: all that it tells goes to `reader`, and `download.receive` gets the RDB file if one is
 * needed. `ended` gets the error that ended it.
 */
export function followRedis(
  download: Download,
  reader: CommandReader,
  ended: (error: unknown) => void,
): SourceLink {
  return new RunningDownload(download, ended, reader);
}

class RunningDownload implements SourceLink {
  readonly #download: Download;
  readonly #done: (error: unknown) => void;
  readonly #conversation: ReplicaConversation;
  #connection: Connection | null = null;
  #unsent: Uint8Array = new Uint8Array(0);
  #receivedBytes = 0;
  #heardMs = 0;
  #silence: Timer | null = null;
  #isOver = false;
  readonly #follows: boolean;

  constructor(download: Download, done: (error: unknown) => void, reader: CommandReader | null = null) {
    this.#download = download;
    this.#follows = reader !== null;
    this.#done = done;
    const receive = (chunk: Uint8Array): void => {
      this.#receivedBytes += chunk.length;
      download.receive(chunk);
    };
    const user = { send: (bytes: Uint8Array) => this.#send(bytes), receive };
    this.#conversation = new ReplicaConversation(download.login, user, reader);
    const { host, port } = download.address;
    download.network.connect(host, port, connectTimeoutMs, {
      resolved: () => undefined,
      connected: (connection) => this.#start(connection),
      failed: (reason) => this.#finish(new RedisSourceError("UNREACHABLE", `no connection: ${reason}`)),
      drain: () => this.#flush(),
      data: (chunk) => this.#take(chunk),
      closed: () => this.#interrupt("the source closed the connection"),
    });
  }

  acknowledge(offset: number): void {
    this.#conversation.acknowledge(offset);
  }

  close(): void {
    this.#isOver = true;
    this.#silence?.cancel();
    this.#connection?.close();
  }

  #start(connection: Connection): void {
    if (this.#isOver) return connection.close();
    this.#connection = connection;
    this.#conversation.start();
    this.#heardMs = this.#download.clock.monotonicMs();
    this.#watch(silenceMsMax);
  }

  #take(chunk: Uint8Array): void {
    if (this.#isOver) return;
    const { clock, progress } = this.#download;
    this.#heardMs = clock.monotonicMs();
    try {
      this.#conversation.take(chunk);
      if (this.#receivedBytes > 0) progress?.(this.#receivedBytes, this.#conversation.totalBytes);
    } catch (error) {
      return this.#finish(error);
    }
    if (this.#conversation.isComplete && !this.#follows) this.#finish(null);
  }

  /** Looks after `delayMs` whether the server has been silent for too long. */
  #watch(delayMs: number): void {
    const { clock } = this.#download;
    this.#silence = clock.after(delayMs, () => {
      const leftMs = this.#heardMs + silenceMsMax - clock.monotonicMs();
      if (leftMs > 0) this.#watch(leftMs);
      else this.#interrupt(`the source sent nothing for ${silenceMsMax / 1000} seconds`);
    });
  }

  #interrupt(reason: string): void {
    const isLate = this.#follows && (this.#receivedBytes === 0 || this.#conversation.isComplete);
    const text = isLate ? reason : `${reason} after ${this.#receivedBytes} bytes of its data`;
    this.#finish(new RedisSourceError("INTERRUPTED", text));
  }

  #send(bytes: Uint8Array): void {
    this.#unsent = Buffer.concat([this.#unsent, bytes]);
    this.#flush();
  }

  #flush(): void {
    const taken = this.#connection?.write(this.#unsent) ?? 0;
    if (taken > 0) this.#unsent = this.#unsent.subarray(taken);
  }

  #finish(error: unknown): void {
    if (this.#isOver) return;
    this.close();
    this.#done(error instanceof RedisSourceError ? error.at(this.#download.address) : error);
  }
}
