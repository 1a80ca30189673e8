import { expect, spyOn, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { CommandHarness } from "../commands/harness.ts";
import { long } from "../support/long-tests.ts";

long(test)(
  "collections rest rightly though keys before them have gone, whatever was in the memory that they get",
  () => {
    const allocate = Buffer.allocUnsafeSlow;
    const spy = spyOn(Buffer, "allocUnsafeSlow").mockImplementation((size) => allocate(size).fill(0x5b));
    try {
      const harness = new CommandHarness();
      const random = new SeededRandom(1);
      const known = new Map<string, string>();
      for (let round = 0; round < 6; round++) {
        // So many that rows have blocks of their own, most of which go again.
        for (let at = 0; at < 30_000; at++) {
          const [key, field] = [`${round}:${at}`, String(random.below(1000))];
          harness.replyTo(["HSET", key, field, "v"]);
          known.set(key, field);
        }
        for (const key of known.keys()) {
          if (random.below(20) === 0) continue;
          harness.replyTo(["DEL", key]);
          known.delete(key);
        }
        while (harness.keyspace.defragment());
      }
      for (const [key, field] of known) expect(harness.run(`HGET ${key} ${field}`)).toBe('"v"');
    } finally {
      spy.mockRestore();
    }
  },
);
