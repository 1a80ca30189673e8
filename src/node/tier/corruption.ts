// What a node does about a page of its tier that cannot be read back:
//
//   no checkpoint names its file           the process exits, and the next start writes the page again
//   a checkpoint does, and has other nodes the process exits, as for a corrupt snapshot: the node rejoins
//   a checkpoint does, on the only node    it names the keys, and continues until something needs one of those values

import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { ownersOfPages } from "../../keyspace/tier/page-owners.ts";
import type { TierFailure } from "../../storage/tier/tier-directory.ts";
import type { TierFiles } from "../../storage/tier/tier-files.ts";
import { corruptValues, keysText, keyText } from "./checkpoint-files.ts";

export interface CorruptionOptions {
  readonly clock: Pick<Clock, "after">;
  readonly logger: Logger;
  /** Whether the cluster has other members. */
  readonly hasPeers: () => boolean;
  /** The process must end in this call. */
  readonly failed: (error: Error) => void;
}

/** One for each member. */
export class Corruption {
  readonly #options: CorruptionOptions;
  /** The newest finding whose keys have not been looked for. */
  #unnamed: string | null = null;
  #walk: ReturnType<typeof ownersOfPages> | null = null;
  #timer: Timer | null = null;

  constructor(options: CorruptionOptions) {
    this.#options = options;
  }

  /** As `TierDirectoryOptions.failed`. */
  found({ error, isFatal, isNamed }: TierFailure): void {
    const { failed, hasPeers, logger } = this.#options;
    if (!isNamed || error.leavesOpen) {
      logger.warning(
        "The tier cannot be read or synced. A restart rebuilds it from the snapshot or checkpoint, and the log",
      );
      failed(error);
    } else if (isFatal || hasPeers()) failed(corruptValues(error, null));
    else this.#unnamed = error.message;
  }

  /** To be called periodically, between commands. */
  poll(keyspace: Keyspace, { pages }: TierFiles): void {
    const { clock, logger } = this.#options;
    const finding = this.#unnamed;
    if (finding === null || this.#walk !== null) return;
    const walk = (this.#walk = ownersOfPages(keyspace, (page) => !pages.corrupt.has(page)));
    this.#unnamed = null;
    const step = (): void => {
      const { done, value } = keyspace.tier!.isClosed ? walk.return([]) : walk.next();
      if (done !== true) return void (this.#timer = clock.after(1, step));
      this.#walk = null;
      if (value.length === 0) return;
      logger.warning(
        `Values in the tier are corrupt (${finding}), and no other node has them. The keys are ${keysText(value.map(({ dbIndex, key }) => keyText(dbIndex, key)))}. ` +
          "Reading one stops this node. Delete or overwrite them and run BGSAVE, or restore a backup.",
      );
    };
    step();
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
