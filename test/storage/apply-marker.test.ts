import { expect, test } from "bun:test";
import { ApplyMarkerFile, noMarker } from "../../src/storage/notes/apply-marker.ts";
import { MemoryDisk } from "./memory-disk.ts";

const owner = { clusterId: "c".repeat(32), nodeId: 7 };
const older = { index: 2 ** 40 + 1, position: 3, lastApplied: { index: 2 ** 40, position: 5 } };
const marker = { ...older, committed: { index: 2 ** 40, term: 9 } };

function diskWithMarker() {
  const disk = new MemoryDisk();
  disk.makeDirectory("/data");
  const file = new ApplyMarkerFile(disk, "/data", "boot", "build");
  expect(file.open(owner)).toEqual(noMarker);
  file.write(marker);
  return disk;
}

test("the next process of the same node and build finds the marker", () => {
  expect(new ApplyMarkerFile(diskWithMarker(), "/data", "boot", "build").open(owner)).toEqual(marker);
});

test("another build tries the command again, and another node finds nothing", () => {
  const disk = diskWithMarker();
  expect(new ApplyMarkerFile(disk, "/data", "boot", "newer").open(owner)).toEqual({
    ...noMarker,
    lastApplied: marker.lastApplied,
    committed: marker.committed,
  });
  expect(new ApplyMarkerFile(disk, "/data", "boot", "build").open({ ...owner, nodeId: 8 })).toEqual(noMarker);
});

test("after a reboot the marker does not tell how far the node had applied", () => {
  const found = new ApplyMarkerFile(diskWithMarker(), "/data", "next boot", "build").open(owner);
  expect(found).toEqual({ ...marker, lastApplied: null });
});

test("a marker with any byte changed counts as none", () => {
  for (let offset = 0; offset < 40; offset++) {
    const disk = diskWithMarker();
    const file = disk.open("/data/apply-marker");
    file.write(Uint8Array.of(disk.read("/data/apply-marker")[offset] ^ 1), offset);
    expect(new ApplyMarkerFile(disk, "/data", "boot", "build").open(owner)).toEqual(noMarker);
  }
});

test("the shorter marker of 0.16 is found, also by a second start", () => {
  const disk = diskWithMarker();
  const bytes = disk.read("/data/apply-marker").slice(0, 40);
  disk.create("/data/apply-marker", 40).write(bytes, 0);
  for (let start = 0; start < 2; start++)
    expect(new ApplyMarkerFile(disk, "/data", "boot", "build").open(owner)).toEqual(older);
});

test("a node works without a marker where none can be stored", () => {
  const file = new ApplyMarkerFile(new MemoryDisk(), "/missing", "boot");
  expect(file.open(owner)).toEqual(noMarker);
  expect(() => file.write(marker)).not.toThrow();
});
