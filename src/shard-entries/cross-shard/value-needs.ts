// Finds the keys, values and names that a round needs, from feature level 17 on. After the first one that it lacks, the round will be rolled
// back, but it continues with guesses, so that one round finds many. What it uses from then on may not be needed at all, and is reported
// apart from what is certain.
//
// An unknown key is guessed from an example: the first key with a similar name that the same command has found, or else the first with any
// name. Without an example it counts as missing, unless a listing has its name.
//
// The constants decide the results of log entries: changing one needs a feature level.

import type { AllShardsView } from "../../engine/slots/all-shards-view.ts";
import { type FoundCall, idOfKey } from "../../engine/slots/footprint.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { freeValue } from "../../values/pages/forkable.ts";
import { forkOf, type Value, type ValueType } from "../../values/value.ts";
import type { Needs } from "./messages.ts";
import { type Finder, foundMax, idleCallsMax } from "./needs.ts";
import { keysReadBy, type Stubs } from "./stubs.ts";
import { travelBytesMax } from "./travelling-values.ts";

const examplesMax = 256;
const exampleBytesMax = 256 * 1024;
const comparedNameBytesMax = 128;

interface Example {
  readonly type: ValueType;
  /** A fork; null for a command that needs no value. */
  readonly value: Value | null;
  readonly bytes: number;
}

/** What the round has. */
export interface RoundKeys {
  readonly keyspace: Keyspace;
  /** By `idOfKey`. */
  readonly declared: ReadonlySet<string>;
  readonly stubs: Stubs;
  readonly view: AllShardsView | undefined;
}

/** How much of each kind was used before the first guess. */
interface Certain {
  readonly keyCount: number;
  readonly readCount: number;
  readonly listingCount: number;
  readonly isWhole: boolean;
}

/** For one round. */
export class ValueNeedsFinder implements Finder {
  readonly #round: RoundKeys;
  /** All by `idOfKey`, in the order of their first use: undeclared keys, keys whose stored values were needed, and patterns. */
  readonly #keys = new Map<string, NamedKey>();
  readonly #reads = new Map<string, NamedKey>();
  readonly #listings = new Map<string, NamedKey>();
  /** Keys that the round has deleted or overwritten, so that no command can need their stored values. */
  readonly #replaced = new Set<string>();
  /** The keys that the last call may have replaced, with their versions before it. */
  #mayBeReplaced: readonly (readonly [NamedKey, number])[] = [];
  readonly #examples = new Map<string, Example>();
  #isWhole = false;
  /** Null while nothing is lacking. */
  #certain: Certain | null = null;
  #foundCount = 0;
  #idleCount = 0;
  #copiedBytes = 0;

  constructor(round: RoundKeys) {
    this.#round = round;
  }

