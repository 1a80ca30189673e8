// Every operation on files that takes several steps, ended by a kill or a power cut at each of them; the start after that
// ended in the same way at each of its own steps; and a whole start after that. Then the state is the old one or the
// new one, the new one if the operation had returned, and it stays. Before that start, `vlot check` finds no damage and
// tells what the start will find: a crash never looks like damage.
//
//   operation ──end at step i──► start ──end at step j──► start ──► power cut ──► start
//             (i, j from the first to past the last)      state      the same state, and it takes entries

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { checkDirectory } from "../../src/storage/check/check-directory.ts";
import { DataDirectory, type NodeFiles } from "../../src/storage/data-directory.ts";
import type { Identity } from "../../src/storage/notes/identity.ts";
import type { Log } from "../../src/storage/log/log.ts";
import type { ChainPoint } from "../../src/storage/log/record.ts";
import { SnapshotWriter } from "../../src/storage/snapshots/snapshot-file.ts";
import { commandEntry, dropAllBefore, smallSegmentBytes, textOf } from "./log-fixture.ts";
import { MemoryDisk, powerLasts } from "./memory-disk.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
/** The quick run takes every i. After the first three it takes every fifth j, from an offset that changes with i. */
const strideAt = (at: number): number => sized({ quick: at <= 3 ? 1 : 5, long: 1 });
const path = "var/data";
const firstMember = { id: 815, host: "127.0.0.1", port: 6379, voting: true };
const identity: Identity = {
  clusterId: "0123456789abcdef0123456789abcdef",
  nodeId: 4711,
  founder: null,
  address: { host: "127.0.0.1", port: 6379 },
};

/** The founder of another cluster. */
const founder: Identity = {
  clusterId: "f".repeat(32),
  nodeId: firstMember.id,
  founder: firstMember,
  address: { host: "127.0.0.1", port: 6379 },
};

interface State {
  readonly node: {
    readonly id: number;
    readonly currentTerm: number;
    readonly votedFor: number;
    readonly securedIndex: number;
    /** Index of the last entry that the snapshot covers, 0 without one. */
    readonly snapshotIndex: number;
    /** What is behind that. */
    readonly log: readonly string[];
  } | null;
  readonly promise: string;
  readonly archives: readonly string[];
}

interface Operation {
  readonly title: string;
  /** What is there before; all of it durable. */
  readonly prepare: (directory: DataDirectory, disk: MemoryDisk) => void;
  readonly run: (directory: DataDirectory, disk: MemoryDisk) => void;
  /** Allows more than the old state and the new one: entries that are there in part. */
  readonly isBetween?: (state: State, before: State, after: State) => boolean;
}

function open(disk: MemoryDisk): DataDirectory {
  return DataDirectory.open({ disk, path, segmentSizeBytes: smallSegmentBytes });
}

function stateOf(directory: DataDirectory, disk: MemoryDisk): State {
  const { files, founderPromise: promise } = directory;
  const archives = disk.list(path).filter((name) => /^(removed|recovered)-/.test(name));
  if (files === null) return { node: null, promise, archives };
  const { currentTerm, votedFor, securedIndex } = files.hardState;
  const id = files.identity.nodeId;
  const snapshotIndex = files.snapshots.newest?.point.index ?? 0;
  const log = textOf(files.log).slice(snapshotIndex + 1 - files.log.firstIndex);
  return {
    node: { id, currentTerm, votedFor, securedIndex, snapshotIndex, log },
    promise,
    archives,
  };
}

/** Entries `[from, to]` of `term`, of 304 bytes each: a dozen fill a segment. */
function entries(from: number, to: number, term: number) {
  return Array.from({ length: to - from + 1 }, (_, at) => {
    return commandEntry(from + at, term, `${from + at}`.padEnd(250, "v"));
  });
}

function withEntries(count: number): (directory: DataDirectory) => void {
  return (directory) => {
    const { log, hardState } = directory.create(identity);
    hardState.save({ currentTerm: 3, votedFor: 4711 });
    for (const entry of entries(1, count, 2)) {
      log.append([entry]);
      log.sync();
    }
  };
}

/** The log is the old one, or begins as the new one and has all that the two share. */
function hasPartOfLog(state: State, before: State, after: State): boolean {
  const [log, old, next] = [state.node?.log ?? [], before.node?.log ?? [], after.node?.log ?? []];
  const shared = old.findIndex((line, at) => line !== next[at]);
  const rest = { ...state, node: null };
  expect(rest).toEqual({ ...before, node: null });
  if (log.length < (shared === -1 ? old.length : shared)) return false;
  return [old, next].some((whole) => log.every((line, at) => line === whole[at]));
}

