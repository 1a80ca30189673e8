import { expect, test } from "bun:test";
import { isHealthy, nodeStatuses } from "../../src/cli/status.ts";

function statusWith(more) {
  const fields = new Map(Object.entries({ raft_state: "up", raft_role: "leader", ...more }));
  return nodeStatuses([{ address: { host: "10.0.0.1", port: 1 }, problem: null, fields }]);
}

test("a full disk and corrupt values make the status fail", () => {
  expect(isHealthy(statusWith({ tier_corrupt_keys: "0" }))).toBe(true);
  for (const [field, value, text] of [
    ["raft_disk_full", "yes", "has a full disk"],
    ["raft_disk_refuses_growth", "yes", "refuses new data for lack of disk space"],
    ["tier_corrupt_keys", "1", "has corrupt values"],
  ]) {
    const nodes = statusWith({ [field]: value });
    expect([isHealthy(nodes), nodes[0].problem]).toEqual([false, `${text}: see vlot doctor`]);
  }
});
