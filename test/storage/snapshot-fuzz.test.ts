// Whatever is found where a node keeps its snapshots (damaged, missing, of another time, node or cluster, under any name): it
// starts with everything that was committed, or says what is wrong and changes nothing; and `vlot check` says the same before.
// `SEED=42 bun test snapshot-fuzz` replays one run, `ROUNDS=5000` makes it longer.

import { expect, test } from "bun:test";
import { type Random, SeededRandom } from "../../src/base/random.ts";
import { checkDirectory } from "../../src/storage/check/check-directory.ts";
import { DataDirectory, type NodeFiles } from "../../src/storage/data-directory.ts";
import { type Disk, DiskError } from "../../src/storage/disk/disk.ts";
import { rejoinAdvice, StorageError } from "../../src/storage/errors.ts";
import type { Identity } from "../../src/storage/notes/identity.ts";
import { SnapshotReader, SnapshotWriter } from "../../src/storage/snapshots/snapshot-file.ts";
import { commandEntry, dropAllBefore, smallSegmentBytes, textOf } from "./log-fixture.ts";
import { MemoryDisk } from "./memory-disk.ts";
import { mutate } from "./mutate.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 20261217);
const rounds = Number(process.env["ROUNDS"] ?? sized({ quick: 120, long: 250 }));

const path = "data";
const snapshotsPath = `${path}/node/snapshots`;
const lastIndex = 80;
const securedIndex = 70;
const identity: Identity = {
  clusterId: "0123456789abcdef0123456789abcdef",
  nodeId: 4711,
  founder: null,
  address: { host: "127.0.0.1", port: 6379 },
};

interface Shape {
  readonly clusterId?: string;
  /** What the entries say, so that another one makes another history. */
  readonly text?: string;
}

/** A snapshot of the node's first `index` entries, whose only content is that number. */
function makeSnapshot(disk: MemoryDisk, { log, snapshots }: NodeFiles, index: number, clusterId: string) {
  const { term, stampMs } = log.entry(index);
  const at = snapshots.newPath("making");
  const writer = new SnapshotWriter(disk, at, {
    point: { index, term, stampMs, crc: log.crcAt(index) },
    membership: { index: 0, membership: { members: [], usedIds: [] } },
    owner: { clusterId, nodeId: identity.nodeId },
  });
  writer.write(Buffer.from(`state ${index}`.padEnd(500)));
  snapshots.adopt(at, writer.finish(), (error) => expect(error).toBeNull());
  disk.completeAllSyncs();
}

/** A node with entries 1 to 80, compacted twice; and the bytes of both snapshots. */
function makeNode({ clusterId = identity.clusterId, text = "v" }: Shape = {}) {
  const disk = new MemoryDisk();
  const directory = DataDirectory.open({ disk, path, segmentSizeBytes: smallSegmentBytes });
  const files = directory.create({ ...identity, clusterId });
  files.hardState.save({ currentTerm: 3, votedFor: 4711 });
  for (let index = 1; index <= lastIndex; index++)
    files.log.append([commandEntry(index, 2, `${index}`.padEnd(250, text))]);
  files.log.sync();
  const lines = textOf(files.log);
  const made = [30, 60].map((index) => {
    makeSnapshot(disk, files, index, clusterId);
    dropAllBefore(files.log, disk, index - 5);
    return disk.contents(files.snapshots.newest?.path ?? "").slice();
  });
  directory.checkpoint(securedIndex);
  directory.close();
  disk.killProcess();
  return { disk, made, lines };
}

const foreign = makeNode({ clusterId: "f".repeat(32) }).made;
const otherHistory = makeNode({ text: "w" }).made;
const inForce = "0000000000000060.snapshot";
const names = [
  inForce,
  "0000000000000030.snapshot",
  "0000000000000080.snapshot",
  "0000000000000099.snapshot",
  "9999999999999999.snapshot",
  "60.snapshot",
  "installing",
  "received-1.new",
  "x",
];

