import { expect, test } from "bun:test";
import { InfoSections } from "../../src/health/info-fields.ts";
import { clusterErrorsShown } from "../../src/health/option-rules.ts";

function adviceFor(...options) {
  const answers = options.map((each) => ({
    info: new InfoSections(""),
    settings: new Map(Object.entries(each)),
  }));
  return clusterErrorsShown(answers).map(({ advice }) => advice);
}

const old = { "follower-mode": "standalone", "cluster-enabled": "no" };

test("standalone yes is suggested once, and only to nodes that know it and lack it", () => {
  const lacking = { ...old, standalone: "no" };
  expect(adviceFor(lacking, lacking)).toEqual([expect.stringContaining("standalone yes")]);
  expect(adviceFor(old, { ...old, standalone: "yes" }, { ...lacking, "follower-mode": "proxy" })).toEqual([]);
});
