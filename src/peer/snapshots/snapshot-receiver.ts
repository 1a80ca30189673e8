// The follower's end of a snapshot delivery. It takes the bytes in order, answers every chunk with how far it is, and keeps
// what it has when the link is cut or another leader goes on with the same snapshot. There is one snapshot at a time:
//
//   nothing ──► receiving ──► waiting for the node, which verifies and loads ──► nothing
//                  │ ▲ another snapshot takes its place, from the beginning
//                  └─┘
//
// Whatever comes in, at most one chunk is held in memory, and no more is written than the snapshot's name says it has.

import { assert } from "../../base/assert.ts";
import type { Logger } from "../../base/logger.ts";
import type { NodeId, Term } from "../../raft/types.ts";
import { frameType } from "../frame.ts";
import type { Frame } from "../frame.ts";
import type { Link } from "../link.ts";
import { decodeChunk, encodeProgress } from "./snapshot-codec.ts";
import type { ProgressState, SnapshotChunk } from "./snapshot-codec.ts";
import { describeSnapshot, isSameSnapshot } from "./snapshot-file.ts";
import type { SnapshotHost, SnapshotId, SnapshotSink } from "./snapshot-file.ts";
import type { TransportOptions } from "../transport-options.ts";

/** How far the snapshot is that comes in, for INFO and for the node that loads it. */
export interface ReceiptStatus {
  /** The leader that sent the latest chunk of it, or asked for it, and its term. */
  readonly from: NodeId;
  readonly term: Term;
  readonly id: SnapshotId;
  /** Bytes that are here, of `id.sizeBytes`. */
  readonly receivedBytes: number;
}

/** The file that comes in. */
interface Receipt extends ReceiptStatus {
  from: NodeId;
  term: Term;
  /** The latest run, to be named when the node is done. */
  run: number;
  receivedBytes: number;
  /** Of the bytes received. */
  checksum: number;
  readonly sink: SnapshotSink;
}

export interface ReceiverEnvironment {
  readonly logger: Logger;
  readonly options: TransportOptions;
}

export class SnapshotReceiver {
  readonly #environment: ReceiverEnvironment;
  readonly #host: SnapshotHost;
  readonly #linkFrom: (id: NodeId) => Link | null;
  #receipt: Receipt | null = null;
  /** Everything is here and the node has the file. */
  #complete = false;

  /** `linkFrom` gives the open bulk link that a node has to this one. */
  constructor(environment: ReceiverEnvironment, host: SnapshotHost, linkFrom: (id: NodeId) => Link | null) {
    this.#environment = environment;
    this.#host = host;
    this.#linkFrom = linkFrom;
  }

  /** The snapshot that comes in or is being loaded; null when there is none. */
  get status(): ReceiptStatus | null {
    return this.#receipt;
  }

  /** The node has put the complete snapshot in the place of its log and state. */
  installed(): void {
    this.#finish("installed");
  }

  /** The node could not use the complete snapshot, and has discarded it. */
  failed(): void {
    this.#finish("failed");
  }

  /** Called now and then: lets go of a snapshot that has become useless. */
  look(): void {
    if (this.#receipt !== null && !this.#complete && !this.#host.wants(this.#receipt.id)) this.#discard();
  }

  /** Abandons what came in, unless the node has it already. */
  stop(): void {
    if (!this.#complete) this.#discard();
  }

  /** A chunk came in from `from`. Answers with what is wrong with it, if anything. */
  frame(from: NodeId, frame: Frame): string | null {
    const chunk = decodeChunk(frame.fields, frame.body.length);
    if (typeof chunk === "string") return `malformed snapshot chunk: ${chunk}`;
    const receipt = this.#receiptOf(chunk.id);
    if (chunk.term < this.#host.currentTerm()) {
      this.#answer(from, chunk, "refused");
    } else if (this.#complete) {
      if (receipt !== null) noteSender(receipt, from, chunk);
      this.#answer(from, chunk, "waiting");
    } else if (!this.#host.wants(chunk.id)) {
      this.#answer(from, chunk, "refused");
    } else if (frame.body.length === 0 || chunk.offset !== (receipt?.receivedBytes ?? 0)) {
      // A question, a gap or a duplicate.
      this.#answer(from, chunk, "receiving");
    } else {
      this.#take(from, chunk, frame.body);
    }
    return null;
  }

  /** Stores the next bytes of a snapshot. The node is told last: it may call back. */
  #take(from: NodeId, chunk: SnapshotChunk, bytes: Uint8Array): void {
    let receipt: Receipt;
    try {
      receipt = this.#store(from, chunk, bytes);
    } catch (error) {
      this.#discard();
      this.#answer(from, chunk, "failed");
      this.#host.failed(error);
      return;
    }
    const { id, receivedBytes, checksum } = receipt;
    if (receivedBytes < id.sizeBytes) {
      this.#answer(from, chunk, "receiving");
    } else if (checksum !== id.checksum) {
      this.#environment.logger.warning(
        `Node ${from} sent ${describeSnapshot(id)} with a wrong checksum: that node's snapshot file is corrupt`,
      );
      this.#discard();
      this.#answer(from, chunk, "failed");
    } else {
      this.#complete = true;
      this.#answer(from, chunk, "waiting");
      this.#host.complete(from, chunk.term, id);
    }
  }

  #store(from: NodeId, chunk: SnapshotChunk, bytes: Uint8Array): Receipt {
    const receipt = this.#receiptOf(chunk.id) ?? this.#begin(from, chunk);
    noteSender(receipt, from, chunk);
    receipt.sink.write(bytes, receipt.receivedBytes);
    receipt.receivedBytes += bytes.length;
    receipt.checksum = Bun.hash.crc32(bytes, receipt.checksum);
    return receipt;
  }

  #begin(from: NodeId, { id, term, run }: SnapshotChunk): Receipt {
    this.#discard();
    this.#environment.logger.notice(`Node ${from} is sending ${describeSnapshot(id)}`);
    const sink = this.#host.create(id);
    this.#receipt = { from, term, run, id, sink, receivedBytes: 0, checksum: 0 };
    return this.#receipt;
  }

  #receiptOf(id: SnapshotId): Receipt | null {
    return this.#receipt !== null && isSameSnapshot(this.#receipt.id, id) ? this.#receipt : null;
  }

  #discard(): void {
    this.#receipt?.sink.discard();
    this.#receipt = null;
  }

  #finish(state: "installed" | "failed"): void {
    assert(this.#complete && this.#receipt !== null, "a complete snapshot");
    const { from, term, run, id } = this.#receipt;
    this.#receipt = null;
    this.#complete = false;
    // Should this get lost, the next question is answered with "refused", or the snapshot comes again.
    this.#answer(from, { term, run, id, offset: 0 }, state);
  }

  #answer(to: NodeId, { term, run, id }: SnapshotChunk, state: ProgressState): void {
    const link = this.#linkFrom(to);
    if (link === null) return;
    const offset = this.#receiptOf(id)?.receivedBytes ?? 0;
    // For one who asks and does not read.
    link.dropOldest(this.#environment.options.controlQueueBytesMax);
    link.send(frameType.snapshotProgress, encodeProgress({ term, run, state, offset }));
  }
}

function noteSender(receipt: Receipt, from: NodeId, { term, run }: SnapshotChunk): void {
  receipt.from = from;
  receipt.term = term;
  receipt.run = run;
}
