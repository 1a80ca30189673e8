// Evicts keys when the data exceed maxmemory and the policy allows it. After each applied entry the leader computes the excess,
// chooses keys, and logs their removal, so that all nodes remove them. Clients' writes do not wait for that: the removal enters
// the log with the next writes, so the data can exceed the limit by what one or two entries add.
//
// If the excess grows too large, the replicas evict on their own (engine/limits/memory-guard.ts).
//
// Only one removal is in flight, and the next is chosen after it has been applied, so no key is chosen twice.
//
// The clients whose writes have caused a removal see it: their next write is behind it in the log, and their next read is held until
// it is applied. Other clients' reads at the leader do not wait. A follower does not say for whom it reads, so all its reads do.
// Neither does the coordinator of a command on several shards, which also ends each write with such a read (cross-shard/eviction-waits.ts).

import { evictCommand, evictionOf } from "../../commands/server/eviction.ts";
import { ownWrite } from "../../engine/requests/own-call.ts";
import { AccessFrequency } from "../../keyspace/access-frequency.ts";
import { chooseVictims, type EvictionPolicy, type Victims } from "../../keyspace/eviction.ts";
import type { Limits } from "../../keyspace/limits.ts";
import { excessBytes, hasEvictableKeys, mayEvict } from "../../keyspace/memory-limit.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { ClusterMemberOptions } from "../member/member-options.ts";
import { Request, type Requester } from "../../engine/requests/request.ts";

export interface EvictionOptions extends Pick<ClusterMemberOptions, "clock" | "config" | "random"> {
  readonly member: Pick<ClusterMember, "disposition" | "level" | "replica" | "rules">;
  /** Offers all commands that are held again. */
  readonly offerHeld: () => void;
}

/** This share of the limit is freed in addition to the excess, so that not every write of a single client needs a removal. */
const reserveShare = 1 / 256;
/** More samples per key make no measurable difference. */
const samplesMax = 64;
/** The most keys that one entry removes; choosing them takes 60 ms. */
const keysPerEntryMax = 10_000;

export class Eviction {
  /** Whether the last call of `holds` or `holdsCoordinated` held its command. That wait ends without an error. */
  isHolding = false;
  readonly #options: EvictionOptions;
  readonly #policy: () => EvictionPolicy | "noeviction";
  #openCount = 0;
  /** The first batch that was not applied at the last poll without an open removal, and at the one before. */
  #unappliedBatch = 0;
  #causingBatch = 0;
  #isAwaited = false;
  /** The last whole entry that was applied when the open removal was chosen, and the same for the last removal that has ended. */
  #choiceIndex: LogIndex = 0;
  #evictedIndex: LogIndex = 0;
  #waits: { readonly index: LogIndex; readonly done: () => void }[] = [];
  /** For each coordinator's read that is held: the applied index at its arrival. */
  readonly #arrivalIndexes = new WeakMap<Requester, LogIndex>();

