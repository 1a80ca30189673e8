// DEBUG POPULATE count [prefix [size]]: creates the keys prefix:0, prefix:1, … that do not exist yet, with the values of Redis 7.2.
//
// It has no log entry of its own. The node writes the keys in batches, each a transaction of SETNX for the shard that owns them. So each
// entry is small, and maxmemory, locks, migrations and effects treat the keys like those of any client. A batch may be repeated.

import { parseInteger } from "../../base/numbers/parse-integer.ts";
import type { LocalContext } from "../../engine/context.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";
import { isTransient, outcomeOfError } from "../../engine/slots/call-outcome.ts";
import { elementsIn, isErrorReply, textIn } from "../../engine/slots/encoded-replies.ts";
import { transactionArgs } from "../../engine/transactions/codec.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { outcomeLater } from "../outcome-later.ts";
import { shardsFor } from "../server/other-shards.ts";

const batchKeysMax = 1000;
/** A larger value has a batch of its own. */
const batchBytesMax = 256 * 1024;
/** Redis truncates longer names. */
const keyBytesMax = 127;
const retryMs = 20;

interface Population {
  readonly count: number;
  readonly prefix: string;
  /** 0 leaves each value as long as its text. */
  readonly valueBytes: number;
}

export function populate(context: LocalContext, args: readonly string[]): void {
  const { client, cluster, config, reply } = context;
  const [count, size] = [parseInteger(args[2]!), parseInteger(args[4] ?? "0")];
  if (count === null || count < 0 || size === null || size < 0) return reply.error(errors.notPositive);
  if (size > config.get("proto-max-bulk-len")) return reply.error(errors.stringTooLong);
  // It would run after the transaction's other commands, which would not see the keys.
  if (client.isInExec) return reply.error(errors.notInTransaction);
  if (cluster.keyspace === null) return reply.error(errors.noCluster);
  const [prefix = ""] = (args[3] ?? "key").split("\0", 1);
  new Populator(context, { count: Number(count), prefix, valueBytes: Number(size) }).continue();
}

/** Sends one batch at a time, until all are written, one fails, or the client has gone. */
class Populator {
  readonly #context: Pick<LocalContext, "cluster" | "config" | "server">;
  readonly #client: ClientPort;
  readonly #population: Population;
  readonly #dbIndex: number;
  readonly #coversAllShards: boolean;
  readonly #answer: (error: string | null) => void;
  /** The number of the first key that may not exist yet. */
  #next = 0;
  #retryCount = 0;

  constructor(context: LocalContext, population: Population) {
    const { client, cluster, config, server } = context;
    this.#context = { cluster, config, server };
    this.#client = client;
    this.#population = population;
    this.#dbIndex = client.dbIndex;
    this.#coversAllShards = shardsFor(context) !== null;
    this.#answer = outcomeLater(client);
  }

  continue(): void {
    const { cluster, server } = this.#context;
    const { count, valueBytes } = this.#population;
    if (server.clientById(this.#client.id) === undefined) return;
    if (this.#next >= count) {
      // The client may look at this node's own state next, as with DEBUG DIGEST.
      if (!cluster.catchUp(() => this.#answer(null))) this.#answer(null);
      return;
    }
    if (server.areWritesPaused) return server.after(retryMs, () => this.continue());
    const keyCount = Math.min(batchKeysMax, Math.ceil(batchBytesMax / valueBytes), count - this.#next);
    const numbers = Array.from({ length: keyCount }, (_, at) => this.#next + at);
    const batches = Map.groupBy(numbers, (number) => this.#shardOf(number));
    const outcomes: (string | null)[] = [];
    for (const [shardId, own] of batches)
      this.#write(shardId, own, (error) => {
        if (outcomes.push(error) === batches.size) this.#batchEnded(keyCount, outcomes);
      });
  }

  #batchEnded(keyCount: number, outcomes: readonly (string | null)[]): void {
    const { config, server } = this.#context;
    const failures = outcomes.filter((error) => error !== null);
    const mayRetry = this.#retryCount * retryMs < config.get("leader-wait-timeout");
    const failure = failures.find((error) => !mayRetry || !isTransient(outcomeOfError(error)));
    if (failure !== undefined) return this.#answer(failure.replace(/^EXECABORT [^:]*: /, ""));
    this.#retryCount = failures.length === 0 ? 0 : this.#retryCount + 1;
    if (failures.length === 0) this.#next += keyCount;
    server.after(failures.length === 0 ? 0 : retryMs, () => this.continue());
  }

  /** "" without shards. Null for a key of another shard that the client's commands do not cover. */
  #shardOf(number: number): string | null {
    const { keyspace } = this.#context.cluster;
    if (keyspace?.shard == null) return "";
    const { pins, shard } = keyspace;
    const owner = shard.table.ownerOf(slotOfKey(pins, this.#dbIndex, this.#keyOf(number)));
    return this.#coversAllShards || owner === shard.id ? owner : null;
  }

  /** `done` gets the first error reply, or null. */
  #write(shardId: string | null, numbers: readonly number[], done: (error: string | null) => void): void {
    if (shardId === null) return done(null);
    const { calls, shards } = this.#context.cluster;
    const dbIndex = this.#dbIndex;
    const sets = numbers.map((number) => ({
      dbIndex,
      args: ["SETNX", this.#keyOf(number), this.#valueOf(number)],
    }));
    const args = transactionArgs([], sets, true);
    if (shards === null)
      return calls.ask({ args, dbIndex }, (reply) => {
        const replies = reply.kind === "array" ? reply.items : [reply];
        done(replies.find((each) => each.kind === "error")?.text ?? null);
      });
    if (shardId === "") return done(shardErrors.slotNotServed);
    shards.ask(shardId, args, retryMs, (reply) => {
      if (reply === null) return done(shardErrors.slotNotServed);
      const error = [reply, ...elementsIn(reply)].find(isErrorReply);
      done(error === undefined ? null : textIn(error));
    });
  }

  #keyOf(number: number): string {
    return `${this.#population.prefix.slice(0, keyBytesMax)}:${number}`.slice(0, keyBytesMax);
  }

  #valueOf(number: number): string {
    const { valueBytes } = this.#population;
    const text = `value:${number}`;
    return valueBytes === 0 ? text : text.slice(0, valueBytes).padEnd(valueBytes, "\0");
  }
}
