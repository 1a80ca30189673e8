// An object store in the simulated world. Requests take time, and take effect even if their process has died. While the store is down
// they fail, before or after they have taken effect. It checks that objects are immutable, and that none is removed that is still needed.

import { Catalog } from "../../../src/archive/catalog.ts";
import { noKey } from "../../../src/archive/envelope.ts";
import { parseLogName, parseSnapshotName } from "../../../src/archive/object-names.ts";
import { startTask } from "../../../src/base/task.ts";
import { StoreError, StoreOfflineError } from "../../../src/object-store/object-store.ts";

/** A promise whose callbacks run at once, in virtual time. */
class Eventual {
  #outcome = null;
  #listeners = [];

  static of(value) {
    const eventual = new Eventual();
    eventual.settle({ value });
    return eventual;
  }

  static failed(error) {
    const eventual = new Eventual();
    eventual.settle({ error });
    return eventual;
  }

  settle(outcome) {
    this.#outcome = outcome;
    for (const listener of this.#listeners.splice(0)) listener();
  }

  // oxlint-disable-next-line unicorn/no-thenable -- it stands in for a promise
  then(resolved, rejected) {
    const tell = () =>
      "error" in this.#outcome ? rejected(this.#outcome.error) : resolved?.(this.#outcome.value);
    if (this.#outcome === null) this.#listeners.push(tell);
    else tell();
  }
}

const compress = (bytes) => Eventual.of(Bun.zstdCompressSync(bytes, { level: 1 }));

/** The result of a task that never really waits. */
export function resultOf(task) {
  const results = [];
  startTask(
    (function* () {
      results.push(yield* task);
    })(),
  );
  if (results.length === 0) throw new Error("the task is still waiting");
  return results[0];
}

export class VirtualStore {
  objects = new Map();
  /** Options of every node. */
  settings;
  isDown = false;
  /** The methods that nodes may not use, such as `get`. */
  denied = new Set();
  /** The keys of the objects that a lifecycle rule has moved to an offline storage class. */
  offline = new Set();
  /** The names of the machines that cannot use the store at all. */
  cutOff = new Set();
  /** Of the nodes that start from now on, and of restores. */
  keys = [noKey];
  delayMsMax = 5;
  removedCount = 0;
  #time;
  #random;

  constructor(time, random, settings) {
    this.#time = time;
    this.#random = random;
    this.settings = { "archive-url": "file:///archive", ...settings };
  }

  /** For a node. */
  archiveFor(process) {
    // The latest time that the node may have computed its retention from.
    let wallMs = 0;
    return this.#archive((method, effect) => {
      wallMs = Math.max(wallMs, process.node.life.clock.wallMs());
      const eventual = new Eventual();
      this.#time.after(this.#delayMs(), () => {
        const sinceMs = wallMs - 1000 * process.config.get("archive-retention");
        const refusal =
          this.denied.has(method) || this.cutOff.has(process.name) ? `${method} is denied` : null;
        const value =
          refusal === null && (!this.isDown || this.#random.below(4) === 0) ? effect(sinceMs) : null;
        const failure = this.isDown ? "the store is down" : refusal;
        const outcome = failure === null ? { value } : { error: new StoreError(failure) };
        this.#time.after(this.#delayMs(), () => process.run(() => eventual.settle(outcome)));
      });
      return eventual;
    });
  }

  /** For a restore, which takes no time. */
  get archive() {
    return this.#archive((_, effect) => Eventual.of(effect(-Infinity)));
  }

  #delayMs() {
    return this.#random.below(1000 * this.delayMsMax) / 1000;
  }

  #archive(request) {
    const store = {
      url: "file:///archive",
      put: (key, bytes) => request("put", () => this.#put(key, bytes)),
      get: (key) =>
        this.offline.has(key)
          ? Eventual.failed(new StoreOfflineError(`${key} is offline`))
          : request("get", () => this.objects.get(key) ?? null),
      list: (folder, startAfter = "", endBefore = "~") =>
        request("list", () =>
          [...this.objects]
            .filter(([key]) => key.startsWith(folder) && key > startAfter && key < endBefore)
            .map(([key, { length }]) => ({
              key,
              sizeBytes: length,
              isOffline: this.offline.has(key),
            }))
            .toSorted((one, other) => (one.key < other.key ? -1 : 1)),
        ),
      remove: (key) => request("remove", (sinceMs) => this.#remove(key, sinceMs)),
    };
    return { store, keys: this.keys, fillRandom: () => undefined, compress };
  }

  #put(key, bytes) {
    const known = this.objects.get(key);
    if (known === undefined) this.objects.set(key, bytes);
    else if (!Buffer.from(known).equals(bytes))
      throw new Error(`archive: ${key} is stored twice, with different contents`);
    return known === undefined;
  }

  #remove(key, sinceMs) {
    if (!this.objects.delete(key)) return;
    this.removedCount++;
    const [folder, name] = /^([^/]+\/[^/]+\/)(.*)$/.exec(key).slice(1);
    const left = Catalog.of(
      [...this.objects.keys()]
        .filter((other) => other.startsWith(folder))
        .map((other) => other.slice(folder.length)),
    );
    const last = Number(/\d{16}/.exec(name)[0]);
    const log = parseLogName(name);
    const isLog = name.startsWith("log/");
    const hasExpired = left.snapshots.some(
      (snapshot) => snapshot.stampMs <= sinceMs && snapshot.last > (isLog ? last - 1 : last),
    );
    const isCovered =
      log !== null && left.logs.some((other) => other.first <= log.first && other.last >= log.last);
    // Another leader, whose clock is ahead, may have pruned further.
    const isUnreachable =
      parseSnapshotName(name) === null && left.snapshots[0]?.last > (isLog ? last - 1 : last);
    if (!hasExpired && !isCovered && !isUnreachable)
      throw new Error(`archive: ${key} is removed, although a restore needs it`);
  }
}
