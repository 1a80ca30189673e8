// One command of a client that uses several shards, from when it is taken until its reply has its turn.

import { argumentsOf, givenIn } from "../../base/argument-views.ts";
import { CallReport } from "../../engine/call-report.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { Client } from "./client.ts";
import type { Place } from "./command-queue.ts";
import type { ShardQueues } from "./shard-queues.ts";
import type { SubstituteCall } from "./substitute-call.ts";

/** The client, or the requester of a command that is forwarded for it. */
export type Asker = Client | SubstituteCall;

/** The client's request itself goes to the shard, with a queue as its requester. It is reused as soon as its reply has been delivered. */
export class ShardPlace implements Place {
  readonly asker: Asker;
  readonly request: Request;
  /** The size of its arguments. */
  readonly sizeBytes: number = 0;
  /** `request`, or an equivalent of it, such as EVAL for EVALSHA. */
  sent: Request;
  #answer: Uint8Array | null = null;
  /** It has come back unexecuted, and has to be sent again. */
  isReturned = false;
  /** The error with which it came back; null if it came back without one, together with all later commands. */
  refusal: Uint8Array | null = null;
  /** The answer is that of this node. */
  isFromHere = false;
  /** How often it has been redirected or replaced by an equivalent call. */
  detours = 0;
  /** This node has caught up with its leader, to look for a script that the other shard lacks. */
  hasCaughtUp = false;
  /** This node has delivered the messages that were published before the answer was made. */
  hasMessages = false;
  /** When it came back first, plus the time for which leaders have held it back since; 0 for never. */
  returnedMs = 0;
  /** When it was last sent again. */
  resentMs = Infinity;
  /** How often in a row it has come back without an error, as from a node without a leader. */
  returnCount = 0;
  readonly #caller: Request["caller"];
  readonly #wantsReads: boolean;
  readonly #queues: ShardQueues;

  constructor(queues: ShardQueues, asker: Asker, request: Request) {
    this.#queues = queues;
    this.asker = asker;
    this.request = this.sent = request;
    for (const { length } of argumentsOf(givenIn(request))) this.sizeBytes += length;
    this.#caller = request.caller;
    this.#wantsReads = request.report?.wantsReads === true;
  }

  /** Null until it is known. */
  get answer(): Uint8Array | null {
    return this.#answer;
  }

  set answer(encoded: Uint8Array | null) {
    const addedBytes = (encoded?.length ?? 0) - (this.#answer?.length ?? 0);
    this.#answer = encoded;
    this.#queues.client.countKept(addedBytes);
  }

  isReady(): boolean {
    return this.#answer !== null && !this.#queues.waitsForMessages(this);
  }

  writeReply(): void {
    const encoded = this.#answer!;
    this.answer = null;
    this.#queues.deliver(this, encoded);
  }

  /** No shard has the command any more. It is as it was taken, except that a blocking command keeps the rest of its timeout. */
  clearAttempt(): void {
    this.answer = null;
    this.sent.clearAttempt(this.#caller);
    if (this.#wantsReads) this.sent.report = new CallReport(true);
  }
}
