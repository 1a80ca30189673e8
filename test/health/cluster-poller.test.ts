import { expect, test } from "bun:test";
import { headlineOf } from "../../src/health/summaries.ts";
import { type MadeUpNode, nowMs, seen, seenInTurn, well } from "./made-up-cluster.ts";

async function findings(...nodes: readonly MadeUpNode[]): Promise<string[]> {
  return (await seen(nodes)).findings.map(({ severity, text }) => `${severity}: ${text}`);
}

/** A node that remembers so many changes of the leader, all of one moment. */
function leaders(count: number, agoSeconds: number): MadeUpNode {
  const since = nowMs / 1000 - agoSeconds;
  const changes = Array.from({ length: count }, (_, at) => [
    `raft_leader${at}`,
    `id=1,term=${at},since=${since}`,
  ]);
  return { info: Object.fromEntries(changes) };
}

async function headline(...nodes: readonly MadeUpNode[]): Promise<string> {
  const view = await seen(nodes);
  const { state, text, detail } = headlineOf(view.nodes, view.findings);
  return `${state}: ${text}. ${detail}`;
}

/** A node that has so many clients, of 100 that it may have. */
function withClients(clients: number): MadeUpNode {
  return { info: { connected_clients: clients, maxclients: 100 } };
}

/** A node that has synced its log so often, in so long a time. */
function syncs(count: number, micros: number): MadeUpNode {
  return { info: { raft_fsync_count: count, raft_fsync_total_microseconds: micros } };
}

/** A node that remembers these elections. */
function remembering(...changes: readonly (readonly [id: number, term: number])[]): MadeUpNode {
  return { leaders: changes.map(([id, term]) => `id=${id},term=${term},since=${1000 + term}`) };
}

test("a cluster that is well gives no cause for anything", async () => {
  expect(await findings(well, well, well)).toEqual([]);
  const { nodes } = await seen([well, well, well]);
  expect(nodes.map(({ address, role, lag }) => [address, role, lag])).toEqual([
    ["10.0.0.1:1", "leader", 0],
    ["10.0.0.1:2", "follower", 0],
    ["10.0.0.1:3", "follower", 0],
  ]);
});

test("without a majority it says who has to come back", async () => {
  const alone = { info: { raft_role: "pre-candidate" } };
  const { findings: found } = await seen([alone, { isAway: true }, { isAway: true }]);
  expect(found.map(({ severity }) => severity)).toEqual(["down"]);
  expect(found[0]?.text).toContain("1 of 3 nodes answer, and 2 are needed");
  expect(found[0]?.advice).toContain("10.0.0.1:2, 10.0.0.1:3");
});

test("a full disk stops writes on the leader, and threatens them elsewhere", async () => {
  const full = { info: { raft_disk_full: "yes" } };
  expect(await findings(full, well, well)).toEqual([
    "down: The disk of 10.0.0.1:1 is full, so the node cannot append to its log. It is the leader, so writes fail.",
  ]);
  expect((await findings(well, full, well))[0]).toStartWith("risk: The disk of 10.0.0.1:2 is full");
  expect((await findings(well, full, full))[0]).toStartWith(
    "down: Writes fail: fewer than a majority of the nodes have free space, because 10.0.0.1:2 and 10.0.0.1:3 have a full disk.",
  );
});

test("a machine without memory is a risk, and a leader that refuses growth for that is a failure", async () => {
  const spare = { raft_memory_protected: "yes", used_memory_rss: "1000", raft_memory_left_bytes: "200" };
  const full = { info: { ...spare, raft_memory_left_bytes: "50" } };
  const refusing = { info: { ...spare, raft_memory_refuses_growth: "yes" } };
  expect(await findings(well, { info: spare }, well)).toEqual([]);
  expect(await findings(well, full, well)).toEqual([
    expect.stringMatching(/^risk: The memory of 10.0.0.1:2 is nearly full: .* 50 B.* left for more data/),
  ]);
  expect((await findings(refusing, full, full))[0]).toStartWith(
    "down: The leader 10.0.0.1:1 has no majority of reachable nodes with memory for more data.",
  );
});

