// Whether a user may run a command with its arguments. One of the user's selectors must allow the command, each of its keys and
// each of its channels.

import { errorFor, errors } from "../../resp/errors.ts";
import { keyAccesses } from "../key-access.ts";
import { hasHiddenKeys } from "../keys-of.ts";
import type { CommandTable, FoundCommand } from "../table.ts";
import { channelsOf } from "./channels.ts";
import type { KeyUse, Selector } from "./selector.ts";
import type { User } from "./user.ts";

/** Why a command is not allowed. `pattern`: it would read keys that its arguments do not name, and not all may be read. */
export type DenialReason = "command" | "key" | "channel" | "pattern";

export interface Denial {
  readonly reason: DenialReason;
  /** Of the key or the channel in the arguments; 0 for the command itself. */
  readonly position: number;
  /** The error reply. */
  readonly text: string;
}

/** What is wrong for one selector. */
interface Objection {
  readonly reason: DenialReason;
  readonly position: number;
}

/** Of the objections of several selectors the one is told that came furthest: in this order, then by position. */
const order: readonly DenialReason[] = ["command", "key", "channel"];

type KeyInPlace = KeyUse & { readonly position: number };

/** What a command names, found once for all selectors. */
interface Named {
  readonly found: FoundCommand;
  readonly args: readonly string[];
  keys: readonly KeyInPlace[] | null;
}

/** Why `user` may not run this command, or null when nothing is against it. */
export function denialFor(user: User, found: FoundCommand, args: readonly string[]): Denial | null {
  const named: Named = { found, args, keys: null };
  const hiddenKeys = hiddenKeysOption(found, args);
  let readsHiddenKeys = false;
  let isAllowed = false;
  let worst: Objection = { reason: "command", position: 0 };
  for (const selector of user.selectors) {
    const objection = objectionOf(selector, named);
    if (objection !== null) {
      if (isFurther(objection, worst)) worst = objection;
      continue;
    }
    if (hiddenKeys === null) return null;
    isAllowed = true;
    readsHiddenKeys ||= selector.readsAllKeys;
  }
  if (!isAllowed) return { ...worst, text: denialText(user, found, worst.reason) };
  if (hiddenKeys === null || readsHiddenKeys) return null;
  const text = hiddenKeys.option === "by" ? errors.sortByNotPermitted : errors.sortGetNotPermitted;
  return { reason: "pattern", position: hiddenKeys.position, text };
}

/**
 * The selectors that allow a command, given by its full name and its arguments. For the keys that the command reaches without naming
 * them, only these count: as for named keys, one selector must allow both the command and all keys.
 */
export function selectorsAllowing(user: User, table: CommandTable, call: readonly string[]): Selector[] {
  const fullName = call[0]!.toLowerCase();
  const command = table.find(fullName)!;
  return user.selectors.filter(({ commands }) => commands.allows({ fullName, command }, call));
}

function objectionOf(selector: Selector, named: Named): Objection | null {
  const { found, args } = named;
  if (!selector.commands.allows(found, args)) return { reason: "command", position: 0 };
  if (!selector.allKeys && found.command.keySpecs.length > 0) {
    named.keys ??= usesOf(found, args);
    for (const use of named.keys) {
      if (!selector.allowsKey(args[use.position] as string, use)) {
        return { reason: "key", position: use.position };
      }
    }
  }
  if (selector.allChannels) return null;
  for (const { position, isPattern } of channelsOf(found, args)) {
    if (!selector.allowsChannel(args[position] as string, isPattern)) return { reason: "channel", position };
  }
  return null;
}

function isFurther(a: Objection, b: Objection): boolean {
  const further = order.indexOf(a.reason) - order.indexOf(b.reason);
  return further > 0 || (further === 0 && a.position > b.position);
}

function usesOf({ command }: FoundCommand, args: readonly string[]): readonly KeyInPlace[] {
  return keyAccesses(command, args).map(({ position, flags }) => ({
    position,
    reads: flags.includes("access"),
    writes: flags.some((flag) => flag === "insert" || flag === "delete" || flag === "update"),
  }));
}

/** The first option of SORT by which it reads keys that follow from the data. */
function hiddenKeysOption(
  { command }: FoundCommand,
  args: readonly string[],
): { readonly option: "by" | "get"; readonly position: number } | null {
  if (command.keySpecs.length === 0 || !hasHiddenKeys(command)) return null;
  for (let at = 2; at < args.length - 1; at++) {
    const option = args[at]?.toLowerCase();
    if (option === "get" || (option === "by" && args[at + 1]?.includes("*") === true)) {
      return { option, position: at };
    }
    // Their arguments are no options.
    if (option === "limit") at += 2;
    else if (option === "by" || option === "store") at++;
  }
  return null;
}

function denialText(user: User, { fullName }: FoundCommand, reason: DenialReason): string {
  if (reason === "command") return errorFor.noPermissionForCommand(user.name, fullName);
  return reason === "key" ? errors.noPermissionForKey : errors.noPermissionForChannel;
}
