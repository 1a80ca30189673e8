// Keeps the commands of a log entry within the memory that the nodes have left. Only the leader knows that figure, so it logs it with the
// entry (node/space/entry-allowance.ts). What the commands use of it follows from replicated sizes, so all replicas refuse the same ones.
//
//   │ data │ free for data │ scripts │ small scripts │ commands that Redis never refuses │ only temporary memory │
//                          └──────────── three reserves, for emptying a full cluster ────┘
//          └────── dataBytes ────────┘
//          └────────────────────────────────────── workBytes ────────────────────────────────────────────────────┘
//
// The leader refuses other commands that add data before the first reserve is used. The constants decide the results of log entries:
// changing one needs a new feature level.

import { argumentsOf, type GivenArguments } from "../../base/argument-views.ts";
import { BudgetError, type CommandMemory } from "../../base/budget.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { DataCommand } from "../command.ts";
import { bytesOfArguments } from "./work.ts";

/** What the leader writes into an entry. The sizes are of real memory, unless `lacksDisk`. */
export interface Allowance {
  /** The size of the data when the leader measured. Entries before this one may have added to it. */
  baseBytes: number;
  /** What the data may grow by, with the first reserve. Negative once the others are in use. */
  dataBytes: number;
  /** The size of each reserve. */
  reserveBytes: number;
  /** What the growth of the data and the temporary memory of one command may take together. */
  workBytes: number;
  /** `dataBytes` is limited by a disk. */
  lacksDisk: boolean;
  /** The nodes move values to their tiers as fast as they are added. */
  isTiered: boolean;
}

/** One object to be filled again and again. */
export function newAllowance(): Allowance {
  return {
    baseBytes: 0.5,
    dataBytes: 0.5,
    reserveBytes: 0.5,
    workBytes: 0.5,
    lacksDisk: false,
    isTiered: false,
  };
}

const megabyte = 1024 * 1024;
/** The memory that a byte of `used_memory` takes. */
const memoryFactor = 1.25;
/** What an argument may add beyond its bytes. */
const argumentOverheadBytes = 48;
/** A script that adds no more may use the second reserve, so that large results do not stop the bookkeeping of a queue. */
const smallScriptBytes = 1024;
/** Any command has so much temporary memory, or deletions could fail. */
const workBytesMin = megabyte;
/** Growth beyond this that a command has not announced takes no memory yet: a copy shares its pages, and zeros have none. */
const unannouncedBytesMax = 64 * 1024;
/** For that reason, earlier entries never use up an eighth of the allowance, or so much. */
const keptBytesMax = 4 * megabyte;
/** A command may use so much of what it has deleted. Snapshots and copies can keep deleted values in memory. */
const reusedBytesMax = 8 * megabyte;
/** With a tier, what stays in memory of an argument, and of a byte. */
const resident = { bytesPerArgument: 128, share: 1 / 8 } as const;
/** A feed or a Redis replica gets a result as a payload, which is copied once more. */
const effectsFactor = 3;

/** One for each `Execution`. Without an allowance it admits everything. */
export class AllowanceMeter implements CommandMemory {
  /** The running command can be refused. */
  isOn = false;
  /** How many commands and calls were refused so far. */
  refusedCount = 0;
  /** The memory of the running script itself. */
  scriptBytes = 0;
  readonly #keyspace: Keyspace;
  readonly #memory: MemoryBudget;
  #allowance: Allowance | null = null;
  /** What was left when the entry began, and what it has used since. */
  #dataBytes = 0;
  #workBytes = 0;
  #usedBytes = 0;
  /** `#usedBytes` before the running command. */
  #startBytes = 0;
  /** The size of each database and of the definitions, as `#usedBytes` knows it. */
  readonly #seenBytes = new Float64Array(databaseCount);
  #seenDefinitionBytes = 0;
  /** What the innermost running command has announced. */
  #requiredBytes = 0;
  #grownBytes = 0;

  /** `memory` decides nothing: it collects garbage before a command needs its place. */
  constructor(keyspace: Keyspace, memory: MemoryBudget) {
    this.#keyspace = keyspace;
    this.#memory = memory;
  }

