// The replicated state of one shard: the slots that it owns, its outgoing and incoming slot migrations, and the gossip that it has
// received from other shards. It is the same on all replicas of the shard, which consult it before each command.
//
// Only the log of a migration's target transfers ownership of a slot. Between the source's FENCE and the target's decision, no
// shard serves the slot. docs/internals/safety.md shows that each slot has exactly one owner under any failure.

import type { LevelRules } from "../base/level-rules.ts";
import { assert } from "../base/assert.ts";
import type { ByteString } from "../base/byte-range.ts";
import { keySlot } from "../base/key-slot.ts";
import { ChangeRecord } from "./change-record.ts";
import type { IncomingMigration, IncomingStatus, OutgoingMigration, PastMigration } from "./migration.ts";
import { type Pins, slotOfKey } from "./pins.ts";
import {
  formatNodes,
  type LostShard,
  type RemoteShard,
  type ShardGossip,
  type ShardNode,
} from "./remote-shard.ts";
import { type ShardId, SlotTable } from "./slot-table.ts";
import { hasSlot, overlap, slotCount, type SlotRange, slotsOf } from "./slots.ts";
import { claim, isPledged } from "./sharded-cluster.ts";
import { Transactions } from "./transactions.ts";

/** Whether this shard serves a slot, has fenced it for a migration, or does not own it. */
export type SlotStanding = "served" | "fenced" | "elsewhere";

/** The fields of a migration that its source sends with PREPARE and REFUSE. */
type MigrationHeader = Pick<IncomingMigration, "id" | "slots" | "epoch" | "source">;

const pastMigrationsMax = 1000;

export class Shard {
  readonly id: ShardId;
  /** The id of the sharded cluster, which is the id of its bootstrap shard. Slots migrate only within a sharded cluster. */
  shardedClusterId: ShardId;
  readonly table: SlotTable;
  readonly remoteShards = new Map<ShardId, RemoteShard>();
  /** Shards that have left the sharded cluster. They never return under the same id, so any gossip about them is stale. */
  readonly departed = new Set<ShardId>();
  /** Shards that were declared lost (takeover.ts). They are never forgotten, because their nodes may come back at any time. */
  readonly lost = new Map<ShardId, LostShard>();
  readonly outgoingMigrations = new Map<string, OutgoingMigration>();
  readonly incomingMigrations = new Map<string, IncomingMigration>();
  readonly transactions = new Transactions();
  /** For each shard, the position in its log of the last numbered message that was delivered here. */
  readonly lastMessages = new Map<ShardId, { readonly index: number; readonly ordinal: number }>();
  /** How often another shard has dropped messages that it had yet to relay here. Not replicated. */
  messageGapCount = 0;
  /** Migrations that have finished since this node started, the newest last. Not replicated. */
  readonly past: PastMigration[] = [];
  /** Every finished migration that began after this log time is in `past`; earlier ones may be missing. */
  pastSinceMs = 0;
  /** The timestamp of the entry being applied. */
  nowMs = 0;
  /** Rises with each gossip message from other shards; local to this node. */
  revision = 0;
  /** Grows with each change of `outgoingMigrations`. It is not replicated. */
  outgoingRevision = 0;
  /** For each slot, its outgoing migration, from BEGIN until END. */
  readonly #outgoingBySlot = new Map<number, OutgoingMigration>();

  constructor(id: ShardId, shardedClusterId: ShardId) {
    this.id = id;
    this.shardedClusterId = shardedClusterId;
    this.table = new SlotTable(id);
  }

  /** The first shard of a sharded cluster, which owns all slots. */
  static first(id: ShardId): Shard {
    const shard = new Shard(id, id);
    shard.table.setRun({ first: 0, last: slotCount - 1, owner: id, epoch: 1, settledEpoch: 0 });
    return shard;
  }

  /** The first shard of a sharded cluster, which owns only `slots`; the other slots are unassigned (sharded-cluster.ts). */
  static bootstrap(id: ShardId, slots: readonly SlotRange[]): Shard {
    const shard = new Shard(id, id);
    claim(shard, slots);
    return shard;
  }

  standingOf(slot: number): SlotStanding {
    if (!this.table.isOwn(slot)) return "elsewhere";
    return this.#outgoingBySlot.size > 0 && this.#outgoingBySlot.get(slot)?.stage === "fenced"
      ? "fenced"
      : "served";
  }

