// The users that there are, from their definitions in the keyspace: the same on every node that has applied the same entries. To
// build one takes some ten microseconds, so each node keeps those that it has built until their text changes.

import { assert } from "../../base/assert.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import type { DataContext } from "../context.ts";
import type { CommandTable } from "../table.ts";
import { channelLossOf } from "./channel-loss.ts";
import { defaultUserName, isBuiltIn, User } from "./user.ts";
import { findUser, userIdOf, userNameOf } from "./user-id.ts";

/** A command that is checked before it runs has no caller yet. */
export type PermissionContext = Pick<DataContext, "commands" | "keyspace"> &
  Partial<Pick<DataContext, "caller">>;

/** Built users that nobody has asked for since they were deleted; more than so many are forgotten. */
const staleCountMax = 1000;

/** Reads the definitions at every call, so it is as new as they are. */
export class Users {
  readonly #definitions: Definitions;
  readonly #table: CommandTable;
  readonly #built = new Map<string, { readonly text: string | undefined; readonly user: User }>();

  constructor(definitions: Definitions, table: CommandTable) {
    this.#definitions = definitions;
    this.#table = table;
  }

  /** The user of this name, not to be changed; undefined when there is none. There always is `default`. */
  get(name: string): User | undefined {
    const text = this.#definitions.get("user", name);
    if (text === undefined && !isBuiltIn(name)) return undefined;
    const built = this.#built.get(name);
    if (built !== undefined && built.text === text) return built.user;
    if (this.#built.size > this.#definitions.count("user") + staleCountMax) this.#built.clear();
    const user = this.build(name, text);
    this.#built.set(name, { text, user });
    return user;
  }

  /** A user of this name to change: as it is now, or as one begins. */
  draft(name: string): User {
    return this.build(name, this.#definitions.get("user", name));
  }

  /** In the order of their bytes. */
  get names(): readonly string[] {
    const names = new Set([defaultUserName]);
    for (const [name] of this.#definitions.entries("user")) names.add(name);
    return [...names].sort((a, b) => (a < b ? -1 : 1));
  }

  /** All of them, by name. */
  get all(): readonly User[] {
    return this.names.map((name) => {
      const user = this.get(name);
      assert(user !== undefined, "a user for each name");
      return user;
    });
  }

  /** From a text as `User.keptText`; without one, as a user begins. */
  build(name: string, text: string | undefined): User {
    const user =
      text === undefined ? User.initial(name, this.#table) : User.fromKeptText(name, text, this.#table);
    user.definitions = this.#definitions;
    return user;
  }
}

const byDefinitions = new WeakMap<Definitions, Users>();

/** The users that `definitions` defines. */
export function usersOf(definitions: Definitions, table: CommandTable): Users {
  let users = byDefinitions.get(definitions);
  if (users === undefined) {
    users = new Users(definitions, table);
    byDefinitions.set(definitions, users);
  }
  return users;
}

/** Runs `change`, which sets or deletes the definition of that user, and takes from the user's clients what they may no longer have. */
export function changeUser(context: DataContext, name: string, change: () => void): void {
  const users = usersOf(context.keyspace.definitions, context.commands);
  const before = users.get(name);
  change();
  const after = users.get(name);
  if (before === undefined || after === before) return;
  const kept = after?.creation === before.creation ? after : null;
  if (kept === null) dropWaitersOf(context, name);
  const loss = channelLossOf(before, kept);
  if (loss !== null) context.keyspace.whenFinal(() => context.events.restricted(userIdOf(before), loss));
}

/** Drops the blocked commands of a user that is deleted. Their node or gateway may not know of the deletion yet. */
function dropWaitersOf(context: DataContext, name: string): void {
  const { keyspace } = context;
  if (!keyspace.rules.dropsWaitersOfDeletedUsers) return;
  keyspace.whenFinal(() => {
    for (const { caller, id } of keyspace.waiters.all())
      if (userNameOf(caller.user) === name) context.end(id, null);
  });
}

/**
 * Whose permissions count for what the running command runs in its turn (transactions, scripts), by the replicated state alone;
 * null when everything is allowed. Ask once, then `denialFor` for each command.
 */
export function restrictedCaller(context: DataContext): User | null {
  return context.caller.user === "" ? null : restrictedClient(context, context.caller.user);
}

/** The same for a command that checks permissions itself. `userId` is "" for the default user, whom the log does not name. */
export function restrictedClient(
  { caller, commands, keyspace }: PermissionContext,
  userId: string,
): User | null {
  const users = usersOf(keyspace.definitions, commands);
  const fixed = userId === "" ? undefined : caller?.permissions;
  const hasChanged =
    caller?.definition !== undefined && caller.definition !== definitionOf({ keyspace }, userId);
  if (fixed === undefined || hasChanged) return restrictedUser(userId || defaultUserName, users);
  return fixed === "" ? null : users.build(userNameOf(userId), fixed);
}

/** The stored text of the user with that id; "" if there is none. */
export function definitionOf({ keyspace }: Pick<DataContext, "keyspace">, userId: string): string {
  return keyspace.definitions.get("user", userNameOf(userId)) ?? "";
}

/** What the caller may do now, as a text that is equal on all shards that have the same user. It is empty if everything is allowed. */
export function permissionsOfCaller(context: DataContext): string {
  return restrictedCaller(context)?.permissionsText ?? "";
}

/**
 * The user with this id when it may not do everything, else null. One that is not there any more may do nothing; without an id
 * it is the node itself that acts.
 */
export function restrictedUser(id: string, users: Users): User | null {
  if (id === "") return null;
  const user = findUser(id, users) ?? new User(userNameOf(id));
  return user.isUnrestricted ? null : user;
}
