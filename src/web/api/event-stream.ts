// Subscriptions and MONITOR as server-sent events. Each reply is one line, with its elements separated by commas:
//
//   data: subscribe,news,1
//   data: message,news,hello
//   data: error,news,ERR …        in place of a message that cannot be sent, and before the node ends the stream
//
// Clients take each line for a message, and parse its text as JSON if they can. So a text with a line break is sent as a JSON string.

import { isAscii, isUtf8 } from "node:buffer";
import { bytesOf } from "../../base/byte-strings.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import { ReplyTokens } from "./reply-tokens.ts";
import type { BodyFormat, ResponseBody } from "./response-body.ts";
import { ResponseBytes } from "./response-bytes.ts";
import { Utf8Check } from "./utf8-check.ts";

/** Between comment lines, which keep proxies from closing a quiet stream and show whether the receiver has gone. */
const commentIntervalMs = 15_000;

/** What a reply is written as. The last element of an array is its text, and the others are names. */
type EventForm = "plain" | "quoted" | "bad-text" | "bad-name";

const bytesPerForm = 8;
const quote = 0x22;
const comma = 0x2c;

/** Whether an event can carry this channel name or pattern, a byte string. */
export function isEventName(name: string): boolean {
  return !/[,\r\n]/.test(name) && isUtf8(bytesOf(name));
}

/** The body of one stream of events. */
export class EventStream implements BodyFormat {
  readonly output = new ResponseBytes();
  isComplete = false;
  /** Set if the command was answered with an error, or not at all. There is no stream then. */
  refusal: string | null = null;
  #hasReply = false;
  #timer: Timer | null = null;

  readonly #inspected = new ReplyTokens();
  readonly #utf8 = new Utf8Check();
  /** Of the replies that have arrived completely, oldest first, and of the next one so far. */
  #forms: EventForm[] = [];
  #nextForm: EventForm = "plain";

  readonly #tokens = new ReplyTokens();
  /** Of the replies that are written next, newest first. They are older than those of `#forms`. */
  #dueForms: EventForm[] = [];
  /** Of the event that is being written; null between two. */
  #form: EventForm | null = null;
  /** Where that event begins in the body. */
  #eventOffset = 0;

  get heldBytes(): number {
    return (this.#forms.length + this.#dueForms.length) * bytesPerForm;
  }

  canBegin(): boolean {
    return this.#hasReply || this.isComplete;
  }

  /** Sends comments through `body` until the stream ends. */
  keepOpen(body: ResponseBody, clock: Clock): void {
    if (this.isComplete) return;
    this.#timer = clock.after(commentIntervalMs, () => {
      if (this.#form === null && this.output.length === 0) this.output.text(":\n\n");
      body.wake();
      this.keepOpen(body, clock);
    });
  }

  inspect(chunk: Buffer): void {
    const tokens = this.#inspected;
    const mayBeInvalid = this.#utf8.isInCharacter || !isAscii(chunk);
    for (tokens.offset = 0; tokens.next(chunk);) {
      if (tokens.depth === 1) this.#inspectElement(chunk, mayBeInvalid);
      else if (tokens.kind === "error" && !this.#hasReply)
        this.refusal = (this.refusal ?? "") + chunk.latin1Slice(tokens.from, tokens.to);
      if (!tokens.endsReply) continue;
      this.#forms.push(this.#nextForm);
      this.#nextForm = "plain";
      this.#hasReply = true;
    }
  }

  encode(chunk: Buffer): number {
    const tokens = this.#tokens;
    tokens.offset = 0;
    while (!this.output.isFull && !this.isComplete) {
      if (this.#form === null && !this.#beginEvent()) break;
      if (!tokens.next(chunk)) break;
      if (tokens.depth <= 1) this.#writeToken(chunk);
      if (!tokens.endsReply) continue;
      if (this.#form === "bad-text") this.output.text(`,${httpErrors.messageText}`);
      this.output.text("\n\n");
      this.#form = null;
    }
    return tokens.offset;
  }

  end(error: string): boolean {
    this.#timer?.cancel();
    this.#forms = [];
    this.#dueForms = [];
    this.isComplete = true;
    if (!this.#hasReply) this.refusal = error;
    if (this.#form !== null && !this.output.truncate(this.#eventOffset)) return false;
    this.output.text(`data: error,,${httpErrors.streamEnded}\n\n`);
    return true;
  }

  #inspectElement(chunk: Buffer, mayBeInvalid: boolean): void {
    const { from, to, isLastPart, position, siblingCount } = this.#inspected;
    const isName = position < siblingCount - 1;
    if (mayBeInvalid) this.#utf8.add(chunk, from, to);
    const isValid = !isLastPart || this.#utf8.end();
    if (this.#nextForm === "bad-name") return;
    if (!isValid) this.#nextForm = isName ? "bad-name" : "bad-text";
    else if (hasSeparator(chunk, from, to, isName)) this.#nextForm = isName ? "bad-name" : "quoted";
  }

  /** False if no event is to be written now. */
  #beginEvent(): boolean {
    // An event of up to half a chunk is never split, so the stream can be ended properly behind it.
    if (this.output.isHalfFull) return false;
    if (this.#dueForms.length === 0) [this.#dueForms, this.#forms] = [this.#forms.reverse(), this.#dueForms];
    const form = this.#dueForms.pop();
    if (form === undefined) return false;
    this.#form = form;
    this.#eventOffset = this.output.offset;
    if (form === "bad-name") this.output.text(`data: error,,${httpErrors.channelName}`);
    else this.output.text(form === "bad-text" ? "data: error," : "data: ");
    return true;
  }

  #writeToken(chunk: Buffer): void {
    const { output } = this;
    const { depth, from, to, isFirstPart, isLastPart, position, siblingCount } = this.#tokens;
    if (this.#form === "bad-name") return;
    if (this.#form === "bad-text") {
      const isChannel = depth === 1 && position === siblingCount - 2;
      if (isChannel) output.copy(chunk, from, to);
      return;
    }
    if (isFirstPart && position > 0) output.byte(comma);
    const isQuoted = this.#form === "quoted" && depth === 1 && position === siblingCount - 1;
    if (!isQuoted) return output.copy(chunk, from, to);
    if (isFirstPart) output.byte(quote);
    output.escaped(chunk, from, to);
    if (isLastPart) output.byte(quote);
  }
}

/** Whether `[from, to)` has a line break, or with `isName` a comma. */
function hasSeparator(bytes: Buffer, from: number, to: number, isName: boolean): boolean {
  for (let at = from; at < to; at++) {
    const byte = bytes[at];
    if (byte === 0x0a || byte === 0x0d || (isName && byte === comma)) return true;
  }
  return false;
}
