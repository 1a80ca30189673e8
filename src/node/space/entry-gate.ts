// Keeps the log within the headroom (snapshots/disk-space.ts), so that the next snapshot fits. Entries beyond it wait while space is on its way.
// If none is, as in a directory that was already too full, the snapshot has to wait for deletions, and those need the log:
//
//   a leader     takes the entries. It refuses growth by then.
//   a follower   takes one segment more. After that it takes them only if the leader cannot commit without it. Otherwise it reports that it
//                is full, and keeps its space for the snapshot that the leader sends once the data have shrunk.

import type { Clock, Timer } from "../../base/clock.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { lastResortBytes } from "../../storage/disk/disk-reserve.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { SpaceGate } from "../replica/replica-options.ts";
import type { DiskSpace } from "../snapshots/disk-space.ts";

export interface EntryGateOptions {
  readonly clock: Clock;
  readonly files: Pick<NodeFiles, "log" | "reserve">;
  readonly space: DiskSpace;
  readonly member: Pick<ClusterMember, "compactor" | "raft" | "replica" | "tiering">;
}

/** How often waiting entries are offered again. */
const retryMs = 5;
/** Within so many heartbeats a follower hears whether an entry has been committed without it. */
const commitHeartbeats = 2;
/** The share of the margin that is left for errors of the estimate and for the file system's own blocks. */
const unusedShare = 1 / 16;
/** A follower that lacks committed entries keeps the space for a snapshot of this share of its data in any case. */
const keptFit = 0.5;

/** One for each member. An entry counts twice: once in the log, and once in the snapshot that it may add to. */
export class EntryGate implements SpaceGate {
  readonly #options: EntryGateOptions;
  #timer: Timer | null = null;
  /** What a follower may still take beyond the headroom; null while it is within. */
  #overdraftBytes: number | null = null;
  /** From when an entry that the leader still offers counts as needed; Infinity while none has been left out. */
  #neededAtMs = Infinity;

  constructor(options: EntryGateOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Whether entries of `bytes` are within the headroom. Cheap, except once for each segment. */
  fits(bytes: number): boolean {
    const { files, member, space } = this.#options;
    if (bytes > files.log.row.commandRoomBytes) space.update();
    if (bytes > this.#roomBytes) return false;
    space.wantedBytes = 0;
    this.#overdraftBytes = null;
    this.#neededAtMs = Infinity;
    const { unappliedBytes } = member.replica;
    return !space.isTierShort && (unappliedBytes === 0 || unappliedBytes + bytes <= space.unappliedBytesMax);
  }

  /** Whether entries of `bytes` have to wait. If so, the replica is resumed soon. */
  holds(bytes: number): boolean {
    if (this.fits(bytes)) return false;
    const { member, space } = this.#options;
    const { compactor, replica } = member;
    space.update();
    space.wantedBytes = space.headroomBytes + 2 * (bytes - this.#roomBytes);
    compactor.compactIfDue();
    return !this.fits(bytes) && !replica.refusesWrites && this.awaitsSpace();
  }

  /** Whether space may be on its way. If so, the replica is resumed soon. */
  awaitsSpace(): boolean {
    const { files, member, space } = this.#options;
    const { compactor, raft, replica } = member;
    // Entries that are not applied yet may free space, or turn out to add no data.
    const knownIndex = raft.role === "leader" ? raft.lastIndex : raft.commitIndex;
    const isApplying = replica.stateMachine.appliedIndex < knownIndex && replica.guard.halt === null;
    // Compaction also waits for freed space to be counted.
    const isCounting = files.reserve.uncountedBytes > space.marginBytes * unusedShare;
    const isCompacting = space.isTierShort && (member.tiering.compact() || isCounting);
    if (!isApplying && !isCompacting && !compactor.isBusy && !space.isFreeing) return false;
    this.resumeSoon();
    return true;
  }

  /** How many bytes of entries a follower may store now, if the first has `firstBytes`: at least those, or 0 if they wait. */
  allowance(firstBytes: number): number | "full" {
    const { clock, files, member, space } = this.#options;
    if (this.holds(firstBytes)) return 0;
    if (firstBytes <= this.#roomBytes)
      return Math.min(this.#roomBytes, Math.max(firstBytes, space.unappliedBytesMax));
    const { segmentLimitBytes } = files.log;
    const { commandRoomBytes } = files.log.row;
    this.#overdraftBytes ??= segmentLimitBytes;
    if (firstBytes <= this.#overdraftBytes) return this.#overdraftBytes;
    const nowMs = clock.monotonicMs();
    this.#neededAtMs = Math.min(this.#neededAtMs, nowMs + commitHeartbeats * member.raft.heartbeatIntervalMs);
    const isBehind = this.refuses(firstBytes);
    if (nowMs < this.#neededAtMs) return isBehind ? "full" : 0;
    // A leader sends commands to a full follower only if it has no majority. But one that is far behind may never catch up.
    const mayCatchUp = member.replica.isDiskFull && (firstBytes <= commandRoomBytes || space.fit > keptFit);
    if (isBehind && !mayCatchUp) return "full";
    this.#neededAtMs = Infinity;
    return (this.#overdraftBytes = Math.max(firstBytes, segmentLimitBytes));
  }

  /** A follower stores `bytes` of its allowance. */
  took(bytes: number): void {
    if (this.#overdraftBytes !== null) this.#overdraftBytes -= bytes;
  }

  /** Whether a follower is full for an entry of `bytes`, although its disk may have the space. */
  refuses(bytes: number): boolean {
    const { files, member } = this.#options;
    const { lastIndex, segmentLimitBytes } = files.log;
    if (bytes <= Math.max(this.#roomBytes, this.#overdraftBytes ?? segmentLimitBytes)) return false;
    return member.raft.leaderCommit > lastIndex;
  }

  resumeSoon(): void {
    this.#timer ??= this.#options.clock.after(retryMs, () => {
      this.#timer = null;
      this.#options.member.replica.resume();
    });
  }

  get #roomBytes(): number {
    const { files, member, space } = this.#options;
    const { log, reserve } = files;
    // The headroom includes files that are still being freed.
    const bytes = Math.min(
      space.headroomBytes - space.marginBytes * unusedShare,
      reserve.availableBytes - lastResortBytes,
    );
    return (bytes - log.segmentLimitBytes - member.replica.unappliedBytes) / 2;
  }
}
