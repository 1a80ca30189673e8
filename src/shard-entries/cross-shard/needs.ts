// Finds what a transaction needs beyond the keys that it has locked, at feature level 16; value-needs.ts has the later way. After the first such key its round will be rolled back, but it continues,
// so that one round finds many keys. An unknown key then counts as missing, or has a copy of the value that the same command has last found
// in an undeclared key: a script that adds up counters would otherwise fail at the first one.
//
// The constants decide the results of log entries: changing one needs a feature level.

import type { DataCommand } from "../../engine/command.ts";
import { type FoundCall, idOfKey } from "../../engine/slots/footprint.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { forkOf } from "../../values/value.ts";
import type { Needs } from "./messages.ts";

/** A round that will be rolled back ends when it has found this many keys and patterns, or has made this many calls without finding one. */
export const foundMax = 16_384;
export const idleCallsMax = 10_000;
/** A larger value is not copied. */
const copiedBytesMax = 4096;

/** Follows the calls of one round. */
export interface Finder {
  /** Null if the round has had all that it needed. */
  readonly needs: Needs | null;
  /** The undeclared keys that the round has used. */
  readonly usedKeys: readonly NamedKey[];
  /** To be called before each call. False if the round should end. */
  mayGoOn(): boolean;
  /** The next call names these keys, of which it cannot use those for which `isKnown` fails. */
  use(call: FoundCall, keys: readonly NamedKey[], isKnown: (key: NamedKey) => boolean): void;
  /** The next call uses all keys; `isLacking` if the round cannot give it them. `listing` has the pattern of the names that it needs. */
  useAllKeys(listing: NamedKey | null, isLacking: boolean): void;
}

export class NeedsFinder implements Finder {
  readonly #keyspace: Keyspace;
  readonly #declared: ReadonlySet<string>;
  /** The undeclared keys that were used, by `idOfKey`. */
  readonly #keys = new Map<string, NamedKey>();
  readonly #listings = new Map<string, NamedKey>();
  readonly #examples = new Map<DataCommand, NamedKey>();
  #isWhole = false;
  /** As in `Needs`; null while nothing is lacking. */
  #certainCount: number | null = null;
  #foundCount = 0;
  #idleCount = 0;

  /** `declared` are by `idOfKey`. */
  constructor(keyspace: Keyspace, declared: ReadonlySet<string>) {
    this.#keyspace = keyspace;
    this.#declared = declared;
  }

  get needs(): Needs | null {
    const certainCount = this.#certainCount;
    if (certainCount === null) return null;
    return {
      keys: this.usedKeys,
      certainCount,
      listings: [...this.#listings.values()],
      isWhole: this.#isWhole,
    };
  }

  get usedKeys(): readonly NamedKey[] {
    return [...this.#keys.values()];
  }

  mayGoOn(): boolean {
    return this.#certainCount === null || (this.#foundCount < foundMax && ++this.#idleCount <= idleCallsMax);
  }

  use({ command }: FoundCall, keys: readonly NamedKey[], isKnown: (key: NamedKey) => boolean): void {
    let isLacking = false;
    for (const named of keys) {
      const id = idOfKey(named);
      if (this.#declared.has(id) || this.#keys.has(id)) continue;
      this.#keys.set(id, named);
      if (isKnown(named)) {
        if (this.#keyspace.db(named.dbIndex).peek(named.key, true) !== undefined)
          this.#examples.set(command, named);
        continue;
      }
      isLacking = true;
      this.#foundCount++;
      this.#guess(named, this.#examples.get(command));
    }
    if (isLacking) this.#lack();
  }

  useAllKeys(listing: NamedKey | null, isLacking: boolean): void {
    if (!isLacking) return;
    const isNew = listing === null ? !this.#isWhole : !this.#listings.has(idOfKey(listing));
    this.#isWhole = true;
    if (!isNew) return;
    if (listing !== null) this.#listings.set(idOfKey(listing), listing);
    this.#foundCount++;
    this.#lack();
  }

  #lack(): void {
    this.#certainCount ??= this.#keys.size;
    this.#idleCount = 0;
  }

  #guess({ dbIndex, key }: NamedKey, example: NamedKey | undefined): void {
    const entry = example && this.#keyspace.db(example.dbIndex).peek(example.key, true);
    if (entry !== undefined && entry.recordBytes <= copiedBytesMax)
      this.#keyspace.db(dbIndex).set(key, forkOf(entry.value));
  }
}
