// Enforces maxmemory while commands are applied, from replicated state alone, so that every replica refuses and evicts the same.
//
//   before a command   over the limit with nothing to evict: a command that needs memory is refused, as in Redis
//   within a command   whose arguments state a size, such as BF.RESERVE: that size must fit before it is allocated
//   within a script    or a transaction: it may pass the limit, as in Redis, until it has added its allowance. Then it is rolled back
//   after a command    far over the limit with keys to evict: as much is evicted at once as the command has added
//
// The constants decide the results of log entries: changing one needs a new feature level.

import { BudgetError } from "../../base/budget.ts";
import { evictDownTo } from "../../keyspace/immediate-eviction.ts";
import type { ChangingCommand } from "../../keyspace/keyspace-observer.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { excessBytes, hasEvictableKeys, usedMemory } from "../../keyspace/memory-limit.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import { errors } from "../../resp/errors.ts";
import { noReply } from "../../resp/no-reply.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";

const megabyte = 1024 * 1024;

/** What one script or transaction may add while the data are over the limit: half of the limit, and at least this. */
const allowanceBytesMin = 64 * megabyte;
/** How far over the limit eviction is left to the leader, which chooses better: a quarter of the limit, and at least this. */
const marginBytesMin = 16 * megabyte;

/** The command that observers see while keys are evicted. */
const eviction: ChangingCommand = { name: "raft.evict", group: "raft" };

/** Checks the commands of one keyspace, one after the other. To be used only while there is a limit. */
export class MemoryGuard {
  readonly #keyspace: Keyspace;
  /** The size of the data when the running command began. */
  #startBytes = 0;
  /** Commands without the flag `denyoom` that have added data after the allowance was used up, such as XREADGROUP. */
  readonly #growing = new Set<DataCommand>();

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** To be called before each command of a log entry. */
  begin(): void {
    this.#startBytes = this.#keyspace.dataBytes;
    if (this.#growing.size > 0) this.#growing.clear();
  }

  /** Whether the running script or transaction has added its allowance, and the data are over the limit. */
  get isAllowanceUsed(): boolean {
    const keyspace = this.#keyspace;
    const { limits } = keyspace;
    const allowanceBytes = Math.max(limits.memoryBytes / 2, allowanceBytesMin);
    return keyspace.dataBytes - this.#startBytes >= allowanceBytes && excessBytes(keyspace, limits) > 0;
  }

  /** Whether the commands behind the running one have to follow an eviction: it has taken the data over the limit. */
  get endsSequence(): boolean {
    const keyspace = this.#keyspace;
    const { dataBytes, limits, rules } = keyspace;
    const excess = rules.endsSequenceAtMemoryLimit ? excessBytes(keyspace, limits) : 0;
    return excess > 0 && excess <= dataBytes - this.#startBytes && hasEvictableKeys(keyspace, limits);
  }

  /** Once the allowance is used: calls `run` unless `command` would add more. False when it was refused. */
  runUnlessGrowing(command: DataCommand, run: () => void): boolean {
    if (needsMemory({ command }) || this.#growing.has(command)) return false;
    const beforeBytes = this.#keyspace.dataBytes;
    run();
    if (this.#keyspace.dataBytes > beforeBytes && command.runsOthers !== true) this.#growing.add(command);
    return true;
  }

  /** To be called after each command of a log entry. */
  end(call: Invocation): void {
    const keyspace = this.#keyspace;
    const { limits, dataBytes } = keyspace;
    const marginBytes = Math.max(limits.memoryBytes / 4, marginBytesMin);
    // No more than the command has added: after maxmemory was lowered, the rest goes in the leader's small steps.
    const dueBytes = Math.min(dataBytes - this.#startBytes, excessBytes(keyspace, limits) - marginBytes);
    if (dueBytes <= 0 || !hasEvictableKeys(keyspace, limits)) return;
    keyspace.observer?.commandBegins(eviction, noReply);
    evictDownTo(keyspace, dataBytes - dueBytes, new Set(call.args));
  }
}

/** Whether a command needs memory, by its flag. Scripts do not have it: they learn of a shortage by `Caller.noMemory`. */
export function needsMemory({ command }: Pick<Invocation, "command">): boolean {
  return command.flags.includes("denyoom");
}

/** The error reply to a command that needs memory, for a caller with `noMemory`. */
export function shortageError({ noDiskSpace }: Caller): string {
  return noDiskSpace === true ? errors.diskNearlyFull : errors.outOfMemory;
}

/** The same for a script or one of its calls. Unless Redis would give that error too, it stops the operation. */
export function shortageOf({ attempts, caller, isAboveMaxmemory, part }: DataContext): string {
  if (!isAboveMaxmemory && part?.mayBeAboveMaxmemory !== true) attempts.stopAtLimit(shortageError(caller));
  return shortageError(caller);
}

/**
 * Throws BudgetError unless `addedBytes` more fit into maxmemory. Where other keys can be evicted, the value that they belong to must fit,
 * which has `valueBytes` with them.
 */
export function checkMemoryFor(
  { keyspace, room }: DataContext,
  addedBytes: number,
  valueBytes: number = addedBytes,
): void {
  const { limits } = keyspace;
  if (limits.memoryBytes === 0 || room.isTried) return;
  const neededBytes = hasEvictableKeys(keyspace, limits) ? valueBytes : usedMemory(keyspace) + addedBytes;
  if (neededBytes > limits.memoryBytes) throw new BudgetError(errors.outOfMemory);
}
