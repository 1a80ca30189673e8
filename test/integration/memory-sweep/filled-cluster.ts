// A small cluster that is kept half full or full with one kind of data, whatever the commands of the sweep do to them.

import { range } from "../../commands/growth/stored.ts";
import { until } from "../../support/until.ts";
import { data, stepSize } from "./data.ts";

export const keyAt = (at) => `key:${at}`;
/** It is longer than the key, so that RENAME adds data. */
export const newKeyAt = (at) => `new:${at}`.padEnd(100, "x");
export const isError = (reply) => reply.kind === "error";

const ballast = "b".repeat(10_000);
const nearLimitBytes = 8 * 2 ** 20;
/** About what a full node holds: its machine's memory, less other programs, the margin and an empty process. */
const capacityBytesOf = ({ megabytes, occupiedMegabytes }) =>
  ((6 / 7) * megabytes - occupiedMegabytes - 60) * 2 ** 20;

export class FilledCluster {
  /** The elements of the large value, or the small keys, that no write has touched are `[from, to)`. */
  from = 0;
  to = 0;
  /** The nodes are fuller than `fill` has made them, until `restore`. */
  hasApproachedLimit = false;
  readonly #options;
  readonly #data;
  readonly #cluster;
  #saved;
  #ballastCount = 0;
  /** The large value has reached a limit of its type. */
  #isComplete = false;

  /** `cluster` is a `RestorableCluster`. The options are its own, with `kind` and `isLarge`. */
  constructor(cluster, options) {
    this.#cluster = cluster;
    this.#options = options;
    this.#data = data[options.kind];
  }

  get size() {
    return this.to - this.from;
  }

  get #client() {
    return this.#cluster.nodeClient;
  }

  async save() {
    await this.#cluster.save();
    this.#saved = [this.from, this.to, this.#ballastCount];
  }

  async restore() {
    await this.#cluster.restore();
    this.hasApproachedLimit = false;
    [this.from, this.to, this.#ballastCount] = this.#saved;
  }

  /** To a node. */
  send(commands) {
    return this.#client.pipeline(commands);
  }

  async dataBytes() {
    return Number(/^used_memory:(\d+)/m.exec(await this.#client.ask("INFO", "memory"))[1]);
  }

  /** Of the large value. */
  async valueBytes() {
    return Number(await this.#client.ask("MEMORY", "USAGE", "key"));
  }

  /** Adds data up to `share` of what fits. With 1, that is until they are refused. */
  async fill(share) {
    const { isLarge } = this.#options;
    const { before = [], small, create, grow, sizeMax = Infinity } = this.#data;
    const bytes = share * capacityBytesOf(this.#options);
    if (this.to === 0) {
      const first = isLarge ? (create?.(0.85 * bytes) ?? small("key")) : [];
      const error = (await this.send([...before, ...small("other", 0), ...first])).find(isError);
      if (error !== undefined) throw new Error(`the data were refused: ${error.text}`);
    }
    while (share === 1 || (await this.dataBytes()) < bytes) {
      const isBallast = this.#isComplete || this.size >= sizeMax;
      let replies;
      if (isBallast) replies = this.send(this.#moreBallast(50));
      else if (isLarge) replies = this.send([...grow(this.to), ...grow(this.to + stepSize)]);
      else replies = this.#store(range(stepSize / 2, (at) => small(keyAt(this.to + at), this.to + at)));
      const errors = (await replies).filter(isError).map(({ text }) => text);
      // After an OOM, the later commands of a key may find it missing.
      const error = errors.find((text) => text.startsWith("OOM")) ?? errors[0];
      if (error === undefined && !isBallast) this.to += isLarge ? 2 * stepSize : stepSize / 2;
      if (error === undefined) continue;
      if (!isLarge && !isBallast) await this.#delete(this.to, this.to + stepSize / 2);
      if (error.startsWith("OOM")) {
        // What was just deleted, or did not fit, leaves some memory.
        while (
          share === 1 &&
          (await this.#client.ask("SET", `ballast:${this.#ballastCount++}`, ballast.repeat(5))) === "OK"
        );
        return;
      }
      if (isBallast || !isLarge || this.size === 0) throw new Error(`the data were refused: ${error}`);
      this.#isComplete = true;
    }
  }

  /** Adds strings until only a few megabytes are left for more data. */
  async approachLimit() {
    while ((await this.#leftBytes()) > nearLimitBytes) {
      this.hasApproachedLimit = true;
      if ((await this.send(this.#moreBallast(200))).some(isError)) return;
    }
  }

  async #leftBytes() {
    return Number(/^raft_memory_left_bytes:(-?\d+)/m.exec(await this.#client.ask("INFO", "raft"))[1]);
  }

  /** One pipeline to a node is quicker than many connections of the gateway, except near the limit. */
  async #store(lists) {
    const isNearLimit = (await this.#leftBytes()) < 2 * nearLimitBytes;
    return isNearLimit ? this.#cluster.spread(lists) : this.send(lists.flat());
  }

  #moreBallast(count) {
    return range(count, () => ["SET", `ballast:${this.#ballastCount++}`, ballast]);
  }

  /** Deletes the first `count` small keys, and what was made of them. */
  async discard(count) {
    await this.#delete(this.from, this.from + count);
    this.from += count;
  }

  /** Throws unless writes work after the large value, and half of the keys, were deleted. */
  async checkDeletions() {
    if (!this.#options.isLarge) await this.discard(Math.floor(this.size / 2));
    await this.send([
      ["DEL", "key"],
      ...range(Math.floor(this.#ballastCount / 2), (at) => ["DEL", `ballast:${at}`]),
    ]);
    const isAccepted = async () =>
      this.#client.isClosed || (await this.#client.ask("SET", "again", ballast)) === "OK";
    await until("a write after deletions", isAccepted, { stallMs: 20_000 });
  }

  async #delete(from, to) {
    for (let first = from; first < to; first += stepSize) {
      const keys = range(Math.min(stepSize, to - first), (at) => [keyAt(first + at), newKeyAt(first + at)]);
      const [reply] = await this.send([["DEL", ...keys.flat()]]);
      if (isError(reply)) throw new Error(`a deletion was refused: ${reply.text}`);
    }
  }
}
