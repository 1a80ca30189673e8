// The comparison of a report with the manual's example must not depend on random ids, or on the state of the checkout.

import { expect, test } from "bun:test";
import { requireShown } from "./examples.ts";

const copiedFrom = (output, ...shown) => requireShown({ command: "vlot status", shown }, output, 0);

test.each(["69026682", "0e123456", "abcdefab"])("a gateway's row matches with the id %s", (id) => {
  const rest = "  10.1.0.7:6379  0.18.0   gateway-app  0        3      11 seconds";
  expect(copiedFrom(id + rest, `ce0d34be${rest}`).size).toBe(0);
});

test("a node's id is copied from the row with its address", () => {
  const output = "69026682    10.1.0.3:6379  follower  1\n1891227274  10.1.0.2:6379  leader    1";
  const ids = copiedFrom(output, "11  10.1.0.2:6379  follower  1", "22  10.1.0.3:6379  leader  1");
  expect(Object.fromEntries(ids)).toEqual({ 11: "1891227274", 22: "69026682" });
  expect(() => copiedFrom(output, "...", "11  10.1.0.4:6379  follower  1")).toThrow("The page shows");
});

test("the version of a build with uncommitted changes matches", () => {
  expect(copiedFrom("vlot 0.18.0 (8b8e3ed28a96-dirty)", "vlot 0.18.0 (3a3d74eddb57)").size).toBe(0);
});
