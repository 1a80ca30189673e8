// Limits the writes that a leader with little memory has taken and not applied. Above the limit, a write waits for the earlier writes of its
// requester. It takes far less memory where it waits, and the requester sends less meanwhile.

import { needsMemory } from "../../engine/limits/memory-guard.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { Intake } from "./intake.ts";
import type { ProposalQueue } from "./proposal-queue.ts";

/** What the objects of a small write take until it is answered. */
const requestBytes = 1200;
const requestsMin = 1024;

/** One for each replica. */
export class PipelineLimit {
  #bytesMax = Infinity;
  #requestsMax = Infinity;
  readonly #intake: Intake;
  readonly #proposals: ProposalQueue;
  readonly #pendingBytes: () => number;

  /** `pendingBytes` gives the size that the writes have in the log. */
  constructor(intake: Intake, proposals: ProposalQueue, pendingBytes: () => number) {
    this.#intake = intake;
    this.#proposals = proposals;
    this.#pendingBytes = pendingBytes;
  }

  /** The writes may take `bytes` of memory, and so may the data that they add: `amplification` times their size in the log. */
  set(bytes: number, amplification: number): void {
    this.#bytesMax = bytes / amplification;
    this.#requestsMax = Math.max(requestsMin, bytes / requestBytes);
  }

  holds(request: Request): boolean {
    if (this.#bytesMax === Infinity || !request.requester.open.hasBatched) return false;
    if (this.#intake.writeCount + this.#proposals.requestCount > this.#requestsMax) return true;
    const mayAddData = request.command.runsOthers === true || needsMemory(request);
    return mayAddData && this.#pendingBytes() > this.#bytesMax;
  }
}