test("a nearly full disk is a risk, and refused growth is a failure", async () => {
  const nearlyFull = { info: { raft_disk_nearly_full: "yes" } };
  const refusing = { info: { raft_disk_refuses_growth: "yes" } };
  expect(await findings(well, nearlyFull, well)).toEqual([
    expect.stringMatching(/^risk: The disk of 10.0.0.1:2 is nearly full: .* once that is so on a majority/),
  ]);
  expect(await findings({ info: { ...nearlyFull.info, ...refusing.info } }, well, well)).toEqual([
    expect.stringMatching(/^down: The disk of 10.0.0.1:1 is nearly full: .* reads and deletions work/),
  ]);
  expect((await findings(refusing, nearlyFull, nearlyFull))[0]).toStartWith(
    "down: The leader 10.0.0.1:1 has no majority of reachable nodes with disk space for more data.",
  );
});

test("a clock that is an hour off is that of the odd node, also when it is the first", async () => {
  const ahead = { info: { server_time_usec: (nowMs + 3_600_000) * 1000 } };
  expect((await findings(well, ahead, well))[0]).toStartWith(
    "risk: The clock of 10.0.0.1:2 is 1 hour ahead of the other nodes.",
  );
  // As seen from its own machine.
  const behind = { info: { server_time_usec: (nowMs - 3_600_000) * 1000 } };
  expect((await findings(well, behind, behind))[0]).toContain(
    "10.0.0.1:1 is 1 hour ahead of the other nodes",
  );
});

test("a follower that is too slow is named, and so is one that is away", async () => {
  const slow = { info: { raft_current_index: 10 } };
  expect(await findings(well, slow, well)).toEqual([
    "risk: 10.0.0.1:2 is too slow: it is 99990 log entries behind. If another node goes down, writes will wait for this one.",
  ]);
  expect(await findings(well, slow, { isAway: true })).toEqual([
    "down: Writes wait for 10.0.0.1:2, which is too slow: it is 99990 log entries behind, and there is no majority without it.",
    "risk: 10.0.0.1:3 does not answer (ECONNREFUSED). If one more node fails, writes fail.",
  ]);
});

/** A follower whose latest syncs were slow, though its average is not. */
function lately(slowSyncs) {
  return { info: { ...syncs(1e6, 2e8).info, raft_role: "follower", raft_slow_fsyncs: slowSyncs } };
}

test("an election that waits for slow disks names the disks, not the network", async () => {
  const { findings: found } = await seen([
    lately("ms=600,count=1"),
    lately("ms=640,count=1"),
    { isAway: true },
  ]);
  expect(found.map(({ severity, command }) => [severity, command])).toEqual([["down", "iostat -x 1"]]);
  expect(found[0].text).toEndWith("a sync takes 600 ms on 10.0.0.1:1, 640 ms on 10.0.0.1:2.");
  expect(found[0].advice).not.toContain("network");
  const { findings: without } = await seen([lately(""), lately(""), { isAway: true }]);
  expect(without[0].advice).toContain("network");
});

test("a disk that has just become slow is named before its average shows it, but not for one slow sync", async () => {
  expect(await findings(well, lately("ms=600,count=1"), well)).toEqual([]);
  expect(await findings(well, lately("ms=600,count=2"), lately("ms=5000,count=1"))).toEqual([
    expect.stringContaining("The disk of 10.0.0.1:2 takes 600 ms"),
    expect.stringContaining("The disk of 10.0.0.1:3 takes 5000 ms"),
  ]);
});

/** A leader whose last slow write had to wait like that. */
function waiting(wait: string): MadeUpNode {
  return { info: { raft_last_long_wait: wait } };
}

/** A node on which a cross-shard transaction has held its locks for so long. */
function holding(micros) {
  return {
    info: {
      cross_shard_prepared: 1,
      cross_shard_oldest_id: "1-id",
      cross_shard_oldest_home: "home",
      cross_shard_oldest_usec: micros,
    },
  };
}

test("a cross-shard transaction is reported once it has been unresolved for 5 seconds", async () => {
  expect(await findings(holding(4.9e6), well, well)).toEqual([]);
  expect(await findings(holding(5e6), well, well)).toEqual([
    expect.stringContaining("down: Cross-shard transaction 1-id has been unresolved on 10.0.0.1:1"),
  ]);
});

