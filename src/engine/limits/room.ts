// The room of an operation: a command, a transaction, a script or a function call. It is what the entry's allowance (allowance.ts) has left.
//
//   while it runs   all that it takes must fit: added data, temporary memory, its savepoint, its messages and effects, and its reply
//   at its end      it stays if it has added no data, or if those fit into the reserves
//
// A single command asks before it changes anything. Any other operation has a savepoint, and is rolled back (slots/attempt-runner.ts).
// All amounts follow from replicated state. The constants decide the results of log entries: changing one needs a new feature level.

import type { GivenArguments } from "../../base/argument-views.ts";
import { BudgetError, type CommandMemory } from "../../base/budget.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { keptFactor } from "../../keyspace/savepoint/kept-sizes.ts";
import { errorFor } from "../../resp/errors.ts";
import { workErrorFor } from "../../resp/work-errors.ts";
import type { Call } from "../call.ts";
import type { DataCommand } from "../command.ts";
import {
  type Allowance,
  AllowanceInUse,
  effectsFactor,
  mayBeRefused,
  memoryFactor,
  memoryOfArguments,
  resident,
  smallGrowthBytes,
  workBytesMin,
} from "./allowance.ts";

/** Where a call with the flag `denyoom` is: in a script; in a part of a cross-shard transaction, which has admitted it; or neither. */
export type CallPlace = "script" | "part" | "other";

/** What the rules of all feature levels have in common. */
export interface OperationRoom extends CommandMemory {
  /** The running operation can be refused for memory. */
  readonly isOn: boolean;
  /** The next operation may use up the first reserve. */
  readonly isNearlyUsedUp: boolean;
  /** The memory of the running script itself. */
  scriptBytes: number;
  /** As `AllowanceInUse.beginEntry`. */
  beginEntry(allowance: Allowance | null, entryBytes: number): void;
  /** To be called before each command that is within no other. `isServed`: it was blocked. */
  beginOperation(call: Call, isServed: boolean): void;
  /** To be called before a command with the flag `denyoom`. Returns the error reply if its arguments do not fit; else null. */
  refusalOf(args: GivenArguments, place: CallPlace): string | null;
  /** Whether `grow` would succeed. */
  mayGrow(bytes: number): boolean;
  /** To be called after each command, also within another one. Returns the error reply if the operation has to be rolled back; else null. */
  endCommand(command: DataCommand, args: GivenArguments, dbIndex: number): string | null;
}

/** What the room needs to know of the effects. */
export interface EffectSizes {
  /** The effects of the operation so far, as far as they are kept until its end. */
  readonly keptBytes: number;
  /** Whether a feed or a Redis replica gets the result of the running command. */
  copiesResult(): boolean;
}

const megabyte = 1024 * 1024;
/** The largest reply that a link between processes carries, and the largest that a buffer holds. */
const replyBytesMax = { forwarded: 1024 * megabyte, direct: 4000 * megabyte } as const;
/** The replies of a cross-shard part are copied so often on their way to the coordinator. */
const partReplyCopies = 3;
/** Short elements take up to so many times their stored size in a reply. */
const replyFactor = 4;
/** The replies of an entry wait together. So each byte of earlier ones takes this share from `workBytesMin`, down to `leastBytes`. */
const earlierReplyShare = 1 / 8;
const leastBytes = 256 * 1024;
/** Replies add up, unlike other temporary memory, so for them that minimum shrinks further. */
const leastReplyBytes = 1024;
/** Up to this size, replies that wait count twice: their copies are kept for a change of leader, or have yet to be collected as garbage. */
const replyCopyBytesMax = 24 * megabyte;