const operations: readonly Operation[] = [
  {
    title: "making a node",
    prepare: (directory) => directory.promiseFounder("n1:6379"),
    run: (directory) => void directory.create(identity),
  },
  {
    title: "making a node that begins with a state",
    prepare: (directory) => directory.promiseFounder("n1:6379"),
    run: (directory) => void directory.create(founder, 2, foundingState()),
  },
  {
    title: "a founder in the place of a node",
    prepare: withEntries(5),
    run: (directory) => void directory.supersede(founder, 2, foundingState()),
  },
  { title: "putting a node aside", prepare: withEntries(20), run: (directory) => void directory.archive() },
  {
    title: "a promise in place of another",
    prepare: (directory) => directory.promiseFounder("n1:6379"),
    run: (directory) => directory.promiseFounder("n2:6379"),
  },
  {
    title: "saving term and vote",
    prepare: withEntries(3),
    run: (directory) => directory.files?.hardState.save({ currentTerm: 4, votedFor: 7 }),
  },
  {
    title: "noting how far the log is safe",
    prepare: withEntries(3),
    run: (directory) => directory.checkpoint(3),
  },
  {
    title: "noting that in the background",
    prepare: withEntries(3),
    run: (directory, disk) => {
      directory.checkpoint(3, (error) => expect(error).toBeNull());
      disk.completeAllSyncs();
    },
  },
  {
    title: "appending over several segments",
    prepare: withEntries(5),
    run: ({ files }) => {
      files?.log.append(entries(6, 45, 3));
      files?.log.sync();
    },
    isBetween: hasPartOfLog,
  },
  {
    title: "appending with the next segment made ahead",
    prepare: withEntries(8),
    run: ({ files }, disk) => {
      while (files?.log.prepareAhead()) disk.completeSyncs();
      files?.log.append(entries(9, 20, 3));
      files?.log.syncInBackground((error) => expect(error).toBeNull());
      disk.completeAllSyncs();
    },
    isBetween: hasPartOfLog,
  },
  {
    title: "a truncation within a segment",
    prepare: withEntries(10),
    run: ({ files }) => {
      files?.log.append(entries(8, 9, 3));
      files?.log.sync();
    },
    isBetween: hasPartOfLog,
  },
  {
    title: "a truncation over several segments",
    prepare: withEntries(45),
    run: ({ files }) => {
      files?.log.append(entries(8, 9, 3));
      files?.log.sync();
    },
    isBetween: hasPartOfLog,
  },
  {
    title: "a truncation to nothing",
    prepare: withEntries(20),
    run: ({ files }) => {
      files?.log.append(entries(1, 1, 3));
      files?.log.sync();
    },
    isBetween: hasPartOfLog,
  },
  {
    title: "a snapshot of the log, which is shortened",
    prepare: withEntries(45),
    run: (directory, disk) => compact(directory, disk, 30),
  },
  {
    title: "a second snapshot of the log",
    prepare: (directory, disk) => {
      withEntries(45)(directory);
      compact(directory, disk, 30);
    },
    run: (directory, disk) => compact(directory, disk, 45),
  },
  {
    title: "a snapshot in the place of the log",
    prepare: withEntries(45),
    run: (directory, disk) => {
      const point = { index: 100, term: 3, stampMs: 1100, crc: 77 };
      const made = madeSnapshot(disk, nodeOf(directory).snapshots.newPath("received"), point);
      directory.install(made.path, made.size);
    },
  },
  {
    title: "a snapshot in the place of a log that reaches further with other entries",
    prepare: withEntries(45),
    run: (directory, disk) => {
      const point = { index: 20, term: 3, stampMs: 1020, crc: 77 };
      const made = madeSnapshot(disk, nodeOf(directory).snapshots.newPath("received"), point);
      directory.install(made.path, made.size);
    },
  },
];

function foundingState() {
  return {
    point: { index: 45, term: 3, stampMs: 1045, crc: 77 },
    chunks: [new Uint8Array(3000).fill(7), new Uint8Array(5).fill(8)],
  };
}

function nodeOf({ files }: DataDirectory): NodeFiles {
  if (files === null) throw new Error("no node");
  return files;
}

function pointAt(log: Log, index: number): ChainPoint {
  return { index, term: log.termAt(index), stampMs: log.entry(index).stampMs, crc: log.crcAt(index) };
}

