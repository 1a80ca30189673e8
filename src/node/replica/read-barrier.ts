// Whoever wants the state itself rather than an answer from it has this node read it first, as a client would: when that is
// answered, the node led the cluster and had applied everything that was acknowledged before.

import { assert } from "../../base/assert.ts";
import type { CommandTable } from "../../engine/table.ts";
import { noReply } from "../../resp/no-reply.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Replica } from "./replica.ts";
import { Request, type Requester } from "../requests/request.ts";

class Confirmation implements Requester {
  readonly reply: Reply = noReply;
  readonly user = "";
  readonly noTouch = true;
  readonly isClosed = false;
  pendingReads = 0;
  pendingWrites = 0;
  batchNumber = 0;
  pendingProxied = 0;
  readonly #done: (isConfirmed: boolean) => void;

  constructor(done: (isConfirmed: boolean) => void) {
    this.#done = done;
  }

  answered(): void {
    this.#done(true);
  }

  takeBack(): void {
    this.#done(false);
  }

  answeredByLeader(): void {
    assert(false, "a read that is answered here");
  }
}

/**
 * On a leader that can serve: tells `done` once that the state here covers everything acknowledged before this call; false
 * when this node has ceased to lead.
 */
export function confirmState(
  replica: Replica,
  commands: CommandTable,
  done: (isConfirmed: boolean) => void,
): void {
  // It concerns all keys, so it also waits until those are gone whose deadline has passed.
  const found = commands.lookup(["dbsize"]);
  assert(found.kind === "command" && found.command.scope === "data", "a read of all keys");
  replica.submitRead(new Request(new Confirmation(done), found.command, ["dbsize"], 0, false));
}
