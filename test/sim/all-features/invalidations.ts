// A client with CLIENT TRACKING never keeps a stale value: each key that it has read is invalidated if a later write changes that key.

import { goesThroughLog } from "../../../src/engine/command.ts";
import { commandOf, describeOperation, errorOf, keysIn, type Operation } from "./operation.ts";
import type { Specification } from "./specification.ts";

interface CachedKey {
  readonly read: Operation;
  readonly key: string;
  /** What the key held when it was read. */
  readonly content: unknown;
}

export class Invalidations {
  readonly #specification: Specification;
  readonly #cached: CachedKey[] = [];

  constructor(specification: Specification) {
    this.#specification = specification;
  }

  /** The operation has changed nothing, and has its place in the specification's current state. */
  placed(read: Operation): void {
    const { calls, connection, dbIndex, kind } = read;
    if (connection.invalidations === null || kind !== "command" || errorOf(read) !== null) return;
    const command = commandOf(calls[0]);
    if (!command.flags.includes("readonly") || goesThroughLog(command)) return;
    for (const key of keysIn(calls[0]))
      this.#cached.push({ read, key, content: this.#specification.contentAt(dbIndex, key) });
  }

  /** To be called in the last state. Throws at the first stale key of a connection that has lasted until `endMs`. */
  check(endMs: number): void {
    for (const { content, key, read } of this.#cached) {
      const { endedMs, invalidations, operations } = read.connection;
      if (endedMs < endMs || Bun.deepEquals(content, this.#specification.contentAt(read.dbIndex, key)))
        continue;
      // A client stores the value when the reply arrives, so an earlier invalidation does not help.
      const place = operations.indexOf(read);
      const isInvalidated = invalidations.some(
        ({ keys, replyCount }) => replyCount > place && (keys === null || keys.includes(key)),
      );
      if (!isInvalidated)
        throw new Error(`${key} has changed, and is not invalidated: ${describeOperation(read)}`);
    }
  }
}
