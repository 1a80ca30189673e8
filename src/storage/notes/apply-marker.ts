// The apply marker: which part of the log a node is applying, so that the next start knows where the process died, and how far it has
// ever applied (node/replica/apply-guard.ts). It is overwritten in place and never synced. The page cache outlives a process but not a
// reboot, so a marker from an earlier boot may be out of date.
//
//   offset  size
//        0     8  log index, IEEE double
//        8     8  index of the last command applied, IEEE double
//       16     4  position of the command in its entry
//       20     4  position of the last command applied
//       24     4  CRC-32 of the cluster id and the node id
//       28     4  CRC-32 of the commit that the executable was built from
//       32     4  CRC-32 of the boot id
//       36     4  CRC-32 of all before

import { vlotCommit } from "../../base/version.ts";
import type { CommandPosition, LogIndex } from "../../raft/types.ts";
import { type Disk, type DiskFile, failureOf } from "../disk/disk.ts";
import type { Owner } from "../owner.ts";

export const applyMarkerName = "apply-marker";
const sizeBytes = 40;
const ownerOffset = 24;
const buildOffset = 28;
const bootOffset = 32;
const crcOffset = 36;

export interface ApplyMarker {
  /** The entry that is being applied, or the first of several; 0 while none is. */
  readonly index: LogIndex;
  /** The command of that entry that is being applied, from 1; 0 when single commands are not tracked. */
  readonly position: number;
  /** No process of this node has answered a command after this one. */
  readonly lastApplied: CommandPosition;
}

/** A marker as the next process finds it; `lastApplied` is null when it is not known. */
export type FoundMarker = Omit<ApplyMarker, "lastApplied"> & { readonly lastApplied: CommandPosition | null };

export const noMarker: FoundMarker = { index: 0, position: 0, lastApplied: null };

/** Keeps one marker across restarts of the process. Neither method throws: a node works without its marker. */
export interface ApplyMarkerStore {
  /** What the previous process of this node wrote last. Later writes are for the same node. */
  open(owner: Owner): FoundMarker;
  write(marker: ApplyMarker): void;
}

/** The marker in a data directory. A write takes 2 us. */
export class ApplyMarkerFile implements ApplyMarkerStore {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #bytes = Buffer.alloc(sizeBytes);
  readonly #buildCrc: number;
  readonly #bootCrc: number;
  #file: DiskFile | null = null;

  /** `bootId` is the same for all processes between two boots of the machine, and differs otherwise. */
  constructor(disk: Disk, directory: string, bootId: string, build = vlotCommit) {
    this.#disk = disk;
    this.#path = `${directory}/${applyMarkerName}`;
    this.#buildCrc = Bun.hash.crc32(build);
    this.#bootCrc = Bun.hash.crc32(bootId);
  }

  open({ clusterId, nodeId }: Owner): FoundMarker {
    const bytes = this.#bytes.fill(0);
    failureOf(() => {
      const found = this.#disk.read(this.#path);
      const fits = found?.length === sizeBytes;
      this.#file ??= fits ? this.#disk.open(this.#path) : this.#disk.create(this.#path, sizeBytes);
      if (fits) bytes.set(found);
    });
    const isIntact = bytes.readUInt32LE(crcOffset) === this.#checksum();
    const isOwn = this.#replace(ownerOffset, Bun.hash.crc32(`${clusterId} ${nodeId}`));
    const isSameBuild = this.#replace(buildOffset, this.#buildCrc);
    const isSameBoot = this.#replace(bootOffset, this.#bootCrc);
    if (!isIntact || !isOwn) return noMarker;
    const lastApplied = isSameBoot
      ? { index: bytes.readDoubleLE(8), position: bytes.readUInt32LE(20) }
      : null;
    // Another build may be able to apply the command.
    if (!isSameBuild) return { ...noMarker, lastApplied };
    return { index: bytes.readDoubleLE(0), position: bytes.readUInt32LE(16), lastApplied };
  }

  write({ index, position, lastApplied }: ApplyMarker): void {
    const bytes = this.#bytes;
    bytes.writeDoubleLE(index, 0);
    bytes.writeDoubleLE(lastApplied.index, 8);
    bytes.writeUInt32LE(position, 16);
    bytes.writeUInt32LE(lastApplied.position, 20);
    bytes.writeUInt32LE(this.#checksum(), crcOffset);
    if (failureOf(() => this.#file?.write(bytes, 0)) === null) return;
    // An outdated marker would pass for a current one.
    this.#file = null;
    failureOf(() => this.#disk.remove(this.#path));
  }

  /** Sets a field for later writes; true if it had that value already. */
  #replace(offset: number, value: number): boolean {
    const isSame = this.#bytes.readUInt32LE(offset) === value;
    this.#bytes.writeUInt32LE(value, offset);
    return isSame;
  }

  #checksum(): number {
    return Bun.hash.crc32(this.#bytes.subarray(0, crcOffset));
  }
}
