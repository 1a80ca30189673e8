// The limits of each command's budget (base/budget.ts). They follow from the replicated options, and decide the results of log entries:
// changing a number here needs a new feature level.

import { Budget, BudgetError, type BudgetLimits, type CommandMemory, noLimits } from "../../base/budget.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { leaveBytes } from "../../keyspace/left-behind.ts";
import { defaultLimits, type Limits } from "../../keyspace/limits.ts";
import type { Reply } from "../../resp/reply.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { CollectionFullError } from "../../values/collections/text-limits.ts";
import { workBytesMin } from "./allowance.ts";

const megabyte = 1024 * 1024;
/** By default 125 million steps, about half a second. */
const commandsPerScript = 40;
/** Temporary memory is limited to half of maxmemory, and at least this. */
const bytesMaxMin = 64 * megabyte;
const bytesMaxWithoutMaxmemory = 1024 * megabyte;

/** The limits of a read, and of a logged command from feature level 15 on. */
export function budgetLimitsOf(
  { memoryBytes, scriptSteps }: Limits,
  doublesJsonMemory: boolean = true,
): BudgetLimits {
  const bytesMax = memoryBytes === 0 ? bytesMaxWithoutMaxmemory : Math.max(memoryBytes / 2, bytesMaxMin);
  return {
    stepsMax: Math.max(scriptSteps, defaultLimits.scriptSteps) / commandsPerScript,
    bytesMax,
    documentBytesMax: doublesJsonMemory && memoryBytes > 0 ? 2 * bytesMax : bytesMax,
  };
}

/** For a command that one node answers without the data: runs `answer` with the default limits, or replies with the limit that it exceeds. */
export function answerWithinBudget(reply: Reply, answer: (budget: Budget) => void): void {
  try {
    answer(new Budget(budgetLimitsOf(defaultLimits)));
  } catch (error) {
    if (!(error instanceof BudgetError)) throw error;
    reply.error(error.message);
  }
}

/** The error reply for an exception by which a limit has stopped a command. Any other is thrown again. */
export function refusalFor(error: unknown): string {
  if (error instanceof BudgetError) return error.message;
  if (error instanceof CollectionFullError) return errors.collectionTooLarge;
  throw error;
}

/** Hands out the budget of the running command. It is filled at first use, so that most commands pay nothing for it. */
export class CommandBudgets {
  readonly #keyspace: Keyspace;
  readonly #readMemory: ReadMemory;
  readonly #room: () => CommandMemory;
  readonly #budget = new Budget();
  #isFilled = false;
  #known: KnownLimits | null = null;

  /** `room` gives that of the keyspace's feature level. */
  constructor(keyspace: Keyspace, memory: MemoryBudget, room: () => CommandMemory) {
    this.#keyspace = keyspace;
    this.#readMemory = new ReadMemory(memory);
    this.#room = room;
  }

  /** To be called before each command, also before one that a script or a transaction runs. */
  next(): void {
    if (!this.#isFilled) return;
    this.#isFilled = false;
    if (this.#budget.peakBytes > megabyte) leaveBytes(this.#budget.peakBytes);
  }

  /** A command that `isTried` (room.ts) has at least the default limits. */
  current(isLogged: boolean, isTried: boolean): Budget {
    if (!this.#isFilled) {
      const { logged, read } = this.#limits;
      this.#budget.begin(!isLogged ? read : isTried ? withDefaultMemory(logged) : logged);
      this.#readMemory.takenBytes = 0;
      this.#isFilled = true;
    }
    return this.#budget;
  }

  get #limits(): KnownLimits {
    const { limits, rules } = this.#keyspace;
    if (this.#known?.limits === limits && this.#known.rules === rules) return this.#known;
    const logged = { ...budgetLimitsOf(limits, rules.doublesJsonMemory), memory: this.#room() };
    const read = { ...budgetLimitsOf(limits), memory: this.#readMemory };
    return (this.#known = { limits, rules, logged: rules.budgetsWrites ? logged : noLimits, read });
  }
}

function withDefaultMemory(limits: BudgetLimits): BudgetLimits {
  const bytesMax = Math.max(limits.bytesMax, bytesMaxWithoutMaxmemory);
  return { ...limits, bytesMax, documentBytesMax: 2 * bytesMax };
}

interface KnownLimits extends Pick<Keyspace, "limits" | "rules"> {
  readonly logged: BudgetLimits;
  readonly read: BudgetLimits;
}

/** A read may use what its own process has left. Its first `workBytesMin` may come from the reserve, because reads run one at a time. */
class ReadMemory implements CommandMemory {
  /** By the running command. */
  takenBytes = 0;
  readonly #memory: MemoryBudget;

  constructor(memory: MemoryBudget) {
    this.#memory = memory;
  }

  get leftBytes(): number {
    return Math.max(this.#memory.spareBytes, workBytesMin - this.takenBytes);
  }

  require(bytes: number): void {
    if (this.takenBytes + bytes <= workBytesMin) this.#memory.record(bytes);
    else if (!this.#memory.take(bytes))
      throw new BudgetError(errorFor.needsMemory(this.takenBytes + bytes, this.takenBytes + this.leftBytes));
    this.takenBytes += bytes;
  }

  grow(bytes: number): void {
    this.require(bytes);
  }
}
