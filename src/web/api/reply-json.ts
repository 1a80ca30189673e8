// Replies as the JSON of Upstash's REST API: {"result": …} or {"error": "…"}. The replies are those of RESP2.

import { isAscii } from "node:buffer";
import { textOf } from "../../base/byte-strings.ts";
import { httpErrors } from "../../resp/http-errors.ts";
import { ByteEscapes } from "./byte-escapes.ts";
import { ReplyTokens } from "./reply-tokens.ts";
import type { BodyFormat } from "./response-body.ts";
import { ResponseBytes } from "./response-bytes.ts";
import { Utf8Check } from "./utf8-check.ts";

/** How strings are written. */
export type Encoding = "utf-8" | "base64";

/** For each command of a request: null if the client gets a reply to it, or the error that takes its place. */
export type Refusals = readonly (string | null)[];

/**
 * What a reply is written as. Clients decode every string from base64, except the reply `OK`. An `unchecked` result was begun before it was
 * known to be UTF-8.
 */
type ReplyForm = "result" | "unchecked" | "ok" | "error" | "not-utf8";

/** The memory that each command takes in `#refusals` and `#forms`. */
const bytesPerCommand = 16;

/** The result follows the error, because the command may have removed it from the data. */
const notUtf8Start = `{"error":${JSON.stringify(httpErrors.notUtf8)},"base64":`;
const escapedEnd = `,"error":${JSON.stringify(httpErrors.escapedBytes)}`;

const quote = 0x22;
const comma = 0x2c;
const arrayStart = 0x5b;
const arrayEnd = 0x5d;
const objectEnd = 0x7d;

/** The body of one response. A reply that it cannot write becomes an error. */
export class ReplyJson implements BodyFormat {
  readonly output = new ResponseBytes();
  readonly heldBytes: number;
  /** The last reply that was begun is written as an error. */
  isError = false;
  readonly #encoding: Encoding;
  readonly #isArray: boolean;
  readonly #commandCount: number;
  readonly #replyCount: number;
  #refusals: Refusals;
  /** Set when no more replies come: the error of the remaining commands. */
  #endError: string | null = null;

  readonly #inspected = new ReplyTokens();
  readonly #utf8 = new Utf8Check();
  /** Of all replies that have arrived completely, and of the next one so far. */
  readonly #forms: ReplyForm[] = [];
  #nextForm: ReplyForm = "result";
  #statusText = "";
  /** How far the inspection is: between two replies, within one, or within one that has its place in `#forms` already. */
  #inspection: "between" | "within" | "begun" = "between";

  readonly #tokens = new ReplyTokens();
  #writtenCount = 0;
  #begunReplyCount = 0;
  /** Of the reply that is being written; null between two. */
  #form: ReplyForm | null = null;
  /** Where that reply begins in the body. */
  #replyOffset = 0;
  #errorDecoder: TextDecoder | null = null;
  /** Null unless that reply is `unchecked`. */
  #escapes: ByteEscapes | null = null;

  /** Without `isArray` there is one command. */
  constructor(refusals: Refusals, encoding: Encoding, isArray: boolean) {
    this.#refusals = refusals;
    this.#encoding = encoding;
    this.#isArray = isArray;
    this.#commandCount = refusals.length;
    this.#replyCount = refusals.reduce((count, refusal) => count + Number(refusal === null), 0);
    this.heldBytes = refusals.reduce((sum, refusal) => sum + bytesPerCommand + (refusal?.length ?? 0), 0);
  }

  get isComplete(): boolean {
    return this.#writtenCount === this.#commandCount;
  }

  /** If possible, the response begins only when all commands have run, because status 200 says that they have. */
  canBegin(isBufferFull: boolean): boolean {
    return (
      this.#forms.length >= this.#replyCount || this.#endError !== null || (isBufferFull && this.#isArray)
    );
  }

