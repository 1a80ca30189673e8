// The reply of a transaction that may be rolled back. It is written only when the changes stay.

import type { Savepoint } from "../../keyspace/savepoint.ts";
import type { Reply } from "../../resp/reply.ts";

/** Passes each call on when the savepoint is released. */
export class DeferredReply implements Reply {
  readonly protocol: 2 | 3;
  errorCount = 0;
  lastError = "";
  readonly #target: Reply;
  readonly #savepoint: Savepoint;

  constructor(target: Reply, savepoint: Savepoint) {
    this.protocol = target.protocol;
    this.#target = target;
    this.#savepoint = savepoint;
  }

  ok(): void {
    this.#savepoint.defer(() => this.#target.ok());
  }

  simple(text: string): void {
    this.#savepoint.defer(() => this.#target.simple(text));
  }

  error(text: string): void {
    this.errorCount++;
    this.lastError = text;
    this.#savepoint.defer(() => this.#target.error(text));
  }

  integer(value: number | bigint): void {
    this.#savepoint.defer(() => this.#target.integer(value));
  }

  bulk(value: string): void {
    this.#savepoint.defer(() => this.#target.bulk(value));
  }

  bulkSlice(bytes: Buffer, from: number, to: number): void {
    this.bulk(bytes.latin1Slice(from, to));
  }

  nil(): void {
    this.#savepoint.defer(() => this.#target.nil());
  }

  nilArray(): void {
    this.#savepoint.defer(() => this.#target.nilArray());
  }

  array(length: number): void {
    this.#savepoint.defer(() => this.#target.array(length));
  }

  map(pairs: number): void {
    this.#savepoint.defer(() => this.#target.map(pairs));
  }

  set(length: number): void {
    this.#savepoint.defer(() => this.#target.set(length));
  }

  push(length: number): void {
    this.#savepoint.defer(() => this.#target.push(length));
  }

  double(value: number): void {
    this.#savepoint.defer(() => this.#target.double(value));
  }

  doubleText(digits: string): void {
    this.#savepoint.defer(() => this.#target.doubleText(digits));
  }

  boolean(value: boolean): void {
    this.#savepoint.defer(() => this.#target.boolean(value));
  }

  bigNumber(digits: string): void {
    this.#savepoint.defer(() => this.#target.bigNumber(digits));
  }

  verbatim(format: string, text: string): void {
    this.#savepoint.defer(() => this.#target.verbatim(format, text));
  }
}
