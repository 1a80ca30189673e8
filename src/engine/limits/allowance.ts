// What the commands of a log entry may use of the memory that the nodes have left. Only the leader knows that figure, so it logs it with the
// entry (node/space/entry-allowance.ts). What they use of it follows from replicated sizes (room.ts), so all replicas refuse the same ones.
//
//   │ data │ free for data │ operations │ small operations │ what Redis never refuses │ only temporary memory │
//                          └───────────── three reserves, for emptying a full cluster ┘
//          └──────── dataBytes ─────────┘
//          └─────────────────────────────────────── workBytes ────────────────────────────────────────────────┘
//
// The leader admits no command with the flag `denyoom` once the free memory for data is gone. The constants decide the results of log
// entries: changing one needs a new feature level.

import { argumentsOf, type GivenArguments } from "../../base/argument-views.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errors } from "../../resp/errors.ts";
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
  /** What the growth of the data and the temporary memory of one operation may take together. */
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
export const memoryFactor = 1.25;
/** An operation that adds no more may use the second reserve, so that large results do not stop the bookkeeping of a queue. */
export const smallGrowthBytes = 1024;
/** Any operation has so much temporary memory, or deletions could fail. */
export const workBytesMin: number = megabyte;
/** A feed or a Redis replica gets a result as a payload, which is copied once more. */
export const effectsFactor = 3;
/** With a tier, what stays in memory of an argument, and of a byte. */
export const resident = { bytesPerArgument: 128, share: 0.125 } as const;
/** What an argument may add beyond its bytes. */
const argumentOverheadBytes = 48;
/** Growth beyond this that a command has not announced takes no memory yet: zeros have no pages. */
const unannouncedBytesMax = 64 * 1024;
/** For that reason, earlier entries never use up an eighth of the allowance, or so much. */
const keptBytesMax = 4 * megabyte;

/** The memory that a command takes if it stores all its arguments. */
export function memoryOfArguments(args: GivenArguments): number {
  const all = argumentsOf(args);
  return (bytesOfArguments(all, 1) + (all.length - 1) * argumentOverheadBytes) * memoryFactor;
}

/** The allowance of the running entry, and the growth of the data within that entry. */
export class AllowanceInUse {
  /** Null if nothing limits the entry. */
  allowance: Allowance | null = null;
  /** What earlier entries have left of the allowance. */
  dataBytes = Infinity;
  workBytes = Infinity;
  /** What earlier entries have removed from the data since the leader measured. It may be in replies that have not been sent. */
  removedBytes = 0;
  readonly #keyspace: Keyspace;
  /** The size of each database and of the definitions when their growth was last asked for. */
  readonly #seenBytes = new Float64Array(databaseCount);
  #seenDefinitionBytes = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** `allowance` must not change until the next call. The leader has admitted the `entryBytes` of the commands themselves. */
  beginEntry(allowance: Allowance | null, entryBytes: number): void {
    this.allowance = allowance;
    this.dataBytes = this.workBytes = Infinity;
    if (allowance === null) return;
    this.#seenBytes.fill(0);
    this.#seenDefinitionBytes = 0;
    const grownBytes = this.growthOfAll() - allowance.baseBytes;
    const earlierBytes = Math.max(0, grownBytes) * memoryFactor;
    this.dataBytes = leftOf(allowance.dataBytes, earlierBytes, 2 * entryBytes);
    this.workBytes = leftOf(allowance.workBytes, earlierBytes, 2 * entryBytes);
    // No replies that large were admitted, so a large key was deleted.
    const isDeletion = -grownBytes > 2 * this.workBytes;
    this.removedBytes = Math.max(0, isDeletion ? this.workBytes / 2 : -grownBytes);
  }

  /** What the data may grow by with so many reserves beyond the first. */
  dataBytesWith(reserveCount: number): number {
    return this.dataBytes + reserveCount * (this.allowance?.reserveBytes ?? 0);
  }

  /** The error reply if they may not grow. */
  get shortage(): string {
    return this.allowance?.lacksDisk === true ? errors.diskNearlyFull : errors.outOfMemory;
  }

  /** The growth, since the last call, of the databases that the command may have changed. */
  growthAfter(command: DataCommand, dbIndex: number): number {
    // A sum over six databases would make a SET a fifth slower.
    const isInOneDatabase = command.keySpecs.length > 0 && command.keysInDatabases === undefined;
    return isInOneDatabase ? this.#growthOf(dbIndex) + this.#growthOfDefinitions() : this.growthOfAll();
  }

  /** The same for all databases. */
  growthOfAll(): number {
    let bytes = this.#growthOfDefinitions();
    for (let index = 0; index < this.#keyspace.usedDatabaseCount; index++) bytes += this.#growthOf(index);
    return bytes;
  }

  /** What takes memory of the `addedBytes` by which a command has made the data grow, after it has announced `requiredBytes`. */
  allocatedOf(addedBytes: number, args: GivenArguments, requiredBytes: number): number {
    if (addedBytes <= resident.bytesPerArgument) return addedBytes;
    const all = argumentsOf(args);
    const overheadBytes = all.length * resident.bytesPerArgument;
    const isTiered = this.allowance!.isTiered;
    const bytes = isTiered ? Math.min(addedBytes, overheadBytes + addedBytes * resident.share) : addedBytes;
    if (bytes <= unannouncedBytesMax) return bytes;
    const announcedBytes = requiredBytes + overheadBytes + 2 * bytesOfArguments(all, 1);
    return Math.min(bytes, unannouncedBytesMax + announcedBytes);
  }

  #growthOf(dbIndex: number): number {
    const seenBytes = this.#seenBytes[dbIndex]!;
    return (this.#seenBytes[dbIndex] = this.#keyspace.dataBytesIn(dbIndex)) - seenBytes;
  }

  #growthOfDefinitions(): number {
    const seenBytes = this.#seenDefinitionBytes;
    return (this.#seenDefinitionBytes = this.#keyspace.definitions.dataBytes) - seenBytes;
  }
}

/** Whether a command that is within no other can be refused. Those that repeat what has happened elsewhere cannot. */
export function mayBeRefused({ bringsData, group, runsOthers }: DataCommand): boolean {
  return (group !== "raft" || runsOthers === true) && bringsData !== true;
}

/** What is left of `allowedBytes` after earlier entries. */
function leftOf(allowedBytes: number, earlierBytes: number, admittedBytes: number): number {
  const keptBytes = Math.min(allowedBytes, Math.min(allowedBytes / 8, keptBytesMax) + admittedBytes);
  return Math.max(allowedBytes - earlierBytes, allowedBytes > 0 ? keptBytes : -Infinity);
}