  get needs(): Needs | null {
    const certain = this.#certain;
    if (certain === null) return null;
    return {
      keys: this.usedKeys,
      certainCount: certain.keyCount,
      listings: [...this.#listings.values()],
      isWhole: this.#isWhole,
      details: {
        reads: [...this.#reads.values()],
        certainReadCount: certain.readCount,
        certainListingCount: certain.listingCount,
        isWholeCertain: certain.isWhole,
      },
    };
  }

  get usedKeys(): readonly NamedKey[] {
    return [...this.#keys.values()];
  }

  readonly isGuessing = (): boolean => this.#certain !== null;

  mayGoOn(): boolean {
    return this.#certain === null || (this.#foundCount < foundMax && ++this.#idleCount <= idleCallsMax);
  }

  use(call: FoundCall, keys: readonly NamedKey[], isKnown: (key: NamedKey) => boolean): void {
    const { command } = call;
    const { declared, stubs } = this.#round;
    this.#noteReplaced();
    const read = new Set(keysReadBy(call, keys));
    const foundCount = this.#foundCount;
    for (const named of keys) {
      const id = idOfKey(named);
      const isNew = !declared.has(id) && !this.#keys.has(id);
      const isFirstRead = read.has(named) && !this.#reads.has(id) && !this.#isReplaced(named);
      const isUnknown = isNew && !isKnown(named);
      if (isNew) this.#keys.set(id, named);
      if (isFirstRead) this.#reads.set(id, named);
      const kind = `${command.name} ${read.has(named)}`;
      if (isUnknown || (read.has(named) && stubs.typeOf(named) !== null)) {
        this.#foundCount++;
        this.#guess(named, kind, read.has(named));
      } else if ((isNew || isFirstRead) && isKnown(named)) this.#takeExample(named, kind, read.has(named));
    }
    if (command.flags.includes("write") && command.ignoresValues !== true)
      this.#mayBeReplaced = keys.filter((key) => !read.has(key)).map((key) => [key, this.#versionOf(key)]);
    if (this.#foundCount > foundCount) this.#lack();
  }

  useAllKeys(listing: NamedKey | null, isLacking: boolean): void {
    const isNew = listing === null ? !this.#isWhole : !this.#listings.has(idOfKey(listing));
    this.#isWhole = true;
    if (listing !== null) this.#listings.set(idOfKey(listing), listing);
    if (!isNew || !isLacking) return;
    this.#foundCount++;
    this.#lack();
  }

  /** Frees the examples. */
  end(): void {
    for (const { value } of new Set(this.#examples.values())) if (value !== null) freeValue(value);
  }

  #lack(): void {
    this.#certain ??= {
      keyCount: this.#keys.size,
      readCount: this.#reads.size,
      listingCount: this.#listings.size,
      isWhole: this.#isWhole,
    };
    this.#idleCount = 0;
  }

  #noteReplaced(): void {
    for (const [named, version] of this.#mayBeReplaced)
      if (version === 0 || this.#versionOf(named) !== version) this.#replaced.add(idOfKey(named));
    this.#mayBeReplaced = [];
  }

  #isReplaced(named: NamedKey): boolean {
    const { keyspace, stubs, view } = this.#round;
    const isReplaced = this.#replaced.has(idOfKey(named)) || view?.isFlushed(keyspace.db(named.dbIndex));
    return isReplaced === true && stubs.typeOf(named) === null;
  }

  #versionOf({ dbIndex, key }: NamedKey): number {
    return this.#round.keyspace.db(dbIndex).peek(key, true)?.version ?? 0;
  }

  #takeExample(named: NamedKey, kind: string, isRead: boolean): void {
    const { keyspace, stubs } = this.#round;
    const similar = similarNamesOf(kind, named);
    if (this.#examples.size >= examplesMax || this.#examples.has(similar)) return;
    const entry = keyspace.db(named.dbIndex).peek(named.key, true);
    if (entry === undefined || (isRead && (entry.isLost || entry.recordBytes > exampleBytesMax))) return;
    const example = {
      type: stubs.typeOf(named) ?? entry.type,
      value: isRead ? forkOf(entry.value) : null,
      bytes: isRead ? entry.recordBytes : 0,
    };
    this.#examples.set(similar, example);
    if (!this.#examples.has(kind)) this.#examples.set(kind, example);
  }

  /** The key is unknown, or is a stub whose value is needed. */
  #guess(named: NamedKey, kind: string, isRead: boolean): void {
    const { keyspace, stubs, view } = this.#round;
    const db = keyspace.db(named.dbIndex);
    const stubType = stubs.typeOf(named);
    const found = this.#examples.get(similarNamesOf(kind, named)) ?? this.#examples.get(kind);
    const example = (stubType ?? found?.type) === found?.type ? found : undefined;
    const exists = stubType !== null || (view?.isListed(db, named.key) ?? example !== undefined);
    const value = exists && this.#copiedBytes <= travelBytesMax ? (example?.value ?? null) : null;
    if (value !== null) {
      this.#copiedBytes += example!.bytes;
      db.set(named.key, forkOf(value));
    } else if (exists && !isRead) stubs.store({ ...named, type: example?.type ?? "string", expireAtMs: 0 });
    else if (stubType !== null) db.remove(named.key);
    if (stubType === null) view?.addGuessed(db, named.key);
  }
}

/** The same text for names that differ only in their numbers and ids. */
function similarNamesOf(kind: string, { key }: NamedKey): string {
  const words = key.slice(0, comparedNameBytesMax).split(/([^a-z\d]+)/i);
  return `${kind} ${words.filter((word) => !/\d/.test(word)).join("")}`;
}
