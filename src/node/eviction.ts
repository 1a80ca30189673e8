// Makes room when the data outgrow maxmemory and the policy lets keys go. The leader looks after every entry of the log how far the
// data are beyond the limit, chooses keys, and has the log remove them on all nodes. Clients' writes are not held up for that: the
// removal goes into the log with those that come next, so the data are beyond the limit by what one or two entries bring.
//
// Where that is too much, the replicas evict by themselves (engine/limits/memory-guard.ts).
//
// One removal is under way at a time, and the next is chosen when it has been applied: no key is chosen twice.

import { evictCommand, evictionOf } from "../commands/server/eviction.ts";
import { AccessFrequency } from "../keyspace/access-frequency.ts";
import { chooseVictims, type EvictionPolicy, type Victims } from "../keyspace/eviction.ts";
import type { Limits } from "../keyspace/limits.ts";
import { excessBytes, hasEvictableKeys } from "../keyspace/memory-limit.ts";
import type { ClusterMember } from "./cluster-member.ts";
import type { ClusterMemberOptions } from "./member-options.ts";
import { OwnCall } from "./requests/own-call.ts";
import { Request } from "./requests/request.ts";

export interface EvictionOptions extends Pick<ClusterMemberOptions, "clock" | "config" | "random"> {
  readonly member: Pick<ClusterMember, "disposition" | "level" | "replica" | "rules">;
}

/** This part of the limit becomes free beyond what has to, so that not every write of a lonely client needs a removal. */
const reserveShare = 1 / 256;
/** More samples for each key change nothing that could be measured. */
const samplesMax = 64;
/** Keys that one entry removes at most: to choose them takes 60 ms. */
const keysPerEntryMax = 10_000;

export class Eviction {
  readonly #options: EvictionOptions;
  readonly #policy: () => EvictionPolicy | "noeviction";
  #openCount = 0;

  constructor(options: EvictionOptions) {
    const { config } = options;
    this.#options = options;
    this.#policy = config.watch("maxmemory-policy");
    config.onChange("maxmemory-policy", () => this.#followPolicy());
    this.#followPolicy();
  }

  /** Has keys removed if there has to be room. To be called when entries have been applied, and now and then. */
  poll(limits: Limits): void {
    const policy = this.#policy();
    if (policy === "noeviction" || this.#openCount > 0) return;
    const { member, random, clock, config } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const excess = member.disposition === "serve" ? excessBytes(keyspace, limits) : 0;
    const nowMs = clock.wallMs();
    keyspace.counters.noteShortage(excess > 0, nowMs);
    if (excess === 0 || !hasEvictableKeys(keyspace, limits)) return;
    const limitBytes = limits.memoryBytes;
    const wanted = {
      policy,
      samples: Math.min(config.get("maxmemory-samples"), samplesMax),
      random,
      nowMs,
      bytes: excess + limitBytes * reserveShare,
      countMax: keysAtOnce(config.get("maxmemory-eviction-tenacity"), excess / limitBytes),
    };
    for (const chosen of chooseVictims(keyspace, wanted)) this.#remove(chosen, keyspace.revision);
  }

  #remove({ dbIndex, keys }: Victims, revision: number): void {
    const call = new OwnCall(() => {
      this.#openCount--;
    });
    this.#openCount++;
    const request = new Request(call, evictCommand, evictionOf(revision, keys), dbIndex, true);
    if (!this.#options.member.replica.submitWrite(request)) this.#openCount--;
  }

  #followPolicy(): void {
    const { clock, config, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    keyspace.counters.noteShortage(false, clock.wallMs());
    if (!this.#policy().endsWith("lfu")) keyspace.frequency = null;
    else
      keyspace.frequency ??= new AccessFrequency({
        logFactor: config.watch("lfu-log-factor"),
        decayMinutes: config.watch("lfu-decay-time"),
      });
  }
}

/**
 * How many keys one entry removes, which holds up all others: 500 at the usual tenacity of 10, 4 ms of work. As in Redis it is more
 * with each step above that. The further the data are beyond the limit the more it has to be, or clients could write faster.
 */
function keysAtOnce(tenacity: number, excessShare: number): number {
  const usual = tenacity <= 10 ? Math.max(20, 50 * tenacity) : 500 * 1.15 ** (tenacity - 10);
  return Math.min(keysPerEntryMax, Math.ceil(usual * (1 + 100 * excessShare)));
}
