import { beforeEach, describe, expect, test } from "bun:test";
import { viewOf } from "../../server/fake-cluster.ts";
import { serveTests } from "../serving-each.ts";

const { ask, serving } = serveTests();
const { cluster } = serving;
const name = (id: number): string => `${cluster.clusterId}${id.toString(16).padStart(8, "0")}`;

beforeEach(() => {
  cluster.members = [
    viewOf(8, 6380, { leader: true }),
    viewOf(7, 6379, { myself: true }),
    viewOf(9, 6381, { connected: false }),
  ];
  cluster.leading = false;
  cluster.outcome = { error: null };
  cluster.asked.length = 0;
});

describe("CLUSTER FAILOVER", () => {
  test("has the leader hand over to the node that is asked", async () => {
    expect(await ask("CLUSTER", "FAILOVER")).toBe("OK");
    expect(cluster.asked).toEqual(["leader: RAFT.TRANSFER_LEADER 7"]);
    cluster.outcome = { error: "ERR transfer timed out" };
    expect(await ask("CLUSTER", "FAILOVER")).toBe("-ERR transfer timed out");
  });

  test("with FORCE has an election held, without the leader", async () => {
    expect(await ask("CLUSTER", "FAILOVER", "force")).toBe("OK");
    expect(cluster.asked).toEqual(["timeout now"]);
  });

  test("is refused where it makes no sense", async () => {
    expect(await ask("CLUSTER", "FAILOVER", "TAKEOVER")).toBe(
      "-ERR CLUSTER FAILOVER TAKEOVER is not supported by vlot: a leader must be elected by a majority",
    );
    expect(await ask("CLUSTER", "FAILOVER", "x")).toBe("-ERR syntax error");
    expect(await ask("CLUSTER", "FAILOVER", "FORCE", "x")).toBe(
      "-ERR unknown subcommand or wrong number of arguments for 'FAILOVER'. Try CLUSTER HELP.",
    );
    cluster.members = [viewOf(8, 6380), viewOf(7, 6379, { myself: true })];
    expect(await ask("CLUSTER", "FAILOVER")).toBe(
      "-ERR Master is down or failed, please use CLUSTER FAILOVER FORCE",
    );
    cluster.members = [viewOf(8, 6380, { leader: true }), viewOf(7, 6379, { myself: true, voting: false })];
    expect(await ask("CLUSTER", "FAILOVER")).toBe(
      "-ERR failed to start an election: this node is a learner (non-voting)",
    );
    cluster.leading = true;
    expect(await ask("CLUSTER", "FAILOVER")).toBe("-ERR You should send CLUSTER FAILOVER to a replica");
    expect(cluster.asked).toEqual([]);
  });
});

test("CLUSTER SAVECONFIG confirms what is so", async () => {
  expect(await ask("CLUSTER", "SAVECONFIG")).toBe("OK");
});

test.each([
  ["DELSLOTS 1", "a slot cannot be unassigned"],
  ["DELSLOTSRANGE 1 2", "a slot cannot be unassigned"],
  ["FLUSHSLOTS", "a slot cannot be unassigned"],
  ["BUMPEPOCH", "the epoch is the Raft term"],
])("CLUSTER %s is refused with the reason", async (line, reason) => {
  const args = line.split(" ");
  const reply = String(await ask("CLUSTER", ...args));
  expect(reply).toStartWith(`-ERR CLUSTER ${args[0]} is not supported by vlot: `);
  expect(reply).toContain(reason);
});
