// Invariant 9, broken on purpose: snapshots that lose something, stand at the wrong place or do not stay, and logs that do
// not go on from them, each in a world of production nodes of which one is tampered with.

import { expect, test } from "bun:test";
import { assert } from "../../../src/base/assert.ts";
import { keyspaceChunks } from "../../../src/keyspace/snapshots/snapshot.ts";
import type { LoadedState } from "../../../src/state-machine/state-loader.ts";
import { SnapshotWriter } from "../../../src/storage/snapshots/snapshot-file.ts";
import type { Settings } from "../world/virtual-process.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import { loadedFrom } from "./snapshot-watch.ts";
import { broken, formed, memberOn, type Watched } from "./tampering.ts";

/** A cluster whose logs have several segments, and a key with a deadline. */
function written(settings: Settings = {}): Watched {
  const made = formed({ settings: { "log-segment-size": "4kb", ...settings } });
  made.world.expectCall("n1", ["SET", "volatile", "value", "PX", "3600000"], /^OK$/);
  writeMuch(made.world, 40);
  return made;
}

function writeMuch(world: VirtualWorld, count: number): void {
  for (let at = 0; at < count; at++) world.expectCall("n1", ["SET", `key${at}`, "x".repeat(200)], /^OK$/);
  world.run(100);
}

function compact(world: VirtualWorld, name: string): void {
  world.expectCall(name, ["RAFT.DEBUG", "COMPACT"], /^OK$/);
}

/** What n2 breaks by putting a snapshot in force in which something was forged. */
function brokenByForging(forge: (state: LoadedState, world: VirtualWorld) => LoadedState): number | null {
  const { world } = written();
  const { disk } = world.machine("n2");
  const { snapshots } = memberOn(world, "n2");
  const adopt = snapshots.adopt.bind(snapshots);
  snapshots.adopt = (path, _, done) => {
    const { head, keyspace } = forge(loadedFrom(disk, path), world);
    const writer = new SnapshotWriter(disk, path, head);
    for (const chunk of keyspaceChunks(keyspace)) writer.write(chunk);
    return adopt(path, writer.finish(), done);
  };
  return broken(() => compact(world, "n2"));
}

test("snapshots and what follows them are compared with the log, on whoever makes or gets them", () => {
  expect(brokenByForging((state) => state)).toBeNull();
  const { world, invariants } = written({ "log-max-file-size": "4kb" });
  world.machine("n3").kill();
  writeMuch(world, 80);
  const madeByOthers = invariants.counts.snapshots;
  expect(madeByOthers).toBeGreaterThan(4);
  world.settle();
  expect(memberOn(world, "n3").exchange.received).toBe(1);
  expect(invariants.counts.snapshots).toBeGreaterThan(madeByOthers);
});

test("9: a snapshot without a key's deadline", () => {
  const withoutDeadlines = (state: LoadedState): LoadedState => {
    const database = state.keyspace.db(0);
    for (const entry of database.listing.entries()) database.clearExpiry(entry);
    return state;
  };
  expect(brokenByForging(withoutDeadlines)).toBe(9);
});

test("9: a snapshot that stands one entry too early", () => {
  const earlier = (state: LoadedState, world: VirtualWorld): LoadedState => {
    const { log } = memberOn(world, "n2").replica;
    const index = state.head.point.index - 1;
    const { term, stampMs } = log.entry(index);
    return { ...state, head: { ...state.head, point: { index, term, stampMs, crc: log.crcAt(index) } } };
  };
  expect(brokenByForging(earlier)).toBe(9);
});

test("10: a snapshot with an older configuration", () => {
  const older = (state: LoadedState, world: VirtualWorld): LoadedState => {
    const membership = memberOn(world, "n2").replica.log.memberships().at(-2);
    assert(membership !== undefined, "a configuration before that of now");
    return { ...state, head: { ...state.head, membership } };
  };
  expect(brokenByForging(older)).toBe(10);
});

test("9: a snapshot that was not synced", () => {
  const { world } = written();
  const { disk } = world.machine("n2");
  const { snapshots } = memberOn(world, "n2");
  const adopt = snapshots.adopt.bind(snapshots);
  snapshots.adopt = (path, size, done) => {
    const bytes = disk.read(path) ?? new Uint8Array();
    disk.create(path, 0).write(bytes, 0);
    return adopt(path, size, done);
  };
  expect(broken(() => compact(world, "n2"))).toBe(9);
});

test("9: a snapshot whose name was not synced", () => {
  const { world } = written();
  const { disk } = world.machine("n2");
  const sync = disk.syncDirectoryInBackground.bind(disk);
  disk.syncDirectoryInBackground = (path, done) => sync(path.replace(/\/snapshots$/, ""), done);
  expect(broken(() => compact(world, "n2"))).toBe(9);
});

test("9: a log without its beginning, and no snapshot of that", () => {
  const { world } = written();
  const { log } = memberOn(world, "n2").replica;
  log.dropBefore(log.lastIndex, () => undefined);
  expect(broken(() => world.run(100))).toBe(9);
});

test("9: a snapshot that takes the place of newer state", () => {
  const { world } = written();
  compact(world, "n2");
  const { replica, snapshots } = memberOn(world, "n2");
  writeMuch(world, 10);
  replica.stateMachine.restore(loadedFrom(world.machine("n2").disk, snapshots.newest?.path ?? ""));
  expect(broken(() => world.run(100))).toBe(9);
});

test("9: a snapshot of another history that takes the place of newer entries", () => {
  const { world } = written();
  compact(world, "n2");
  const { replica, snapshots, raft } = memberOn(world, "n2");
  writeMuch(world, 10);
  assert(snapshots.newest !== null, "a snapshot");
  const { point } = snapshots.newest;
  replica.log.restartAfter({ ...point, crc: point.crc + 1 });
  // The core would have noticed.
  Object.defineProperty(raft, "lastIndex", { get: () => replica.log.lastIndex });
  expect(broken(() => world.run(100))).toBe(9);
});

test("9: a log that tells another story behind the snapshot", () => {
  const { world, invariants } = written();
  compact(world, "n3");
  world.expectCall("n1", ["SET", "key", "first"], /^OK$/);
  world.run(100);
  const { log } = memberOn(world, "n3").replica;
  const body = log.body.bind(log);
  log.body = (index) => Uint8Array.from(body(index), (byte) => (byte === 0x66 ? 0x67 : byte));
  expect(broken(() => invariants.checkAtRest())).toBe(9);
});
