// How a leader proves that it still leads when it answers reads: by the option `quorum-reads`, as far as the cluster and the machine allow
// that.

import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Raft } from "../../raft/raft.ts";
import { levelOf } from "../../raft/types.ts";

/** A confirmation by a majority; the lease grants of a majority; or no proof. */
export type ReadProof = "majority" | "lease" | "none";

export interface ReadProofOptions {
  readonly config: Config;
  readonly raft: Pick<Raft, "membership">;
  readonly clock: Pick<Clock, "mayStandStill">;
  readonly logger: Logger;
}

/**
 * The proof in effect. `lease` falls back to a majority until all members support leases, and where the monotonic clock can stop while time
 * passes.
 */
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