/** One for each `Execution`. Without an allowance, it limits only the size of replies. */
export class Room implements OperationRoom {
  scriptBytes = 0;
  /** The operation is a part of a cross-shard transaction. Once that is `decided`, the part runs whatever it needs. */
  part: "none" | "open" | "decided" = "none";
  /** The most that the running operation has taken at once. */
  peakBytes = 0;
  readonly #keyspace: Keyspace;
  readonly #memory: MemoryBudget;
  readonly #effects: EffectSizes;
  readonly #entry: AllowanceInUse;
  /** What earlier operations of the entry have added to the data, and their replies. */
  #earlierBytes = 0;
  #earlierReplyBytes = 0;
  /** How much of those replies they have removed from the data. */
  #earlierRemovedBytes = 0;
  #mayBeRefused = false;
  #replyBytesMax = 0;
  #heldBytesMax = Infinity;
  /** The operation's change of `used_memory`. */
  #addedBytes = 0;
  /** The memory that this takes. What its savepoint retains counts as still there. */
  #takenBytes = 0;
  /** What it has added without taking memory. Deleting that frees none. */
  #unallocatedBytes = 0;
  #seenRetainedBytes = 0;
  #replyBytes = 0;
  /** How many reserves beyond the first its commands may use; Infinity while none of them adds data. */
  #reserveCount = Infinity;
  /** What the innermost running command has announced. */
  #requiredBytes = 0;
  #grownBytes = 0;
  #repliesWithRemoved = false;

  /** `memory` decides nothing: it collects garbage before a command needs its place. */
  constructor(keyspace: Keyspace, memory: MemoryBudget, effects: EffectSizes) {
    this.#keyspace = keyspace;
    this.#memory = memory;
    this.#effects = effects;
    this.#entry = new AllowanceInUse(keyspace);
  }

  beginEntry(allowance: Allowance | null, entryBytes: number): void {
    this.#entry.beginEntry(allowance, entryBytes);
    this.#mayBeRefused = false;
    this.#earlierBytes = this.#earlierReplyBytes = this.#takenBytes = this.#replyBytes = 0;
    this.#earlierRemovedBytes = 0;
  }

