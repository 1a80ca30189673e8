// The innermost running command, as its savepoint and its room need to know it.

import { argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { copiedPageBytes, type KeptSizes } from "../../keyspace/savepoint/kept-sizes.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { KeyStore } from "../../keyspace/table/key-store.ts";
import type { Changer } from "../../keyspace/savepoint/savepoint.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import { hasOneKeyAtMost, keysOf } from "../keys-of.ts";
import type { EffectSizes } from "./room.ts";
import { bytesOfArguments } from "./work.ts";
import { announceWrittenElements } from "./written-elements.ts";

/** Up to so many copied bytes of a value, the estimate does not look at the elements. Part of feature level 20. */
const roughBytesMax = 256 * 1024;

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
  /** 0 until it is needed. */
  #keyCount = 0;

  constructor(context: DataContext) {
    this.#context = context;
  }

  begin(command: DataCommand, args: GivenArguments): void {
    this.#command = command;
    this.#args = args;
    this.#keyCount = 0;
    this.#context.keyspace.savepoint?.setChanger(this);
  }

  /** The command that has run others finds no key afterwards. */
  end(): void {
    this.#command = null;
    this.#args = noArguments;
    this.#context.keyspace.savepoint?.setChanger(null);
  }

  get onlyReads(): boolean {
    return leavesSourcesAlone(this.#command!);
  }

  announceCopies(sizes: KeptSizes, keys: KeyStore, entry: KeyEntry): void {
    const command = this.#command!;
    const { work } = command;
    if (work === undefined || work.copiedPages === 0) return;
    const args = argumentsOf(this.#args);
    this.#keyCount ||= hasOneKeyAtMost(command)
      ? 1
      : Math.max(1, keysOf(command, stringsOf(this.#args)).length);
    const pageCount = Math.max(1, args.length - 1 - this.#keyCount) * work.copiedPages;
    const bytes = (pageCount * copiedPageBytes + bytesOfArguments(args, 1)) / this.#keyCount;
    const isRough = sizes.copiedBytesOf(keys, entry)! + bytes <= roughBytesMax;
    if (isRough || !announceWrittenElements({ sizes, keys, entry }, work, args))
      sizes.copies(keys, entry, bytes);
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
