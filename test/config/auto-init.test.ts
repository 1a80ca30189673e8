import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { rewriteText } from "../../src/config/rewrite.ts";
import { served } from "./in-memory-files.ts";

const packaged = readFileSync(join(import.meta.dir, "../../docs/deploy/vlot.conf"), "latin1");

test.each([
  ["", true],
  ["requirepass secret", true],
  ["processes 4", true],
  ["init no", false],
  ["join 10.0.0.1", false],
  ["bootstrap-expect 1", false],
  ["voter-count 3", false],
  ["cluster-password another", false],
  ["cluster-password-file password", false],
  ["protected-mode no", false],
  ["tls-cluster yes", false],
  ["role witness", false],
  ["voting no", false],
  ["cluster-password another\ninit yes", true],
])("the packaged file with %j bootstraps by itself: %p", (lines, isInit) => {
  const { config } = served(["v.conf"], { "v.conf": packaged + lines, password: "another\n" });
  expect(config.get("init")).toBe(isInit);
});

test("auto-init gives way to join in the environment", () => {
  const { config } = served(["v.conf"], { "v.conf": packaged }, { VLOT_JOIN: "10.0.0.1" });
  expect(config.get("init")).toBe(false);
});

test("CONFIG REWRITE does not turn auto-init into init", () => {
  const { config } = served(["v.conf"], { "v.conf": packaged });
  expect(rewriteText(packaged, config).match(/^\S*init .*/gm)).toEqual(["auto-init yes"]);
});
