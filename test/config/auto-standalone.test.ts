import { expect, test } from "bun:test";
import { rewriteText } from "../../src/config/rewrite.ts";
import { served } from "./in-memory-files.ts";

const image = { VLOT_FOLLOWER_MODE: "standalone", VLOT_CLUSTER_ENABLED: "no", VLOT_AUTO_STANDALONE: "yes" };

test.each([
  [[], {}, true],
  [["--role", "gateway", "--join", "m1"], {}, true],
  [["--follower-proxy", "yes"], {}, false],
  [[], { VLOT_FOLLOWER_MODE: "redirect" }, false],
  [[], { VLOT_CLUSTER_ENABLED: "yes" }, false],
  [["v.conf"], {}, false],
])("the image with %j and %j has standalone %p", (flags, env, expected) => {
  const { config } = served(flags, { "v.conf": "standalone no" }, { ...image, ...env });
  expect(config.get("standalone")).toBe(expected);
});

test("auto-standalone follows CONFIG SET, and leaves no line in a rewritten file", () => {
  const { config } = served([], {}, image);
  expect(rewriteText("", config)).not.toContain("standalone yes");
  expect([config.set(["follower-mode", "proxy"]), config.get("standalone")]).toEqual([null, false]);
});
