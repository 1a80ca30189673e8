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
//       36     4  CRC-32 of all before; a marker of 0.16 or earlier ends after it
//       40     8  index of the last entry known to be committed, IEEE double
//       48     8  its term, IEEE double
//       56     4  CRC-32 of all before

import { crc32 } from "../../base/crc32.ts";
import { vlotCommit } from "../../base/version.ts";
import type { CommandPosition, LogIndex, Term } from "../../raft/types.ts";
import { type Disk, type DiskFile, failureOf } from "../disk/disk.ts";
import type { Owner } from "../owner.ts";

export const applyMarkerName = "apply-marker";
const sizeBytes = 60;
const ownerOffset = 24;
const buildOffset = 28;
const bootOffset = 32;
const crcOffset = 36;
const commitOffset = 40;
const lastCrcOffset = 56;

export interface ApplyMarker {
  /** The entry that is being applied, or the first of several; 0 while none is. */
  readonly index: LogIndex;
  /** The command of that entry that is being applied, from 1; 0 when single commands are not tracked. */
  readonly position: number;
  /** No process of this node has answered a command after this one. */
  readonly lastApplied: CommandPosition;
  /** It stays true after a reboot. */
  readonly committed?: { readonly index: LogIndex; readonly term: Term };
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
  readonly #view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset, sizeBytes);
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
      if (fits || found?.length === commitOffset) bytes.set(found);
      if (!fits) this.#file.write(bytes, 0);
    });
    const isIntact = bytes.readUInt32LE(crcOffset) === this.#checksum(crcOffset);
    const known =
      bytes.readUInt32LE(lastCrcOffset) === this.#checksum(lastCrcOffset)
        ? {
            committed: {
              index: bytes.readDoubleLE(commitOffset),
              term: bytes.readDoubleLE(commitOffset + 8),
            },
          }
        : {};
    const isOwn = this.#replace(ownerOffset, Bun.hash.crc32(`${clusterId} ${nodeId}`));
    const isSameBuild = this.#replace(buildOffset, this.#buildCrc);
    const isSameBoot = this.#replace(bootOffset, this.#bootCrc);
    if (!isIntact || !isOwn) return noMarker;
    const lastApplied = isSameBoot
      ? { index: bytes.readDoubleLE(8), position: bytes.readUInt32LE(20) }
      : null;
    // Another build may be able to apply the command.
    if (!isSameBuild) return { ...noMarker, lastApplied, ...known };
    return { index: bytes.readDoubleLE(0), position: bytes.readUInt32LE(16), lastApplied, ...known };
  }

  write({ index, position, lastApplied, committed }: ApplyMarker): void {
    const view = this.#view;
    view.setFloat64(0, index, true);
    view.setFloat64(8, lastApplied.index, true);
    view.setUint32(16, position, true);
    view.setUint32(20, lastApplied.position, true);
    view.setUint32(crcOffset, this.#checksum(crcOffset), true);
    view.setFloat64(commitOffset, committed?.index ?? 0, true);
    view.setFloat64(commitOffset + 8, committed?.term ?? 0, true);
    view.setUint32(lastCrcOffset, this.#checksum(lastCrcOffset), true);
    if (failureOf(() => this.#file?.write(this.#bytes, 0)) === null) return;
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

  #checksum(endOffset: number): number {
    return crc32(this.#bytes, 0, endOffset);
  }
}
