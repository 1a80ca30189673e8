import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { FieldDeadlines } from "../../src/values/hash/field-deadlines.ts";

test("FieldDeadlines has the time that each field was given last", () => {
  const random = new SeededRandom(1);
  const deadlines = new FieldDeadlines();
  const model = new Map();
  for (let step = 1; step <= 6000; step++) {
    const field = `field:${random.below(step % 2 === 0 ? 5 : 2000)}`;
    if (random.below(4) === 0) expect(deadlines.delete(field)).toBe(model.delete(field));
    else {
      deadlines.set(field, step);
      model.set(field, step);
    }
    expect([deadlines.size, deadlines.of(field)]).toEqual([model.size, model.get(field) ?? 0]);
  }
  for (const each of [deadlines, deadlines.fork()])
    expect(new Map(model.keys().map((field) => [field, each.of(field)]))).toEqual(model);
});
