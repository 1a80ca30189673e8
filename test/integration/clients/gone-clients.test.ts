// Clients that wait for keys and go, on the built executable: what comes afterwards is for those who are there.

import { expect } from "bun:test";
import { connect } from "node:net";
import { isDeepStrictEqual } from "node:util";
import { Cluster } from "../../support/cluster.ts";
import { ConnectionLost, type RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const proxied = new SharedCluster(3, { flags: ["--follower-proxy", "yes"] });

async function blocked(node: VlotProcess, count: number): Promise<void> {
  await until(`${count} clients that wait`, async () =>
    String(await node.ask("INFO", "clients")).includes(`blocked_clients:${count}\r\n`) ? true : null,
  );
}

scenario("who has sent much more behind a command that waits, and goes, gets nothing", async (place) => {
  const cluster = await proxied.lend(place);
  for (const node of cluster.nodes) {
    for (const leave of ["close", "halfClose"] as const) {
      const client = await node.connect();
      const waiting = client.ask("BLPOP", "queue", "0").catch(() => "gone");
      await blocked(node, 1);
      // More than may pile up of a client whose commands wait for each other.
      const rest = client.pipeline(manyWrites(400)).catch(() => "gone");
      await Bun.sleep(100);
      client[leave]();
      expect(await Promise.all([waiting, rest])).toEqual(["gone", "gone"]);
      await blocked(node, 0);
      expect(await node.ask("RPUSH", "queue", "element")).toBe(1);
      expect(await node.ask("LRANGE", "queue", "0", "-1")).toEqual(["element"]);
      expect(await node.ask("DEL", "queue")).toBe(1);
    }
  }
});

scenario("a client sends a pipeline and closes its socket at once: all of it is executed", async (place) => {
  for (const node of (await proxied.lend(place)).nodes) {
    const key = `sent-to-${node.port}`;
    // PING waits for the write before it, whose reply would reset the connection.
    const socket = connect(node.port, "127.0.0.1");
    socket.write(`INCR ${key}\r\nPING\r\n`.repeat(9), () => socket.destroy());
    await until("all nine writes", async () => ((await node.ask("GET", key)) === "9" ? true : null));
  }
});

scenario("who sends without end behind a command that waits is closed", async (place) => {
  const cluster = await Cluster.form(place, 1, { flags: ["--client-query-buffer-limit", "1mb"] });
  const node = cluster.nodes[0] as VlotProcess;
  const client = await node.connect();
  const waiting = client.ask("BLPOP", "queue", "0").catch((error) => error);
  await blocked(node, 1);
  client.pipeline(manyWrites(3000)).catch(() => "gone");
  expect(await waiting).toBeInstanceOf(ConnectionLost);
  await blocked(node, 0);
});

scenario("CLIENT UNBLOCK ends a wait from the first moment on at which it is seen", async (place) => {
  const cluster = await proxied.lend(place);
  for (const node of cluster.nodes) {
    const other = await node.connect();
    const client = await node.connect();
    const id = String(await client.ask("CLIENT", "ID"));
    for (let round = 0; round < 20; round++) {
      expect(await client.ask("PING")).toBe("PONG");
      const waiting = client.ask("BLPOP", "queue", "0");
      expect(await unblockOnceSeen(other, id)).toBe(1);
      expect(await waiting).toBeNull();
    }
    // Who finds an element has not waited.
    await other.ask("RPUSH", "queue", "element");
    expect(await client.ask("PING")).toBe("PONG");
    const answer = client.ask("BLPOP", "queue", "0");
    expect(await unblockOnceSeen(other, id)).toBe(0);
    expect(await answer).toEqual(["queue", "element"]);
  }
});

/** Commands that wait, what brings something for each, how to look at it, and what is there then. */
const takers = [
  ["BLPOP blpop 0", "RPUSH blpop a b", "LRANGE blpop 0 -1", ["a", "b"]],
  ["BRPOP brpop 0", "RPUSH brpop a b", "LRANGE brpop 0 -1", ["a", "b"]],
  ["BLMPOP 0 1 blmpop RIGHT COUNT 2", "RPUSH blmpop a b c", "LRANGE blmpop 0 -1", ["a", "b", "c"]],
  ["BLMOVE blmove to LEFT RIGHT 0", "RPUSH blmove a b", "LRANGE blmove 0 -1", ["a", "b"]],
  [
    "BZPOPMAX bzpopmax 0",
    "ZADD bzpopmax 1.5 a 2 b",
    "ZRANGE bzpopmax 0 -1 WITHSCORES",
    ["a", "1.5", "b", "2"],
  ],
  [
    "BZMPOP 0 1 bzmpop MIN COUNT 9",
    "ZADD bzmpop 1.5 a 2 b",
    "ZRANGE bzmpop 0 -1 WITHSCORES",
    ["a", "1.5", "b", "2"],
  ],
] as const;

scenario("what comes right after the end of a client that waited stays, or comes back", async (place) => {
  const cluster = await proxied.lend(place);
  const pusher = await (await cluster.leader()).connect();
  for (const node of cluster.nodes) {
    for (let round = 0; round < 5; round++) {
      const clients = await Promise.all(takers.map(() => node.connect()));
      for (const [at, [line]] of takers.entries()) clients[at]?.ask(...line.split(" ")).catch(() => "gone");
      await blocked(node, takers.length);
      for (const client of clients) client.hangUp();
      await pusher.askAll(takers.map(([, line]) => line.split(" ")));
      const contents = takers.map(([, , , content]) => content);
      await until("all elements where they belong", async () =>
        isDeepStrictEqual(await pusher.askAll(takers.map(([, , line]) => line.split(" "))), contents),
      );
      await pusher.ask("FLUSHALL");
    }
  }
  expect(new Set(await cluster.digests()).size).toBe(1);
});

scenario("who goes before his command could run leaves what is there", async (place) => {
  const cluster = await proxied.lend(place);
  for (const node of cluster.nodes) {
    const other = await node.connect();
    await other.ask("RPUSH", "queue", "a", "b");
    await other.ask("CLIENT", "PAUSE", "3600000", "WRITE");
    const gone = await node.connect();
    gone.ask("BLPOP", "queue", "0").catch(() => "gone");
    // The node has read the command, and time passes before the client goes.
    await other.ask("PING");
    await Bun.sleep(50);
    gone.hangUp();
    await other.ask("PING");
    await other.ask("CLIENT", "UNPAUSE");
    expect(await other.ask("RPOP", "queue")).toBe("b");
    await until("the element back in its place", async () =>
      isDeepStrictEqual(await other.ask("LRANGE", "queue", "0", "-1"), ["a"]),
    );
    await other.ask("DEL", "queue");
  }
});

/** What CLIENT UNBLOCK answers when it comes together with the first CLIENT LIST that shows the client in BLPOP. */
async function unblockOnceSeen(other: RespClient, id: string): Promise<unknown> {
  for (;;) {
    const [list, count] = await other.askAll([
      ["CLIENT", "LIST", "ID", id],
      ["CLIENT", "UNBLOCK", id],
    ]);
    if (String(list).includes("cmd=blpop")) return count;
  }
}

/** So many of 1 kB each. */
function manyWrites(count: number): string[][] {
  return Array.from({ length: count }, (_, at) => ["SET", `other:${at}`, "x".repeat(1000)]);
}
