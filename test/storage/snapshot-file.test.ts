import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import {
  type SnapshotHead,
  SnapshotReader,
  type SnapshotSize,
  SnapshotWriter,
} from "../../src/storage/snapshots/snapshot-file.ts";
import { codeOf, someMembership } from "./log-fixture.ts";
import { MemoryDisk } from "./memory-disk.ts";

const path = "data/snapshot";
const head: SnapshotHead = {
  point: { index: 2 ** 40 + 3, term: 2 ** 33, stampMs: 1_700_000_000_000.5, crc: 0xfedc_ba98 },
  membership: { index: 2 ** 35, membership: someMembership },
  owner: { clusterId: "0123456789abcdef0123456789abcdef", nodeId: 4711 },
};

function write(disk: MemoryDisk, chunks: readonly Uint8Array[]): SnapshotSize {
  disk.makeDirectory("data");
  const writer = new SnapshotWriter(disk, path, head);
  for (const chunk of chunks) writer.write(chunk);
  return writer.finish();
}

/** All chunks, copied; throws as the reader does. */
function read(disk: MemoryDisk): { reader: SnapshotReader; chunks: Uint8Array[] } {
  const reader = new SnapshotReader(disk, path);
  const chunks: Uint8Array[] = [];
  for (let chunk = reader.next(); chunk !== null; chunk = reader.next()) chunks.push(chunk.slice());
  return { reader, chunks };
}

const small = [1, 7, 300].map((length) => new Uint8Array(length).fill(length));

describe("a snapshot file", () => {
  test("reads back as it was written, small chunks and such as are larger than any buffer", () => {
    const disk = new MemoryDisk();
    const large = new Uint8Array(3 * 1024 * 1024 + 5).map((_, at) => at * 31);
    const chunks = [...small, large, ...small, new Uint8Array(1024 * 1024 - 3).fill(9), ...small];
    const size = write(disk, chunks);
    const { reader, chunks: found } = read(disk);
    expect(reader.head).toEqual(head);
    expect(found.length).toBe(chunks.length);
    expect(found.every((chunk, at) => Buffer.compare(chunk, chunks[at] as Uint8Array) === 0)).toBe(true);
    expect(reader.size).toEqual(size);
    const bytes = disk.contents(path);
    expect(size).toEqual({ sizeBytes: bytes.length, checksum: Bun.hash.crc32(bytes) });
  });

  test("is read ahead in the background, as far as the disk gives it", () => {
    const disk = new MemoryDisk();
    const chunks = Array.from({ length: 30 }, (_, at) =>
      new Uint8Array(at === 12 ? 900_000 : 60_000).fill(at),
    );
    const size = write(disk, chunks);
    const reader = new SnapshotReader(disk, path);
    for (const chunk of [...chunks, null]) {
      const isFar = chunk === chunks[12];
      const { offset } = reader;
      reader.readAhead(1000, () => undefined);
      disk.completeSyncs();
      if (!isFar) disk.makeUnreadable(path, offset);
      expect(reader.next()).toEqual(chunk);
    }
    expect(reader.size).toEqual(size);
    disk.makeUnreadable(path, 1000);
    const again = new SnapshotReader(disk, path);
    again.readAhead(1000, () => undefined);
    disk.completeSyncs();
    expect(codeOf(() => again.next())).toBe("SNAPSHOT_DAMAGED");
  });

  test("is durable once it is finished", () => {
    const disk = new MemoryDisk();
    write(disk, small);
    disk.syncDirectory("data");
    disk.crash(new SeededRandom(1));
    expect(read(disk).chunks).toEqual(small);
  });

  test("does not pass with any byte changed, wherever it is", () => {
    const disk = new MemoryDisk();
    write(disk, small);
    for (let offset = 0; offset < disk.sizeOf(path); offset++) {
      disk.damage(path, offset, 0x10);
      expect(codeOf(() => read(disk))).toBe("SNAPSHOT_DAMAGED");
      disk.damage(path, offset, 0x10);
    }
    expect(read(disk).chunks).toEqual(small);
  });

  test("does not pass when it is cut short or goes on", () => {
    const disk = new MemoryDisk();
    write(disk, small);
    const bytes = disk.contents(path).slice();
    for (let length = 0; length < bytes.length; length++) {
      disk.replace(path, bytes.subarray(0, length));
      expect(codeOf(() => read(disk))).toBe("SNAPSHOT_DAMAGED");
    }
    disk.replace(path, Buffer.concat([bytes, new Uint8Array(8)]));
    expect(codeOf(() => read(disk))).toBe("SNAPSHOT_DAMAGED");
  });

  test("does not pass with chunks missing, doubled or in another order", () => {
    const disk = new MemoryDisk();
    write(disk, small.concat(small));
    const bytes = disk.contents(path).slice();
    const end = bytes.length - 8;
    const sizes = small.map(({ length }) => length + 8);
    const half = sizes.reduce((sum, size) => sum + size, 0);
    const first = end - 2 * half;
    const second = end - half;
    const arrangements = [
      [bytes.subarray(0, second), bytes.subarray(end)],
      [bytes.subarray(0, end), bytes.subarray(second)],
      [
        bytes.subarray(0, first),
        bytes.subarray(second, end),
        bytes.subarray(first, second),
        bytes.subarray(end),
      ],
    ];
    for (const pieces of arrangements) {
      disk.replace(path, Buffer.concat(pieces));
      expect(codeOf(() => read(disk))).toBe("SNAPSHOT_DAMAGED");
    }
  });

  test("is damaged where the medium does not give it back, and may be in order where memory is short", () => {
    const disk = new MemoryDisk();
    write(disk, small);
    for (const offset of [0, 130, disk.sizeOf(path) - 20, disk.sizeOf(path) - 1]) {
      disk.makeUnreadable(path, offset);
      expect(codeOf(() => read(disk))).toBe("SNAPSHOT_DAMAGED");
      disk.makeUnreadable(path, offset, "ENOMEM");
      expect(codeOf(() => read(disk))).toBe("ENOMEM");
    }
  });

  test("of a newer format is told from a damaged one", () => {
    const disk = new MemoryDisk();
    write(disk, small);
    const bytes = disk.contents(path).slice();
    const view = new DataView(bytes.buffer);
    view.setUint32(8, 3, true);
    view.setUint32(124, Bun.hash.crc32(bytes.subarray(0, 124)), true);
    disk.replace(path, bytes);
    expect(codeOf(() => read(disk))).toBe("NEWER_FORMAT");
  });
});
