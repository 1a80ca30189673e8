import { expect, test } from "bun:test";
import {
  formatSlots,
  parseSlots,
  rangesIn,
  rangesOf,
  slotCount,
  slotsOf,
} from "../../src/shard-state/slots.ts";

test("slots as ranges, and back", () => {
  for (const text of ["0", "16383", "0-16383", "1-2,4,6-9", "0,2,4,16382-16383"]) {
    const slots = [...slotsOf(parseSlots(text) ?? [])];
    expect(formatSlots(rangesIn(slots))).toBe(text);
    expect(formatSlots(rangesOf((slot) => slots.includes(slot)))).toBe(text);
  }
  expect(rangesIn([])).toEqual([]);
  for (const text of ["", "x", "2-1", "1,2", "3,1", `${slotCount}`]) expect(parseSlots(text)).toBeNull();
});