  beginOperation(call: Call, isServed: boolean): void {
    const { caller, command, isAdmitted } = call;
    this.#earlierBytes += this.#netBytes;
    this.#earlierReplyBytes += this.#replyBytes;
    if (this.#addedBytes < 0) this.#earlierRemovedBytes += Math.min(this.#replyBytes, -this.#addedBytes);
    this.#mayBeRefused = mayBeRefused(command) && isAdmitted !== true;
    // Only one node knows where the client of a blocked command is.
    const isDirect = !(call.hasOrigin ?? call.origin != null) && !isServed && this.part === "none";
    this.#replyBytesMax = isDirect ? replyBytesMax.direct : replyBytesMax.forwarded;
    this.#heldBytesMax = caller.replyBytesMax ?? Infinity;
    this.#forgetOperation();
    this.peakBytes = 0;
  }

  /** A limit may stop the running operation. */
  get isLimited(): boolean {
    return this.#mayBeRefused && this.part !== "decided";
  }

  /** The operation is a part that was tried before its transaction was decided. The data may have grown since, or a limit been lowered. */
  get isTried(): boolean {
    return this.part === "decided" && this.#keyspace.rules.undoesOperations;
  }

  get isOn(): boolean {
    return this.#entry.allowance !== null && this.isLimited;
  }

  /** The disks limit the growth of the data, and not the memory. */
  get lacksDisk(): boolean {
    return this.#entry.allowance?.lacksDisk === true;
  }

  get isNearlyUsedUp(): boolean {
    return this.isOn && this.#entry.dataBytes - this.#earlierBytes - this.#takenBytes < megabyte;
  }

  get leftBytes(): number {
    return this.isOn
      ? this.#temporaryBytesMax(this.#workBytes - this.#heldBytes) - this.#temporaryBytes
      : Infinity;
  }

  refusalOf(args: GivenArguments, place: CallPlace): string | null {
    this.#reserveCount = 0;
    if (!this.isOn) return null;
    const bytes = memoryOfArguments(args);
    if (this.#keyspace.savepoint !== null) return this.refusalWith(0, bytes);
    return place === "part" || this.#keeps(bytes) ? null : this.#entry.shortage;
  }

  /**
   * To be called before any other command. The entries of a write in change feeds are not known yet, so it is refused if the
   * writes in flight have already added more than is free for data. The leader bounds their total (node/limits/feed-caps.ts).
   */
  refusalOfFeeds({ flags }: DataCommand, place: CallPlace): string | null {
    const { allowance } = this.#entry;
    const keyspace = this.#keyspace;
    if (allowance === null || keyspace.feeds.all.length === 0 || !this.isLimited) return null;
    if (place !== "other" || keyspace.savepoint !== null || !flags.includes("write")) return null;
    const grownBytes = (keyspace.dataBytes - allowance.baseBytes) * memoryFactor;
    const freeBytes = allowance.dataBytes - allowance.reserveBytes;
    return grownBytes > Math.max(freeBytes, workBytesMin) ? this.#entry.shortage : null;
  }

  mayGrow(bytes: number): boolean {
    const takenBytes = this.#earlierBytes + this.#netBytes + (this.#grownBytes + bytes) * memoryFactor;
    return !this.isOn || takenBytes <= this.#entry.dataBytesWith(2);
  }

  /** As `AllowanceInUse.dataBytesWith`, after the entry's earlier operations. */
  dataBytesWith(reserveCount: number): number {
    return this.#entry.dataBytesWith(reserveCount) - this.#earlierBytes;
  }

  /** What an operation may take that begins now. */
  get workBytes(): number {
    return this.#workBytes;
  }

  grow(bytes: number): void {
    this.#reserveCount = Math.min(this.#reserveCount, 2);
    if (this.#keyspace.savepoint !== null) this.check(0, bytes * memoryFactor);
    else if (!this.mayGrow(bytes)) throw new BudgetError(this.#entry.shortage);
    this.#grownBytes += bytes;
  }

  require(givenBytes: number): void {
    if (!this.isOn) return void (this.#requiredBytes += givenBytes);
    const bytes = this.#effects.copiesResult() ? givenBytes * effectsFactor : givenBytes;
    this.check(bytes);
    this.#requiredBytes += bytes;
    this.#memory.expect(bytes);
  }

  /** What the operation has added so far stays even if it is rolled back, so it counts like that of an earlier one. */
  excludeGrowth(): void {
    if (this.#entry.allowance !== null && this.#keyspace.savepoint === null)
      this.#earlierBytes += Math.max(0, this.#entry.growthOfAll()) * memoryFactor;
  }

  /** The memory that so many bytes of values take: with a tier, their pages leave as they are added. */
  residentOf(bytes: number): number {
    return this.#entry.allowance?.isTiered === true ? bytes * resident.share : bytes;
  }

  /** Whether a reply with all of a value of `dataBytes` would fit easily. */
  hasPlentyFor(dataBytes: number): boolean {
    return (
      replyFactor * dataBytes <=
      Math.min(
        Math.min(this.leftBytes, this.#replyRoomBytes - this.#replyBytes) / this.#copyCount,
        this.#replyBytesMax,
        this.#heldBytesMax,
      )
    );
  }

  /** As `hasPlentyFor`. If so, what the running command removes from the data counts as its reply. */
  admitsRemoved(dataBytes: number): boolean {
    return (this.#repliesWithRemoved = this.hasPlentyFor(dataBytes));
  }

  /** The error reply unless the operation's reply may grow by `bytes`. */
  refusalOfReply(bytes: number): string | null {
    if (!this.isLimited) return null;
    const allBytes = this.#replyBytes + bytes * this.#copyCount;
    if (allBytes / this.#copyCount > this.#replyBytesMax)
      return workErrorFor.replyTooLong(this.#replyBytesMax);
    const refusal = this.refusalOfSender(bytes) ?? this.refusalWith(bytes * this.#copyCount);
    if (refusal !== null || allBytes <= this.#replyRoomBytes) return refusal;
    return errorFor.needsMemory(allBytes, this.#replyRoomBytes);
  }

  /** The error reply unless the sender of the operation can hold `bytes` beside the reply so far. */
  refusalOfSender(bytes: number): string | null {
    const fits = this.#replyBytes / this.#copyCount + bytes <= this.#heldBytesMax;
    return fits ? null : workErrorFor.replyNotHeld(this.#heldBytesMax);
  }

  /** The reply has grown. */
  noteReply(bytes: number): void {
    this.#replyBytes += bytes * this.#copyCount;
  }

  /** Both of these. */
  addReply(bytes: number): string | null {
    const refusal = this.refusalOfReply(bytes);
    if (refusal === null) this.noteReply(bytes);
    return refusal;
  }

  /** As `refusalWith`, and throws BudgetError. */
  check(temporaryBytes: number = 0, dataBytes: number = 0): void {
    const refusal = this.refusalWith(temporaryBytes, dataBytes);
    if (refusal !== null) throw new BudgetError(refusal);
  }

  /** The one check while an operation runs: the error reply unless it fits with so much more temporary memory, and memory for data. */
  refusalWith(temporaryBytes: number, dataBytes: number = 0): string | null {
    if (!this.isOn) return null;
    const ownBytes = this.#temporaryBytes + temporaryBytes;
    const heldBytes = this.#heldBytes;
    const workBytes = this.#workBytes;
    const ownBytesMax = this.#temporaryBytesMax(workBytes - heldBytes);
    if (ownBytes > ownBytesMax) return errorFor.needsMemory(ownBytes, ownBytesMax);
    const takenBytes = heldBytes + this.#grownBytes * memoryFactor + dataBytes;
    const allBytes = takenBytes + ownBytes + this.scriptBytes;
    if (allBytes > this.peakBytes) this.peakBytes = allBytes;
    if (takenBytes <= workBytesMin) return null;
    // Small writes can also use the memory that deletions have freed within the process.
    const allBytesMax = Math.max(workBytes, this.#entry.dataBytesWith(2) - this.#earlierBytes);
    return allBytes <= allBytesMax ? null : errorFor.needsMemory(allBytes, allBytesMax);
  }

  endCommand(command: DataCommand, args: GivenArguments, dbIndex: number): string | null {
    const entry = this.#entry;
    if (entry.allowance === null) return null;
    const { savepoint } = this.#keyspace;
    const addedBytes = entry.growthAfter(command, dbIndex);
    if (this.#repliesWithRemoved) this.#replyBytes += Math.max(0, -addedBytes);
    const retainedBytes = savepoint === null ? 0 : savepoint.sizes.retainedBytes;
    const heldBytes = addedBytes + retainedBytes - this.#seenRetainedBytes;
    // Memory counts as free only when it is.
    let bytes =
      heldBytes > 0
        ? entry.allocatedOf(heldBytes, args, this.#requiredBytes)
        : Math.min(0, heldBytes + this.#unallocatedBytes);
    this.#unallocatedBytes += heldBytes - bytes;
    if (this.#grownBytes > 0) bytes = Math.max(bytes, this.#grownBytes);
    this.#addedBytes += this.#grownBytes > 0 ? Math.max(addedBytes, this.#grownBytes) : addedBytes;
    this.#takenBytes = Math.max(0, this.#takenBytes + bytes * memoryFactor);
    this.#seenRetainedBytes = retainedBytes;
    this.#requiredBytes = this.#grownBytes = 0;
    return savepoint === null ? null : this.refusalWith(0);
  }

  /** To be called at the end of an operation with a savepoint. `foreignBytes` of what it has added leave for other shards. Returns as `endCommand`. */
  refusalAtEnd(foreignBytes: number): string | null {
    if (!this.isOn) return null;
    const ownBytes = Math.min(this.#netBytes, (this.#addedBytes - foreignBytes) * memoryFactor);
    return this.#keeps(ownBytes) ? null : this.#entry.shortage;
  }

  /** The operation's savepoint has ended. */
  savepointEnded(isKept: boolean): void {
    this.#seenRetainedBytes = 0;
    if (isKept) return void (this.#takenBytes = this.#netBytes);
    if (this.#entry.allowance !== null) this.#entry.growthOfAll();
    this.#forgetOperation();
  }

  /** Whether the data may stay larger by `bytes` of memory. */
  #keeps(bytes: number): boolean {
    if (bytes <= 0 || this.#reserveCount === Infinity) return true;
    const isSmall = bytes <= smallGrowthBytes && this.#keyspace.savepoint !== null;
    const reserveCount = Math.max(this.#reserveCount, Number(isSmall));
    return this.#earlierBytes + bytes <= this.#entry.dataBytesWith(reserveCount);
  }

  get #copyCount(): number {
    return this.part === "none" ? 1 : partReplyCopies;
  }

  /** What stays of `#takenBytes` once the savepoint is released. */
  get #netBytes(): number {
    return Math.max(0, Math.min(this.#takenBytes, this.#addedBytes * memoryFactor));
  }

  /** `#takenBytes`, where the part that only replaces retained data counts as a copy of those would. */
  get #heldBytes(): number {
    const netBytes = this.#netBytes;
    return netBytes + (this.#takenBytes - netBytes) * (keptFactor / memoryFactor);
  }

  /** What earlier operations and prepared cross-shard transactions have left. */
  get #workBytes(): number {
    const reservedBytes = this.#keyspace.shard?.transactions.memoryBytes ?? 0;
    const replyBytes = this.#earlierReplyBytes - this.#reusedOf(this.#earlierRemovedBytes);
    return this.#entry.workBytes - this.#earlierBytes - replyBytes - reservedBytes;
  }

  /** How much of the memory of removed data their replies can use. It is free only after a garbage collection, which full nodes cannot await. */
  #reusedOf(removedBytes: number): number {
    return Math.max(0, Math.min(removedBytes / 2, this.#entry.dataBytes));
  }

  #temporaryBytesMax(freeBytes: number): number {
    return Math.max(leastBytes, this.#grantedBytes, freeBytes - this.scriptBytes);
  }

  /** What the operation's reply may take beside those that may still be waiting. */
  get #replyRoomBytes(): number {
    if (!this.isOn) return Infinity;
    const { removedBytes } = this.#entry;
    const copyBytes = Math.min(removedBytes + this.#earlierReplyBytes, replyCopyBytesMax);
    const ofEntryBytes = this.#earlierRemovedBytes;
    const reusedBytes = this.#reusedOf(removedBytes + ofEntryBytes) - this.#reusedOf(ofEntryBytes);
    const leftBytes = this.#workBytes + reusedBytes - removedBytes - copyBytes;
    return Math.max(leastReplyBytes, this.#grantedBytes, leftBytes);
  }

  /** What an operation may take although the allowance is used up. */
  get #grantedBytes(): number {
    return workBytesMin - this.#earlierReplyBytes * earlierReplyShare;
  }

  get #temporaryBytes(): number {
    const { savepoint } = this.#keyspace;
    const bytes = this.#requiredBytes + this.#replyBytes;
    if (savepoint === null) return bytes;
    const { copiedBytes, keyBytes } = savepoint.sizes;
    return bytes + keyBytes + this.residentOf(copiedBytes) + savepoint.heldBytes + this.#effects.keptBytes;
  }

  #forgetOperation(): void {
    this.#addedBytes = this.#takenBytes = this.#unallocatedBytes = this.#seenRetainedBytes = 0;
    this.#replyBytes = this.#requiredBytes = this.#grownBytes = 0;
    this.#reserveCount = Infinity;
    this.#repliesWithRemoved = false;
  }
}
