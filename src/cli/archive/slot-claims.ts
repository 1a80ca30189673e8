// Which state of which shard has each slot's keys at a cut (cut.ts): the last one in which the slot had an owner.

import { ArchiveError } from "../../archive/archive-error.ts";
import { folderName } from "../../archive/object-names.ts";
import type { Task } from "../../base/task.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { OutgoingMigration } from "../../shard-state/migration.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { formatSlots, rangesOf, slotCount, type SlotRange, slotsOf } from "../../shard-state/slots.ts";
import { type ChainPoint, chainStart } from "../../storage/log/record.ts";
import type { History } from "./history.ts";
import type { Replay, ReplayObserver } from "./replay.ts";
import { notArchived, type Target, timeText } from "./restore-plan.ts";

/** A shard that has joined a cluster may need this long for its first snapshot to reach the archive. */
const firstSnapshotMsMax = 10 * 60_000;

/** What is known of one shard in the cut. */
export interface Part {
  readonly history: History;
  /** Its last entry in the cut. */
  point: ChainPoint;
  /** The oldest snapshot that has been replayed from, and the epochs in it of the slots that the shard did not own. */
  searchedIndex: LogIndex;
  foreignEpochs: Float64Array;
  /** The entries that have released slots, as far as they have been replayed. */
  readonly releases: (Pick<OutgoingMigration, "slots" | "epoch"> & Pick<ChainPoint, "index" | "stampMs">)[];
}

/** Before anything has been replayed. */
export function newPart(history: History): Part {
  return { history, point: chainStart, searchedIndex: 0, foreignEpochs: new Float64Array(0), releases: [] };
}

/** Advances `replay`, which is at its snapshot, and records each release on the way in `part`. */
export function* searchReleases(
  part: Part,
  replay: Replay,
  target: Target,
  admits: ReplayObserver["admits"] = () => true,
): Task<void> {
  const { keyspace } = replay.state;
  const table = keyspace.shard?.table;
  part.searchedIndex = replay.start.last;
  part.foreignEpochs = Float64Array.from({ length: slotCount }, (_, slot) =>
    table === undefined || table.isOwn(slot) ? 0 : table.epochOf(slot),
  );
  const fencedNow = (): OutgoingMigration[] =>
    [...(keyspace.shard?.outgoingMigrations.values() ?? [])].filter(({ stage }) => stage === "fenced");
  let fenced = fencedNow();
  let revision = keyspace.shard?.outgoingRevision;
  const applied: ReplayObserver["applied"] = ({ index, stampMs }) => {
    if (keyspace.shard?.outgoingRevision === revision) return;
    for (const { slots, epoch, stage } of fenced)
      if (stage === "released") part.releases.push({ slots, epoch, index, stampMs });
    fenced = fencedNow();
    revision = keyspace.shard?.outgoingRevision;
  };
  yield* replay.advance(target, { admits, applied });
}

/** A state of a shard in which it owns a slot. */
interface Claim {
  readonly epoch: number;
  readonly part: Part;
  /** The entry that released the slot; null if the shard owns it at the cut. */
  readonly release: { readonly index: LogIndex; readonly stampMs: number } | null;
}

/** For each slot, the claim with the highest epoch, and the newest owner that any shard knows of. */
export class SlotClaims {
  readonly #claims: (Claim | undefined)[] = Array.from({ length: slotCount });
  readonly #knownEpochs = new Float64Array(slotCount);
  readonly #knownOwners: string[] = Array.from({ length: slotCount }, () => "");
  /** The shards that have replaced a lost one. */
  readonly #successors = new Set<string>();

