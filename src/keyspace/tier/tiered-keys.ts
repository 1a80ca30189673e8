// The values of one `KeyStore` on their way to the tier and back. Which of them go is decided in replacement.ts.

import { ByteRange } from "../../base/byte-range.ts";
import { recordGarbage } from "../../base/command-garbage.ts";
import type { Collection } from "../../values/collections/collection.ts";
import type { TextOutput } from "../../values/collections/listpack-entry.ts";
import { stringForms } from "../../values/string/record.ts";
import { copiedBytesMax } from "../../values/string/string-value.ts";
import { recordOf } from "../../values/table.ts";
import type { Value } from "../../values/value.ts";
import type { EncodedValue } from "../key-entry.ts";
import type { ColdValue, ColdValues } from "../records/cold-records.ts";
import type { KeyStore } from "../table/key-store.ts";
import type { Tier } from "./tier.ts";
import type { Place, References } from "./tier-store.ts";
import { decodeCollection, repeatItems, ValueEncoder } from "./value-codec.ts";

/** A larger value stays in memory: the node does nothing else while it encodes or decodes one. */
export const coldBytesMax = 8 * 1024 * 1024;

const encoder = new ValueEncoder();
const loadedText = new ByteRange();

/** From `Tier.keysOf`. */
export class TieredKeys implements ColdValues {
  readonly id: number;
  readonly tier: Tier;
  readonly keys: KeyStore;
  coldCount = 0;
  /** Keys with a higher sequence have not been offered to the replacement policy yet. */
  offeredSequence = 0;
  readonly #references: References;
  /** The place of the value that is being loaded. */
  #loading: ColdValue | null = null;

  constructor(id: number, tier: Tier, keys: KeyStore) {
    this.id = id;
    this.tier = tier;
    this.keys = keys;
    this.#references = tier.store.newReferences();
  }

  /** What moving the value would free; 0 if it is cold, or too small to be worth it. */
  movableBytesOf(row: number): number {
    return this.keys.records.movableBytesOf(row, this.tier.coldBytesMin);
  }

  /** For a value with movable bytes: whether it has to stay in memory as it is now. */
  mustStay(row: number, bytes: number): boolean {
    return bytes > coldBytesMax || (this.keys.hashExpiries.fieldsOf(row)?.size ?? 0) > 0;
  }

  /** Makes the value cold. `loadedFrom` is where it was, if the key has not changed since. False if the disk takes no more. */
  spill(row: number, loadedFrom: Place | null): boolean {
    const { records } = this.keys;
    const { store } = this.tier;
    if (loadedFrom === null && !store.canAppend) return false;
    const value = records.isText(row) ? null : (records.seenValueOf(row) as Collection);
    const bytes =
      value === null
        ? encoder.encodeString((output) => records.writeString(row, output, true))
        : encoder.encodeCollection(value);
    const name = records.nameOf(row);
    // A collection can change its encoding without a new version.
    const isStored = loadedFrom !== null && store.canReuse(loadedFrom, name, bytes);
    if (!isStored && !store.canAppend) return false;
    const { address, checksum, length } = isStored ? loadedFrom : store.append(name, bytes);
    const dataBytes = value?.dataBytes ?? bytes.length;
    const overheadBytes = value?.overheadBytes ?? 0;
    const form = value === null ? stringForms.text : recordOf(value).snapshot.formOf(value);
    const stamp = this.tier.stampAfter(dataBytes + overheadBytes);
    this.setCold(row, { address, length, checksum, dataBytes, overheadBytes, stamp, form });
    if (value !== null) recordGarbage(dataBytes + overheadBytes);
    return true;
  }

  /** Gives the key a value that is in the tier under its name. */
  setCold(row: number, cold: ColdValue): void {
    this.coldCount++;
    this.#references.add(cold);
    this.keys.records.setCold(row, cold);
  }

  load(row: number): void {
    const cold = this.keys.records.cold.of(row)!;
    this.tier.counters.coldAccesses++;
    this.#put(row, cold, this.tier.store.read(cold, false));
  }

  copyOf(row: number): Value {
    const cold = this.keys.records.cold.of(row)!;
    const bytes = this.tier.store.read(cold, true);
    const value = cold.form === stringForms.text ? bytes.latin1Slice() : decodeCollection(cold.form, bytes);
    recordGarbage(cold.dataBytes + cold.overheadBytes);
    return value;
  }

  /** Null unless the value is a cold collection. */
  encodedOf(row: number): EncodedValue | null {
    const cold = this.keys.records.cold.of(row);
    if (cold === null || cold.form === stringForms.text) return null;
    const bytes = Buffer.from(this.tier.store.read(cold, true));
    return { form: cold.form, write: (writer) => repeatItems(bytes, writer) };
  }

  /** A string that is read once stays cold. */
  writeString(row: number, output: TextOutput, isSeenOnly: boolean): void {
    const { tier } = this;
    const cold = this.keys.records.cold.of(row)!;
    const bytes = tier.store.read(cold, isSeenOnly);
    output.bulkSlice(bytes, 0, bytes.length);
    if (isSeenOnly) return;
    tier.counters.coldAccesses++;
    if (tier.hasRoomFor(bytes.length) || tier.isRecent(cold.stamp)) this.#put(row, cold, bytes);
    else this.keys.records.cold.setStamp(row, tier.stampAfter(bytes.length));
  }

  dropped(cold: ColdValue): void {
    this.coldCount--;
    this.#references.delete(cold);
  }

  rewritten(row: number): void {
    if (this.keys.rows.sequenceOf(row) <= this.offeredSequence) this.tier.offer(this, row, this.#loading);
  }

  /** As `TierStore.move`. */
  move(name: string, address: number, frame: Buffer): void {
    const row = this.coldCount === 0 ? 0 : this.keys.table.rowOf(name);
    const cold = row === 0 ? null : this.keys.records.cold.of(row);
    if (cold?.address !== address) return;
    const { budgetBytes, store } = this.tier;
    if (budgetBytes === Infinity) this.#put(row, cold, store.read(cold, true));
    else this.setCold(row, { ...cold, address: store.appendFrame(frame) });
  }

  /** Nobody reads these keys any more. */
  release(): void {
    this.#references.clear();
    this.coldCount = 0;
    this.tier.forget(this);
  }

  #put(row: number, cold: ColdValue, bytes: Buffer): void {
    const { records } = this.keys;
    this.#loading = cold;
    if (cold.form !== stringForms.text) records.setLoaded(row, decodeCollection(cold.form, bytes));
    else if (bytes.length > copiedBytesMax) records.setLoaded(row, bytes.latin1Slice());
    else records.setLoaded(row, loadedText.set(bytes, 0, bytes.length));
    loadedText.clear();
    this.#loading = null;
  }
}
