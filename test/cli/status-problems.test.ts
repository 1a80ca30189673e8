import { expect, test } from "bun:test";
import { isHealthy, nodeStatuses, textOf } from "../../src/cli/status.ts";

function statusWith(more) {
  const fields = new Map(Object.entries({ raft_state: "up", raft_role: "leader", ...more }));
  return nodeStatuses([{ address: { host: "10.0.0.1", port: 1 }, problem: null, fields }]);
}

test("a full disk and corrupt values make the status fail", () => {
  expect(isHealthy(statusWith({ tier_corrupt_keys: "0" }))).toBe(true);
  for (const [field, value, text] of [
    ["raft_disk_full", "yes", "has a full disk"],
    ["raft_disk_nearly_full", "yes", "has a nearly full disk"],
    ["raft_disk_refuses_growth", "yes", "refuses new data for lack of disk space"],
    ["raft_memory_refuses_growth", "yes", "refuses new data for lack of memory"],
    ["tier_corrupt_keys", "1", "has corrupt values"],
  ]) {
    const nodes = statusWith({ [field]: value });
    expect([isHealthy(nodes), nodes[0].problem]).toEqual([false, `${text}: see vlot doctor`]);
  }
});

/** Two data nodes and a witness with these fields of INFO; null for a node that does not answer. */
function shardOf(...infos) {
  const lines = [1, 2, 3].map((id) => [
    `raft_node${id}`,
    `id=${id},addr=10.0.0.1,port=${id}${id === 3 ? ",witness=yes" : ""}`,
  ]);
  return nodeStatuses(
    infos.map((info, at) => {
      const own = {
        raft_state: "up",
        raft_role: "follower",
        raft_is_witness: at === 2 ? "yes" : "no",
        ...info,
      };
      return {
        address: { host: "10.0.0.1", port: at + 1 },
        problem: info === null ? "ECONNREFUSED" : null,
        fields: new Map(info === null ? [] : [...Object.entries(own), ...lines.toSpliced(at, 1)]),
      };
    }),
  );
}

test("the status shows a witness, also one that does not answer", () => {
  const leader = { raft_role: "leader", raft_current_copies: "2" };
  expect(textOf([shardOf(leader, {}, {})], null)).toMatch(/10.0.0.1:3 +witness [ -]+$/);
  expect(textOf([shardOf(leader, {}, null)], null)).toMatch(/10.0.0.1:3 +unreachable \(witness\)/);
});

test("the status warns of a single current copy, and does not fail for it", () => {
  const nodes = shardOf({ raft_role: "leader", raft_current_copies: "1" }, {}, {});
  expect(textOf([nodes], null)).toContain("Only one copy of the data is current, on 10.0.0.1:1.");
  expect(isHealthy(nodes)).toBe(true);
});

test("the status fails while a witness leads, and names the awaited node", () => {
  expect(isHealthy(shardOf({}, {}, { raft_role: "leader" }))).toBe(false);
  const nodes = shardOf(null, {}, { raft_role: "leader", raft_awaited_nodes: "1" });
  expect(textOf([nodes], null)).toContain("waits for node 1 (10.0.0.1:1)");
});

test("the status shows why a node has not joined a cluster", () => {
  const [node] = statusWith({
    raft_state: "uninitialized",
    raft_role: "(none)",
    raft_join_status: "m1 is down",
  });
  expect(node.problem).toBe("waits to join a cluster: m1 is down");
});