  inspect(chunk: Buffer): void {
    const tokens = this.#inspected;
    const isBase64 = this.#encoding === "base64";
    const mayBeInvalid = !isBase64 && (this.#utf8.isInCharacter || !isAscii(chunk));
    if (chunk.length > 0 && this.#inspection === "between") this.#inspection = "within";
    for (tokens.offset = 0; tokens.next(chunk);) {
      const { kind, from, to } = tokens;
      if (!isBase64 && (kind === "bulk" || kind === "simple")) {
        if (mayBeInvalid) this.#utf8.add(chunk, from, to);
        if (tokens.isLastPart && !this.#utf8.end()) this.#nextForm = "not-utf8";
      } else if (kind === "simple" && tokens.depth === 0 && this.#statusText.length <= 2)
        this.#statusText += chunk.latin1Slice(from, to);
      if (!tokens.endsReply) continue;
      if (this.#inspection !== "begun")
        this.#forms.push(this.#statusText === "OK" ? "ok" : this.#inspectedForm);
      this.#inspection = tokens.offset < chunk.length ? "within" : "between";
      this.#nextForm = "result";
      this.#statusText = "";
    }
  }

  beginEarly(): void {
    if (this.#inspection !== "within") return;
    this.#inspection = "begun";
    const form = this.#inspectedForm;
    this.#forms.push(form === "result" && this.#encoding === "utf-8" ? "unchecked" : form);
  }

  get #inspectedForm(): ReplyForm {
    const { depth, kind } = this.#inspected;
    return kind === "error" && depth === 0 ? "error" : this.#nextForm;
  }

  encode(chunk: Buffer): number {
    const tokens = this.#tokens;
    tokens.offset = 0;
    while (!this.output.isFull && !this.isComplete) {
      if (this.#form === null) {
        if (this.#beginAnswer()) continue;
        break;
      }
      if (!tokens.next(chunk)) break;
      if (this.#form !== "ok") this.#writeToken(chunk);
      if (!tokens.endsReply) continue;
      if (this.#escapes?.hasEscaped === true) this.output.text(escapedEnd);
      if (this.#form !== "ok" && this.#form !== "error") this.output.byte(objectEnd);
      this.#endAnswer();
    }
    return tokens.offset;
  }

  end(error: string): boolean {
    this.#refusals = [];
    this.#endError = error;
    if (this.#form !== null && !this.output.truncate(this.#replyOffset)) return false;
    this.#form = null;
    return true;
  }

  /** Begins the next command's object, or writes all of it if there is no reply for it. False if its reply has yet to arrive. */
  #beginAnswer(): boolean {
    const { output } = this;
    const error = this.#endError ?? this.#refusals[this.#writtenCount] ?? null;
    if (error === null && this.#begunReplyCount === this.#forms.length) return false;
    this.#replyOffset = output.offset;
    if (this.#isArray) output.byte(this.#writtenCount === 0 ? arrayStart : comma);
    if (error !== null) {
      this.isError = true;
      output.text(errorBytesOf(error));
      this.#endAnswer();
      return true;
    }
    const form = this.#forms[this.#begunReplyCount++]!;
    this.#form = form;
    this.isError = form === "error" || form === "not-utf8";
    this.#escapes = form === "unchecked" ? new ByteEscapes(output) : null;
    if (form === "result" || form === "unchecked") output.text('{"result":');
    else if (form === "ok") output.text('{"result":"OK"}');
    else if (form === "not-utf8") output.text(notUtf8Start);
    return true;
  }

  #endAnswer(): void {
    this.#form = null;
    if (++this.#writtenCount === this.#commandCount && this.#isArray) this.output.byte(arrayEnd);
  }

  #writeToken(chunk: Buffer): void {
    const { output } = this;
    const tokens = this.#tokens;
    const { kind } = tokens;
    if (tokens.isFirstPart && tokens.position > 0) output.byte(comma);
    if (kind === "bulk" || kind === "simple") this.#writeString(chunk);
    else if (kind === "integer") output.copy(chunk, tokens.from, tokens.to);
    else if (kind === "array") output.byte(arrayStart);
    else if (kind === "nil") output.text("null");
    else this.#writeError(chunk);
    for (let count = tokens.closedCount; count > 0; count--) output.byte(arrayEnd);
  }

  #writeString(chunk: Buffer): void {
    const { output } = this;
    const { from, to, isFirstPart, isLastPart } = this.#tokens;
    if (isFirstPart) output.byte(quote);
    if (this.#encoding === "base64" || this.#form === "not-utf8") output.base64(chunk, from, to);
    else if (this.#escapes === null) output.escaped(chunk, from, to);
    else this.#escapes.write(chunk.subarray(from, to), isLastPart);
    if (!isLastPart) return;
    output.endBase64();
    output.byte(quote);
  }

  /** Invalid UTF-8 in an error is replaced. */
  #writeError(chunk: Buffer): void {
    const { from, to, isFirstPart, isLastPart } = this.#tokens;
    this.#errorDecoder ??= new TextDecoder("utf-8", { ignoreBOM: true });
    const part = chunk.subarray(from, to);
    const text = Buffer.from(this.#errorDecoder.decode(part, { stream: !isLastPart }));
    if (isFirstPart) this.output.text('{"error":"');
    this.output.escaped(text, 0, text.length);
    if (isLastPart) this.output.text('"}');
  }
}

/** `text` is a byte string. */
export function errorJson(text: string): string {
  return `{"error":${JSON.stringify(textOf(text))}}`;
}

function errorBytesOf(text: string): string {
  return Buffer.from(errorJson(text)).latin1Slice();
}
