import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { DescriptorReserve } from "../../src/storage/disk/descriptor-reserve.ts";

const openings = (): number => readdirSync("/proc/self/fd").length;

/** Opens nothing, and fails as the system does while fewer than `needed` descriptors have been closed since. */
function shortOf(needed: number, code = "EMFILE"): () => string {
  const before = openings();
  return () => {
    if (openings() <= before - needed) return "opened";
    throw Object.assign(new Error(code), { code });
  };
}

test("the reserve gives up descriptors until a file can be opened, and takes them back", () => {
  const reserve = new DescriptorReserve();
  expect(reserve.use(() => "first")).toBe("first");
  const full = openings();
  expect(reserve.use(shortOf(1))).toBe("opened");
  expect(reserve.use(shortOf(4, "ENFILE"))).toBe("opened");
  expect(openings()).toBe(full);
});

test("the reserve passes on what it cannot help with", () => {
  const reserve = new DescriptorReserve();
  reserve.use(() => null);
  const full = openings();
  expect(() => reserve.use(shortOf(1, "ENOENT"))).toThrow("ENOENT");
  expect(openings()).toBe(full);
  expect(() => reserve.use(shortOf(1000))).toThrow("EMFILE");
  reserve.use(() => null);
  expect(openings()).toBe(full);
});

test("what begins something new finds the reserve filled up first", () => {
  const reserve = new DescriptorReserve();
  reserve.use(() => null);
  const full = openings();
  expect(() => reserve.use(shortOf(1000))).toThrow("EMFILE");
  expect(openings()).toBeLessThan(full);
  expect(reserve.leaveAlone(openings)).toBe(full);
});
