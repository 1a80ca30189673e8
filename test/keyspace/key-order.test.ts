import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { KeyOrder } from "../../src/keyspace/table/key-order.ts";
import { KeyRows } from "../../src/keyspace/records/key-rows.ts";

const rows = new KeyRows();

function rowAt(sequence: number): number {
  return rows.add(0, sequence, 0);
}

function sequencesOf(walk: Iterable<number>): number[] {
  return Array.from(walk, (row) => rows.sequenceOf(row));
}

describe("KeyOrder", () => {
  test("walks like a sorted array through random insertions and removals", () => {
    const seed = Number(process.env.SEED ?? 5);
    const random = new SeededRandom(seed);
    const order = new KeyOrder(rows);
    let model: number[] = [];
    let sequence = 0;
    for (let step = 0; step < 30_000; step++) {
      const grows = random.below(100) < (Math.floor(step / 6000) % 2 === 0 ? 80 : 25);
      if (grows || model.length === 0) {
        // Gaps between sequences, as keys created and removed at once leave them.
        sequence += 1 + random.below(3);
        const row = rowAt(sequence);
        model.push(row);
        order.append(row);
      } else {
        const [row] = model.splice(random.below(model.length), 1);
        if (row === undefined) throw new Error("a drawn row");
        order.delete(row);
        rows.delete(row);
      }
      if (step % 1000 === 0) expectSame(order, model, random.below(sequence + 2));
    }
    for (const row of model) order.delete(row);
    model = [];
    expectSame(order, model, 1);
  });

  test("draws every entry about equally often, in full and in thinned chunks", () => {
    const random = new SeededRandom(9);
    const order = new KeyOrder(rows);
    const entries = Array.from({ length: 3000 }, (_, index) => rowAt(index + 1));
    for (const row of entries) order.append(row);
    // Thin out the first two thirds: chunks of very different lengths.
    const kept = entries.filter((row) => rows.sequenceOf(row) > 2000 || rows.sequenceOf(row) % 10 === 0);
    for (const row of entries) if (!kept.includes(row)) order.delete(row);
    const draws = kept.length * 200;
    const counts = new Map<number, number>(kept.map((row) => [rows.sequenceOf(row), 0]));
    for (let draw = 0; draw < draws; draw++) {
      const sequence = rows.sequenceOf(order.random(random));
      counts.set(sequence, (counts.get(sequence) ?? 0) + 1);
    }
    // 200 expected each, standard deviation 14: seven of them.
    expect(Math.min(...counts.values())).toBeGreaterThan(100);
    expect(Math.max(...counts.values())).toBeLessThan(300);
    expect(counts.size).toBe(kept.length);
  });

  test("draws the same entries as an order that never held others", () => {
    const random = new SeededRandom(4);
    const order = new KeyOrder(rows);
    let entries = Array.from({ length: 20_000 }, (_, index) => rowAt(index + 1));
    for (const row of entries) order.append(row);
    const expectSameDraws = (): void => {
      const fresh = new KeyOrder(rows);
      for (const row of entries) fresh.append(row);
      const seed = random.below(1000);
      const draws = [order, fresh].map((drawn) => {
        const seeded = new SeededRandom(seed);
        return Array.from({ length: 50 }, () => drawn.random(seeded));
      });
      expect(draws[0]).toEqual(draws[1] ?? []);
    };
    // One left in each chunk, then whole chunks emptied between full ones, with draws in between.
    for (const row of entries) {
      const number = rows.sequenceOf(row);
      const chunkIndex = Math.floor((number - 1) / 512);
      const stays = number > 10_240 ? chunkIndex % 4 === 0 : number % 512 === 1;
      if (stays) continue;
      order.delete(row);
      if (random.below(200) > 0) continue;
      entries = Array.from(order.ascending());
      expectSameDraws();
    }
    for (let sequence = 20_001; sequence < 22_000; sequence++) order.append(rowAt(sequence));
    entries = Array.from(order.ascending());
    expectSameDraws();
  });

  test("gives back the memory of removed rows, also while somebody walks it", () => {
    const order = new KeyOrder(rows);
    const all = Array.from({ length: 600_000 }, (_, index) => rowAt(index + 1));
    for (const row of all) order.append(row);
    const fullBytes = order.totalBytes;
    const kept = all.filter((row, at) => at % 10 === 0 || void order.delete(row));
    const walked = [];
    for (const row of order.ascendingAfter(0)) if (walked.push(row) % 100 === 0) order.defragment(20);
    expect(order.defragment(20)).toBe(false);
    expect(walked).toEqual(kept);
    expectSame(order, kept, 300_000);
    expect(order.totalBytes).toBeLessThanOrEqual(fullBytes / 3);
  });

  test("has nothing to draw or walk when empty", () => {
    const order = new KeyOrder(rows);
    expect(order.random(new SeededRandom(1))).toBe(0);
    expect(sequencesOf(order.descendingFrom(10))).toEqual([]);
  });

  test("refuses to remove a row that is not inside", () => {
    const order = new KeyOrder(rows);
    order.append(rowAt(1));
    expect(() => order.delete(rowAt(1))).toThrow("a removed key is in the order");
  });
});

function expectSame(order: KeyOrder, model: readonly number[], from: number): void {
  const sequences = sequencesOf(model);
  expect(order.size).toBe(model.length);
  expect(sequencesOf(order.ascending())).toEqual(sequences);
  const below = sequences.filter((sequence) => sequence <= from).reverse();
  expect(sequencesOf(order.descendingFrom(from))).toEqual(below);
}
