import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Config } from "../../src/config/config.ts";
import { needsHost } from "../../src/host/plan.ts";
import { DataDirectory } from "../../src/storage/data-directory.ts";
import { SystemDisk } from "../../src/storage/disk/system-disk.ts";
import { readIdentity } from "../../src/storage/notes/identity.ts";
import { finishStagedShards, replaceShards, stagedName } from "../../src/storage/shard-folders.ts";

/** Stops changing names after `left` renames, as a killed process does. */
class DyingDisk extends SystemDisk {
  left = Infinity;

  override rename(from, to) {
    if (this.left-- <= 0) throw new Error("killed");
    super.rename(from, to);
  }

  override remove(path) {
    if (this.left <= 0) throw new Error("killed");
    super.remove(path);
  }
}

const identityOf = (nodeId) => ({
  clusterId: "c".repeat(32),
  nodeId,
  founder: null,
  address: { host: "m1", port: 1 },
});

test("wherever replaceShards() is killed, the shards are all old, all new, or cannot start until it is finished", () => {
  const outcomes = new Set();
  for (let left = 0; !outcomes.has("11,12"); left++) {
    const path = mkdtempSync(join(tmpdir(), "vlot-shards-"));
    const disk = new DyingDisk();
    const options = { disk, path, segmentSizeBytes: 65_536 };
    const paths = [path, join(path, "shard-2")];
    const idsIn = (nameOf) =>
      paths.map((each, at) => readIdentity(disk, join(each, nameOf(at))).nodeId).join();
    const directories = paths.map((each) => DataDirectory.open({ ...options, path: each }));
    for (const [at, directory] of directories.entries()) directory.create(identityOf(at + 1));
    disk.left = left;
    try {
      replaceShards(options, directories, (staged, at) => staged.create(identityOf(at + 11)));
    } catch (error) {
      expect(error.message).toBe("killed");
    }
    disk.left = Infinity;
    for (const directory of directories) directory.close();
    if (disk.list(path).includes(stagedName)) {
      const config = new Config();
      config.load("dir", path, { kind: "flag", detail: "--dir" });
      expect(() => needsHost(config, disk)).toThrow("run that command again");
      expect(finishStagedShards(disk, path)).toBe(true);
      outcomes.add(`${idsIn(() => "node")} after ${idsIn((at) => `recovered-${at + 1}`)}`);
    } else outcomes.add(idsIn(() => "node"));
    expect(finishStagedShards(disk, path)).toBe(false);
    rmSync(path, { recursive: true });
  }
  expect([...outcomes]).toEqual(["1,2", "11,12 after 1,2", "11,12"]);
});
