// Lets subcommands load data that are larger than memory: values beyond a budget go to temporary files.

import { tmpdir } from "node:os";
import { resolve } from "node:path";
import type { Environment } from "../base/environment.ts";
import type { Config } from "../config/config.ts";
import { diskExitStatus } from "../config/config-error.ts";
import { parseMemory } from "../config/parse-value.ts";
import { useTemporaryTier } from "./temporary-tier.ts";
import { machineBytes } from "../platform/platform.ts";
import { explainedMessage } from "../storage/disk/explanation.ts";

/** Without `tier-memory`. Some subcommands hold several states at once. */
const machineShare = 1 / 4;

/** Of the subcommand that this process runs; null if it does something else. */
let runningName: string | null = null;

/** For any subcommand: the budget is that of `VLOT_TIER_MEMORY`, and the files are in the system's temporary directory. */
export function useDefaultTier(name: string, env: Environment): void {
  runningName = name;
  useTier(Number(parseMemory(env["VLOT_TIER_MEMORY"] ?? "0") ?? 0), tmpdir());
}

/** For a subcommand that takes a node's options. The files are in its `dir`, if that is given. */
export function useTierOf(config: Config, directory: string = resolve(config.get("dir"))): void {
  const hasDirectory = config.origin("dir").kind !== "default";
  if (runningName !== null) useTier(config.get("tier-memory"), hasDirectory ? directory : tmpdir());
}

function useTier(wantedBytes: number, path: string): void {
  useTemporaryTier({ budgetBytes: wantedBytes || machineBytes() * machineShare, path }, (error) => {
    console.error(`vlot ${runningName}: ${explainedMessage(error, null)}`);
    process.exit(diskExitStatus);
  });
}
