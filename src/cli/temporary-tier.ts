// The tiers of a process that is no node, but a subcommand that loads all data. Their files have no
// names, so nothing is left of them however the process ends.

import { setTierOfNewKeyspaces } from "../keyspace/keyspace.ts";
import { Tier } from "../keyspace/tier/tier.ts";
import { systemClock } from "../platform/system-clock.ts";
import { SystemDisk } from "../storage/disk/system-disk.ts";
import { TierDirectory } from "../storage/tier/tier-directory.ts";
import { TierFiles } from "../storage/tier/tier-files.ts";

export interface TemporaryTier {
  readonly budgetBytes: number;
  /** A directory; it is created when the first file is. */
  readonly path: string;
}

/** Each keyspace that is created from now on gets such a tier. `failed` must end the process. */
export function useTemporaryTier({ budgetBytes, path }: TemporaryTier, failed: (error: Error) => void): void {
  const temporaryPrefix = `vlot-tier-${process.pid}-`;
  const directory = new TierDirectory({
    clock: systemClock,
    disk: new SystemDisk(),
    path,
    temporaryPrefix,
    failed: ({ error }) => failed(error),
  });
  const unused = new FinalizationRegistry<TierFiles>((store) => store.close());
  setTierOfNewKeyspaces((keyspace) => {
    const store = new TierFiles(directory);
    unused.register(keyspace, store);
    return new Tier(keyspace, { store, budgetBytes, wallMs: () => 0 });
  });
}
