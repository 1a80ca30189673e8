import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { RecordOffsets } from "../../src/storage/log/record-offsets.ts";

test.each([1, 2, 3, 4])(
  "RecordOffsets agrees with a plain list through appends and truncations, seed %i",
  (seed) => {
    const random = new SeededRandom(seed);
    const offsets = new RecordOffsets();
    // The last one is where the records end.
    const expected = [128];
    for (let step = 0; step < 20_000; step++) {
      const sizeBytes =
        random.below(seed ** 3) === 0
          ? [2032, 2040, 2048, 2056, 65_536][random.below(5)]
          : 8 * (6 + random.below(40));
      offsets.push(expected.at(-1), sizeBytes);
      expected.push(expected.at(-1) + sizeBytes);
      const position = random.below(offsets.count);
      if (offsets.at(position) !== expected[position]) expect(offsets.at(position)).toBe(expected[position]);
      if (random.below(100) > 0) continue;
      offsets.truncate(Math.max(0, offsets.count - random.below(120)));
      expected.length = offsets.count + 1;
    }
    expect(Array.from({ length: offsets.count }, (_, at) => offsets.at(at))).toEqual(expected.slice(0, -1));
  },
);