/** Does to the folder what disks, people and bugs do. Returns what it did. */
function spoil(disk: MemoryDisk, made: readonly Uint8Array[], random: Random): string {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T;
  const name = random.below(2) === 0 ? inForce : pick(names);
  const at = `${snapshotsPath}/${name}`;
  const put = (bytes: Uint8Array): void => {
    disk.create(at, 0).close();
    disk.replace(at, bytes);
  };
  switch (random.below(8)) {
    case 0:
    case 1:
      put(mutate(made[1] as Uint8Array, random));
      return `a change in ${name}`;
    case 2:
      disk.remove(at);
      return `${name} removed`;
    case 3: {
      const from = pick(disk.list(snapshotsPath));
      if (from === undefined || from === name) return "nothing";
      disk.rename(`${snapshotsPath}/${from}`, at);
      return `${from} renamed to ${name}`;
    }
    case 4:
      put(pick(made));
      return `an own snapshot as ${name}`;
    case 5:
      put(pick([...foreign, ...otherHistory]));
      return `another node's as ${name}`;
    case 6:
      put(Uint8Array.from({ length: random.below(1000) }, () => random.below(256)));
      return `noise as ${name}`;
    default:
      disk.remove(at);
      disk.makeDirectory(at);
      return `a directory as ${name}`;
  }
}

/** All files and their contents. */
function imageOf(disk: MemoryDisk, directory: string): string[] {
  const files = [...disk.files(directory)].filter(([name]) => name !== "LOCK");
  return files.map(([name, bytes]) => `${name} ${Bun.hash.crc32(bytes)}`).sort();
}

/** Starts as a node does, which reads the snapshot to its end; the error when that does not work. */
function start(disk: MemoryDisk): { readonly files: NodeFiles } | { readonly error: Error } {
  try {
    const { files } = DataDirectory.open({ disk, path, segmentSizeBytes: smallSegmentBytes });
    if (files === null) throw new Error("no node");
    const { newest } = files.snapshots;
    const reader = newest === null ? null : new SnapshotReader(disk, newest.path);
    while (reader !== null && reader.next() !== null);
    return { files };
  } catch (error) {
    if (error instanceof StorageError || error instanceof DiskError) return { error };
    throw error;
  }
}

test(`a node starts right or not at all, whatever its snapshots are (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const counts = { started: 0, refused: 0 };
  for (let round = 0; round < rounds; round++) {
    const { disk, made, lines } = makeNode();
    const what = Array.from({ length: 1 + random.below(2) }, () => spoil(disk, made, random));
    const before = imageOf(disk, path);
    const { findings } = checkDirectory(disk, path);
    expect([what, imageOf(disk, path)]).toEqual([what, before]);
    disk.killProcess();
    const isUsable = findings.every(({ severity }) => ["note", "repair"].includes(severity));
    const outcome = start(disk);
    if ("error" in outcome) {
      const { error } = outcome;
      expect([what, isUsable, error.message]).toEqual([what, false, error.message]);
      if (error instanceof StorageError)
        expect(error.message.includes(rejoinAdvice) || error.code === "FOREIGN_FILE").toBe(true);
      counts.refused++;
      continue;
    }
    expect([what, findings]).toEqual([what, isUsable ? findings : []]);
    counts.started++;
    const { log, snapshots } = outcome.files;
    const coveredIndex = snapshots.newest?.point.index ?? 0;
    expect([what, log.firstIndex <= coveredIndex + 1]).toEqual([what, true]);
    expect([what, log.lastIndex]).toEqual([what, lastIndex]);
    expect(textOf(log)).toEqual(lines.slice(log.firstIndex - 1));
  }
  expect(counts.started).toBeGreaterThan(rounds / 10);
  expect(counts.refused).toBeGreaterThan(rounds / 10);
});

test("a file or folder that this user may not read is unchecked, and nothing is called corrupt", () => {
  const { disk } = makeNode();
  const node = `${path}/node`;
  const within = (folder: string): string[] => disk.list(folder).map((name) => `${folder}/${name}`);
  const all = [node, ...within(node), ...within(`${node}/log`), ...within(`${node}/snapshots`)];
  for (const denied of all.filter((each) => !each.endsWith("/spare"))) {
    const allowed = (name: string): string => {
      if (`${name}/`.startsWith(`${denied}/`)) throw new DiskError("open", name, "EACCES");
      return name;
    };
    const restricted: Disk = Object.assign(Object.create(disk), {
      list: (name: string) => disk.list(allowed(name)),
      read: (name: string) => disk.read(allowed(name)),
      open: (name: string) => disk.open(allowed(name)),
      lock: (name: string) => disk.lock(name),
    });
    const severities = checkDirectory(restricted, path).findings.map(({ severity }) => severity);
    expect([denied, severities.includes("unchecked"), severities.includes("damage")]).toEqual([
      denied,
      true,
      false,
    ]);
  }
});
