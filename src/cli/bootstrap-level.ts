// The feature level at which a restored, imported or recovered cluster begins, and whether builds of that level can read its data.
// The levels are declared with each value type, kind of definition and part of the state, so nothing here lists them.

import { ruleLevels } from "../base/level-rules.ts";
import { bootstrapLevelMin, featureLevel } from "../base/version.ts";
import { ConfigError, startExitStatus, usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { hasDatabaseRule } from "../engine/permissions/user.ts";
import { definitionKinds, definitionLevels } from "../keyspace/definitions.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { stateParts } from "../keyspace/snapshots/part-table.ts";
import { presentParts } from "../keyspace/snapshots/state-part.ts";
import { allowedLevel } from "../node/membership/feature-level.ts";
import { shownKey } from "../values/rdb/rdb-error.ts";
import { valueTypeNames, valueTypes } from "../values/table.ts";
import { counted } from "./terminal.ts";

/** Something in the data, and the level that it needs. */
type Finding = readonly [text: string, level: number];

/** Throws ConfigError if `max-feature-level` is below `levelMin`, the lowest that the subcommand can write. */
export function checkedBootstrapLevel(config: Config, levelMin: number = bootstrapLevelMin): number {
  const level = allowedLevel({ config, featureLevel });
  if (level >= levelMin) return level;
  const text = `max-feature-level is ${level}, but this command cannot write a node below feature level ${levelMin}. Nothing has been changed.`;
  throw usageError(text, "BAD_VALUE");
}

/** Gives the keyspace that level. Throws ConfigError if it has anything of a higher one. O(keys) if a value type has. */
export function holdAtLevel(keyspace: Keyspace, level: number): void {
  keyspace.level = level;
  const findings = [
    ...laterValues(keyspace),
    ...laterDefinitions(keyspace),
    ...laterUsers(keyspace),
    ...laterParts(keyspace),
  ];
  if (findings.length === 0) return;
  const lines = [
    `max-feature-level is ${level}, but the data need level ${Math.max(...findings.map(([, needed]) => needed))}:`,
    ...findings.map(([text, needed]) => `  level ${needed}: ${text}`),
    "Nothing has been changed. Raise max-feature-level, or use a source that does not have these.",
  ];
  throw new ConfigError("CONFLICT", lines.join("\n"), startExitStatus);
}

function laterValues({ databases, level }: Keyspace): readonly Finding[] {
  return valueTypeNames.flatMap((type): Finding[] => {
    const { level: needed, shownName = type } = valueTypes[type];
    let count = 0;
    let example = "";
    for (const database of needed > level ? databases : [])
      for (const entry of database.listing.storedEntries())
        if (entry.type === type && count++ === 0) example = entry.key;
    return count === 0
      ? []
      : [[`${counted(count, "key", "keys")} of type ${shownName}, such as ${shownKey(example)}`, needed]];
  });
}

function laterDefinitions({ definitions, editions, level }: Keyspace): readonly Finding[] {
  const versions = [...(editions?.after(0) ?? [])];
  return definitionKinds
    .filter((kind) => definitionLevels[kind] > level)
    .flatMap((kind) => {
      // A shard also records the version of a definition that was deleted.
      const names = new Set(versions.filter((version) => version.kind === kind).map(({ name }) => name));
      for (const [name] of definitions.entries(kind)) names.add(name);
      return Array.from(names, (name): Finding => [`the ${kind} ${shownKey(name)}`, definitionLevels[kind]]);
    });
}

function laterUsers({ definitions, rules }: Keyspace): readonly Finding[] {
  if (rules.restrictsDatabases) return [];
  return [...definitions.entries("user")]
    .filter(([, text]) => hasDatabaseRule(text))
    .map(([name]) => [
      `the user ${shownKey(name)}, which is restricted to databases`,
      ruleLevels.restrictsDatabases,
    ]);
}

function laterParts(keyspace: Keyspace): readonly Finding[] {
  return presentParts(keyspace, stateParts)
    .filter(({ level }) => level > keyspace.level)
    .map(({ kind, level }) => [`the snapshot part "${kind}"`, level]);
}
