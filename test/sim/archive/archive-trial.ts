// The continuous archive as a part of a history: every third seed archives, to a store that is slow or down at times. In the end the archive
// must catch up and pass verification, and restores to random times must give the states that the committed logs had then.

import { ArchiveError } from "../../../src/archive/archive-error.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { randomStream } from "../random-stream.ts";
import { clustersOf, keysInSlot, restoredCut, restoredState, verifyAll } from "./restores.ts";
import { VirtualStore } from "./virtual-store.ts";

const archiveEvery = 3;
const restoreCount = 5;
const handoverCount = 8;
const catchUpMsMax = 30_000;

export class ArchiveTrial {
  counts = {};
  #world;
  #random;
  #store;

  /** Null for a seed without an archive. To be called before any machine of `world` starts. */
  static of(seed, world) {
    return seed % archiveEvery === 1 ? new ArchiveTrial(randomStream(seed, "archive-trial"), world) : null;
  }

  constructor(random, world) {
    const oneOf = (items) => items[random.below(items.length)];
    this.#world = world;
    this.#random = random;
    this.#store = new VirtualStore(world.time, new SeededRandom(random.uint32()), {
      "archive-interval": oneOf(["10", "10", "30", "200"]),
      "archive-retention": oneOf(["1", "604800", "604800"]),
      "archive-backlog-size": oneOf(["0", "8kb", "1gb", "1gb"]),
    });
    world.network.objectStore = this.#store;
  }

  /** To be called every 10 ms while faults strike. */
  strike() {
    const store = this.#store;
    if (this.#random.below(40) !== 0) return;
    store.isDown = this.#random.below(3) === 0;
    store.delayMsMax = [1, 5, 5, 150][this.#random.below(4)];
  }

  /** The world must be at rest. `slots` are those that have keys, in a world of several shards; else null. */
  check(slots, faults) {
    this.#catchUp();
    this.#count("archive-digest", verifyAll(this.#store));
    this.#count("archive-removal", this.#store.removedCount);
    const [cluster, other] = clustersOf(this.#store, newestState);
    if (other !== undefined) throw new Error("archive: the newest state could be that of two clusters");
    if (cluster === undefined) return;
    this.#checkGaps(cluster, faults);
    const logs = new Map(cluster.shards.map(({ shardId }) => [shardId, this.#committedLog(shardId, slots)]));
    const pick = (entries, count) =>
      Array.from({ length: Math.min(count, entries.length) }, () =>
        Math.ceil(entries[this.#random.below(entries.length)].stampMs),
      );
    const handovers = [...logs.values()].flatMap((log) =>
      log.filter(
        ({ owned }, at) =>
          at > 0 && owned?.some((own, slot) => (own === null) !== (log[at - 1].owned[slot] === null)),
      ),
    );
    // The first handovers spread the slots before they have keys.
    const last = handovers.map(({ stampMs }) => Math.ceil(stampMs)).sort((one, next) => one - next);
    const around = last.slice(-handoverCount).flatMap((atMs) => [atMs - 1, atMs]);
    const times = [...pick([...logs.values()].flat(), restoreCount), ...around];
    for (const atMs of [Infinity, ...times]) {
      const target = { ...newestState, atMs };
      try {
        if (slots === null) this.#checkState(cluster.shards[0], target, logs);
        else this.#checkSlots(cluster.shards, target, logs, slots);
        this.#count("archive-restore");
      } catch (error) {
        if (!(error instanceof ArchiveError && error.code === "NOT_ARCHIVED")) throw error;
        // A source whose clock is behind may have pruned a release that its target accepts only after `atMs`.
        const isReleasePruned =
          atMs !== Infinity &&
          this.#store.settings["archive-retention"] === "1" &&
          error.message.includes("their keys are not in this source");
        const isRefusedRightly =
          isReleasePruned ||
          (error.message.includes("ends before their migration") && isAcceptPruned(cluster, logs, atMs));
        if (isArchived(cluster, atMs) && !isRefusedRightly) throw error;
      }
    }
  }

  #catchUp() {
    const world = this.#world;
    this.#store.isDown = false;
    this.#store.delayMsMax = 1;
    const statuses = () => world.running.flatMap(({ process }) => process.node.raftStatus().archive ?? []);
    const isCurrent = () =>
      world.isAtRest && statuses().every(({ state, lagEntries }) => state !== "failing" && lagEntries === 0);
    // Requests of processes that have died are still on their way, and the leader removes what they leave behind.
    world.run(300 + 120 * Math.min(10, Number(this.#store.settings["archive-interval"])));
    world.runUntil("the archive has caught up", isCurrent, catchUpMsMax);
  }

  /** A gap needs a reason: a small backlog, a full disk, or a node whose log was replaced by a snapshot. */
  #checkGaps({ shards }, faults) {
    const gaps = shards.flatMap(({ catalog }) => catalog.gaps);
    this.#count("archive-gap", gaps.length);
    const hasReason =
      this.#store.settings["archive-backlog-size"] !== "1gb" ||
      this.#world.invariants.snapshots.installed > 0 ||
      faults["disk-full"] > 0 ||
      faults["small-disk"] > 0;
    if (gaps.length > 0 && !hasReason)
      throw new Error(`archive: entries ${gaps[0].first} to ${gaps[0].last} are lost without a reason`);
  }

  /** For each committed entry: its time, and the epoch and the keys of each of `slots` that the shard owns after it. */
  #committedLog(shardId, slots) {
    const log = [];
    this.#world.invariants.referenceOf(shardId).replay(({ appliedIndex: index, stampMs, keyspace }) => {
      const table = keyspace.shard?.table;
      const owned = slots?.map((slot) =>
        table === undefined || table.isOwn(slot)
          ? {
              epoch: table?.epochOf(slot) ?? 1,
              keys: keysInSlot(keyspace, slot),
              isAlone: table === undefined,
              hasPrepared: (keyspace.shard?.transactions.prepared.size ?? 0) > 0,
            }
          : null,
      );
      log.push({ index, stampMs, owned });
    });
    return log;
  }

  #checkState(history, target, logs) {
    const { keyspace, point } = restoredState(history, target);
    const { index } = logs.get(history.shardId).findLast(({ stampMs }) => stampMs <= target.atMs);
    if (point.index !== index)
      throw new Error(`archive: a restore to ${target.atMs} ends at entry ${point.index}, not ${index}`);
    let digest = "";
    this.#world.invariants.referenceOf(history.shardId).replay((machine) => {
      if (machine.appliedIndex === index) digest = stateDigest(machine.keyspace);
    }, index);
    if (stateDigest(keyspace) !== digest)
      throw new Error(`archive: the restored state at entry ${index} differs from the log's`);
  }

  /** Each slot must have the keys of the last state, up to that time, in which it had an owner. */
  #checkSlots(histories, target, logs, slots) {
    const { ends, files, keys, keyspaceOf } = restoredCut(histories, target);
    const contents = slots.map((slot) => (keyspaceOf(slot) ? keysInSlot(keyspaceOf(slot), slot) : ""));
    this.#count("archive-released-slot", files.length - ends.size);
    // Only a target whose clock is behind its source's is cut before the time.
    if (target.atMs === Infinity && ends.values().some(({ stop }) => stop !== null))
      throw new Error("archive: a restore of a complete archive leaves entries out");
    // A release in a gap or in pruned objects cannot be found.
    const isWhole =
      histories.every(({ catalog }) => catalog.gaps.length === 0) &&
      this.#store.settings["archive-retention"] !== "1";
    if (isWhole && new Set(keys.map((line) => line.split(" ").slice(0, -2).join())).size < keys.length)
      throw new Error(`archive: a restore to ${target.atMs} has a key twice`);
    for (const [at, slot] of slots.entries()) {
      const states = [...ends].flatMap(([{ shardId, catalog }, { point, stop }]) =>
        logs
          .get(shardId)
          .filter(
            ({ index, stampMs, owned }) =>
              stampMs <= target.atMs &&
              (stop === null || index <= point.index) &&
              owned[at] !== null &&
              (index >= catalog.snapshots[0].last || !owned[at].isAlone),
          )
          .map(({ owned }) => owned[at]),
      );
      const epoch = Math.max(...states.map((state) => state.epoch));
      const last = states.findLast((state) => state.epoch === epoch);
      const expected = last?.keys ?? "";
      const matches = (state) =>
        state.keys === contents[at] || (state.hasPrepared && isFinished(state.keys, contents[at]));
      if (matches(last ?? { keys: "" }) || (!isWhole && states.some(matches))) continue;
      throw new Error(
        `archive: after a restore to ${target.atMs}, slot ${slot} has\n${contents[at]}\ninstead of\n${expected}`,
      );
    }
  }

  #count(name, times = 1) {
    this.counts[name] = (this.counts[name] ?? 0) + times;
  }
}