  constructor(options: EvictionOptions) {
    const { config } = options;
    this.#options = options;
    this.#policy = config.watch("maxmemory-policy");
    config.onChange("maxmemory-policy", () => this.#followPolicy());
    this.#followPolicy();
  }

  /** Evicts keys if the data exceed the limit. To be called when entries have been applied, and periodically. */
  tick(limits: Limits): void {
    if (this.#openCount === 0) this.#check(limits);
    if (this.#waits.length > 0) this.#endWaits();
  }

  /** Calls `done` when the removal that the entries up to `index` make due is applied. False, without a call, if none can be due. */
  wait(index: LogIndex, done: () => void): boolean {
    if (!this.#mayBeDue(index)) return false;
    this.#waits.push({ index, done });
    return true;
  }

  /** Whether a leader must hold the request: a read whose requester has written since the data were last checked. */
  holds({ isWrite, requester }: Request): boolean {
    this.isHolding =
      this.#openCount > 0 &&
      !isWrite &&
      !requester.open.hasBatched &&
      requester.open.batchNumber >= this.#causingBatch;
    this.#isAwaited ||= this.isHolding;
    return this.isHolding;
  }

  /**
   * Whether a leader must hold a coordinator's read. It waits only for the removal that the entries before its arrival make due, so continuous
   * eviction cannot starve it. To be called last: a read that is not held must be submitted.
   */
  holdsCoordinated({ command, requester }: Request): boolean {
    if (command.followsEviction !== true) return false;
    const index =
      this.#arrivalIndexes.get(requester) ?? this.#options.member.replica.stateMachine.appliedIndex;
    this.isHolding = this.#openCount > 0 && this.#mayBeDue(index);
    this.#isAwaited ||= this.isHolding;
    if (this.isHolding) this.#arrivalIndexes.set(requester, index);
    else this.#arrivalIndexes.delete(requester);
    return this.isHolding;
  }

  /** Whether the entries up to `index` may need a removal that is not applied yet. */
  #mayBeDue(index: LogIndex): boolean {
    const { disposition, replica } = this.#options.member;
    const { appliedIndex, isWithinEntry, keyspace } = replica.stateMachine;
    if (disposition !== "serve" || !mayEvict(keyspace.limits) || index <= this.#evictedIndex) return false;
    const isApplied = index <= appliedIndex - Number(isWithinEntry);
    return !isApplied || excessBytes(keyspace, keyspace.limits) > 0;
  }

  #check(limits: Limits): void {
    const { groupCommit, pendingProposals, stateMachine } = this.#options.member.replica;
    this.#causingBatch = this.#unappliedBatch;
    this.#unappliedBatch = groupCommit.batchNumber - pendingProposals - Number(stateMachine.isWithinEntry);
    this.#evictedIndex = this.#choiceIndex;
    this.#choiceIndex = stateMachine.appliedIndex - Number(stateMachine.isWithinEntry);
    this.#evict(limits);
    if (this.#openCount === 0) this.#evictedIndex = this.#choiceIndex;
    if (!this.#isAwaited) return;
    this.#isAwaited = false;
    this.#options.offerHeld();
  }

  #endWaits(): void {
    const { clock, member } = this.#options;
    const endIndex = member.disposition === "serve" ? this.#evictedIndex : Infinity;
    for (const { index, done } of this.#waits) if (index <= endIndex) clock.endOfTurn(done);
    this.#waits = this.#waits.filter(({ index }) => index > endIndex);
  }

  #evict(limits: Limits): void {
    const policy = this.#policy();
    if (policy === "noeviction") return;
    const { member, random, clock, config } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const excess = member.disposition === "serve" ? excessBytes(keyspace, limits) : 0;
    const nowMs = clock.wallMs();
    keyspace.counters.recordShortage(excess > 0, nowMs);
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
    this.#openCount++;
    const request = ownWrite(evictCommand, evictionOf(revision, keys), () => this.#openCount--, dbIndex);
    if (!this.#options.member.replica.submitWrite(request)) this.#openCount--;
  }

  #followPolicy(): void {
    const { clock, config, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    keyspace.counters.recordShortage(false, clock.wallMs());
    if (!this.#policy().endsWith("lfu")) keyspace.frequency = null;
    else
      keyspace.frequency ??= new AccessFrequency({
        logFactor: config.watch("lfu-log-factor"),
        decayMinutes: config.watch("lfu-decay-time"),
      });
  }
}

/**
 * How many keys one entry removes, while all other commands wait: 500 (4 ms) at the default tenacity of 10, and more for each step
 * above that, as in Redis. The count also grows with the excess, or clients could write faster than keys are evicted.
 */
function keysAtOnce(tenacity: number, excessShare: number): number {
  const usual = tenacity <= 10 ? Math.max(20, 50 * tenacity) : 500 * 1.15 ** (tenacity - 10);
  return Math.min(keysPerEntryMax, Math.ceil(usual * (1 + 100 * excessShare)));
}
