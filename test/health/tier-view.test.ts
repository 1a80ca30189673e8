import { expect, test } from "bun:test";
import { tierFinding } from "../../src/health/tier-view.ts";
import { seen } from "./made-up-cluster.ts";

async function findingFor(residentBytes) {
  const info = {
    tier_memory: "1000000",
    tier_hot_bytes: String(residentBytes),
    tier_resident_bytes: String(residentBytes),
    tier_max_resident: "10000000",
    tier_resident_key_0: "bytes=5242880,key=a\\x2cb",
    tier_resident_key_1: "bytes=2097152,key=jobs",
    tier_reads: "0",
  };
  return tierFinding((await seen([{ info }])).nodes[0]);
}

test("near the limit of resident data, the finding names the largest keys", async () => {
  expect(await findingFor(7_000_000)).toBeNull();
  const { advice, severity } = await findingFor(9_000_000);
  expect(severity).toBe("risk");
  expect(advice).toMatch(
    /are "a\\x2cb" \(5.*MB\), "jobs" \(2.*MB\)\. Delete keys, or raise tier-max-resident/,
  );
});

test("corrupt keys are named until they are gone", async () => {
  const tier = { tier_memory: "1000", tier_reads: "0", tier_corrupt_pages: "2" };
  const findingOf = async (more) => tierFinding((await seen([{ info: { ...tier, ...more } }])).nodes[0]);
  const { advice, text } = await findingOf({ tier_corrupt_keys: "2", tier_corrupt_key_0: "db=3,key=k" });
  expect(text).toContain('"k" in database 3, 1 more');
  expect(advice).toContain("vlot restore --keys --replace");
  expect(await findingOf({ tier_corrupt_keys: "0" })).toBeNull();
});
