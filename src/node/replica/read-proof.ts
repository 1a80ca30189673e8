// By what a leader knows that it still leads when it answers reads: the option `quorum-reads`, as far as the cluster and the machine
// allow it.

import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import { levelOf } from "../../raft/types.ts";

/** The word of a majority; the promises of one; or nothing. */
export type ReadProof = "majority" | "lease" | "none";

export interface ReadProofOptions {
  readonly config: Config;
  readonly raft: Pick<Raft, "membership">;
  readonly clock: Pick<Clock, "mayStandStill">;
  readonly logger: Logger;
}

/** What counts now. `lease` is `yes` until all members know promises, and where the clock may stand still while others go on. */
export function readProofOf({ config, raft, clock, logger }: ReadProofOptions): () => ReadProof {
  const wanted = config.watch("quorum-reads");
  let isTold = false;
  return () => {
    const word = wanted();
    if (word === "no") return "none";
    if (word === "yes" || !rulesAt(levelOf(raft.membership)).grantsLeases) return "majority";
    if (clock.mayStandStill !== true) return "lease";
    if (!isTold)
      logger.warning(
        "Using quorum reads despite quorum-reads lease: this machine's clock does not advance while its host suspends it",
      );
    isTold = true;
    return "majority";
  };
}

/** Joins a read round of the core, or none: see `Raft.requestRead`. */
export function requestRead(raft: Raft, proof: ReadProof, nowMs: number): number | null {
  if (proof === "lease") return raft.requestLeasedRead(nowMs);
  return proof === "majority" ? raft.requestRead(nowMs) : raft.requestTrustedRead(nowMs);
}
