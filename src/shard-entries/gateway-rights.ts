// Which internal commands a gateway may send. A gateway is trusted less than a node.

import type { User } from "../engine/permissions/user.ts";
import type { CommandTable, FoundCommand } from "../engine/table.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";

/** What the leader knows when a gateway's request arrives. */
export interface GatewayCallContext {
  readonly commands: CommandTable;
  readonly keyspace: Keyspace;
  readonly wallMs: number;
}

/** The error for a gateway's request, or null if it is admitted. `user` is null for a request of the gateway itself. */
export function refusalOfGatewayCall(
  _context: GatewayCallContext,
  user: User | null,
  found: FoundCommand,
  _args: readonly string[],
): string | null {
  return user?.isUnrestricted === true ? null : `NOPERM a gateway may not send '${found.fullName}'`;
}