/** A snapshot at `index` takes the place of the log up to there. */
function compact(directory: DataDirectory, disk: MemoryDisk, index: number): void {
  const { log, snapshots } = nodeOf(directory);
  const made = madeSnapshot(disk, snapshots.newPath("making"), pointAt(log, index));
  snapshots.adopt(made.path, made.size, (error) => expect(error).toBeNull());
  disk.completeAllSyncs();
  dropAllBefore(log, disk, index + 1);
}

function madeSnapshot(disk: MemoryDisk, path: string, point: ChainPoint) {
  const { clusterId, nodeId } = identity;
  const membership = { index: 0, membership: { members: [], usedIds: [] } };
  const writer = new SnapshotWriter(disk, path, { point, membership, owner: { clusterId, nodeId } });
  writer.write(new Uint8Array(3000).fill(7));
  return { path, size: writer.finish() };
}

/** The disk before an operation. */
function prepared({ prepare }: Operation): MemoryDisk {
  const disk = new MemoryDisk();
  prepare(open(disk), disk);
  disk.killProcess();
  return disk;
}

/** By a power cut or a kill, as chance has it: another one in each run. */
function end(disk: MemoryDisk, random: SeededRandom): void {
  if (random.below(2) === 0) disk.crash(random);
  else disk.killProcess();
  disk.cutPowerAfter(Number.MAX_SAFE_INTEGER / 2);
}

/** Runs `action` up to its operation `at`; whether it came to its end. */
function endsAfter(disk: MemoryDisk, at: number, action: () => void): boolean {
  disk.cutPowerAfter(at);
  return powerLasts(action);
}

describe.each(operations.map((operation) => [operation.title, operation] as const))("%s", (_, operation) => {
  const start = prepared(operation);
  const sample = start.copy();
  const directory = open(sample);
  const before = stateOf(directory, sample);
  operation.run(directory, sample);
  const after = stateOf(directory, sample);
  const { isBetween = () => false } = operation;

  const expectAllowed = (state: State, hasReturned: boolean): void => {
    if (hasReturned) expect(state).toEqual(after);
    else if (!isBetween(state, before, after)) expect([before, after]).toContainEqual(state);
  };

  test(`leaves the old state or the new one, wherever it ends and wherever the start after it does (SEED=${seed})`, () => {
    expect(after).not.toEqual(before);
    let starts = 0;
    for (let at = 1, hasReturned = false; !hasReturned; at++) {
      const stride = strideAt(at);
      for (let again = 1 + (at % stride), hasStarted = false; !hasStarted; again += stride) {
        const random = new SeededRandom(seed + at * 1000 + again);
        const disk = start.copy();
        const opened = open(disk);
        hasReturned = endsAfter(disk, at, () => operation.run(opened, disk));
        end(disk, random);
        hasStarted = endsAfter(disk, again, () => void open(disk));
        end(disk, random);
        expectWhole(disk, random, (state) => expectAllowed(state, hasReturned));
        starts++;
      }
    }
    // Each of them has several steps, and so has each start.
    expect(starts).toBeGreaterThan(5);
  });
});

/** Starts on the disk; what is found there must be allowed, be what a check has said, stay, and take entries. */
function expectWhole(disk: MemoryDisk, random: SeededRandom, expectAllowed: (state: State) => void): void {
  const report = checkDirectory(disk, path);
  expect(report.findings.filter(({ severity }) => severity !== "note" && severity !== "repair")).toEqual([]);
  const state = stateOf(open(disk), disk);
  expectAllowed(state);
  const { node } = state;
  const snapshotIndex = node?.snapshotIndex ?? 0;
  const lastIndex = snapshotIndex + (node?.log.length ?? 0);
  // A log without entries has no last one.
  const checkedIndex = Math.max(report.node?.log?.lastIndex ?? 0, report.node?.snapshot?.point.index ?? 0);
  expect([report.node?.hardState?.currentTerm, checkedIndex]).toEqual([node?.currentTerm, lastIndex]);
  disk.crash(random);
  const directory = open(disk);
  expect(stateOf(directory, disk)).toEqual(state);
  if (directory.files === null) return;
  const { log, hardState } = directory.files;
  hardState.save({ currentTerm: 5, votedFor: 4711 });
  log.append(entries(log.lastIndex + 1, log.lastIndex + 1, 5));
  log.sync();
  disk.crash(random);
  expect(open(disk).files?.log.lastIndex).toBe(lastIndex + 1);
}
