// Whether a user may run a command with its arguments. One of the user's selectors must allow the command, each of its keys, channels
// and databases.

import { argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { DatabaseUse } from "../command.ts";
import type { KeySpec } from "../key-specs.ts";
import { hasHiddenKeys, keysOfSpec } from "../keys-of.ts";
import type { CommandTable, FoundCommand } from "../table.ts";
import { channelsOf } from "./channels.ts";
import type { Databases } from "./database-set.ts";
import { databasesOf, noDatabases } from "./databases.ts";
import type { KeyUse, Selector } from "./selector.ts";
import type { User } from "./user.ts";

/** Why a command is not allowed. `pattern`: it would read keys that its arguments do not name, and not all may be read. */
export type DenialReason = "command" | "key" | "channel" | "database" | "pattern";

export interface Denial {
  readonly reason: DenialReason;
  /** Of the key, the channel or the database in the arguments; 0 for the command itself. */
  readonly position: number;
  /** The error reply. */
  readonly text: string;
}

/** What is wrong for one selector. */
interface Objection {
  readonly reason: DenialReason;
  readonly position: number;
}

/** If several selectors object, the client is told the objection that is last in this order, and then the one at the highest position. */
const order: readonly DenialReason[] = ["database", "command", "key", "channel"];

const deniedCommand: Objection = { reason: "command", position: 0 };
const leastObjection: Objection = { reason: "database", position: 0 };
const anyUse: KeyUse = { reads: true, writes: true };

/** Why `user` may not run this command while `dbIndex` is selected, or null when nothing is against it. For most permitted calls it allocates nothing. */
export function denialFor(
  user: User,
  found: FoundCommand,
  args: GivenArguments,
  dbIndex: number,
): Denial | null {
  let isAllowed = false;
  let worst = leastObjection;
  const { definitions, selectors } = user;
  const uses = user.hasDatabaseRules ? databasesOf(found.command, args, dbIndex, definitions) : noDatabases;
  for (let at = 0; at < selectors.length; at++) {
    const selector = selectors[at]!;
    const objection = objectionToDatabases(selector, uses) ?? objectionOf(selector, found, args);
    if (objection !== null) {
      if (isFurther(objection, worst)) worst = objection;
      continue;
    }
    if (selector.readsAllKeys) return null;
    isAllowed = true;
  }
  if (!isAllowed) return { ...worst, text: denialText(user, found, worst.reason) };
  const hiddenKeys = hasHiddenKeys(found.command) ? hiddenKeysOption(stringsOf(args)) : null;
  if (hiddenKeys === null) return null;
  const text = hiddenKeys.option === "by" ? errors.sortByNotPermitted : errors.sortGetNotPermitted;
  return { reason: "pattern", position: hiddenKeys.position, text };
}

/**
 * The selectors that allow a command, given by its full name and its arguments, in those databases. For the keys that the command
 * reaches without naming them, only these count: as for named keys, one selector must allow both the command and all keys.
 */
export function selectorsAllowing(
  user: User,
  table: CommandTable,
  call: readonly string[],
  databases: Databases,
): Selector[] {
  const fullName = call[0]!.toLowerCase();
  const command = table.find(fullName)!;
  return user.selectors.filter(
    (selector) =>
      selector.databases.allows(databases) && selector.commands.allows({ fullName, command }, call),
  );
}

function objectionToDatabases({ databases }: Selector, uses: readonly DatabaseUse[]): Objection | null {
  for (let at = 0; at < uses.length; at++)
    if (!databases.allows(uses[at]!.databases)) return { reason: "database", position: uses[at]!.position };
  return null;
}

function objectionOf(selector: Selector, found: FoundCommand, args: GivenArguments): Objection | null {
  const { channels, keySpecs } = found.command;
  if (!selector.commands.allows(found, argumentsOf(args))) return deniedCommand;
  for (let at = 0; at < keySpecs.length && !selector.allKeys; at++) {
    const position = deniedKeyAt(selector, keySpecs[at]!, args);
    if (position !== null) return { reason: "key", position };
  }
  if (selector.allChannels || channels === undefined) return null;
  const texts = stringsOf(args);
  for (const { position, isPattern } of channelsOf(found, texts)) {
    if (!selector.allowsChannel(texts[position]!, isPattern)) return { reason: "channel", position };
  }
  return null;
}

/** The position of the first key of the specification that the selector does not allow; null if there is none. */
function deniedKeyAt(selector: Selector, spec: KeySpec, args: GivenArguments): number | null {
  const positions = keysOfSpec(spec, args) ?? [];
  // What the call does to its keys may depend on its options, which are read only if a pattern allows less than everything.
  let use = anyUse;
  for (let at = 0; at < positions.length; at++) {
    const key = argumentsOf(args)[positions[at]!]!;
    if (selector.allowsKey(key, use)) continue;
    if (use !== anyUse || !selector.allowsKey(key, (use = useOf(spec, args)))) return positions[at]!;
  }
  return null;
}

function isFurther(a: Objection, b: Objection): boolean {
  const further = order.indexOf(a.reason) - order.indexOf(b.reason);
  return further > 0 || (further === 0 && a.position > b.position);
}

function useOf(spec: KeySpec, args: GivenArguments): KeyUse {
  const flags = spec.flagsOf?.(stringsOf(args)) ?? spec.flags;
  const writes = flags.includes("insert") || flags.includes("delete") || flags.includes("update");
  return { reads: flags.includes("access"), writes };
}

/** The first option of SORT by which it reads keys that follow from the data. */
function hiddenKeysOption(
  args: readonly string[],
): { readonly option: "by" | "get"; readonly position: number } | null {
  for (let at = 2; at < args.length - 1; at++) {
    const option = args[at]?.toLowerCase();
    if (option === "get" || (option === "by" && args[at + 1]?.includes("*") === true)) {
      return { option, position: at };
    }
    // The arguments of these options must not be taken for options.
    if (option === "limit") at += 2;
    else if (option === "by" || option === "store") at++;
  }
  return null;
}

/** The object of a denial, as ACL LOG shows it. */
export function deniedObjectOf(
  { position, reason }: Objection,
  fullName: string,
  args: readonly string[],
): string {
  return reason === "command" || (reason === "database" && position === 0)
    ? fullName
    : (args[position] ?? "");
}

function denialText(user: User, { fullName }: FoundCommand, reason: DenialReason): string {
  if (reason === "command") return errorFor.noPermissionForCommand(user.name, fullName);
  if (reason === "database") return errors.noPermissionForDatabase;
  return reason === "key" ? errors.noPermissionForKey : errors.noPermissionForChannel;
}