/** A restore finishes the transactions that have committed. Whether a slot differs only by what those here do: they create a feed's stream. */
function isFinished(before, after) {
  const [one, other] = [before, after].map((text) => new Set(text.split("\n").filter(Boolean)));
  const isNewStream = (line) => other.has(line) && /^0 \S*(feed|all)(\{\w+\})? 0 \w+$/.test(line);
  return [...one.symmetricDifference(other)].every(isNewStream);
}

/** Whether every shard has one unbroken chain from its first snapshot on, and `atMs` is within it. */
function isArchived({ shards }, atMs) {
  return (
    atMs === Infinity ||
    shards.every(({ catalog }) => catalog.chains.length === 1 && catalog.snapshots[0].stampMs <= atMs)
  );
}

/**
 * Whether the oldest state that a shard still has owns a slot that its source, whose clock is ahead, hands over only after `atMs`.
 * The archive then has no consistent state of that time.
 */
function isAcceptPruned({ shards }, logs, atMs) {
  const states = [...logs.values()].map((log) => log.findLast(({ stampMs }) => stampMs <= atMs));
  return shards.some(({ shardId, catalog }) => {
    const oldest = logs.get(shardId).find(({ index }) => index === catalog.snapshots[0]?.last);
    return oldest?.owned?.some(
      (own, at) => own !== null && states.some((state) => state?.owned[at]?.epoch < own.epoch),
    );
  });
}
