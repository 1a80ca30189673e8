// Passes a reply on and measures it, for the charges of a command in a transaction. The client's node writes RESP2 or RESP3 and the other
// replicas write nothing, yet all must come to the same charges. So the steps leave out arrays and maps, whose nesting differs. The memory
// is counted from feature level 20 on, where the log has the client's protocol.

import { noReply } from "../../resp/no-reply.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ReplySize } from "./work.ts";

/** About what is encoded beside a string, for any other value, and for the head of an array. */
export const encodedBytes = { string: 8, other: 16, array: 6 } as const;
/** The memory is charged in such steps. */
const chargedBytesMin = 16 * 1024;

/** Charges bytes of the reply; false if they do not fit. */
type Charge = (bytes: number) => boolean;

export class CountingReply implements Reply, ReplySize {
  length = 0;
  valueCount = 0;
  lastInteger = 0;
  protocol: 2 | 3 = 2;
  readonly #charge: Charge | null;
  #target: Reply = noReply;
  #unchargedBytes = 0;

  /** Once `charge` has failed, the rest of the reply is dropped, and the operation is rolled back. */
  constructor(charge: Charge | null) {
    this.#charge = charge;
  }

  /** Starts to count the reply of one command. */
  begin(target: Reply, protocol: 2 | 3): void {
    this.#target = target;
    this.protocol = protocol;
    this.length = 0;
    this.valueCount = 0;
    this.lastInteger = 0;
  }

  /** To be called after the last command. */
  end(): void {
    if (this.#charge?.(this.#unchargedBytes) === false) this.#target = noReply;
    this.#unchargedBytes = 0;
  }

  get errorCount(): number {
    return this.#target.errorCount;
  }

  get lastError(): string {
    return this.#target.lastError;
  }

  ok(): void {
    this.#other().ok();
  }

  simple(text: string): void {
    this.#other().simple(text);
  }

  error(text: string): void {
    this.#other().error(text);
  }

  integer(value: number | bigint): void {
    if (typeof value === "number") this.lastInteger = value;
    this.#other().integer(value);
  }

  bulk(value: string): void {
    this.targetFor(value.length).bulk(value);
  }

  bulkSlice(bytes: Buffer, from: number, to: number): void {
    this.targetFor(to - from).bulkSlice(bytes, from, to);
  }

  nil(): void {
    this.#other().nil();
  }

  nilArray(): void {
    this.#other().nilArray();
  }

  array(length: number): void {
    this.#charged(encodedBytes.array).array(length);
  }

  map(pairs: number): void {
    this.#charged(encodedBytes.array).map(pairs);
  }

  set(length: number): void {
    this.#charged(encodedBytes.array).set(length);
  }

  push(length: number): void {
    this.#charged(encodedBytes.array).push(length);
  }

  double(value: number): void {
    this.#other().double(value);
  }

  doubleText(digits: string): void {
    this.targetFor(digits.length).doubleText(digits);
  }

  boolean(value: boolean): void {
    this.#other().boolean(value);
  }

  bigNumber(digits: string): void {
    this.targetFor(digits.length).bigNumber(digits);
  }

  verbatim(format: string, text: string): void {
    this.targetFor(text.length).verbatim(format, text);
  }

  /** Counts a string that the caller writes to the result. */
  targetFor(bytes: number): Reply {
    this.valueCount++;
    this.length += bytes;
    return this.#charged(bytes + encodedBytes.string);
  }

  /** Such values count alike, because a node may have an error where another has a number, as for OBJECT FREQ. */
  #other(): Reply {
    this.valueCount++;
    return this.#charged(encodedBytes.other);
  }

  #charged(bytes: number): Reply {
    if ((this.#unchargedBytes += bytes) >= chargedBytesMin) this.end();
    return this.#target;
  }
}
