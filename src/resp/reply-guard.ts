// Keeps one reply within the memory that its process has left. The reply draws on the budget as it grows. If it does not fit, it is taken back,
// and an error takes its place; within a transaction, that of the element which was being written.
//
// A read is stopped at that point. A logged command runs to its end unaware, because the other replicas write no reply. The reply of one that
// changes data is never taken back: it was charged before the changes stayed (engine/limits/room.ts). That holds from feature level 20 on.

import { BudgetError } from "../base/budget.ts";
import { recordGarbage } from "../base/command-garbage.ts";
import type { MemoryBudget } from "../base/memory-budget.ts";
import { errorFor } from "./errors.ts";
import { workErrorFor } from "./work-errors.ts";

/** What the guard needs of the buffer. */
export interface GuardedBuffer {
  readonly sizeBytes: number;
  /** Drops all but the first `sizeBytes`, and whatever is written until `resume`. */
  discardFrom(sizeBytes: number): void;
  resume(): void;
  error(text: string): void;
}

/** A `logged-read` is in the log, but has a long reply only if it changes nothing, as SORT. */
export type ReplyKind = "read" | "logged-read" | "write" | "level-19-write";

export type ReplyMemory = Pick<MemoryBudget, "collectGarbage" | "spareBytes" | "take">;

/** The reserve pays for replies up to these sizes. That of a write may have elements that are nowhere else any more. */
const freeBytes = { read: 128 * 1024, logged: 1024 * 1024 } as const;
/** A handler's strings and objects for a byte of its reply. */
const garbagePerByte = 4;
const garbageBytesMax = 256 * 1024;
/** The memory of a larger reply is freed as soon as that is dropped, or the node would count as full. */
const collectedBytesMin = 4 * 1024 * 1024;

/** The error in the place of a reply. `hasWritten`: the command may have changed something. */
export function droppedReplyError(hasWritten: boolean, neededBytes: number, leftBytes: number): string {
  return (hasWritten ? workErrorFor.replyDropped : errorFor.needsMemory)(neededBytes, leftBytes);
}

/** One for each buffer. Outside of `begin` and `end` it admits everything. */
export class ReplyGuard {
  readonly #buffer: GuardedBuffer;
  readonly copyCount: number;
  #memory: ReplyMemory | null = null;
  #kind: ReplyKind = "read";
  /** Where the reply begins in the buffer, and its open element; -1 without one. */
  #from = 0;
  #elementFrom = -1;
  #shortage: { readonly neededBytes: number; readonly leftBytes: number } | null = null;

  /** The owner of the buffer makes `copyCount` copies of a complete reply. */
  constructor(buffer: GuardedBuffer, copyCount: number) {
    this.#buffer = buffer;
    this.copyCount = copyCount;
  }

  /** For a read, writing to the buffer may throw BudgetError from now on. */
  begin(memory: ReplyMemory | null, kind: ReplyKind): void {
    this.#memory = memory;
    this.#kind = kind;
    this.#from = this.#buffer.sizeBytes;
    this.#elementFrom = -1;
  }

  /** For a buffer whose contents become the reply that `outer` guards. */
  beginWithin(outer: ReplyGuard | undefined): void {
    if (outer !== undefined) this.begin(outer.#memory, outer.#kind);
  }

  /** Writes the error if the reply was dropped. It never throws. */
  end(): void {
    this.#elementFrom = -1;
    if (this.copyCount > 0) this.#fits(0, this.copyCount * (this.#buffer.sizeBytes - this.#from));
    this.#memory = null;
    if (this.#shortage !== null) this.#writeError(this.#kind === "level-19-write");
  }

  beginElement(): void {
    if (this.#shortage === null) this.#elementFrom = this.#buffer.sizeBytes;
  }

  /** `mayWrite` is about the element's own command. */
  endElement(mayWrite: boolean): void {
    if (this.#elementFrom < 0) return;
    this.#elementFrom = -1;
    if (this.#shortage !== null) this.#writeError(mayWrite);
  }

  /** To be called before `bytes` are allocated for the reply. False if the reply is dropped. */
  admits(bytes: number): boolean {
    if (this.#memory === null) return true;
    const garbageBytes = Math.min(bytes * garbagePerByte, garbageBytesMax);
    if (this.#isLarge(0)) recordGarbage(garbageBytes);
    if (this.#shortage !== null) return false;
    if (this.#fits(bytes, bytes + garbageBytes)) return true;
    if (this.#kind !== "read") return false;
    throw new BudgetError(this.#errorText(false));
  }

  #isLarge(addedBytes: number): boolean {
    const sizeBytes = this.#buffer.sizeBytes - this.#from + addedBytes;
    return this.#shortage !== null || sizeBytes > (this.#kind === "read" ? freeBytes.read : freeBytes.logged);
  }

  /** Drops the reply unless it is still small with `addedBytes`, or `takenBytes` are left. */
  #fits(addedBytes: number, takenBytes: number): boolean {
    const memory = this.#memory;
    if (this.#shortage !== null) return false;
    if (memory === null || !this.#isLarge(addedBytes) || memory.take(takenBytes)) return true;
    if (this.#kind === "write") return true;
    const from = Math.max(this.#from, this.#elementFrom);
    const heldBytes = this.#buffer.sizeBytes - from;
    this.#shortage = { neededBytes: heldBytes + takenBytes, leftBytes: heldBytes + memory.spareBytes };
    this.#buffer.discardFrom(from);
    if (heldBytes >= collectedBytesMin) memory.collectGarbage(true);
    return false;
  }

  #writeError(hasWritten: boolean): void {
    const text = this.#errorText(hasWritten);
    this.#shortage = null;
    this.#buffer.resume();
    this.#buffer.error(text);
  }

  #errorText(hasWritten: boolean): string {
    const { neededBytes, leftBytes } = this.#shortage!;
    return droppedReplyError(hasWritten, neededBytes, leftBytes);
  }
}