  /** Whether the keys of the slot are this shard's while it runs a transaction together with the keys of other shards. */
  isOwnInTransaction(slot: number, { disownsFencedKeys }: LevelRules): boolean {
    return disownsFencedKeys ? this.standingOf(slot) === "served" : this.table.isOwn(slot);
  }

  /** A client has published a numbered message in the entry at `index`. */
  recordPublished(index: number): void {
    const last = this.lastMessages.get(this.id);
    this.lastMessages.set(this.id, { index, ordinal: last?.index === index ? last.ordinal + 1 : 1 });
  }

  /** Whether this shard owns all slots and none is fenced, so that no other shard can have keys. */
  get servesAllSlots(): boolean {
    if ([...this.outgoingMigrations.values()].some(({ stage }) => stage === "fenced")) return false;
    return this.table.runs().every(({ owner }) => owner === this.id);
  }

  /** Whether it may still store keys that another shard serves. The target of a fenced migration may have accepted already. */
  get mayHaveMigratedKeys(): boolean {
    return this.outgoingMigrations.values().some(({ stage }) => stage === "fenced" || stage === "released");
  }

  /** Whether the shard has joined a sharded cluster, has never had slots, and has no incoming migration. */
  get isNewcomer(): boolean {
    if (this.id === this.shardedClusterId || this.incomingMigrations.size > 0) return false;
    return this.table.runs().every(({ owner, settledEpoch }) => owner !== this.id && settledEpoch === 0);
  }

  /** The slot's outgoing migration, if one has not ended yet. */
  outgoingMigrationOf(slot: number): OutgoingMigration | undefined {
    return this.#outgoingBySlot.get(slot);
  }

  /** The leader of the remote shard that owns the slot; undefined if none is known. */
  nodeFor(slot: number): ShardNode | undefined {
    return this.remoteShards.get(this.table.ownerOf(slot))?.nodes[0];
  }

