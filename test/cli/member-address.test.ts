// Which address of a name the subcommands ask, and under which address `vlot status` shows that node.

import { expect, test } from "bun:test";
import { bestAddress, shownAddress } from "../../src/cli/member-address.ts";

const names = { all: ["10.0.0.1", "10.0.0.2", "10.0.0.3"], m1: ["10.0.0.1"], balancer: ["10.0.0.9"] };
const network = { resolve: (name, _timeoutMs, done) => done(names[name] ?? []) } as never;
const at = (host, port = 1) => ({ host, port });
const reportAt = (address, info) => ({
  address,
  problem: info === null ? "timed out" : null,
  fields: new Map<string, string>(Object.entries(info ?? {})),
});

/** `infos` are those of the addresses of `all`: null for a node that fails, "hangs" for one that never answers. */
async function chosen(name, ...infos) {
  const address = await bestAddress(at(name), network, (each) => {
    const info = infos[names.all.indexOf(each.host)];
    return info === "hangs" ? new Promise(() => undefined) : Promise.resolve(reportAt(each, info));
  });
  return address.host;
}

test("bestAddress() passes over addresses that hang or have no cluster", async () => {
  const empty = { raft_node_id: "0" };
  expect(await chosen("all", "hangs", empty, { raft_node_id: "3", raft_leader_id: "3" })).toBe("10.0.0.3");
  expect(await chosen("all", empty, { raft_node_id: "2", raft_is_witness: "yes" }, null)).toBe("10.0.0.2");
  expect(await chosen("all", null, empty, null)).toBe("10.0.0.2");
  expect(await chosen("all", null, null, null)).toBe("all");
  expect(await chosen("m1", "hangs")).toBe("m1");
});

test.each([
  ["all", "10.0.0.1", "10.0.0.1"],
  ["all", "m1", "m1"],
  ["balancer", "10.0.0.1", "10.0.0.1"],
  ["10.0.0.9", "m1", "m1"],
  ["m1", "10.0.0.1", "m1"],
  ["10.0.0.1", "m1", "10.0.0.1"],
  ["localhost", "10.0.0.1", "localhost"],
])("a node reached through %s and listed as %s is shown as %s", async (given, listed, shown) => {
  const first = reportAt(at(given), { raft_node_id: "1" });
  const other = reportAt(at("10.0.0.2"), { raft_node0: `id=1,addr=${listed},port=1` });
  expect(await shownAddress(at(given), first, [other], network)).toEqual(at(shown));
});
