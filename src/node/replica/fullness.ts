// Whether a leader has to refuse writes because logs are full, its own or those of a majority, and the writes that it
// refuses at once for that reason.

import type { Logger } from "../../base/logger.ts";
import { humanBytes } from "../../base/numbers/human-bytes.ts";
import type { Raft } from "../../raft/raft.ts";
import { errorFor } from "../../resp/errors.ts";
import type { Request } from "../../engine/requests/request.ts";
import type { LogRoom } from "./log-room.ts";
import type { ReplicaOptions } from "./replica-options.ts";

export class Fullness {
  readonly #raft: Raft;
  readonly #room: LogRoom;
  readonly #logger: Logger;
  readonly #space: ReplicaOptions["space"];
  #reason: Raft["fullness"] = null;
  #refused: Request[] = [];
  /** How many at the end of `#refused` are of one requester. */
  #lastCount = 0;

  constructor({ logger, raft, room, space }: Pick<ReplicaOptions, "logger" | "raft" | "room" | "space">) {
    this.#space = space;
    this.#raft = raft;
    this.#room = room;
    this.#logger = logger;
  }

  /** This leader takes no writes, as of the last `update`; false on all others. */
  get refusesWrites(): boolean {
    return this.#reason !== null;
  }

  /** Reads the present state. O(voters). */
  update(): void {
    const before = this.#reason;
    this.#reason = this.#raft.fullness;
    if (before === this.#reason) return;
    if (this.#reason === "majority-full")
      this.#logger.warning(
        "A majority of the voters cannot append to their logs: writes are refused. Free disk space on those nodes",
      );
    else if (before === "majority-full")
      this.#logger.notice("A majority of the voters may be able to append to their logs again");
  }

  /** The error reply to a write that is refused. */
  readonly error = (): string => {
    const isOwn = this.#room.room !== "all" || this.#reason !== "majority-full";
    if (!isOwn)
      return errorFor.logUnwritable(
        "ENOSPC on a majority of the nodes. vlot doctor says how much space to free",
      );
    const { missingBytes } = this.#space;
    const advice = missingBytes === 0 ? "" : `. Free ${humanBytes(missingBytes)} on the leader's disk`;
    return errorFor.logUnwritable(this.#room.cause + advice);
  };

  /** Takes a write that is to be refused; false when its requester waits for other answers before. */
  refuse(request: Request): boolean {
    const { requester } = request;
    const refusedCount = this.#refused.at(-1)?.requester === requester ? this.#lastCount : 0;
    // A read behind a refused write may have joined a batch, where it counts as a write.
    if (requester.open.count > refusedCount) return false;
    this.#lastCount = refusedCount + 1;
    requester.open.put(request, "batch");
    this.#refused.push(request);
    return true;
  }

  /** Takes out the writes to be refused, in order; to be answered before anything else of this turn. */
  takeRefused(): readonly Request[] {
    const refused = this.#refused;
    if (refused.length > 0) this.#refused = [];
    return refused;
  }
}
