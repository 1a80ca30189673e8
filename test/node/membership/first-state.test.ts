import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { Config } from "../../../src/config/config.ts";
import { firstSlotsOf } from "../../../src/node/configured.ts";
import { firstState, usersOverruled } from "../../../src/node/membership/first-state.ts";
import { StateLoader } from "../../../src/state-machine/state-loader.ts";
import { DataDirectory } from "../../../src/storage/data-directory.ts";
import type { Identity } from "../../../src/storage/notes/identity.ts";
import { SnapshotReader } from "../../../src/storage/snapshots/snapshot-file.ts";
import { MemoryDisk, powerLasts } from "../../storage/memory-disk.ts";
import { silentLogger } from "../../support/silent-logger.ts";

const address = { host: "127.0.0.1", port: 6379 };
const identity: Identity = {
  clusterId: "0123456789abcdef0123456789abcdef",
  nodeId: 4711,
  founder: { id: 4711, ...address, voting: true },
  address,
};
const users = [["ann", "on nopass sanitize-payload\n~* &* +@all"]] as const;
const config = new Config();
config.firstUsers = { definitions: users, notes: [], guardsDefault: false };
const founder = {
  config,
  clock: { wallMs: () => 1_700_000_000_000.5 },
  logger: silentLogger,
  disk: { list: () => [] },
  directory: "data",
};

function open(disk: MemoryDisk): DataDirectory {
  return DataDirectory.open({ disk, path: "data", segmentSizeBytes: 4096 });
}

test("a node that founds a cluster has all its users or is none, whenever the power goes", () => {
  for (let cutAt = 1, finished = false; !finished; cutAt++) {
    const disk = new MemoryDisk();
    const directory = open(disk);
    disk.cutPowerAfter(cutAt);
    finished = powerLasts(() => directory.create(identity, 5, firstState(identity, founder)));
    disk.crash(new SeededRandom(cutAt));
    const { files } = open(disk);
    if (finished) expect(files).not.toBeNull();
    if (files === null) continue;
    expect(files.users.found).toEqual({ index: 1, users });
    const loader = new StateLoader(new SnapshotReader(disk, files.snapshots.newest?.path ?? ""));
    while (loader.step());
    const { definitions } = loader.result.keyspace;
    expect([...definitions.entries("user")]).toEqual(users.map(([name, rules]) => [name, rules]));
    expect(usersOverruled(config, definitions)).toBeNull();
    definitions.set("user", "ann", "off sanitize-payload\n-@all");
    expect(usersOverruled(config, definitions)).toContain("ACL users override");
    definitions.clear("user");
    expect(usersOverruled(config, definitions)).toStartWith("WARNING: this cluster's only user is");
  }
});

test("a founder among the files of a Redis says that they are not read", () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warning: (text: string) => warnings.push(text) };
  const disk = { list: () => ["LOCK", "appendonlydir", "dump.rdb", "notes.txt"] };
  const state = firstState(identity, { ...founder, config: new Config(), logger, disk });
  expect(state).toBeNull();
  expect(warnings).toEqual([
    "WARNING: this cluster starts empty and ignores the Redis data in data (appendonlydir, dump.rdb). To load that data, run: vlot import data/appendonlydir --dir NEW_DIRECTORY",
  ]);
});

test("who joins a cluster, or founds one without users, begins with nothing", () => {
  expect(firstState({ ...identity, founder: null }, founder)).toBeNull();
  expect(firstState(identity, { ...founder, config: new Config() })).toBeNull();
});

test("a cluster begins with the slots of its founder's slot-config, if sharding is on", () => {
  const sharded = new Config();
  expect(sharded.set(["sharding", "yes", "slot-config", "0:99,200"])).toBeNull();
  expect(firstSlotsOf(sharded)).toEqual([
    { first: 0, last: 99 },
    { first: 200, last: 200 },
  ]);
  expect(firstState(identity, { ...founder, config: sharded, slots: firstSlotsOf(sharded) })).not.toBeNull();
  sharded.set(["slot-config", ""]);
  expect(firstSlotsOf(sharded)).toEqual([]);
  sharded.set(["slot-config", "0:16383"]);
  expect(firstSlotsOf(sharded)).toBeNull();
  for (const wrong of ["5:3", "0:16384", "9,5", "a"])
    expect(sharded.set(["slot-config", wrong])).toContain("ascending");
  sharded.set(["slot-config", "5", "sharding", "no"]);
  expect(firstSlotsOf(sharded)).toBeNull();
});
