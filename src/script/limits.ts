// How long a script may run, and how much memory it may have. Every replica must stop a script at the same place, so the limits follow
// from the log: from feature level 9 on from the replicated option `script-max-steps`, and below it from a mark in the script's entry.
//
// Steps are what the meter counts (metering.ts): one for each of Lua's instructions, and more for what the libraries do. Measured: 3 to 12 ns
// each. Only what a script computes between two of its calls is limited tightly: a script that goes on making calls has work to do,
// and as many as it may take in all keep a node busy for half a minute to a minute. Heartbeats go on meanwhile.

import { pageBytes } from "./metering.ts";

export interface ScriptLimits {
  /** Steps in all. */
  readonly stepsMax: number;
  /** Steps without a call. */
  readonly idleStepsMax: number;
  readonly memoryPages: number;
}

const megabytes = (count: number): number => (count * 1024 * 1024) / pageBytes;

/** Those of clusters below feature level 5, and of the reading of scripts and libraries, at every level. */
export const tightLimits: ScriptLimits = {
  stepsMax: 50_000_000,
  idleStepsMax: 50_000_000,
  memoryPages: megabytes(64),
};

/** Those of feature levels 5 to 8. */
export const wideLimits: ScriptLimits = {
  stepsMax: 5_000_000_000,
  idleStepsMax: 500_000_000,
  memoryPages: megabytes(256),
};

/** The meter's counter is a signed 32-bit integer, which is refilled at each call. */
const meterStepsMax = 2_000_000_000;

/** The limits for a value of `script-max-steps`. */
export function configuredLimits(stepsMax: number): ScriptLimits {
  const idleStepsMax = Math.min(Math.floor(stepsMax / 10), meterStepsMax);
  return { stepsMax, idleStepsMax, memoryPages: wideLimits.memoryPages };
}
