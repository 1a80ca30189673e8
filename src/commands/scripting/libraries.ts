// The libraries of functions that a keyspace defines, and which function is in which. Their sources are the replicated state; this is
// updated when they have changed, for which only new sources are compiled.

import { assert } from "../../base/assert.ts";
import { featureLevel } from "../../base/version.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errorFor } from "../../resp/errors.ts";
import { compiledLibrary, type Library, type LibraryFunction } from "../../engine/scripts/programs.ts";

/** A function with the library that it belongs to. */
export interface FoundFunction {
  readonly library: Library;
  readonly registered: LibraryFunction;
}

/** The libraries as they were at one revision of their definitions. */
export interface Libraries {
  readonly revision: number;
  /** The feature level that they were compiled for. */
  readonly level: number;
  /** In the order in which they were first defined. */
  readonly all: readonly Library[];
  readonly functions: ReadonlyMap<string, FoundFunction>;
  /** The same under their names in lower case; of several the first. */
  readonly functionsInLowerCase: ReadonlyMap<string, FoundFunction>;
}

const byDefinitions = new WeakMap<Definitions, Libraries>();

/** The libraries that there are now. `level` is the keyspace's feature level; only statistics and imports may leave it out. */
export function librariesOf(definitions: Definitions, level = lastLevelOf(definitions)): Libraries {
  const revision = definitions.revision("library");
  const last = byDefinitions.get(definitions);
  const known = last?.level === level ? last : undefined;
  if (known?.revision === revision) return known;
  const byName = new Map(known?.all.map((library) => [library.name, library]));
  const all: Library[] = [];
  for (const [name, source] of definitions.entries("library")) {
    const before = byName.get(name);
    const library = before?.source === source ? before : compiledLibrary(source, level);
    assert(typeof library !== "string", `the library ${name} to compile as it did when it was loaded`);
    all.push(library);
  }
  const functions = functionsOf(all);
  const functionsInLowerCase = new Map<string, FoundFunction>();
  for (const [name, found] of functions) {
    const spelled = name.toLowerCase();
    if (!functionsInLowerCase.has(spelled)) functionsInLowerCase.set(spelled, found);
  }
  const made: Libraries = { revision, level, all, functions, functionsInLowerCase };
  byDefinitions.set(definitions, made);
  return made;
}

function lastLevelOf(definitions: Definitions): number {
  return byDefinitions.get(definitions)?.level ?? featureLevel;
}

function functionsOf(libraries: readonly Library[]): Map<string, FoundFunction> {
  const functions = new Map<string, FoundFunction>();
  for (const library of libraries) {
    for (const registered of library.functions.values()) {
      const other = functions.get(registered.name)?.library.name;
      // Two shards have loaded them at once. On all of them the same one counts.
      if (other === undefined || library.name < other)
        functions.set(registered.name, { library, registered });
    }
  }
  return functions;
}

/**
 * The function of this name, whatever the case of its letters. With `isOlder`, for entries from below feature level 5, only the one
 * that is written so.
 */
export function functionNamed(
  { definitions, level }: Pick<Keyspace, "definitions" | "level">,
  name: string,
  isOlder: boolean,
): FoundFunction | undefined {
  const { functions, functionsInLowerCase } = librariesOf(definitions, level);
  return functions.get(name) ?? (isOlder ? undefined : functionsInLowerCase.get(name.toLowerCase()));
}

/**
 * Defines `added`, replacing libraries of the same names, or with `replacesAll` all there are. Changes nothing and gives an error
 * text if a function of one library would be in another as well; `isOlder` as for `functionNamed`, `level` as for `librariesOf`.
 */
export function defineLibraries(
  definitions: Definitions,
  added: readonly Library[],
  { isOlder = false, replacesAll = false, level = lastLevelOf(definitions) } = {},
): string | null {
  const names = new Set(added.map(({ name }) => name));
  const kept = replacesAll ? [] : librariesOf(definitions, level).all.filter(({ name }) => !names.has(name));
  const taken = new Set<string>();
  for (const library of [...kept, ...added]) {
    const own = [...library.functions.keys()];
    const spelled = isOlder ? own : own.map((name) => name.toLowerCase());
    const twice = added.includes(library) ? spelled.findIndex((name) => taken.has(name)) : -1;
    if (twice >= 0) return errorFor.functionExists(own[twice] ?? "");
    for (const name of spelled) taken.add(name);
  }
  if (replacesAll) definitions.clear("library");
  for (const { name, source } of added) definitions.set("library", name, source);
  return null;
}
