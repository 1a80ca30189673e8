// Puts the options that a machine has copied from its cluster (copied-options.ts) below its own.

import type { Config, Origin } from "./config.ts";
import type { CopiedOptions } from "./copied-options.ts";
import { type NamedRow, type OptionName, options } from "./options.ts";
import { applyStandalone, standaloneConflict } from "./standalone.ts";

export const copiedOrigin: Origin = { kind: "copied", detail: "from the cluster" };

/** Sets those that the node does not set itself, unless they conflict with its own. Returns a warning for each of the latter. */
export function applyCopiedOptions(
  config: Config,
  copied: CopiedOptions,
  conflictIn: (config: Config) => string | null,
): readonly string[] {
  const warnings: string[] = [];
  config.copied = copied;
  for (const row of options) {
    const text = copied.options[row.name];
    if (text === undefined || isOwn(config, row)) continue;
    const before = config.loaded(row.name);
    const problem =
      config.load(row.name, text, copiedOrigin) ?? conflictIn(config) ?? standaloneConflict(config);
    if (problem === null) continue;
    config.load(row.name, before.text, before.origin);
    warnings.push(`The cluster's ${row.name} is not used on this node: ${problem}`);
  }
  if (config.origin("standalone") === copiedOrigin) applyStandalone(config);
  return warnings;
}

/** Whether the node sets the option itself. An empty variable for a secret does not count: it comes from a template whose value was missing. */
export function isOwn(config: Config, { name, secret }: NamedRow): boolean {
  const { kind } = config.origin(name);
  if (secret === true && kind === "environment") return config.text(name) !== "";
  return kind !== "default" && kind !== "copied";
}

/** The options whose copied values are in force. */
export function copiedNames(config: Config): readonly OptionName[] {
  return options
    .map(({ name }) => name)
    .filter((name) => config.origin(name) === copiedOrigin && config.copied?.options[name] !== undefined);
}

/** For the log; null if no copied value is in force. */
export function copiedNotice(config: Config): string | null {
  const names = copiedNames(config).join(", ");
  return names === ""
    ? null
    : `Copied from the cluster: ${names}. To change one, set it in this node's configuration`;
}
