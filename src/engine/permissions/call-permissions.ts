// Checks a client's permission at the moment when its command runs. The node that took the command has checked it too, but the command may
// have waited since: for another shard, a lock, a read index, or the commit of an earlier entry that changes the user.

import { givenIn } from "../../base/argument-views.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import type { DeniedCall } from "../call-report.ts";
import type { Call } from "../call.ts";
import type { CommandTable } from "../table.ts";
import { type Denial, denialFor } from "./permission.ts";
import type { User } from "./user.ts";
import { restrictedUser, usersOf } from "./users.ts";

/** Decides from replicated state alone. It keeps the user of the last call, so the check of an unrestricted one is two comparisons. */
export class CallPermissions {
  readonly #definitions: Definitions;
  readonly #commands: CommandTable;
  #userId = "";
  #revision = 0;
  #restricted: User | null = null;

  constructor(definitions: Definitions, commands: CommandTable) {
    this.#definitions = definitions;
    this.#commands = commands;
  }

  /** Null if the user may run the call. `userId` is "" for the node itself. */
  denialOf(call: Call, userId: string): (DeniedCall & { readonly denial: Denial }) | null {
    const revision = this.#definitions.revision("user");
    if (userId !== this.#userId || revision !== this.#revision) {
      this.#userId = userId;
      this.#revision = revision;
      this.#restricted = restrictedUser(userId, usersOf(this.#definitions, this.#commands));
    }
    if (this.#restricted === null) return null;
    const args = givenIn(call);
    const found = this.#commands.lookup(args);
    // An internal command checks the client's commands that it carries.
    if (found.kind === "error" || found.isForNodes) return null;
    const denial = denialFor(this.#restricted, found, args, call.dbIndex);
    return denial === null ? null : { context: "toplevel", denial, found, args: call.args };
  }
}
