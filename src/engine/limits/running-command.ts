// The innermost running command, as its savepoint and its room need to know it.

import { argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { copiedPageBytes } from "../../keyspace/savepoint/kept-sizes.ts";
import type { Changer } from "../../keyspace/savepoint/savepoint.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import { hasOneKeyAtMost, keysOf } from "../keys-of.ts";
import type { EffectSizes } from "./room.ts";
import { bytesOfArguments } from "./work.ts";

/** Whether the command changes no value that it reads: it is a read, or stores a result elsewhere. */
export function leavesSourcesAlone({ flags, keySpecs, mayReplicate, stores }: DataCommand): boolean {
  if (stores === undefined) return mayReplicate !== true && flags.includes("readonly");
  return keySpecs.every((spec) => !spec.flags.includes("RW"));
}

/** One for each `Execution`. Only between `begin` and `end`. */
export class RunningCommand implements Changer, EffectSizes {
  readonly #context: DataContext;
  #command: DataCommand | null = null;
  #args: GivenArguments = [];
  /** -1 until it is asked for. */
  #copiedBytesPerKey = -1;

  constructor(context: DataContext) {
    this.#context = context;
  }

  begin(command: DataCommand, args: GivenArguments): void {
    this.#command = command;
    this.#args = args;
    this.#copiedBytesPerKey = -1;
    const { savepoint } = this.#context.keyspace;
    if (savepoint !== null) savepoint.changer = this;
  }

  /** The command that has run others finds no key afterwards. */
  end(): void {
    this.#command = null;
    this.#args = noArguments;
    const { savepoint } = this.#context.keyspace;
    if (savepoint !== null) savepoint.changer = null;
  }

  get onlyReads(): boolean {
    return leavesSourcesAlone(this.#command!);
  }

  get copiedBytesPerKey(): number {
    if (this.#copiedBytesPerKey >= 0) return this.#copiedBytesPerKey;
    const command = this.#command!;
    const pages = command.work?.copiedPages ?? 0;
    if (pages === 0) return (this.#copiedBytesPerKey = 0);
    const args = argumentsOf(this.#args);
    const keyCount = hasOneKeyAtMost(command)
      ? 1
      : Math.max(1, keysOf(command, stringsOf(this.#args)).length);
    const bytes =
      Math.max(1, args.length - 1 - keyCount) * pages * copiedPageBytes + bytesOfArguments(args, 1);
    return (this.#copiedBytesPerKey = bytes / keyCount);
  }

  checkKept(): void {
    const { attempts, room } = this.#context;
    if (attempts.isLimited) room.check();
  }

  get keptBytes(): number {
    return this.#context.effects.keptBytes;
  }

  copiesResult(): boolean {
    const { effects } = this.#context;
    const command = this.#command;
    if (!effects.isOn || command?.effects === undefined || command.effects === "as-called") return false;
    const args = stringsOf(this.#args);
    const keySpecs = command.keySpecs.filter(({ flags }) => !flags.includes("RO"));
    return keysOf({ ...command, keySpecs }, args).some((at) => effects.wantsKey(args[at]!));
  }
}

const noArguments: readonly string[] = [];
