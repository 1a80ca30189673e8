// What a process passes to the executable that replaces it in a restart (server/restart), in an environment variable. Later versions read
// this too, so fields may only be added.
//
// The new process holds the feature level of the old one, by `max-feature-level`, until `vlot restart` has restarted all nodes. So an
// upgrade that fails on some node can be undone.

import { featureLevel } from "../base/version.ts";
import type { Config, Origin } from "./config.ts";
import type { OptionName } from "./options.ts";

export interface RestartState {
  /** The run of `vlot restart` that has restarted the process. */
  readonly run: string;
  /** The feature level to hold; 0 once that run has finished. */
  readonly heldLevel: number;
  /** `daemonize` has detached the process already. */
  readonly isInBackground: boolean;
}

const variable = "_VLOT_RESTART";
const holdOrigin: Origin = { kind: "environment", detail: "vlot restart" };

/** Null unless this process, or its host, was started by a restart. */
export function restartState(): RestartState | null {
  const text = process.env[variable];
  return text === undefined ? null : JSON.parse(text);
}

/** The variable for the next process. A hold that has not ended is passed on. */
export function restartVariable(run: string, isInBackground: boolean): Record<string, string> {
  const state: RestartState = { run, heldLevel: restartState()?.heldLevel || featureLevel, isInBackground };
  return { [variable]: JSON.stringify(state) };
}

/** The processes that this one starts from now on hold no level. */
export function forgetHeldLevel(): void {
  const state = restartState();
  if (state !== null) process.env[variable] = JSON.stringify({ ...state, heldLevel: 0 });
}

/** Sets `max-feature-level` if the restart holds a lower level. Returns the function that ends the hold. */
export function holdLevel(config: Config): () => void {
  const level = restartState()?.heldLevel ?? 0;
  const given = config.loaded("max-feature-level");
  if (level !== 0 && level < Math.min(featureLevel, config.get("max-feature-level") || featureLevel))
    config.load("max-feature-level", String(level), holdOrigin);
  return () => {
    forgetHeldLevel();
    if (isHeldByRestart(config, "max-feature-level"))
      config.load("max-feature-level", given.text, given.origin);
  };
}

/** Whether `holdLevel` has set the option's current value. CONFIG REWRITE must not make that permanent. */
export function isHeldByRestart(config: Config, name: OptionName): boolean {
  return config.origin(name) === holdOrigin;
}
