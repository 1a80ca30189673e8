// Keeps what cannot move to the tier from killing the node: above a limit, a leader refuses the writes that need memory.

import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Tier } from "../../keyspace/tier/tier.ts";

export interface ResidentLimitOptions {
  readonly config: Config;
  readonly logger: Logger;
  /** Of the machine or the container. Left out where it is not known. */
  readonly machineBytes?: number | undefined;
}

const megabyte = 1024 * 1024;
/** What a node needs beside its data. */
const processBytes = 128 * megabyte;
/** Of the memory beyond `processBytes`. The remainder is for the values that can leave, for garbage, and for writes that are under way. */
const residentShare = 0.75;
const limitBytesMin = 16 * megabyte;

/** `tier-max-resident`, or what follows from the machine; Infinity if neither is known. */
export function residentLimitOf({ config, machineBytes = Infinity }: ResidentLimitOptions): number {
  const byMachine = Math.max(limitBytesMin, Math.floor((machineBytes - processBytes) * residentShare));
  return config.get("tier-max-resident") || byMachine;
}

/** Sets `tier.isFull`, and logs when that changes. */
export function checkResidentLimit(tier: Tier, options: ResidentLimitOptions): void {
  const limitBytes = residentLimitOf(options);
  const isFull = tier.budgetBytes < Infinity && tier.residentBytes > limitBytes;
  if (isFull === tier.isFull) return;
  tier.isFull = isFull;
  if (!isFull)
    return options.logger.notice("The data that cannot move to the tier are below their limit again");
  options.logger.warning(
    `The data that cannot move to the tier take more than ${limitBytes} bytes: as a leader, this node refuses writes that need memory. ` +
      "vlot doctor names the largest keys. Delete keys, or raise tier-max-resident.",
  );
}
