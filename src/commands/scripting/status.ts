// What INFO tells of scripts and functions.

import type { DefinitionKind, Definitions } from "../../keyspace/definitions.ts";
import { librariesOf } from "./libraries.ts";

export interface ScriptStatus {
  readonly scripts: number;
  readonly scriptBytes: number;
  readonly libraries: number;
  readonly libraryBytes: number;
  readonly functions: number;
}

/** The figures of a node whose keyspace has these definitions; null for one without a keyspace. */
export function scriptStatusOf(definitions: Definitions | null): ScriptStatus {
  return {
    scripts: definitions?.count("script") ?? 0,
    scriptBytes: bytesOfTexts(definitions, "script"),
    libraries: definitions?.count("library") ?? 0,
    libraryBytes: bytesOfTexts(definitions, "library"),
    functions: definitions === null ? 0 : librariesOf(definitions).functions.size,
  };
}

function bytesOfTexts(definitions: Definitions | null, kind: DefinitionKind): number {
  let bytes = 0;
  for (const [name, text] of definitions?.entries(kind) ?? []) bytes += name.length + text.length;
  return bytes;
}
