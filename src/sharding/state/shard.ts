// One of several shards, as its own log has it: which slots it owns, which are on their way to or from it, and what it has heard
// of others. All replicas of the shard hold the same, and ask it before each command.
//
// A slot is handed over in the log of the shard that gets it, and in no other place. Between FENCE here and the word of the other shard nobody
// answers for it. Why that leaves each slot exactly one owner, whatever fails, is told in docs/safety.md.

import { assert } from "../../base/assert.ts";
import { keySlot } from "../../base/key-slot.ts";
import { ChangeRecord } from "./change-record.ts";
import type { IncomingMigration, IncomingStatus, OutgoingMigration, PastMigration } from "./migration.ts";
import { type Pins, slotOfKey } from "./pins.ts";
import { formatNodes, type RemoteShard, type ShardGossip, type ShardNode } from "./remote-shard.ts";
import { type ShardId, SlotTable } from "./slot-table.ts";
import { hasSlot, overlap, slotCount, type SlotRange, slotsOf } from "./slots.ts";
import { claim, isPledged } from "./sharded-cluster.ts";
import type { LostShard } from "./lost-shard.ts";
import { Transactions } from "./transactions.ts";

/** Whether a shard answers for a slot: not while it is fenced, and not when it is another's. */
export type SlotStanding = "served" | "fenced" | "elsewhere";

/** As much of a move as its source tells with each word. */
type MigrationHeader = Pick<IncomingMigration, "id" | "slots" | "epoch" | "source">;

const pastMigrationsMax = 1000;

export class Shard {
  readonly id: ShardId;
  /** Shards of one sharded cluster hand slots to each other: the id of that which has founded it. */
  shardedClusterId: ShardId;
  readonly table: SlotTable;
  readonly remoteShards = new Map<ShardId, RemoteShard>();
  /** Shards that have left the sharded cluster, and do not come back under that name: whatever is said of them is old. */
  readonly departed = new Set<ShardId>();
  /** Shards that were declared lost (takeover.ts). They are never forgotten, because their nodes may come back at any time. */
  readonly lost = new Map<ShardId, LostShard>();
  readonly outgoingMigrations = new Map<string, OutgoingMigration>();
  readonly incomingMigrations = new Map<string, IncomingMigration>();
  readonly transactions = new Transactions();
  /** For each shard, the position in its log of the last numbered message that was delivered here. */
  readonly lastMessages = new Map<ShardId, { readonly index: number; readonly ordinal: number }>();
  /** How often another shard has dropped messages that it had yet to relay here. Of this node alone. */
  messageGapCount = 0;
  /** The newest last. Of this node alone, from its start on. */
  readonly past: PastMigration[] = [];
  /** Moves that have begun after this time of the log are in `past` when they are over; of others it may have lost some. */
  pastSinceMs = 0;
  /** Time of the entry at hand. */
  nowMs = 0;
  /** Rises with each gossip message from other shards; local to this node. */
  revision = 0;
  /** Grows with each change of `outgoingMigrations`. It is not replicated. */
  outgoingRevision = 0;
  /** The move that a slot leaves with, until it is cancelled or its keys are freed here. */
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

  /** The same with some of the slots; the others are nobody's (sharded-cluster.ts). */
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

  /** A client has published a numbered message in the entry at `index`. */
  recordPublished(index: number): void {
    const last = this.lastMessages.get(this.id);
    this.lastMessages.set(this.id, { index, ordinal: last?.index === index ? last.ordinal + 1 : 1 });
  }

  /** No other shard can have keys. */
  get servesAllSlots(): boolean {
    if ([...this.outgoingMigrations.values()].some(({ stage }) => stage === "fenced")) return false;
    return this.table.runs().every(({ owner }) => owner === this.id);
  }

  /** It has joined others and has no slots, never had any, and none are on their way to it. */
  get isNewcomer(): boolean {
    if (this.id === this.shardedClusterId || this.incomingMigrations.size > 0) return false;
    return this.table.runs().every(({ owner, settledEpoch }) => owner !== this.id && settledEpoch === 0);
  }

  /** The move of the slot away from here that is not over yet. */
  outgoingMigrationOf(slot: number): OutgoingMigration | undefined {
    return this.#outgoingBySlot.get(slot);
  }

  /** The leader of the slot's owner, another shard; undefined when nobody is known. */
  nodeFor(slot: number): ShardNode | undefined {
    return this.remoteShards.get(this.table.ownerOf(slot))?.nodes[0];
  }

  // ── The source's log ────────────────────────────────────────────────────────────────────────────────────────────

  /** Begins to move `slots` to `target`; false when that cannot be. */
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

  /** Nobody is answered for the slots from here on, until the target has decided. */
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

