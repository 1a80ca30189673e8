// The features whose results the specification does not have: the archive, the replication stream, feeds, and queries of many documents.
// They run beside the clients, meet the same faults, and check their own results.

import { keySlot } from "../../../src/base/key-slot.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { ArchiveTrial } from "../archive/archive-trial.ts";
import { SearchTrial } from "../shards/search-trial.ts";
import { FeedTrial, tags } from "../workload/feed-trial.ts";
import { StreamReaders } from "../workload/stream-readers.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import type { Parts } from "./parts.ts";
import type { Plan } from "./plan.ts";

const archiveLookMs = 10;

export class SideWorkloads {
  /** Those that have their keys. */
  readonly slots: readonly number[];
  readonly archive: ArchiveTrial | null;
  readonly #world: VirtualWorld;
  readonly #readers: StreamReaders | null;
  readonly #trials: readonly (FeedTrial | SearchTrial)[];
  #isRunning = false;

  /** To be called before any machine starts. */
  constructor(world: VirtualWorld, random: SeededRandom, parts: Parts, plan: Plan) {
    const { gatewayCount, hasClusterClients, isLasting, shardCount, source } = plan;
    const draw = (name: string, percent: number, make) => {
      const own = new SeededRandom(random.uint32());
      return !isLasting && parts.draws(random, name, percent) ? make(own) : null;
    };
    // The check of a restore does not know what a cross-shard transaction leaves.
    const mayArchive = shardCount === 1 || (hasClusterClients && gatewayCount === 0);
    const keepsKeys = !source.seesAllKeys && !source.meetsMaxmemory;
    const spansShards = shardCount > 1 && !hasClusterClients;
    this.#world = world;
    this.archive = mayArchive ? draw("archive", 15, (own) => new ArchiveTrial(own, world)) : null;
    this.#readers = draw("replication stream", 15, (own) => new StreamReaders(own, world));
    this.#trials = (
      keepsKeys
        ? [
            draw("feed workload", 12, (own) => new FeedTrial(own, world, spansShards)),
            draw("search workload", 12, (own) => new SearchTrial(own, world, tags)),
          ]
        : []
    ).filter((trial) => trial !== null);
    this.slots = this.#trials.length === 0 ? [] : tags.map((tag) => keySlot(tag));
  }

  get hasSearch(): boolean {
    return this.#trials.some((trial) => trial instanceof SearchTrial);
  }

  get counts(): Record<string, number> {
    return Object.assign({}, ...[this.archive, this.#readers, ...this.#trials].map((each) => each?.counts));
  }

  start(): void {
    for (const each of [...this.#trials, this.#readers]) each?.start();
    this.#isRunning = true;
    if (this.archive !== null) this.#disturbArchive();
  }

  stop(): void {
    for (const each of [...this.#trials, this.#readers]) each?.stop();
    this.#isRunning = false;
  }

  /** To be called at rest. `slots` as in `ArchiveTrial.check`. */
  check(slots: readonly number[] | null, faults: Readonly<Record<string, number>>): void {
    for (const trial of this.#trials) trial.check(faults["memory-taken"] > 0);
    this.archive?.check(slots, { "disk-full": faults["disk-space-taken"] });
  }

  #disturbArchive(): void {
    if (!this.#isRunning) return;
    this.archive.strike();
    this.#world.time.after(archiveLookMs, () => this.#disturbArchive());
  }
}
