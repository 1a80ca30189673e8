import { expect } from "bun:test";
import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { DeletedFileError, deletionBehind } from "../../src/storage/disk/deleted-file.ts";
import { DiskError, failureOf } from "../../src/storage/disk/disk.ts";
import { SystemDisk } from "../../src/storage/disk/system-disk.ts";
import { StorageError } from "../../src/storage/errors.ts";
import { scenario } from "../support/scenario.ts";

scenario("deletionBehind() finds a deletion behind the error of any operation", async ({ folder }) => {
  const disk = new SystemDisk();
  const directory = `${folder}/data`;
  const identity = `${directory}/node/identity`;
  const snapshots = `${directory}/node/snapshots`;
  mkdirSync(snapshots, { recursive: true });
  writeFileSync(identity, "");
  const behind = (error: unknown): DeletedFileError | null =>
    deletionBehind(error, { disk, directory }, [identity]);
  const others = [
    new DiskError("sync", `${snapshots}/1.new`, "EIO"),
    new DiskError("open", `${directory}-other/file`, "ENOENT"),
    new StorageError("SNAPSHOT_DAMAGED", `${snapshots}/1.new`, "it is corrupt"),
  ];
  expect(others.map(behind)).toEqual([null, null, null]);

  // `rm -r` has not reached the identity file yet.
  rmSync(snapshots, { recursive: true });
  for (const operation of [
    () => disk.open(`${snapshots}/1.new`),
    () => disk.create(`${snapshots}/1.new`, 0),
    () => disk.rename(`${snapshots}/1.new`, `${snapshots}/1.snapshot`),
    () => disk.syncDirectory(snapshots),
  ])
    expect(behind(failureOf(operation))).toBeInstanceOf(DeletedFileError);

  renameSync(directory, `${folder}/moved`);
  expect(others.map((error) => behind(error)?.path)).toEqual([identity, identity, identity]);
});
