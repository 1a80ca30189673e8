// Whoever wants the state itself rather than an answer from it has this node read it first, as a client would: when that is
// answered, the node led the cluster and had applied everything that was acknowledged before.

import { assert } from "../../base/assert.ts";
import type { CommandTable } from "../table.ts";
import { OwnCall } from "./own-call.ts";
import { Request } from "./request.ts";

/**
 * On a leader that can serve: tells `done` once that the state here covers everything acknowledged before this call; false
 * when this node has ceased to lead.
 */
export function confirmState(
  replica: { submitRead(request: Request): void },
  commands: CommandTable,
  done: (isConfirmed: boolean) => void,
): void {
  // It concerns all keys, so it also waits until those are gone whose deadline has passed.
  const found = commands.lookup(["dbsize"]);
  assert(found.kind === "command" && found.command.scope === "data", "a read of all keys");
  const call = new OwnCall((answer) => done(answer !== null));
  replica.submitRead(new Request(call, found.command, ["dbsize"], 0, false));
}
