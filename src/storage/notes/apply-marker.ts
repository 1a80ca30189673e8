// The apply marker: which part of the log a node is applying, so that the next start knows where the process died
// (node/replica/apply-guard.ts). It is overwritten in place and never synced. The page cache outlives a process, and a marker that a
// power cut loses or corrupts counts as none.
//
//   offset  size
//        0     8  log index, IEEE double
//        8     8  highest applied index, IEEE double
//       16     4  position of the command in its entry
//       20     4  CRC-32 of the cluster id and the node id
//       24     4  CRC-32 of the commit that the executable was built from
//       28     4  CRC-32 of all before

import { vlotCommit } from "../../base/version.ts";
import type { LogIndex } from "../../raft/types.ts";
import { type Disk, type DiskFile, failureOf } from "../disk/disk.ts";
import type { Owner } from "../owner.ts";

export const applyMarkerName = "apply-marker";
const sizeBytes = 32;
const crcOffset = 28;

export interface ApplyMarker {
  /** The entry that is being applied, or the first of several; 0 while none is. */
  readonly index: LogIndex;
  /** The command of that entry that is being applied, from 1; 0 when single commands are not tracked. */
  readonly position: number;
  /** The node has applied at least this far, in this run of the process or in an earlier one. */
  readonly highestAppliedIndex: LogIndex;
}

export const noMarker: ApplyMarker = { index: 0, position: 0, highestAppliedIndex: 0 };

/** Keeps one marker across restarts of the process. Neither method throws: a node works without its marker. */
export interface ApplyMarkerStore {
  /** What the previous process of this node wrote last. Later writes are for the same node. */
  open(owner: Owner): ApplyMarker;
  write(marker: ApplyMarker): void;
}

/** The marker in a data directory. A write takes 2 us. */
export class ApplyMarkerFile implements ApplyMarkerStore {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #bytes = Buffer.alloc(sizeBytes);
  readonly #buildCrc: number;
  #file: DiskFile | null = null;

  constructor(disk: Disk, directory: string, build = vlotCommit) {
    this.#disk = disk;
    this.#path = `${directory}/${applyMarkerName}`;
    this.#buildCrc = Bun.hash.crc32(build);
  }

  open({ clusterId, nodeId }: Owner): ApplyMarker {
    const bytes = this.#bytes.fill(0);
    failureOf(() => {
      const found = this.#disk.read(this.#path);
      if (found?.length === sizeBytes) bytes.set(found);
      this.#file ??=
        found?.length === sizeBytes ? this.#disk.open(this.#path) : this.#disk.create(this.#path, sizeBytes);
    });
    const ownerCrc = Bun.hash.crc32(`${clusterId} ${nodeId}`);
    const isOwn = bytes.readUInt32LE(crcOffset) === this.#checksum() && bytes.readUInt32LE(20) === ownerCrc;
    // Another build may be able to apply the command.
    const isSameBuild = bytes.readUInt32LE(24) === this.#buildCrc;
    bytes.writeUInt32LE(ownerCrc, 20);
    bytes.writeUInt32LE(this.#buildCrc, 24);
    if (!isOwn) return noMarker;
    const highestAppliedIndex = bytes.readDoubleLE(8);
    if (!isSameBuild) return { ...noMarker, highestAppliedIndex };
    return { index: bytes.readDoubleLE(0), position: bytes.readUInt32LE(16), highestAppliedIndex };
  }

  write({ index, position, highestAppliedIndex }: ApplyMarker): void {
    const bytes = this.#bytes;
    bytes.writeDoubleLE(index, 0);
    bytes.writeDoubleLE(highestAppliedIndex, 8);
    bytes.writeUInt32LE(position, 16);
    bytes.writeUInt32LE(this.#checksum(), crcOffset);
    failureOf(() => this.#file?.write(bytes, 0));
  }

  #checksum(): number {
    return Bun.hash.crc32(this.#bytes.subarray(0, crcOffset));
  }
}
