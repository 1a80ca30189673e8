// The requester of one client's commands in one shard. It passes every event on to the client's queues (shard-queues.ts).

import { asBytes, type ByteRange } from "../../base/byte-range.ts";
import type { ReportedCall } from "../../engine/call-report.ts";
import { type Author, type ReplyOutlet, Request, type Requester } from "../../engine/requests/request.ts";
import { ReplyBuffer } from "../../resp/reply-buffer.ts";
import type { ShardQueues } from "./shard-queues.ts";
import { OpenRequests } from "../../engine/requests/open-requests.ts";

/** From this size on, a reply of this node is not joined if it can be moved to the output. */
const movedBytesMin = 1024 * 1024;

/** Acts as the client in one shard. */
export class ShardQueue implements Requester {
  readonly reply = new ReplyBuffer();
  readonly open = new OpenRequests();
  /** A write has been sent through this queue. */
  hasWritten = false;
  /** It is this node's own shard. */
  readonly isHere: boolean;
  readonly #queues: ShardQueues;

  constructor(queues: ShardQueues, isHere: boolean) {
    this.#queues = queues;
    this.isHere = isHere;
  }

  get author(): Author | null {
    return this.#queues.client.inbox.author;
  }

  get userId(): string {
    return this.#queues.client.userId;
  }

  get noTouch(): boolean {
    return this.#queues.client.noTouch;
  }

  get isClosed(): boolean {
    return this.#queues.isClosed;
  }

  get getsPushes(): boolean {
    return this.#queues.client.getsPushes;
  }

  get isOutputFull(): boolean {
    return this.#queues.isFullFor(this);
  }

  get unblocking(): "timeout" | "error" | null {
    return this.#queues.client.wait.blocking?.unblocking ?? null;
  }

  hasGone(asking?: ReportedCall): boolean {
    return this.#queues.client.connection.hasGone(
      asking instanceof Request && this.#queues.turnOf(asking) === "now",
    );
  }

  answered(sent: Request): void {
    const isMoved = this.reply.sizeBytes >= movedBytesMin && this.#queues.turnOf(sent) === "now";
    if (isMoved) this.#queues.client.passWhole(sent, this.reply);
    this.#queues.answered(sent, this.reply.takeAll());
  }

  outletFor(sent: Request, flushed: () => void): ReplyOutlet | "later" | null {
    const turn = this.#queues.turnOf(sent);
    return turn === "now" ? this.#queues.client.newOutlet(flushed) : turn;
  }

  answeredByLeader(sent: Request, encoded: Uint8Array | ByteRange): void {
    this.#queues.answered(sent, asBytes(encoded));
  }

  applied(sent: Request): void {
    this.#queues.applied(sent);
  }

  waits(sent: Request): void {
    this.#queues.waits(sent);
  }

  takeBack(sent: Request): void {
    this.#queues.returned(sent);
  }
}
