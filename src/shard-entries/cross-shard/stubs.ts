// A stub is a key of another shard without its value: a name, a type and an expiry time. That is enough to delete or overwrite the key, to
// ask whether it exists, and to read or change its TTL. At the home, a stub is a string that only the running round knows. A command that
// needs the value finds that string (value-needs.ts), and the next round gets the value. From feature level 17 on.

import type { KeySpec } from "../../engine/key-specs.ts";
import { keysOfSpec } from "../../engine/keys-of.ts";
import { needsValue, valueFlagsOf } from "../../engine/needed-values.ts";
import { type FoundCall, idOfKey, isScript, namedKeysOf } from "../../engine/slots/footprint.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import type { KeyEntry } from "../../keyspace/key-entry.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { HashValue } from "../../values/hash/hash-value.ts";
import type { ValueType } from "../../values/value.ts";
import type { Prepare, Stub, StubRequest } from "./messages.ts";
import { refusalOfTypes, sizeOfKeys, typesOfKeys } from "./travelling-values.ts";

/** The keys of the call whose values it may need. A script needs none by itself. */
export function keysReadBy(
  call: FoundCall,
  keys: readonly NamedKey[] = namedKeysOf(call),
): readonly NamedKey[] {
  const { args, command } = call;
  // STRLEN and MEMORY USAGE need the size of a value, which a stub does not have.
  if (isScript(call) || (command.ignoresValues === true && command.group === "generic")) return [];
  const reading = command.keySpecs.filter((spec) => needsValue(valueFlagsOf(spec, args)));
  if (reading.length === command.keySpecs.length) return keys;
  if (reading.length === 0) return [];
  const namesOf = (specs: readonly KeySpec[]): Set<string> =>
    new Set(specs.flatMap((spec) => (keysOfSpec(spec, args) ?? []).map((at) => args[at]!)));
  const unread = namesOf(command.keySpecs).difference(namesOf(reading));
  return keys.filter(({ key }) => !unread.has(key));
}

/** How a participant sends its keys. */
export interface Selection {
  /** With their values, beside `Prepare.sent`. */
  readonly whole: readonly NamedKey[];
  readonly stubs: readonly Stub[];
  /** When the first of the stubs loses its last field; 0 for never. */
  readonly emptyAtMs: number;
}

/** Divides the keys that are not in `Prepare.sent`. `homeLevel` is the known feature level of the home. It reads no value but hashes with TTLs. */
export function selectValues(
  keyspace: Keyspace,
  { keys, sent }: Prepare,
  { guessed, guessedBytesMax }: StubRequest,
  homeLevel: number,
): Selection {
  const whole: NamedKey[] = [];
  let leftBytes = guessedBytesMax;
  for (const named of guessed) {
    const entry = keyspace.db(named.dbIndex).peek(named.key, true);
    if (entry === undefined || entry.isLost || entry.recordBytes > leftBytes) continue;
    if (refusalOfTypes(typesOfKeys(keyspace, [named]), homeLevel) !== null) continue;
    leftBytes -= entry.recordBytes;
    whole.push(named);
  }
  const wholeIds = new Set([...sent, ...whole].map(idOfKey));
  const stubs: Stub[] = [];
  let emptyAtMs = Infinity;
  for (const named of keys) {
    const entry = keyspace.db(named.dbIndex).peek(named.key, true);
    if (entry === undefined || wholeIds.has(idOfKey(named))) continue;
    const lastFieldMs = lastFieldExpiryOf(keyspace, named, entry);
    // Whether such a hash still exists depends on the command that asks.
    if (lastFieldMs <= keyspace.clockMs) whole.push(named);
    else {
      stubs.push({ ...named, type: entry.type, expireAtMs: entry.expireAtMs, sizeBytes: entry.recordBytes });
      emptyAtMs = Math.min(emptyAtMs, lastFieldMs);
    }
  }
  return { whole, stubs, emptyAtMs: Number.isSafeInteger(emptyAtMs) ? emptyAtMs : 0 };
}

/** Infinity unless it is a hash all of whose fields have a TTL. */
function lastFieldExpiryOf(keyspace: Keyspace, { dbIndex, key }: NamedKey, entry: KeyEntry): number {
  const database = keyspace.db(dbIndex);
  const hash = database.fieldExpiryAt(key, 0) === null ? null : entry.value;
  return (hash instanceof HashValue ? database.fieldExpiryAt(key, hash.size - 1)?.atMs : null) ?? Infinity;
}

/** The stubs of one round at its home. */
export class Stubs {
  readonly #keyspace: Keyspace;
  /** The value of every stub. The id of a round has random digits, so no client can store it. */
  readonly #marker: string;
  /** By `idOfKey`; also of those that were overwritten since. */
  readonly #stored = new Map<string, Stub>();

  constructor(keyspace: Keyspace, roundId: string) {
    this.#keyspace = keyspace;
    this.#marker = `stub ${roundId}`;
  }

  store(stub: Stub): void {
    const database = this.#keyspace.db(stub.dbIndex);
    const entry = database.set(stub.key, this.#marker);
    if (stub.expireAtMs !== 0) database.setExpiry(entry, stub.expireAtMs);
    this.#stored.set(idOfKey(stub), stub);
  }

  /** The type of the key's value on its shard; null unless the key is a stub now. */
  readonly typeOf = (named: NamedKey): ValueType | null => {
    const type = this.#stored.get(idOfKey(named))?.type;
    if (type === undefined) return null;
    const entry = this.#keyspace.db(named.dbIndex).peek(named.key, true);
    const mayBeMarker = entry?.type === "string" && entry.stringLength === this.#marker.length;
    return mayBeMarker && entry.value === this.#marker ? type : null;
  };

  /** The size of the key on its shard. A coordinator of 0.19 passes on no sizes, and then a stub counts as empty. */
  sizeOf(named: NamedKey): number {
    if (this.typeOf(named) === null) return sizeOfKeys(this.#keyspace, [named]);
    return this.#stored.get(idOfKey(named))!.sizeBytes ?? 0;
  }
}