  /** Adds a shard at its cut. */
  add(part: Part, { lost, table }: Shard): void {
    for (const { successor } of lost.values())
      if (successor !== "") this.#successors.add(folderName(successor));
    this.addReleases(part);
    for (let slot = 0; slot < slotCount; slot++) {
      const epoch = table.epochOf(slot);
      if (table.isOwn(slot)) this.#record(slot, { epoch, part, release: null });
      if (epoch <= this.#knownEpochs[slot]!) continue;
      this.#knownEpochs[slot] = epoch;
      this.#knownOwners[slot] = folderName(table.ownerOf(slot));
    }
  }

  /** To be called again when more have been found. */
  addReleases(part: Part): void {
    for (const { slots, epoch, index, stampMs } of part.releases)
      for (const slot of slotsOf(slots)) this.#record(slot, { epoch, part, release: { index, stampMs } });
  }

  /** A release at epoch e leaves the slot at e + 1 in the shard's table. */
  mayHideRelease({ foreignEpochs }: Part): boolean {
    return foreignEpochs.some((epoch, slot) => epoch - 1 > (this.#claims[slot]?.epoch ?? 0));
  }

  /** The states before these entries are needed; of each shard, the latest first. */
  get releases(): readonly { readonly history: History; readonly index: LogIndex }[] {
    const all = this.#claims.flatMap((claim) =>
      claim?.release ? [{ history: claim.part.history, index: claim.release.index }] : [],
    );
    const distinct = new Map(all.map((one) => [`${one.history.shardId} ${one.index}`, one]));
    return [...distinct.values()].toSorted((one, other) => other.index - one.index);
  }

  /** Slots that have been granted to their first owner, one of `parts`, which has not taken them yet. They have no keys. */
  untaken(parts: readonly Part[]): readonly SlotRange[] {
    const ids = new Set(parts.map(({ history }) => history.shardId));
    return rangesOf(
      (slot) =>
        this.#claims[slot] === undefined &&
        this.#knownEpochs[slot] === 1 &&
        ids.has(this.#knownOwners[slot]!),
    );
  }

  /**
   * For a recovery: gives up the slots whose keys none of `parts` has, or only from before they went to another shard, and returns them.
   * `inTransit` are those among them whose owner is one of `parts`, but has not received them.
   */
  giveUpLost(parts: readonly Part[]): {
    readonly all: readonly SlotRange[];
    readonly inTransit: readonly SlotRange[];
  } {
    const ids = new Set(parts.map(({ history }) => history.shardId));
    const hasOwner = (slot: number): boolean => ids.has(this.#knownOwners[slot]!);
    const untaken = new Set(slotsOf(this.untaken(parts)));
    const isLost = (slot: number): boolean => {
      const claim = this.#claims[slot];
      return claim === undefined ? !untaken.has(slot) : claim.release !== null && !hasOwner(slot);
    };
    const lost = { all: rangesOf(isLost), inTransit: rangesOf((slot) => isLost(slot) && hasOwner(slot)) };
    for (const slot of slotsOf(lost.all)) {
      this.#claims[slot] = undefined;
      this.#knownOwners[slot] = "";
    }
    return lost;
  }

  /** Warnings about slots that are taken from a former owner. Throws ArchiveError if a shard that the cut needs has no history at `atMs`, the time of the newest entry within the target. */
  check(
    histories: readonly History[],
    parts: readonly Part[],
    target: Target,
    atMs: number,
  ): readonly string[] {
    const owners = this.#knownOwners;
    const sourceOf = (slot: number): string | undefined => this.#claims[slot]?.part.history.shardId;
    const untaken = new Set(slotsOf(this.untaken(parts)));
    const groups = Map.groupBy(
      owners
        .keys()
        .filter((slot) => owners[slot] !== "" && owners[slot] !== sourceOf(slot) && !untaken.has(slot)),
      (slot) => `${owners[slot]} ${sourceOf(slot)} ${this.#claims[slot]?.release?.index}`,
    );
    return [...groups.values()].map((group) => {
      const members = new Set(group);
      const names = formatSlots(rangesOf((slot) => members.has(slot)));
      const claim = this.#claims[group[0]!];
      const owner = owners[group[0]!]!;
      const isInCut = parts.some(({ history }) => history.shardId === owner);
      const asOfMs = claim?.release?.stampMs ?? claim?.part.point.stampMs ?? 0;
      const cause =
        this.#successors.has(owner) && !isInCut
          ? `belong to shard ${owner}, which has replaced a lost shard and is not archived yet at that time`
          : `were moving to shard ${owner}`;
      if (claim !== undefined && (isInCut || atMs - asOfMs <= firstSnapshotMsMax))
        return `slots ${names} ${cause}; their keys are those of shard ${claim.part.history.shardId} at ${timeText(asOfMs)}`;
      const history = histories.find(({ shardId }) => shardId === owner);
      const reason =
        history === undefined || isInCut
          ? "their keys are not in this source"
          : notArchived(history, target).message;
      throw new ArchiveError(
        "NOT_ARCHIVED",
        `slots ${names} belong to shard ${owner} at that time, but ${reason}. --from-shard restores the keys of one shard alone`,
      );
    });
  }

  #record(slot: number, claim: Claim): void {
    if (claim.epoch > (this.#claims[slot]?.epoch ?? 0)) this.#claims[slot] = claim;
  }
}