  /** `allowance` must not change until the next call. The leader has admitted the `entryBytes` of the commands themselves. */
  beginEntry(allowance: Allowance | null, entryBytes: number): void {
    this.#allowance = allowance;
    this.isOn = false;
    if (allowance === null) return;
    this.#seenBytes.fill(0);
    this.#seenDefinitionBytes = 0;
    const earlierBytes = Math.max(0, this.#growthOfAll() - allowance.baseBytes) * memoryFactor;
    this.#dataBytes = leftOf(allowance.dataBytes, earlierBytes, 2 * entryBytes);
    this.#workBytes = leftOf(allowance.workBytes, earlierBytes, 2 * entryBytes);
    this.#usedBytes = 0;
  }

  /** To be called before each command that is within no other. Those that repeat what has happened elsewhere are never refused. */
  beginCommand({ bringsData, group, runsOthers }: DataCommand): void {
    this.isOn = this.#allowance !== null && (group !== "raft" || runsOthers === true) && bringsData !== true;
    if (!this.isOn) return;
    this.#startBytes = this.#usedBytes = Math.max(0, this.#usedBytes);
    this.#requiredBytes = this.#grownBytes = 0;
  }

  /** The next script may use up the first reserve. */
  get isNearlyUsedUp(): boolean {
    return this.isOn && this.#dataBytes - this.#usedBytes < megabyte;
  }

  get leftBytes(): number {
    if (!this.isOn) return Infinity;
    return Math.max(workBytesMin, this.#workBytes - this.#usedBytes - this.scriptBytes) - this.#requiredBytes;
  }

  /** The error reply to a command with the flag `denyoom` if its arguments do not fit; else null. Only while `isOn`. */
  refusalOf(args: GivenArguments, isOfScript: boolean): string | null {
    const all = argumentsOf(args);
    const bytes = (bytesOfArguments(all, 1) + (all.length - 1) * argumentOverheadBytes) * memoryFactor;
    const isSmall = isOfScript && this.#usedBytes - this.#startBytes + bytes <= smallScriptBytes;
    return this.#fits(bytes, Number(isSmall)) ? null : this.#refuse();
  }

  /** Whether `grow` would succeed. */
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

  /** To be called after each command, also within another one. Only while `isOn`. */
  endCommand(command: DataCommand, args: GivenArguments, dbIndex: number): void {
    // A sum over six databases would make a SET a fifth slower.
    const isInOneDatabase = command.keySpecs.length > 0 && command.keysInDatabases === undefined;
    let bytes = isInOneDatabase ? this.#growthOf(dbIndex) + this.#growthOfDefinitions() : this.#growthOfAll();
    if (bytes > resident.bytesPerArgument) bytes = this.#allocatedOf(bytes, args);
    if (this.#grownBytes > 0) bytes = Math.max(bytes, this.#grownBytes);
    this.#usedBytes = Math.max(this.#usedBytes + bytes * memoryFactor, this.#startBytes - reusedBytesMax);
    this.#requiredBytes = this.#grownBytes = 0;
  }

  /** These three give the growth since they last looked. */
  #growthOfAll(): number {
    let bytes = this.#growthOfDefinitions();
    for (let index = 0; index < this.#keyspace.usedDatabaseCount; index++) bytes += this.#growthOf(index);
    return bytes;
  }

  #growthOf(dbIndex: number): number {
    const seenBytes = this.#seenBytes[dbIndex]!;
    return (this.#seenBytes[dbIndex] = this.#keyspace.dataBytesIn(dbIndex)) - seenBytes;
  }

  #growthOfDefinitions(): number {
    const seenBytes = this.#seenDefinitionBytes;
    return (this.#seenDefinitionBytes = this.#keyspace.definitions.dataBytes) - seenBytes;
  }

  /** What takes memory of the `addedBytes` by which a command has made the data grow. */
  #allocatedOf(addedBytes: number, args: GivenArguments): number {
    const all = argumentsOf(args);
    const overheadBytes = all.length * resident.bytesPerArgument;
    const isTiered = this.#allowance!.isTiered;
    const bytes = isTiered ? Math.min(addedBytes, overheadBytes + addedBytes * resident.share) : addedBytes;
    if (bytes <= unannouncedBytesMax) return bytes;
    const announcedBytes = this.#requiredBytes + overheadBytes + 2 * bytesOfArguments(all, 1);
    return Math.min(bytes, unannouncedBytesMax + announcedBytes);
  }

  /** Whether the data may grow by `bytes` with so many reserves beyond the first. A command may always add as much as it has deleted. */
  #fits(bytes: number, reserveCount: number): boolean {
    const usedBytes = this.#usedBytes + bytes;
    const bytesMax = this.#dataBytes + reserveCount * this.#allowance!.reserveBytes;
    return usedBytes <= this.#startBytes || (usedBytes <= bytesMax && this.#fitsBesideScript(usedBytes));
  }

  #fitsBesideScript(usedBytes: number): boolean {
    return this.scriptBytes < workBytesMin || usedBytes + this.scriptBytes <= this.#workBytes;
  }

  #refuse(): string {
    this.refusedCount++;
    return this.#allowance!.lacksDisk ? errors.diskNearlyFull : errors.outOfMemory;
  }
}

/** What is left of `allowedBytes` after earlier entries. */
function leftOf(allowedBytes: number, earlierBytes: number, admittedBytes: number): number {
  const keptBytes = Math.min(allowedBytes, Math.min(allowedBytes / 8, keptBytesMax) + admittedBytes);
  return Math.max(allowedBytes - earlierBytes, allowedBytes > 0 ? keptBytes : -Infinity);
}