  // ── The source's log ────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Begins to migrate `slots` to `target`. False if the id is in use, the target is unknown, or a slot is not owned or already
   * migrating.
   */
  begin(id: string, target: ShardId, slots: readonly SlotRange[]): boolean {
    if (this.outgoingMigrations.has(id) || !this.remoteShards.has(target)) return false;
    let epoch = 0;
    for (const slot of slotsOf(slots)) {
      if (!this.table.isOwn(slot) || this.#outgoingBySlot.has(slot)) return false;
      epoch = Math.max(epoch, this.table.epochOf(slot) + 1);
    }
    for (const slot of slotsOf(slots)) this.table.set(slot, this.id, epoch);
    const { nowMs } = this;
    const stage = { stage: "copying", isGivenUp: false, begunMs: nowMs, changedMs: nowMs } as const;
    this.addOutgoing({ id, target, slots, epoch, ...stage, changes: new ChangeRecord() });
    return true;
  }

  /** Undoes `begin`, in the same entry. */
  withdraw(id: string): void {
    this.cancel(id);
    this.end(id);
    this.past.pop();
  }

  /** Stops serving the slots until the target has decided. */
  fence(id: string): boolean {
    return (
      !this.hasLocksIn(this.outgoingMigrations.get(id)?.slots ?? []) && this.#advance(id, "copying", "fenced")
    );
  }

  /** Whether a cross-shard transaction has locked a key of these slots. */
  hasLocksIn(slots: readonly SlotRange[]): boolean {
    const { locks } = this.transactions;
    return locks.isWhole || [...locks.keys].some((key) => hasSlot(slots, keySlot(key)));
  }

  /** The target has accepted, and now owns the slots. */
  release(id: string): boolean {
    if (!this.#advance(id, "fenced", "released")) return false;
    const { slots, target, epoch } = this.outgoingMigrations.get(id) as OutgoingMigration;
    for (const slot of slotsOf(slots)) this.table.set(slot, target, epoch + 1);
    return true;
  }

  /** The target has refused permanently, so this shard serves the slots again. */
  lift(id: string): boolean {
    return this.#advance(id, "fenced", "cancelled");
  }

  /**
   * Cancels a migration, or requests that if its slots are fenced. False if the migration is unknown, released or already
   * cancelled.
   */
  cancel(id: string): boolean {
    const outgoing = this.outgoingMigrations.get(id);
    if (outgoing === undefined || this.#advance(id, "copying", "cancelled")) return outgoing !== undefined;
    outgoing.isGivenUp = true;
    this.outgoingRevision++;
    return outgoing.stage === "fenced";
  }

  /** Ends a migration after the target has forgotten it and any released keys are freed. */
  end(id: string): boolean {
    const outgoing = this.outgoingMigrations.get(id);
    if (outgoing?.stage !== "released" && outgoing?.stage !== "cancelled") return false;
    this.outgoingMigrations.delete(id);
    this.outgoingRevision++;
    for (const slot of slotsOf(outgoing.slots)) this.#outgoingBySlot.delete(slot);
    this.#recordPast({ ...outgoing, source: this.id, isDone: outgoing.stage === "released" });
    return true;
  }

  #advance(id: string, from: OutgoingMigration["stage"], to: OutgoingMigration["stage"]): boolean {
    const outgoing = this.outgoingMigrations.get(id);
    if (outgoing?.stage !== from) return false;
    // Only the takeover ends a fence for a lost shard: an answer from before may still arrive.
    if (from === "fenced" && this.lost.has(outgoing.target)) return false;
    if (from === "fenced") outgoing.pausedMs = this.nowMs - outgoing.changedMs;
    outgoing.stage = to;
    outgoing.changedMs = this.nowMs;
    this.outgoingRevision++;
    return true;
  }

  // ── The target's log ────────────────────────────────────────────────────────────────────────────────────────────

  /** Registers an incoming migration, unless it is known already. False if this shard cannot take the slots, now or ever. */
  prepare({ id, slots, epoch, source }: MigrationHeader): boolean {
    if (this.incomingMigrations.has(id)) return true;
    if (this.lost.has(source)) return false;
    for (const slot of slotsOf(slots)) {
      if (this.table.settledEpochOf(slot) >= epoch || this.table.isOwn(slot)) return false;
      // Keys from when this shard last owned the slot may not be freed yet.
      if (this.#outgoingBySlot.has(slot)) return false;
    }
    const others = this.#openIncomingOf(slots);
    if (others.some((other) => other.epoch >= epoch)) return false;
    // A migration begins only after the previous one of its slots has ended, even if this shard was not told of that end.
    for (const older of others) {
      this.incomingMigrations.delete(older.id);
      for (const slot of slotsOf(older.slots)) this.table.settle(slot, older.epoch);
    }
    this.incomingMigrations.set(id, this.#newIncoming({ id, source, slots, epoch }, "staging"));
    return true;
  }

  /** The undecided incoming migrations that include any of these slots. */
  #openIncomingOf(slots: readonly SlotRange[]): readonly IncomingMigration[] {
    return [...this.incomingMigrations.values()].filter(
      (incoming) => incoming.stage === "staging" && overlap(incoming.slots, slots),
    );
  }

  /** Stores the piece that follows `pieceCount` earlier pieces. A late or duplicate piece is ignored. */
  stage(id: string, pieceCount: number, piece: { progress: string; texts: readonly string[] }): void {
    const incoming = this.incomingMigrations.get(id);
    if (incoming?.stage !== "staging" || incoming.pieces.length !== pieceCount) return;
    incoming.pieces.push(piece.texts);
    incoming.progress = piece.progress;
  }

  /** Makes this shard the owner of the slots. The migration must be `staging`, and the caller stores the keys. */
  accept(id: string): void {
    const incoming = this.incomingMigrations.get(id);
    assert(incoming?.stage === "staging", "a move that is not decided yet");
    for (const slot of slotsOf(incoming.slots)) this.table.set(slot, this.id, incoming.epoch + 1);
    this.#settle(incoming, "accepted");
  }

  /** Refuses the migration, unless it is decided already. It need not have been prepared. */
  refuse(migration: MigrationHeader): void {
    const known = this.incomingMigrations.get(migration.id);
    if (known !== undefined) {
      if (known.stage === "staging") this.#settle(known, "refused");
      return;
    }
    if (this.lost.has(migration.source)) return;
    for (const slot of slotsOf(migration.slots))
      if (this.table.settledEpochOf(slot) >= migration.epoch) return;
    const incoming = this.#newIncoming(migration, "refused");
    this.incomingMigrations.set(migration.id, incoming);
    this.#settle(incoming, "refused");
  }

  /** The source has acted on the decision. */
  forget(id: string): void {
    const incoming = this.incomingMigrations.get(id);
    if (incoming === undefined || incoming.stage === "staging") return;
    this.incomingMigrations.delete(id);
    this.#recordPast({ ...incoming, target: this.id, isDone: incoming.stage === "accepted" });
  }

  statusOf(id: string): IncomingStatus {
    const incoming = this.incomingMigrations.get(id);
    if (incoming === undefined) return { stage: "gone", pieceCount: 0, progress: "" };
    return { stage: incoming.stage, pieceCount: incoming.pieces.length, progress: incoming.progress };
  }

  #newIncoming(
    { id, source, slots, epoch }: MigrationHeader,
    stage: IncomingMigration["stage"],
  ): IncomingMigration {
    const { nowMs } = this;
    const content = { pieces: [], progress: "" };
    return { id, source, slots, epoch, stage, begunMs: nowMs, changedMs: nowMs, ...content };
  }

  #recordPast({ id, slots, begunMs, changedMs, pausedMs = 0, source, target, isDone }: PastMigration): void {
    this.past.push({ id, slots, begunMs, changedMs, pausedMs, source, target, isDone });
    if (this.past.length <= pastMigrationsMax) return;
    this.pastSinceMs = Math.max(this.pastSinceMs, this.past.shift()?.begunMs ?? 0);
  }

  #settle(incoming: IncomingMigration, stage: "accepted" | "refused"): void {
    incoming.stage = stage;
    incoming.changedMs = this.nowMs;
    incoming.pieces.length = 0;
    incoming.progress = "";
    for (const slot of slotsOf(incoming.slots)) this.table.settle(slot, incoming.epoch);
  }

