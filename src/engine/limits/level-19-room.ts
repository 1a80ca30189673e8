// How entries of feature level 19 use their allowance. Each call of a script or transaction is refused by itself, and a script is rolled back
// only in some cases. It exists to replay those entries, and must not change; room.ts has today's rules.

import type { GivenArguments } from "../../base/argument-views.ts";
import { BudgetError } from "../../base/budget.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errorFor } from "../../resp/errors.ts";
import type { Collection } from "../../values/collections/collection.ts";
import { recordOf } from "../../values/table.ts";
import type { Call } from "../call.ts";
import type { DataCommand } from "../command.ts";
import {
  type Allowance,
  AllowanceInUse,
  effectsFactor,
  mayBeRefused,
  memoryFactor,
  memoryOfArguments,
  smallGrowthBytes,
  workBytesMin,
} from "./allowance.ts";
import type { CallPlace, OperationRoom } from "./room.ts";
import type { Work } from "./work.ts";

const megabyte = 1024 * 1024;
/** A command may use so much of what it has deleted. */
const reusedBytesMax = 8 * megabyte;
/** A script whose writes were charged more, which are about 300 small ones, is no longer rolled back. */
const undoneStepsMax = 50_000;

/** One for each `Execution`. Without an allowance, as below level 19, it admits everything. */
export class Level19Room implements OperationRoom {
  isOn = false;
  scriptBytes = 0;
  /** How many commands and calls were refused so far. */
  refusedCount = 0;
  /** The charges of the running script's writes, while it is an attempt only so that a refusal can undo it; else null. */
  undoneSteps: number | null = null;
  readonly #keyspace: Keyspace;
  readonly #memory: MemoryBudget;
  readonly #entry: AllowanceInUse;
  /** What the entry has used, and what that was before the running command. */
  #usedBytes = 0;
  #startBytes = 0;
  /** What the innermost running command has announced. */
  #requiredBytes = 0;
  #grownBytes = 0;

  constructor(keyspace: Keyspace, memory: MemoryBudget) {
    this.#keyspace = keyspace;
    this.#memory = memory;
    this.#entry = new AllowanceInUse(keyspace);
  }

  beginEntry(allowance: Allowance | null, entryBytes: number): void {
    this.#entry.beginEntry(allowance, entryBytes);
    this.isOn = false;
    this.#usedBytes = 0;
  }

  beginOperation({ command }: Call): void {
    this.isOn = this.#entry.allowance !== null && mayBeRefused(command);
    if (!this.isOn) return;
    this.#startBytes = this.#usedBytes = Math.max(0, this.#usedBytes);
    this.#requiredBytes = this.#grownBytes = 0;
  }

  get isNearlyUsedUp(): boolean {
    return this.isOn && this.#entry.dataBytes - this.#usedBytes < megabyte;
  }

  get leftBytes(): number {
    if (!this.isOn) return Infinity;
    const leftBytes = this.#entry.workBytes - this.#usedBytes - this.scriptBytes;
    return Math.max(workBytesMin, leftBytes) - this.#requiredBytes;
  }

  refusalOf(args: GivenArguments, place: CallPlace): string | null {
    if (!this.isOn || place === "part") return null;
    const bytes = memoryOfArguments(args);
    const isSmall = place === "script" && this.#usedBytes - this.#startBytes + bytes <= smallGrowthBytes;
    return this.#fits(bytes, Number(isSmall)) ? null : this.#refuse();
  }

  mayGrow(bytes: number): boolean {
    return !this.isOn || this.#fits((this.#grownBytes + bytes) * memoryFactor, 2);
  }

  grow(bytes: number): void {
    if (!this.mayGrow(bytes)) throw new BudgetError(this.#refuse());
    this.#grownBytes += bytes;
  }

  require(givenBytes: number): void {
    if (!this.isOn) return;
    const { feeds, replicationStream } = this.#keyspace;
    const bytes =
      feeds.all.length > 0 || replicationStream !== null ? givenBytes * effectsFactor : givenBytes;
    const { leftBytes } = this;
    if (bytes > leftBytes) {
      this.refusedCount++;
      throw new BudgetError(
        errorFor.needsMemory(this.#requiredBytes + bytes, this.#requiredBytes + leftBytes),
      );
    }
    this.#requiredBytes += bytes;
    this.#memory.expect(bytes);
  }

  endCommand(command: DataCommand, args: GivenArguments, dbIndex: number): null {
    if (!this.isOn) return null;
    let bytes = this.#entry.allocatedOf(this.#entry.growthAfter(command, dbIndex), args, this.#requiredBytes);
    if (this.#grownBytes > 0) bytes = Math.max(bytes, this.#grownBytes);
    this.#usedBytes = Math.max(this.#usedBytes + bytes * memoryFactor, this.#startBytes - reusedBytesMax);
    this.#requiredBytes = this.#grownBytes = 0;
    return null;
  }

  /** To be called before a write of a script with `undoneSteps`. `value` is that of its first key. True if the script's changes stay from now on. */
  endsUndo(steps: number, { after, perCounted }: Work, value: Collection | undefined): boolean {
    this.undoneSteps! += steps;
    const isLarge = value !== undefined && value.dataBytes > this.leftBytes / 2;
    const hasPages = isLarge && recordOf(value).snapshot.readTables !== undefined;
    const mayCopyAll = isLarge && (after !== null || perCounted > 0 || !hasPages);
    if (this.undoneSteps! <= undoneStepsMax && !mayCopyAll) return false;
    this.undoneSteps = null;
    return true;
  }

  /** Whether the data may grow by `bytes` with so many reserves beyond the first. A command may always add as much as it has deleted. */
  #fits(bytes: number, reserveCount: number): boolean {
    const usedBytes = this.#usedBytes + bytes;
    if (usedBytes <= this.#startBytes) return true;
    const fitsBesideScript =
      this.scriptBytes < workBytesMin || usedBytes + this.scriptBytes <= this.#entry.workBytes;
    return usedBytes <= this.#entry.dataBytesWith(reserveCount) && fitsBesideScript;
  }

  #refuse(): string {
    this.refusedCount++;
    return this.#entry.shortage;
  }
}
