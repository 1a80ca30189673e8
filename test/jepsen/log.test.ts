// Logs that did not hold what had been vouched for: gaps, caches that were not the log, votes and entries forgotten over a
// restart, and files that a kill left empty.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { frameType } from "../../src/peer/frame.ts";
import { RaftLog } from "../../src/raft/log.ts";
import { Entry, type LogView } from "../../src/raft/types.ts";
import { DataDirectory } from "../../src/storage/data-directory.ts";
import { Log } from "../../src/storage/log/log.ts";
import { firstIndexOfName } from "../../src/storage/log/segment.ts";
import { recordOf } from "../hostile/forgery.ts";
import { PeerImpostor } from "../hostile/peer-impostor.ts";
import { testHistories } from "../sim/histories.ts";
import { codeOf, commandEntry, logDirectory, logOptions, newLog, textOf } from "../storage/log-fixture.ts";
import { MemoryDisk, powerLasts } from "../storage/memory-disk.ts";
import { ask, asksForVote, clusterOf, cutOff, leaderOf, othersThan, sendAll } from "./scene.ts";
import { sized } from "../support/long-tests.ts";

/** A log of some entries over several segments, all of it durable. */
function longLog(count: number): { readonly disk: MemoryDisk; readonly log: Log } {
  const disk = new MemoryDisk();
  const log = newLog(disk);
  for (let index = 1; index <= count; index++) log.append([commandEntry(index, 1, `${index}`.padEnd(200))]);
  log.sync();
  disk.syncDirectory("data");
  return { disk, log };
}

test("redisraft #43: a log may begin where what is covered ends, and never after it", () => {
  const { disk } = longLog(60);
  const segments = disk.list(logDirectory).filter((name) => firstIndexOfName(name) !== null);
  expect(segments.length).toBeGreaterThan(2);
  disk.killProcess();
  disk.remove(`${logDirectory}/${segments[0]}`);
  disk.syncDirectory(logDirectory);
  const openWith = (coveredIndex: number): string =>
    codeOf(() => Log.open(logOptions(disk, { coveredIndex })).log.close());
  const second = firstIndexOfName(segments[1] ?? "") ?? 0;
  expect([openWith(0), openWith(second - 2), openWith(second - 1)]).toEqual(["LOG_GAP", "LOG_GAP", "none"]);
  disk.killProcess();
  disk.remove(`${logDirectory}/${segments[2]}`);
  expect(openWith(second - 1)).toMatch(/^LOG_/);
});

test("redisraft #43: no crash while a log changes its files leaves a gap", () => {
  for (let cutAt = 1, done = false; !done; cutAt++) {
    for (let seed = 1; seed <= 6; seed++) {
      const { disk, log } = longLog(15);
      disk.cutPowerAfter(cutAt);
      done = powerLasts(() => {
        for (let index = 16; index <= 60; index++)
          log.append([commandEntry(index, 1, `${index}`.padEnd(200))]);
        log.append([commandEntry(18, 2, "other")]);
        log.sync();
      });
      disk.crash(new SeededRandom(seed));
      const { log: after } = Log.open(logOptions(disk, { securedIndex: 15 }));
      expect(after.firstIndex).toBe(1);
      expect(after.lastIndex).toBeGreaterThanOrEqual(done ? 18 : 15);
      expect(textOf(after).map((line) => Number.parseInt(line, 10))).toEqual(
        Array.from({ length: after.lastIndex }, (_, at) => at + 1),
      );
    }
  }
});

/** The stored part of a log. */
class StoredLog implements LogView {
  entries: Entry[] = [];
  /** Of the entry before the first. */
  before = { index: 0, term: 0, stampMs: 0 };

  get firstIndex(): number {
    return this.before.index + 1;
  }

  get lastIndex(): number {
    return this.before.index + this.entries.length;
  }

  get lastStampMs(): number {
    return (this.entries.at(-1) ?? this.before).stampMs;
  }

  termAt(index: number): number {
    return (index === this.before.index ? this.before : this.entries[index - this.firstIndex])?.term ?? 0;
  }

  lastIndexWithin(from: number): number {
    return Math.min(this.lastIndex, from + 2);
  }

