// Finds positions by the hash of what is there. Whoever has the texts walks over the slots of a segment and compares.
//
//   directory   [ A, A, B, C ]              by the highest bits of the hash; a segment may stand in several places
//   segment     [ 0 0   1 7f3a…   3 03bc…   0 0 … ]      position + 1 and hash, or 0 = free; open addressing by the lowest bits, step 1
//
// A full segment splits in two and the rest stays as it is (extendible hashing, Fagin et al. 1979); two that are nearly empty
// become one again. So neither growing nor shrinking ever stops the node for long.

const firstSlots = 8;
/** A segment of this size splits, which takes some 50 us. */
const segmentSlotsMax = 8192;
/** The directory has at most 2^this places; past that, segments grow again. */
const depthMax = 18;
/** With fewer than one slot in so many in use, a segment shrinks or joins another. */
const sparseness = 8;

/** One hash table among those of the directory. At most two thirds of the slots are in use. */
export class Segment {
  /** Two numbers a slot. */
  slots: Int32Array;
  used = 0;
  /** How many of the highest bits of the hash all in it share. */
  readonly depth: number;

  constructor(slotCount: number, depth: number) {
    this.slots = new Int32Array(slotCount * 2);
    this.depth = depth;
  }

  get slotCount(): number {
    return this.slots.length / 2;
  }

  /** Puts `position` into the first free slot for `hash`; there is one. */
  place(hash: number, position: number): void {
    const { slots } = this;
    const mask = slots.length - 2;
    let at = (hash << 1) & mask;
    while (slots[at] !== 0) at = (at + 2) & mask;
    slots[at] = position + 1;
    slots[at + 1] = hash;
    this.used++;
  }

  /** Places all that is in `slots`. */
  placeAll(slots: Int32Array): void {
    for (let at = 0; at < slots.length; at += 2)
      if (slots[at] !== 0) this.place(slots[at + 1]!, slots[at]! - 1);
  }

  /** The slot that holds `position`, which is inside. */
  find(hash: number, position: number): number {
    const { slots } = this;
    const mask = slots.length - 2;
    let at = (hash << 1) & mask;
    while (slots[at] !== position + 1) at = (at + 2) & mask;
    return at;
  }

  /** Frees a slot, and moves those behind it up so that no search ends too early. */
  free(freed: number): void {
    const { slots } = this;
    const mask = slots.length - 2;
    let hole = freed;
    for (let at = (hole + 2) & mask; slots[at] !== 0; at = (at + 2) & mask) {
      const home = (slots[at + 1]! << 1) & mask;
      if (((at - home) & mask) < ((at - hole) & mask)) continue;
      slots[hole] = slots[at]!;
      slots[hole + 1] = slots[at + 1]!;
      hole = at;
    }
    slots[hole] = 0;
    this.used--;
  }

  copy(): Segment {
    const copy = new Segment(0, this.depth);
    copy.slots = this.slots.slice();
    copy.used = this.used;
    return copy;
  }
}

/** Positions by hash. Adding, moving and deleting take O(1), and never more than some 100 us. */
export class HashIndex {
  #directory: Segment[] = [new Segment(firstSlots, 0)];
  /** The directory has 2^this places. */
  #depth = 0;
  #slotCount = firstSlots;

  get memoryBytes(): number {
    return this.#slotCount * 8 + this.#directory.length * 8;
  }

  /** Where all positions with this hash are. */
  segmentOf(hash: number): Segment {
    return this.#directory[this.#placeOf(hash)]!;
  }

  /** Adds a position that is not inside. */
  add(hash: number, position: number): void {
    const segment = this.segmentOf(hash);
    segment.place(hash, position);
    const { slotCount } = segment;
    if (segment.used * 3 <= slotCount * 2) return;
    if (slotCount < segmentSlotsMax || segment.depth === depthMax) this.#resize(segment, slotCount * 2);
    else this.#split(segment, hash);
  }

  /** Takes out a position that is inside. */
  delete(hash: number, position: number): void {
    const segment = this.segmentOf(hash);
    segment.free(segment.find(hash, position));
    if (segment.used * sparseness < segment.slotCount) this.#shrink(segment, hash);
  }

  /** What was at `position` is at `to` now. */
  move(hash: number, position: number, to: number): void {
    const segment = this.segmentOf(hash);
    segment.slots[segment.find(hash, position)] = to + 1;
  }

  copy(): HashIndex {
    const copy = new HashIndex();
    // The places of a segment lie side by side.
    let [segment, copied] = [this.#directory[0]!, this.#directory[0]!.copy()];
    copy.#directory = this.#directory.map((each) => {
      if (each !== segment) [segment, copied] = [each, each.copy()];
      return copied;
    });
    copy.#depth = this.#depth;
    copy.#slotCount = this.#slotCount;
    return copy;
  }

  #placeOf(hash: number): number {
    // Shifting by 32 is shifting by 0, hence the two steps.
    return (hash >>> 1) >>> (31 - this.#depth);
  }

  #resize(segment: Segment, slotCount: number): void {
    const old = segment.slots;
    this.#slotCount += slotCount - segment.slotCount;
    segment.slots = new Int32Array(slotCount * 2);
    segment.used = 0;
    segment.placeAll(old);
  }

  #split(segment: Segment, hash: number): void {
    if (segment.depth === this.#depth) {
      this.#directory = this.#directory.flatMap((each) => [each, each]);
      this.#depth++;
    }
    const depth = segment.depth + 1;
    const bit = 1 << (32 - depth);
    const lower = new Segment(segmentSlotsMax, depth);
    const upper = new Segment(segmentSlotsMax, depth);
    const { slots } = segment;
    for (let at = 0; at < slots.length; at += 2) {
      if (slots[at] === 0) continue;
      const each = slots[at + 1]!;
      ((each & bit) === 0 ? lower : upper).place(each, slots[at]! - 1);
    }
    this.#slotCount += 2 * segmentSlotsMax - segment.slotCount;
    this.#put(hash & ~bit, lower);
    this.#put(hash | bit, upper);
  }

  /** A segment nearly empty gets fewer slots, or takes in the one from which it was split when that is no fuller. */
  #shrink(segment: Segment, hash: number): void {
    if (segment.depth === 0) {
      if (segment.slotCount > firstSlots) this.#resize(segment, segment.slotCount / 2);
      return;
    }
    const places = 1 << (this.#depth - segment.depth);
    const other = this.#directory[this.#placeOf(hash) ^ places]!;
    if (other.depth !== segment.depth || (other.used + segment.used) * 4 > segmentSlotsMax) return;
    const both = new Segment(segmentSlotsMax, segment.depth - 1);
    both.placeAll(segment.slots);
    both.placeAll(other.slots);
    this.#slotCount += segmentSlotsMax - segment.slotCount - other.slotCount;
    this.#put(hash, both);
  }

  /** Puts a segment into all places whose hashes have its bits in common with `hash`. */
  #put(hash: number, segment: Segment): void {
    const places = 1 << (this.#depth - segment.depth);
    const from = this.#placeOf(hash) & -places;
    this.#directory.fill(segment, from, from + places);
  }
}
