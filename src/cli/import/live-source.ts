// The source of a live import. Connects to it as a replica, and reconnects whenever the connection breaks. Received data are
// spooled to disk until they are used, because a server disconnects a slow replica, which then needs a new full sync.

import type { Timer } from "../../base/clock.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { sourceNetwork } from "../encryption.ts";
import { passingRefusal, RedisSourceError } from "./import-errors.ts";
import type { ImportPlace } from "./import-position.ts";
import type { RedisAddress } from "./redis-address.ts";
import { followRedis, type SourceLink } from "./redis-source.ts";
import type { StreamPlace } from "./replica-conversation.ts";
import { StreamStart } from "./stream-start.ts";
import { Spool } from "./spool.ts";

const reconnectMs = 500;
const tellPeriodMs = 1000;
const markPeriodMs = 100;

/** What a server has sent without a gap. */
export interface Transfer {
  /** Which history of the server the offsets count; it gives it another name when another server takes its place. */
  id: string;
  /** The stream offset of the first byte of `commands`. */
  readonly startOffset: number;
  /** The database that is selected there. */
  readonly dbIndex: number;
  /** The RDB file with all data up to `startOffset`; null if the stream was continued without a full sync. */
  readonly file: Spool | null;
  readonly commands: Spool;
}

export interface SourceListener {
  /** There is something to read, or `error`. */
  changed(): void;
  /** The RDB file comes: bytes so far, and of how many if that is known. */
  progress(receivedBytes: number, totalBytes: number | null): void;
  /** Called with the reason when the connection is lost and is being reopened, and with null when it is open again. */
  interrupted(reason: string | null): void;
}

export class LiveSource {
  /** The current transfer; null before the first. After a new full sync it is replaced, and the old transfer's spools are closed. */
  transfer: Transfer | null = null;
  /** The error that has ended the import from this source. */
  error: unknown = null;
  readonly #source: RedisAddress;
  readonly #from: ImportPlace | null;
  readonly #listener: SourceListener;
  /** The arrival times of stream offsets that have not been used yet, oldest first. */
  #marks: { readonly offset: number; readonly atMs: number }[] = [];
  #link: SourceLink | null = null;
  /** An RDB file of which not all has arrived. */
  #partialFile: Spool | null = null;
  #usedOffset = 0;
  #telling: Timer | null = null;
  #isInterrupted = false;

  /** Connects at once, and continues at `from` if the server still can. */
  constructor(source: RedisAddress, from: ImportPlace | null, listener: SourceListener) {
    this.#source = source;
    this.#from = from;
    this.#listener = listener;
    this.#connect();
  }

  /** The stream offset after the last received byte. */
  get receivedOffset(): number {
    return this.transfer === null ? 0 : this.transfer.startOffset + this.transfer.commands.appendedBytes;
  }

  /** The age of the oldest data that were received but not used yet; 0 if there are none. */
  get behindMs(): number {
    const first = this.#marks.findIndex(({ offset }) => offset > this.#usedOffset);
    this.#marks = first < 0 ? [] : this.#marks.slice(first);
    const [oldest] = this.#marks;
    return oldest === undefined ? 0 : systemClock.monotonicMs() - oldest.atMs;
  }

  /** Records that the stream is applied up to `offset`. The server is told at once if it has asked, and otherwise within a second. */
  used(offset: number, isAsked: boolean): void {
    this.#usedOffset = offset;
    if (isAsked) this.#tell();
  }

  close(): void {
    this.#telling?.cancel();
    this.#link?.close();
    this.#link = null;
    this.#partialFile?.close();
    this.#closeTransfer();
  }

  #connect(): void {
    const { transfer } = this;
    const from = transfer === null ? this.#from : { id: transfer.id, offset: this.receivedOffset };
    /** The full sync in progress. It becomes the current transfer when its file is complete. */
    let coming: { readonly start: StreamStart; readonly file: Spool } | null = null;
    const download = {
      network: sourceNetwork,
      clock: systemClock,
      ...this.#source,
      receive: (chunk: Uint8Array) => {
        coming?.start.take(chunk);
        coming?.file.append(chunk);
      },
      progress: (received: number, total: number | null) => {
        if (coming !== null) this.#listener.progress(received, total);
      },
    };
    const reader = {
      from,
      begin: (place: StreamPlace | null, isWhole: boolean) => {
        this.#partialFile?.close();
        this.#partialFile = isWhole ? new Spool() : null;
        if (this.#partialFile !== null) coming = { start: new StreamStart(place), file: this.#partialFile };
        else if (transfer !== null) transfer.id = place!.id;
        else this.#replace({ ...this.#from!, ...place }, null);
      },
      ready: () => {
        if (coming !== null) this.#replace(coming.start.place(), coming.file);
        coming = null;
        this.#partialFile = null;
        if (this.#isInterrupted) this.#listener.interrupted(null);
        this.#isInterrupted = false;
        this.#tell();
      },
      take: (chunk: Uint8Array) => this.#take(chunk),
    };
    this.#link = followRedis(download, reader, (error) => this.#ended(error));
  }

  #replace({ id, offset, dbIndex }: ImportPlace, file: Spool | null): void {
    this.#closeTransfer();
    this.transfer = { id, startOffset: offset, dbIndex, file, commands: new Spool() };
    this.#usedOffset = offset;
    this.#marks = [];
    this.#listener.changed();
  }

  #closeTransfer(): void {
    this.transfer?.file?.close();
    this.transfer?.commands.close();
  }

  #take(chunk: Uint8Array): void {
    this.transfer?.commands.append(chunk);
    const atMs = systemClock.monotonicMs();
    if (atMs - (this.#marks.at(-1)?.atMs ?? 0) >= markPeriodMs)
      this.#marks.push({ offset: this.receivedOffset, atMs });
    this.#listener.changed();
  }

  /** Acknowledges the offset now and then periodically, or the server drops its replica. Some servers send nothing before the first one. */
  #tell(): void {
    this.#telling?.cancel();
    this.#link?.acknowledge(this.#usedOffset);
    this.#telling = systemClock.after(tellPeriodMs, () => this.#tell());
  }

  #ended(error: unknown): void {
    this.#telling?.cancel();
    this.#link = null;
    if (this.transfer === null || !(error instanceof RedisSourceError) || !mayPass(error)) {
      this.error = error;
      return this.#listener.changed();
    }
    if (!this.#isInterrupted) this.#listener.interrupted(error.message);
    this.#isInterrupted = true;
    this.#telling = systemClock.after(reconnectMs, () => this.#connect());
  }
}

function mayPass({ code, message }: RedisSourceError): boolean {
  return code === "REFUSED" ? passingRefusal.test(message) : code === "UNREACHABLE" || code === "INTERRUPTED";
}
