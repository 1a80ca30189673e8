// The snapshots of several shards: when a backup accepts them together, and what a restore takes from which.

import { afterEach, beforeEach, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { newestOwnSource } from "../../../src/cli/backup/rejoin-data.ts";
import { backupShards } from "../../../src/cli/backup/shard-backups.ts";
import { mergedData } from "../../../src/cli/backup/merged-data.ts";
import { Progress } from "../../../src/cli/progress.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { DefinitionVersions } from "../../../src/keyspace/definition-versions.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { writeState } from "../../../src/cli/stored-state.ts";
import { emptyMembership } from "../../../src/raft/types.ts";
import { unknownNode } from "../../../src/shard-state/remote-shard.ts";
import { Shard } from "../../../src/shard-state/shard.ts";
import { SystemDisk } from "../../../src/storage/disk/system-disk.ts";
import { Place } from "../../support/scenario.ts";
import { FakeNode } from "../fake-node.ts";

const progress = new Progress(true);
let place: Place;

beforeEach(() => {
  place = new Place();
});

afterEach(async () => {
  await place.end();
  place.remove();
});

/** The state of a shard that owns half of the slots, which begin at `first`. */
function half(id: string, first: number, epoch = 1): Keyspace {
  const keyspace = new Keyspace(databaseCount);
  keyspace.shard = new Shard(id, "a");
  keyspace.shard.table.setRun({ first, last: first + 8191, owner: id, epoch, settledEpoch: 0 });
  keyspace.editions = new DefinitionVersions();
  return keyspace;
}

function fileOf(keyspace: Keyspace): string {
  const path = join(place.folder, `${keyspace.shard!.id}.vlot`);
  const state = {
    keyspace,
    point: { index: 1, term: 1, stampMs: keyspace.clockMs, crc: 0 },
    membership: { index: 0, membership: emptyMembership },
  };
  const steps = writeState(
    new SystemDisk(),
    { path, owner: { clusterId: "0".repeat(32), nodeId: 1 } },
    state,
  );
  while (steps.next().done !== true);
  return path;
}

/** A leader whose snapshot is always `keyspace`, and that reports the next of `counts` to each attempt. */
function leaderWith(keyspace: Keyspace, counts: readonly number[]): FakeNode {
  const bytes = readFileSync(fileOf(keyspace));
  const node: FakeNode = new FakeNode(([, word, , offset, count]) => {
    const attempt = node.asked.filter((line) => line.includes("CREATE")).length;
    if (word === "QUIESCE") return `:${counts[attempt] ?? counts.at(-1)}\r\n`;
    if (word === "CREATE") return `*4\r\n$1\r\ns\r\n:1\r\n:${bytes.length}\r\n:${Bun.hash.crc32(bytes)}\r\n`;
    const piece = bytes.toString("latin1", Number(offset), Number(offset) + Number(count));
    return word === "READ" ? `$${piece.length}\r\n${piece}\r\n` : "+OK\r\n";
  });
  place.atEnd(() => node.stop());
  return node;
}

function backUp(...leaders: readonly FakeNode[]): Promise<unknown> {
  const folder = join(place.folder, "backup");
  return backupShards({ nodes: leaders.map(({ address }) => address), login: null, folder, progress });
}

function pausesOf({ asked }: FakeNode): readonly number[] {
  return [...new Set(asked.filter((line) => line.includes("QUIESCE")))].map((line) =>
    Number(line.split(" ")[2]),
  );
}

test("backupShards() starts over with twice the pause while a snapshot has a later transaction, five times at most", async () => {
  const busy = half("b", 8192);
  busy.shard!.transactions.preparedCount = 3;
  const neverQuiet = leaderWith(busy, [2]);
  await expect(backUp(leaderWith(half("a", 0), [0]), neverQuiet)).rejects.toThrow("transactions were open");
  expect([pausesOf(neverQuiet), existsSync(join(place.folder, "backup"))]).toEqual([
    [250, 500, 1000, 2000, 4000],
    false,
  ]);
  const quietLater = leaderWith(busy, [2, 3]);
  await backUp(leaderWith(half("a", 0), [0]), quietLater);
  expect(pausesOf(quietLater)).toEqual([250, 500]);
});

test("backupShards() does not accept a slot's target together with its source from before the handover", async () => {
  const target = half("b", 8192);
  target.shard!.table.set(7, "b", 3);
  await expect(backUp(leaderWith(half("a", 0), [0]), leaderWith(target, [0]))).rejects.toThrow(
    "were migrating",
  );
});

test("mergedData() takes the newest version of each user, and no setting of a replaced shard", () => {
  const [replaced, first, second] = [half("old", 0), half("a", 0, 9), half("b", 8192)] as const;
  for (const keyspace of [replaced, first, second]) {
    keyspace.beginEntry(1000);
    for (const name of ["deleted", "changed"]) keyspace.definitions.set("user", name, "old");
  }
  replaced.settings.set("maxmemory", "1");
  first.settings.set("maxmemory-policy", "noeviction");
  second.settings.set("maxmemory-policy", "allkeys-lru");
  first.beginEntry(2000);
  first.definitions.set("user", "changed", "new");
  first.definitions.delete("user", "deleted");
  second.beginEntry(3000);
  const { definitions, settings } = mergedData([replaced, first, second].map(fileOf), progress).keyspace;
  expect([[...definitions.entries("user")], [...settings]]).toEqual([
    [["changed", "new"]],
    [["maxmemory-policy", "allkeys-lru"]],
  ]);
});

test("mergedData() keeps the pinned databases, and no locks", () => {
  const shards = [half("a", 0), half("b", 8192)];
  for (const keyspace of shards) {
    keyspace.pins = { epoch: 1, mask: 1 << 3, prefixes: [] };
    keyspace.shard!.transactions.prepare("1-id", { home: "a", keys: ["k"], isWhole: false, texts: [] });
  }
  const { pins, shard } = mergedData(shards.map(fileOf), progress).keyspace;
  expect([pins.mask, shard]).toEqual([1 << 3, null]);
});

test("newestOwnSource() passes over a predecessor, and the lost shard's states before a release", () => {
  const lost = new Map([
    ["old", { successor: "lost", nodes: [unknownNode] }],
    ["lost", { successor: "", nodes: [unknownNode] }],
  ]);
  const sources = ["other", "old", "lost", "lost", "old"].map((id) => new Shard(id, "other"));
  for (const source of sources) if (source.id === "lost") source.lost.set("old", lost.get("old")!);
  expect(newestOwnSource({ lost, replaced: "lost", sources })).toBe(2);
});