  store(entries: readonly Entry[]): void {
    const [first] = entries;
    if (first === undefined) return;
    expect(first.index).toBeWithin(this.firstIndex, this.lastIndex + 2);
    this.entries.splice(first.index - this.firstIndex, Infinity, ...entries);
  }

  /** Forgets everything up to the entry at `index`. */
  compact(index: number): void {
    const dropped = this.entries.splice(0, index - this.before.index);
    this.before = dropped.at(-1) ?? this.before;
  }
}

// RedisRaft kept a cache of the log's end beside the log. Here the log is the cache, but for the entries that have yet to
// be stored: together they are what was appended, whatever was overwritten, compacted, or replaced by a snapshot.
testHistories("redisraft #51, #189: memory and store are one log without a gap", 300, (seed) => {
  const random = new SeededRandom(seed);
  const stored = new StoredLog();
  const log = new RaftLog(stored);
  const model = new StoredLog();
  let term = 1;
  const counts = { cut: 0, compacted: 0, restored: 0 };
  for (let step = 0; step < 60; step++) {
    const choice = random.below(20);
    if (choice >= 12 && choice < 15 && model.entries.length > 0) {
      const from = model.firstIndex + random.below(model.entries.length);
      log.truncateFrom(from);
      model.entries.length = from - model.firstIndex;
      term++;
      counts.cut++;
    }
    if (choice < 15) {
      const entry = new Entry(model.lastIndex + 1, term, "clock", step, null, null);
      log.append(entry);
      model.entries.push(entry);
    } else if (choice === 15) {
      const index = model.firstIndex + random.below(model.entries.length + 5);
      const membership = { index: 0, membership: { members: [], usedIds: [] } };
      term++;
      model.before = { index, term, stampMs: step };
      model.entries = [];
      log.restore({ ...model.before, membership });
      counts.restored++;
    } else {
      const snapshot = log.takeSnapshot();
      if (snapshot !== null) Object.assign(stored, { before: snapshot, entries: [] });
      stored.store(log.takeTail());
      expect(stored.entries).toEqual(model.entries);
      const index = stored.before.index + random.below(stored.entries.length + 1);
      stored.compact(index);
      model.compact(index);
      counts.compacted++;
    }
    expect([log.firstIndex, log.lastIndex]).toEqual([model.firstIndex, model.lastIndex]);
    expect([log.lastTerm, log.lastStampMs]).toEqual([model.termAt(model.lastIndex), model.lastStampMs]);
    for (let index = model.before.index; index <= model.lastIndex; index++) {
      expect(log.termAt(index)).toBe(model.termAt(index));
      if (index < model.firstIndex) continue;
      const within = log.lastIndexWithin(index, 200);
      expect(within).toBeGreaterThanOrEqual(index);
      expect(within).toBeLessThanOrEqual(model.lastIndex);
    }
  }
  return counts;
});

// The rewriting of the log had dropped the vote. (That compaction keeps it: snapshot-delivery.test.ts.)
testHistories(
  "redisraft #52: a vote is remembered over a kill and over a power cut",
  sized({ quick: 2, long: 8 }),
  (seed) => {
    const world = clusterOf(seed, 3);
    for (const name of ["n2", "n3"]) world.machine(name).cutPower();
    world.run(1000);
    const term = 1000 + (world.machine("n1").process?.node.currentTerm ?? 0);
    const restart = (): void => {
      if (seed % 2 === 0) world.machine("n1").kill();
      else world.machine("n1").cutPower();
      world.machine("n1").start();
    };
    expect(asksForVote(world, "n1", { from: 71, term })).toBe(true);
    restart();
    expect(world.machine("n1").process?.node.currentTerm).toBeGreaterThanOrEqual(term);
    expect(asksForVote(world, "n1", { from: 72, term })).toBe(false);
    restart();
    expect(asksForVote(world, "n1", { from: 73, term })).toBe(false);
    return { voted: 1 };
  },
);

