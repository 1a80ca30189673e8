// Commands that wait for keys, on the built executable: through the proxy, over a change of leader.

import { expect } from "bun:test";
import { leaderAmong } from "../../support/cluster.ts";
import { ConnectionLost } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { plain } from "../../server/test-client.ts";
import { expectTimeBelow } from "../../support/time-limits.ts";

const proxied = new SharedCluster(3, { flags: ["--follower-proxy", "yes"] });
const single = new SharedCluster(1);

/** Waits until so many clients of the node are blocked. */
function blocked(node: VlotProcess, count: number): Promise<unknown> {
  return until(`${count} clients that wait`, async () =>
    String(await node.ask("INFO", "clients")).includes(`blocked_clients:${count}\r\n`) ? true : null,
  );
}

scenario("waiting ends with its time, by CLIENT UNBLOCK, and with the connection", async (place) => {
  const cluster = await proxied.lend(place);
  for (const node of cluster.nodes) {
    const client = await node.connect();
    const other = await node.connect();
    const startedMs = performance.now();
    expect(await client.ask("BZPOPMIN", "z", "0.3")).toBeNull();
    const tookMs = performance.now() - startedMs;
    expect(tookMs).toBeGreaterThan(290);
    expectTimeBelow(tookMs, 1500);

    const id = String(await client.ask("CLIENT", "ID"));
    expect(await other.ask("CLIENT", "UNBLOCK", id)).toBe(0);
    for (const [how, answer] of [
      ["TIMEOUT", null],
      ["ERROR", "-UNBLOCKED client unblocked via CLIENT UNBLOCK"],
    ] as const) {
      const waiting = client.ask("BLMOVE", "from", "to", "LEFT", "LEFT", "0");
      await blocked(node, 1);
      expect(await other.ask("CLIENT", "UNBLOCK", id, how)).toBe(1);
      expect(await waiting).toBe(answer);
    }

    // Killed, or in good order: then the server hears only that nothing more is to come.
    for (const leave of ["close", "halfClose"] as const) {
      const leaving = await node.connect();
      const gone = leaving.ask("BLPOP", "list", "0").catch((error) => error instanceof ConnectionLost);
      await blocked(node, 1);
      await Bun.sleep(100);
      leaving[leave]();
      expect(await gone).toBe(true);
      await blocked(node, 0);
      // Nobody takes it any more.
      await until("an element that stays", async () => {
        await other.ask("RPUSH", "list", "element");
        return (await other.ask("LLEN", "list")) === 1 ? true : null;
      });
      // Who has only to be answered is.
      const last = await node.connect();
      const answer = last.ask("BLPOP", "list", "0");
      last.halfClose();
      expect(await answer).toEqual(["list", "element"]);
    }
  }
});

scenario(
  "a leader dies: what waits through the others goes on waiting, and nothing is lost",
  async (place) => {
    const cluster = await proxied.lend(place);
    const leader = await cluster.leader();
    const survivors = cluster.others(leader);
    const [follower] = survivors;
    if (follower === undefined) throw new Error("three nodes");
    const client = await follower.connect();
    const reader = await follower.connect();
    const lost = await leader.connect();
    const dead = lost.ask("BLPOP", "queue", "0").catch(() => "gone");
    await blocked(leader, 1);
    const waiting = client.ask("BLPOP", "queue", "0");
    const reading = reader.ask("XREAD", "BLOCK", "0", "STREAMS", "stream", "$");
    await blocked(follower, 2);
    await Bun.sleep(200);
    await leader.kill();
    expect(await dead).toBe("gone");
    const successor = await leaderAmong(survivors);
    expect(await successor.ask("RPUSH", "queue", "one", "two")).toBeGreaterThan(0);
    await successor.ask("XADD", "stream", "1-1", "f", "v");
    expect(await waiting).toEqual(["queue", "one"]);
    expect(await reading).toEqual([["stream", [["1-1", ["f", "v"]]]]]);
    expect(await successor.ask("LRANGE", "queue", "0", "-1")).toEqual(["two"]);
  },
);

scenario(
  "a client that closes its connection in order waits no more, and nothing is lost to it",
  async (place) => {
    const cluster = await proxied.lend(place);
    for (const node of cluster.nodes) {
      const other = await node.connect();
      for (const command of ["BLPOP list 0", "XREAD BLOCK 0 STREAMS stream $", "WAIT 9 0"]) {
        const client = await node.connect();
        const answer = client.ask(...command.split(" ")).catch(() => "gone");
        await blocked(node, 1);
        client.halfClose();
        expect(await answer).toBe("gone");
        await blocked(node, 0);
      }
      expect(
        await other.askAll([
          ["RPUSH", "list", "element"],
          ["LLEN", "list"],
          ["DEL", "list"],
        ]),
      ).toEqual([1, 1, 1]);

      // What is only on its way is answered.
      const last = await node.connect();
      const lines = ["DEBUG SLEEP 0.05", "MULTI", "RPUSH list e", "EXEC", "BLPOP list 0"];
      const answers = last.askAll(lines.map((line) => line.split(" ")));
      last.halfClose();
      expect(await answers).toEqual(["OK", "OK", "QUEUED", [1], ["list", "e"]]);
    }
  },
);

scenario(
  "a transaction whose client has gone in the midst of it leaves no subscription behind",
  async (place) => {
    const cluster = await single.lend(place);
    const [node] = cluster.nodes;
    const client = await node?.connect();
    const sent = client?.askAll([["MULTI"], ["DEBUG", "SLEEP", "0.3"], ["SUBSCRIBE", "channel"], ["EXEC"]]);
    const gone = sent?.catch(() => "gone");
    await blocked(node as VlotProcess, 1);
    client?.close();
    expect(await gone).toBe("gone");
    // Begins later, and so ends later.
    await node?.ask("DEBUG", "SLEEP", "0.3");
    expect(await node?.ask("PUBSUB", "NUMSUB", "channel")).toEqual(["channel", 0]);
  },
);

scenario("MONITOR shows a command that waits when it begins to, and once", async (place) => {
  const [node] = (await single.lend(place)).nodes;
  if (node === undefined) throw new Error("a node");
  const [monitor, client, other] = [await node.connect(), await node.connect(), await node.connect()];
  await monitor.ask("MONITOR");
  const lines = [monitor.next(), monitor.next(), monitor.next()].map(async (line) =>
    String(plain(await line)).replace(/.*\] /, ""),
  );
  const popped = client.ask("BLPOP", "list", "0");
  expect(await lines[0]).toBe('"BLPOP" "list" "0"');
  await other.ask("RPUSH", "list", "a");
  expect(await popped).toEqual(["list", "a"]);
  await other.ask("PING");
  expect(await Promise.all(lines.slice(1))).toEqual(['"RPUSH" "list" "a"', '"PING"']);
});
