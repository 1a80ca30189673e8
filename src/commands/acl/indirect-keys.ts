// For ACL DRYRUN: the permissions for keys that a command reaches through an index or a change feed. Such a command checks them itself
// when it runs, because they depend on the definitions.

import type { DataContext } from "../../engine/context.ts";
import { isFeedChangeDenied } from "../feeds/definition.ts";
import { deniedIndexOf } from "../search/permissions.ts";
import type { FoundCommand } from "../../engine/table.ts";

/** What the user may not do, such as `access the keys of the 'books' index`; null if nothing is against the command. */
export function indirectDenialOf(
  asker: Pick<DataContext, "commands" | "keyspace" | "user">,
  { command }: FoundCommand,
  args: readonly string[],
): string | null {
  if (command.scope !== "data") return null;
  const isLogged = command.flags.includes("write");
  const index = command.group === "search" ? deniedIndexOf({ ...asker, isLogged }, command, args) : undefined;
  if (index !== undefined) return `access the keys of the '${index}' index`;
  return isFeedChangeDenied(asker, command, args) ? `access the keys of the '${args[2]}' change feed` : null;
}
