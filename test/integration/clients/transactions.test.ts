// MULTI, EXEC and WATCH on the built executable: through any node, the proxy, a change of leader and a restart.

import { expect } from "bun:test";
import { Cluster, leaderAmong } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";

const proxied = new SharedCluster(3, { flags: ["--follower-proxy", "yes"] });
const single = new SharedCluster(1);

scenario("a transaction is one, through every node, with what its node does itself", async (place) => {
  const cluster = await proxied.lend(place);
  for (const [at, node] of cluster.nodes.entries()) {
    const client = await node.connect();
    const replies = await client.askAll([
      ["MULTI"],
      ["PING", "first"],
      ["INCR", "n"],
      ["SELECT", "3"],
      ["APPEND", "there", "x"],
      ["GET", "there"],
      ["CLIENT", "GETNAME"],
      ["INCR", "there"],
      ["EXEC"],
      ["GET", "there"],
      ["SELECT", "0"],
      ["GET", "n"],
    ]);
    const text = "x".repeat(at + 1);
    const results = [
      "first",
      at + 1,
      "OK",
      text.length,
      text,
      null,
      "-ERR value is not an integer or out of range",
    ];
    expect(replies.slice(-4)).toEqual([results, text, "OK", String(at + 1)]);
  }
});

scenario(
  "a watched key that changes makes nothing of the transaction, whoever leads by then",
  async (place) => {
    const cluster = await proxied.lend(place);
    const leader = await cluster.leader();
    const [follower] = cluster.others(leader);
    if (follower === undefined) throw new Error("three nodes");
    const client = await follower.connect();
    const other = await follower.connect();
    const attempt = async (between: () => Promise<unknown>): Promise<unknown> => {
      await client.ask("WATCH", "a", "b");
      await between();
      await client.ask("MULTI");
      await client.ask("INCR", "done");
      return client.ask("EXEC");
    };
    expect(await attempt(() => other.ask("SET", "c", "1"))).toEqual([1]);
    expect(await attempt(() => other.ask("SET", "b", "1"))).toBeNull();
    expect(await attempt(() => other.ask("SET", "b", "1"))).toBeNull();
    await client.ask("WATCH", "a");
    await client.ask("UNWATCH");
    expect(await attempt(() => client.ask("GET", "a"))).toEqual([2]);

    const failover = async (): Promise<void> => {
      await leader.kill();
      await leaderAmong(cluster.others(leader));
    };
    expect(await attempt(failover)).toEqual([3]);
    await leader.start();
    await cluster.settled();
    expect(await attempt(async () => (await cluster.leader()).ask("DEL", "b"))).toBeNull();
    expect(new Set(await cluster.digests()).size).toBe(1);
  },
);

scenario("a follower without the proxy says while queueing that it cannot do it", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const [follower] = cluster.others(leader);
  const client = await follower?.connect();
  const moved = `-MOVED 15495 ${leader.address}`;
  expect(
    await client?.askAll([["MULTI"], ["SET", "a", "1"], ["PING"], ["EXEC"], ["WATCH", "a"], ["PING"]]),
  ).toEqual([
    "OK",
    moved,
    "QUEUED",
    "-EXECABORT Transaction discarded because of previous errors.",
    moved,
    "PONG",
  ]);
});

scenario("answers that come later keep their places in a transaction", async (place) => {
  const cluster = await proxied.lend(place);
  const commands = [
    "SET k v",
    "DEBUG SLEEP 0.02",
    "GET k",
    "CLIENT UNBLOCK 9999",
    "DEBUG SLEEP 0.01",
    "PING",
  ];
  for (const node of cluster.nodes) {
    const client = await node.connect();
    const sent = ["MULTI", ...commands, "EXEC", "ECHO after"].map((line) => line.split(" "));
    expect((await client.askAll(sent)).slice(-2)).toEqual([["OK", "OK", "v", 0, "OK", "PONG"], "after"]);
  }
});

scenario("CLIENT LIST tells what a transaction holds until it ends", async (place) => {
  const [node] = (await single.lend(place)).nodes;
  const [client, other] = [await node?.connect(), await node?.connect()];
  await client?.askAll([["MULTI"], ["ECHO", "twelve bytes"]]);
  const list = async (): Promise<string> => String(await other?.ask("CLIENT", "LIST"));
  expect(await list()).toMatch(/ flags=x .* multi=1 watch=0 .* multi-mem=16 /);
  await client?.ask("EXEC");
  expect(await list()).not.toMatch(/ multi-mem=16 /);
});

scenario("SLOWLOG has the commands of transactions and scripts, each by itself", async (place) => {
  const [node] = (await Cluster.form(place, 1)).nodes;
  const client = await node?.connect();
  // And nothing that only waited.
  const levels = ["slowlog-log-slower-than", "0", "slowlog-log-waiting-longer-than", "-1"];
  await client?.ask("CONFIG", "SET", ...levels);
  await client?.ask("SLOWLOG", "RESET");
  const script = "return redis.call('GET', 'k')";
  await client?.askAll([["EVAL", script, "0"], ["WATCH", "k"], ["MULTI"], ["SET", "k", "v"], ["EXEC"]]);
  const calls = (await client?.ask("SLOWLOG", "GET")) as [number, number, number, string[]][];
  expect(calls.map((call) => call[3].join(" "))).toEqual([
    "SET k v",
    "MULTI",
    "WATCH k",
    `EVAL ${script} 0`,
    "GET k",
    "SLOWLOG RESET",
  ]);
});
