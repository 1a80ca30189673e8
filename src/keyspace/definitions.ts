// Texts that all replicas share beside the keys, by kind and name: the scripts that EVALSHA knows, function libraries, the
// users of ACL. What a text means is the affair of those who define it; whoever needs a compiled form keeps that himself and
// makes it anew when the revision of its kind has moved.

import { documentsLevel, effectsLevel, guaranteesLevel, oldestLevel } from "../base/version.ts";
import { definitionBytes } from "../values/collections/data-size.ts";
import type { Savepoint } from "./savepoint/savepoint.ts";

/** `script`: by SHA-1, the body; `library`: by name, the source; `user`: by name, the rules; `feed`: see feeds/feed.ts. */
export type DefinitionKind = "script" | "library" | "user" | "feed" | SearchKind;
/** `index`: by name, see search/schema.ts; `alias`: by name, the name of an index; `synonyms`, `dictionary`: see search/text/word-lists.ts. */
export type SearchKind = (typeof searchKinds)[number];

/** The first feature level at which a cluster may have a definition of each kind. */
export const definitionLevels: Readonly<Record<DefinitionKind, number>> = {
  script: oldestLevel,
  library: oldestLevel,
  user: oldestLevel,
  feed: effectsLevel,
  index: documentsLevel,
  alias: documentsLevel,
  synonyms: guaranteesLevel,
  dictionary: guaranteesLevel,
};

/** The kinds in the part `indexes` of a snapshot, in its order. */
export const indexKinds = ["index", "alias"] as const;
/** The same for the part `word-lists`. */
export const wordListKinds = ["synonyms", "dictionary"] as const;
export const searchKinds = [...indexKinds, ...wordListKinds] as const;

/** Whether it is one of `searchKinds`. */
export function isSearchKind(kind: DefinitionKind): kind is SearchKind {
  return searchKinds.some((each) => each === kind);
}

/** The kinds in the part `definitions` of a snapshot, in its order. Change feeds have a part of their own. */
export const basicDefinitionKinds: readonly DefinitionKind[] = ["script", "library", "user"];
export const definitionKinds: readonly DefinitionKind[] = [...basicDefinitionKinds, "feed", ...searchKinds];

/** All operations are O(1) but `clear`, `entries`, and the first change of a kind in a savepoint. */
export class Definitions {
  readonly #texts: Record<DefinitionKind, Map<string, string>> = {
    script: new Map(),
    library: new Map(),
    user: new Map(),
    feed: new Map(),
    index: new Map(),
    alias: new Map(),
    synonyms: new Map(),
    dictionary: new Map(),
  };
  readonly #revisions: Record<DefinitionKind, number> = {
    script: 0,
    library: 0,
    user: 0,
    feed: 0,
    index: 0,
    alias: 0,
    synonyms: 0,
    dictionary: 0,
  };
  #dataBytes = 0;
  readonly #savedIn: Partial<Record<DefinitionKind, Savepoint>> = {};
  /** How often `clear` was called; of this node alone. */
  clearCount = 0;
  /** Hears of every change. */
  readonly #changed: (kind: DefinitionKind, name: string) => void;
  readonly #savepoint: () => Savepoint | null;

  constructor(
    changed: (kind: DefinitionKind, name: string) => void = () => undefined,
    savepoint: () => Savepoint | null = () => null,
  ) {
    this.#changed = changed;
    this.#savepoint = savepoint;
  }

  /** Their share of `Keyspace.dataBytes`. */
  get dataBytes(): number {
    return this.#dataBytes;
  }

  get(kind: DefinitionKind, name: string): string | undefined {
    return this.#texts[kind].get(name);
  }

  /** Defines `name`, or gives it another text; its place in the order of definition stays. */
  set(kind: DefinitionKind, name: string, text: string): void {
    this.#save(kind);
    this.#dataBytes += bytesOf(name, text) - bytesOf(name, this.get(kind, name));
    this.#texts[kind].set(name, text);
    this.#revisions[kind]++;
    this.#changed(kind, name);
  }

  /** False when there was none. */
  delete(kind: DefinitionKind, name: string): boolean {
    this.#save(kind);
    this.#dataBytes -= bytesOf(name, this.get(kind, name));
    const isGone = this.#texts[kind].delete(name);
    if (isGone) {
      this.#revisions[kind]++;
      this.#changed(kind, name);
    }
    return isGone;
  }

  clear(kind: DefinitionKind): void {
    const names = [...this.#texts[kind].keys()];
    this.#save(kind);
    for (const name of names) this.#dataBytes -= bytesOf(name, this.get(kind, name));
    this.#texts[kind].clear();
    this.clearCount++;
    this.#revisions[kind]++;
    for (const name of names) this.#changed(kind, name);
  }

  count(kind: DefinitionKind): number {
    return this.#texts[kind].size;
  }

  /** Names and texts, in the order in which the names were first defined. */
  entries(kind: DefinitionKind): Iterable<readonly [name: string, text: string]> {
    return this.#texts[kind];
  }

  /**
   * Moves with every change of the kind: a compiled form made at the same revision of the same object is good. Of this node
   * alone: replicas need not agree on it.
   */
  revision(kind: DefinitionKind): number {
    return this.#revisions[kind];
  }

  /** There is none of the basic kinds. */
  get isEmpty(): boolean {
    return basicDefinitionKinds.every((kind) => this.#texts[kind].size === 0);
  }

  /** To be called before a change. */
  #save(kind: DefinitionKind): void {
    const savepoint = this.#savepoint();
    if (savepoint === null || this.#savedIn[kind] === savepoint) return;
    this.#savedIn[kind] = savepoint;
    const [texts, dataBytes] = [new Map(this.#texts[kind]), this.#dataBytes];
    savepoint.onRollback(() => {
      this.#texts[kind] = texts;
      this.#dataBytes = dataBytes;
      this.#revisions[kind]++;
    });
  }
}

function bytesOf(name: string, text: string | undefined): number {
  return text === undefined ? 0 : definitionBytes + name.length + text.length;
}