test("who makes writes wait is named, with what for", async () => {
  const disk = await findings(
    waiting("node=2,total=512,disk=500,network=10,processor=2,ago=800"),
    well,
    well,
  );
  expect(disk).toEqual([
    "risk: Writes wait for 10.0.0.1:2, which is too slow: one write took 512 ms (disk 500, network 10, CPU 2).",
  ]);
  const own = await seen([waiting("node=1,total=300,disk=10,network=0,processor=290,ago=0"), well]);
  expect(own.findings[0]?.text).toStartWith("Writes wait for the leader itself");
  expect(own.findings[0]?.command).toBe("vlot cli 10.0.0.1:1 SLOWLOG GET");
  expect(
    await findings(waiting("node=2,total=512,disk=500,network=10,processor=2,ago=10001"), well, well),
  ).toEqual([]);
});

test("options that differ are named by the node that has another value", async () => {
  const { findings: found } = await seen([well, well, { settings: { "raft.election-timeout": "50" } }]);
  expect(found[0]?.text).toStartWith("election-timeout is 1000 on most nodes, but 50 on 10.0.0.1:3");
  expect(found[0]?.command).toBe("vlot cli 10.0.0.1:3 CONFIG SET election-timeout 1000");
});

test("a leader that wanders is told from one that was elected a few times long ago", async () => {
  expect((await findings(leaders(9, 600), well, well))[0]).toStartWith("risk: The cluster has had 9 leaders");
  expect(await findings(leaders(9, 7200), well, well)).toEqual([]);
});

test("the elections are those that any node remembers, each once", async () => {
  const { elections } = await seen([
    remembering([1, 9], [3, 8]),
    remembering([1, 9]),
    remembering([3, 8], [77, 5]),
  ]);
  expect(elections).toEqual([
    { term: 9, leader: "10.0.0.1:1", atSeconds: 1009 },
    { term: 8, leader: "10.0.0.1:3", atSeconds: 1008 },
    { term: 5, leader: "node 77", atSeconds: 1005 },
  ]);
});

test("how long syncs take is told by the last ones, and not by the first few", async () => {
  const [few, many] = (await seen([syncs(2, 200_000), syncs(100, 500_000), well])).nodes;
  expect([few?.syncMs, many?.syncMs]).toEqual([null, 5]);
  const views = await seenInTurn([syncs(9_000_000, 9e9)], [syncs(9_000_010, 9e9 + 400_000)]);
  expect(views.map(({ nodes }) => nodes[0]?.syncMs)).toEqual([1, 40]);
});

test("a node that is away keeps its id, so that it can be removed", async () => {
  const { nodes } = await seen([well, { isAway: true }, well]);
  expect(nodes.find(({ problem }) => problem !== null)).toMatchObject({ address: "10.0.0.1:2", id: 2 });
});

test("headlineOf() says whether writes work", async () => {
  expect(await headline(well, well, well)).toBe(
    "well: Writes work. 10.0.0.1:1 is the leader, 3 of 3 nodes answer.",
  );
  expect(await headline(well, well, { isAway: true })).toBe(
    "risk: Writes work, but 1 risk needs attention. 10.0.0.1:1 is the leader, 2 of 3 nodes answer.",
  );
  expect(await headline({ info: { raft_role: "candidate" } }, { isAway: true })).toBe(
    "down: Writes fail. No node is the leader, 1 of 2 nodes answer.",
  );
});

test("a node that turns clients away is not taken for one that is gone", async () => {
  const follower = { info: { raft_role: "follower", raft_leader_id: 2 } };
  const crowded = { refusal: "ERR max number of clients reached" };
  expect(await findings(follower, crowded, follower)).toEqual([
    "down: 10.0.0.1:2 has reached maxclients and refuses new connections. It is the leader, so new clients can write only through a node or gateway that forwards.",
  ]);
  expect(
    (await findings(withClients(100), well, withClients(90))).map((finding) => finding.slice(0, 34)),
  ).toEqual(["down: 10.0.0.1:1 has reached maxcl", "risk: 10.0.0.1:3 has 90 clients, a"]);
  expect(await findings(follower, { refusal: "WRONGPASS no" }, { isAway: true })).toEqual([
    "risk: 10.0.0.1:3 does not answer (ECONNREFUSED). If one more node fails, writes fail.",
    "hint: 10.0.0.1:2 is running, but does not report its state: WRONGPASS no",
  ]);
});