  // ── Other shards ────────────────────────────────────────────────────────────────────────────────────────────────

  /** Whether `hear` would change anything. */
  isNew({ id, asOf, nodes, slots }: ShardGossip): boolean {
    const known = this.remoteShards.get(id);
    if (this.lost.has(id) || this.lost.has(this.id)) return false;
    if (id === this.id || this.departed.has(id) || (known !== undefined && asOf <= known.asOf)) return false;
    if (known === undefined || formatNodes(known.nodes) !== formatNodes(nodes)) return true;
    return slots.some((run) => [...slotsOf([run])].some((slot) => this.#isNewOwner(slot, id, run.epoch)));
  }

  /** Records another shard's gossip. Gossip never changes which slots this shard owns. */
  hear(gossip: ShardGossip): void {
    // A shard that has yet to enter its sharded cluster ignores gossip until the bootstrap shard has granted its slots.
    if (!isPledged(this)) this.meet(gossip);
  }

  /** As `hear`, but also for a pledged shard: the caller knows that this shard belongs to the sharded cluster. */
  meet(gossip: ShardGossip): void {
    if (!this.isNew(gossip)) return;
    const { id, asOf, nodes, slots } = gossip;
    this.remoteShards.set(id, { asOf, nodes });
    this.revision++;
    for (const { first, last, epoch } of slots)
      for (let slot = first; slot <= last; slot++)
        if (!this.table.isOwn(slot) && epoch > this.table.epochOf(slot)) this.table.set(slot, id, epoch);
  }

  #isNewOwner(slot: number, owner: ShardId, epoch: number): boolean {
    const known = this.table.ownerOf(slot);
    return known !== this.id && known !== owner && epoch > this.table.epochOf(slot);
  }

  // ── Keys ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The migration that has to send the changes of a key. */
  migrationSending(dbIndex: number, key: ByteString, pins: Pins): OutgoingMigration | undefined {
    if (this.#outgoingBySlot.size === 0) return undefined;
    const outgoing = this.#outgoingBySlot.get(slotOfKey(pins, dbIndex, key));
    return outgoing !== undefined && isSending(outgoing) ? outgoing : undefined;
  }

  /** All keys of a database were removed. */
  databaseEmptied(dbIndex: number, revision: number): void {
    for (const outgoing of this.outgoingMigrations.values())
      if (isSending(outgoing)) outgoing.changes.recordEmptied(dbIndex, revision);
  }

  /** Adds an outgoing migration without checks; for `begin`, and for restoring a state. */
  addOutgoing(outgoing: OutgoingMigration): void {
    this.outgoingMigrations.set(outgoing.id, outgoing);
    this.outgoingRevision++;
    for (const slot of slotsOf(outgoing.slots)) this.#outgoingBySlot.set(slot, outgoing);
  }
}

function isSending({ stage }: OutgoingMigration): boolean {
  return stage === "copying" || stage === "fenced";
}