  /** The target has accepted: the slots are its own. */
  release(id: string): boolean {
    if (!this.#advance(id, "fenced", "released")) return false;
    const { slots, target, epoch } = this.outgoingMigrations.get(id) as OutgoingMigration;
    for (const slot of slotsOf(slots)) this.table.set(slot, target, epoch + 1);
    return true;
  }

  /** The target has refused, for good: the slots are served here again. */
  lift(id: string): boolean {
    return this.#advance(id, "fenced", "cancelled");
  }

  /** Gives up a move, if the target has yet to accept it; false when it is over. */
  cancel(id: string): boolean {
    const outgoing = this.outgoingMigrations.get(id);
    if (outgoing === undefined || this.#advance(id, "copying", "cancelled")) return outgoing !== undefined;
    outgoing.isGivenUp = true;
    this.outgoingRevision++;
    return outgoing.stage === "fenced";
  }

  /** The target has forgotten the move, and no key of the slots is left here. */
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

  /** Makes room for slots that are to come; no effect on a move that is known. False when they cannot come, now or ever. */
  prepare({ id, slots, epoch, source }: MigrationHeader): boolean {
    if (this.incomingMigrations.has(id)) return true;
    if (this.lost.has(source)) return false;
    for (const slot of slotsOf(slots)) {
      if (this.table.settledEpochOf(slot) >= epoch || this.table.isOwn(slot)) return false;
      // Keys of an earlier stay may still be here.
      if (this.#outgoingBySlot.has(slot)) return false;
    }
    const others = this.#openIncomingOf(slots);
    if (others.some((other) => other.epoch >= epoch)) return false;
    // A move begins only when the one before it is over, whatever this shard was told of that.
    for (const older of others) {
      this.incomingMigrations.delete(older.id);
      for (const slot of slotsOf(older.slots)) this.table.settle(slot, older.epoch);
    }
    this.incomingMigrations.set(id, this.#newIncoming({ id, source, slots, epoch }, "staging"));
    return true;
  }

  /** Moves hither of some of these slots that are not decided. */
  #openIncomingOf(slots: readonly SlotRange[]): readonly IncomingMigration[] {
    return [...this.incomingMigrations.values()].filter(
      (incoming) => incoming.stage === "staging" && overlap(incoming.slots, slots),
    );
  }

  /** Takes the piece that follows `pieceCount` others. One that comes late, or twice, is not taken. */
  stage(id: string, pieceCount: number, piece: { progress: string; texts: readonly string[] }): void {
    const incoming = this.incomingMigrations.get(id);
    if (incoming?.stage !== "staging" || incoming.pieces.length !== pieceCount) return;
    incoming.pieces.push(piece.texts);
    incoming.progress = piece.progress;
  }

  /** The one moment at which the slots become this shard's. The keys are the caller's affair; the move is `staging`. */
  accept(id: string): void {
    const incoming = this.incomingMigrations.get(id);
    assert(incoming?.stage === "staging", "a move that is not decided yet");
    for (const slot of slotsOf(incoming.slots)) this.table.set(slot, this.id, incoming.epoch + 1);
    this.#settle(incoming, "accepted");
  }

  /** Decides that the slots do not come with this move, unless it is decided already. It need not be known. */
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

  /** Notes what another shard says of itself. Nothing that is said changes which slots are this shard's own. */
  hear(gossip: ShardGossip): void {
    // Who has yet to enter a sharded cluster takes nobody's word but the founder's.
    if (!isPledged(this)) this.meet(gossip);
  }

  /** As `hear`, from whoever says that this shard belongs to the sharded cluster. */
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

  /** A key has changed, with `revision`. Returns the migration that has to send it. */
  keyChanged(dbIndex: number, key: string, revision: number, pins: Pins): OutgoingMigration | undefined {
    if (this.#outgoingBySlot.size === 0) return undefined;
    const outgoing = this.#outgoingBySlot.get(slotOfKey(pins, dbIndex, key));
    if (outgoing === undefined || !isSending(outgoing)) return undefined;
    outgoing.changes.record(dbIndex, key, revision);
    return outgoing;
  }

  /** All keys of a database were removed. */
  databaseEmptied(dbIndex: number, revision: number): void {
    for (const outgoing of this.outgoingMigrations.values())
      if (isSending(outgoing)) outgoing.changes.recordEmptied(dbIndex, revision);
  }

  /** Takes up a move as it is; for `begin`, and for whoever restores a state. */
  addOutgoing(outgoing: OutgoingMigration): void {
    this.outgoingMigrations.set(outgoing.id, outgoing);
    this.outgoingRevision++;
    for (const slot of slotsOf(outgoing.slots)) this.#outgoingBySlot.set(slot, outgoing);
  }
}

function isSending({ stage }: OutgoingMigration): boolean {
  return stage === "copying" || stage === "fenced";
}
