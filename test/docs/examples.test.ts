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

test("a report may say what it has waited for, but has no other extra line and no missing one", () => {
  const waited = "Waiting for 10.1.0.1:6379: it has no link to 10.1.0.3:6379";
  const done = "Restarted 3 nodes";
  expect(copiedFrom(`${waited}\n${done}`, done).size).toBe(0);
  expect(() => copiedFrom(waited, done)).toThrow("The page shows");
  expect(() => copiedFrom(`${waited}\nWARNING: slow\n${done}`, done)).toThrow("The page shows");
});
