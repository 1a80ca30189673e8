// Logs one line for each message between this node and a peer, at log level debug. A trace covers the links that one of the two
// has opened, with its requests and their answers. Heartbeats, and answers that report nothing new, are left out, because they
// would drown the rest.

import type { Logger } from "../base/logger.ts";
import type { AppendEntriesResponse, LogIndex, NodeId, Term } from "../raft/types.ts";
import { describeFrame } from "./frame-description.ts";
import type { FrameParts } from "./frame-description.ts";
import { frameType } from "./frame.ts";
import type { Frame } from "./frame.ts";
import { decodeMessage } from "./message-codec.ts";

export class PeerTrace {
  readonly #logger: Logger;
  readonly #peer: NodeId;
  /** Of the last AppendEntries. */
  #requestTerm: Term = 0;
  /** What the responses to that request have reported so far. */
  #answerTerm: Term = 0;
  #matchIndex: LogIndex = 0;
  #isFull = false;

  constructor(logger: Logger, peer: NodeId) {
    this.#logger = logger;
    this.#peer = peer;
  }

  /** Whether debug lines are logged. Check it before each frame, so that a disabled trace costs nothing else. */
  get isRead(): boolean {
    return this.#logger.showsDebug;
  }

  /** `frame` goes to the other node. */
  sent(frame: FrameParts): void {
    this.#tell("To", frame);
  }

  /** `frame` has come from the other node; nothing in it has been checked. */
  received({ type, fields, body }: Frame): void {
    this.#tell("From", { type, fields, body: [body] });
  }

  #tell(direction: "To" | "From", frame: FrameParts): void {
    if (this.#isNew(frame))
      this.#logger.debug(`${direction} node ${this.#peer}: ${describeFrame(frame, this.#requestTerm)}`);
  }

  #isNew({ type, fields, body }: FrameParts): boolean {
    if (type === frameType.alive || type === frameType.reportQuestion || type === frameType.report)
      return false;
    if (type !== frameType.appendEntries && type !== frameType.appendEntriesResponse) return true;
    const bodyBytes = body.reduce((sum, { length }) => sum + length, 0);
    const message = decodeMessage(type, fields, bodyBytes);
    if (typeof message === "string") return true;
    if (message.kind === "AppendEntriesResponse") return this.#isNewAnswer(message);
    this.#requestTerm = message.term;
    return bodyBytes > 0;
  }

  #isNewAnswer({ term, success, matchIndex, full }: AppendEntriesResponse): boolean {
    if (term !== this.#answerTerm) this.#matchIndex = 0;
    const isNew = !success || matchIndex > this.#matchIndex || full !== this.#isFull;
    this.#answerTerm = term;
    this.#matchIndex = Math.max(this.#matchIndex, matchIndex);
    this.#isFull = full;
    return isNew;
  }
}