// Every node loses its power at once, in the moment in which the client is told.
testHistories(
  "redisraft #53: after a restart the log is what was acknowledged",
  sized({ quick: 2, long: 6 }),
  (seed) => {
    const world = clusterOf(seed, 3);
    let sent = 0;
    for (let round = 0; round < 4; round++) {
      const answers = sendAll(
        world,
        leaderOf(world),
        ..."abcdefgh".split("").map((token) => `APPEND list ${token}`),
      );
      sent += 8;
      world.runUntil("some are acknowledged", () => answers.length > world.random.below(7));
      const acknowledged = Math.max(0, ...answers.map(Number).filter(Number.isInteger));
      for (const machine of world.running) machine.cutPower();
      for (const machine of world.machines) expect(machine.start()).toBe(true);
      world.settle();
      const list = ask(world, leaderOf(world), "GET list");
      expect(list.length).toBeGreaterThanOrEqual(acknowledged);
      expect(list.length).toBeLessThanOrEqual(sent);
    }
    return { rounds: 4 };
  },
);

// A leader that is none sends other entries for places that the node knows as committed.
test("redisraft #53: a follower overwrites nothing at or below its commit index, and does not end over it", () => {
  const world = clusterOf(53, 3);
  ask(world, leaderOf(world), "SET k v");
  world.settle();
  const [follower = ""] = othersThan(world, leaderOf(world));
  const node = world.machine(follower).process!.node;
  const { commitIndex } = node.raftStatus().log;
  const { digest } = node.diagnostics.digest();
  const impostor = new PeerImpostor(world, "evil");
  cutOff(world, follower);
  const term = node.currentTerm + 5;
  for (let prevLogIndex = 0; prevLogIndex <= commitIndex; prevLogIndex++) {
    const prevLogTerm = prevLogIndex === 0 ? 0 : term - 1;
    const fields = [666, node.nodeId, term, prevLogIndex, prevLogTerm, prevLogIndex, commitIndex + 10, 0];
    impostor.ownLink(follower, "control", 666).say(frameType.appendEntries, fields);
    const record = recordOf({ index: prevLogIndex + 1, term, stampMs: 0, crc: 0 }, 3, new Uint8Array(0));
    const withEntry = fields.with(5, prevLogIndex + 1);
    impostor.ownLink(follower, "bulk", 666).say(frameType.appendEntries, withEntry, [record]);
    world.run(2);
    expect(node.raftStatus().log.commitIndex).toBe(commitIndex);
    expect(node.diagnostics.digest().digest).toBe(digest);
  }
  impostor.closeAll();
  world.settle();
  expect(ask(world, leaderOf(world), "GET k")).toBe("v");
});

// A kill while a file was being written left it empty, and the node never started again.
test("redisraft #654: whatever step a node's files are made and replaced in, the next start finds the old or the new", () => {
  const identity = {
    clusterId: "0123456789abcdef0123456789abcdef",
    nodeId: 4711,
    founder: null,
    address: { host: "n1", port: 1 },
  };
  let created = 0;
  for (let cutAt = 1, done = false; !done; cutAt++) {
    for (let seed = 1; seed <= 12; seed++) {
      const disk = new MemoryDisk();
      const options = { disk, path: "data", segmentSizeBytes: 4096 };
      disk.cutPowerAfter(cutAt);
      let promised = "";
      let term = 0;
      done = powerLasts(() => {
        const directory = DataDirectory.open(options);
        for (const founder of ["n2:1", "n3:1"]) {
          directory.promiseFounder(founder);
          promised = founder;
        }
        const files = directory.create(identity);
        promised = "";
        for (const next of [1, 2, 3]) {
          files.hardState.save({ currentTerm: next, votedFor: next });
          term = next;
        }
      });
      if (seed % 3 === 0) disk.killProcess();
      else disk.crash(new SeededRandom(seed));
      disk.cutPowerAfter(Number.MAX_SAFE_INTEGER / 2);
      const after = DataDirectory.open(options);
      const { files } = after;
      if (files === null) {
        expect(term).toBe(0);
        if (promised !== "")
          expect(["n2:1", "n3:1"].slice(promised === "n3:1" ? 1 : 0)).toContain(after.founderPromise);
        continue;
      }
      created++;
      expect(files.identity).toEqual(identity);
      expect([term, term + 1]).toContain(files.hardState.currentTerm);
      expect<number>(files.hardState.votedFor).toBe(files.hardState.currentTerm);
    }
  }
  expect(created).toBeGreaterThan(50);
});
