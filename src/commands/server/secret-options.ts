// Which arguments of CONFIG and RAFT.CONFIG are passwords (`CommandFacts.isSecret`).

import { findOption } from "../../config/options.ts";

/** Options of Redis that hold a password and have no effect here. */
const ignoredSecrets: ReadonlySet<string> = new Set(["masterauth", "primaryauth"]);

/** For `… SET option value …`: whether `args[at]` is the value of an option that holds a password. */
export function isSecretOptionValue(args: readonly string[], at: number): boolean {
  if (args[1]?.toLowerCase() !== "set" || at < 3 || at % 2 === 0) return false;
  const name = args[at - 1]!.toLowerCase();
  return findOption(name)?.secret === true || ignoredSecrets.has(name);
}
