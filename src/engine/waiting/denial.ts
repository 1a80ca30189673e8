// Whether the user of a blocked command has lost permissions while it waited.

import { rulesAt } from "../../base/level-rules.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Waiter } from "../../keyspace/waiters.ts";
import { type Denial, denialFor } from "../permissions/permission.ts";
import { defaultUserName } from "../permissions/user.ts";
import { restrictedUser, usersOf } from "../permissions/users.ts";
import type { CommandTable, FoundCommand } from "../table.ts";

/** Null if the command is still allowed. Decided from replicated state, so alike on all replicas. */
export function denialOfWaiter(
  { definitions, level }: Keyspace,
  commands: CommandTable,
  { caller, isShared, wait }: Waiter,
  found: FoundCommand,
): Denial | null {
  if (isShared && !rulesAt(level).checksWaiterPermissions) return null;
  // The log does not name the default user.
  const user = restrictedUser(caller.user || defaultUserName, usersOf(definitions, commands));
  return user === null ? null : denialFor(user, found, wait.args);
}
