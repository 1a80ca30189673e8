// One large document under an index, on a cluster: beyond the memory of indexes, within it, and while it is written again and again.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { longest, long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const words = (count) => Array.from({ length: count }, (_, at) => `w${at.toString(36)}`).join(" ");
const megabyte = 1024 * 1024;
const search = (node) => node.ask("FT.SEARCH", "i", "w0", "NOCONTENT");
const expectSuspended = async (node) => {
  let peakBytes = 0;
  await until(`${node.name} has suspended the index`, async () => {
    peakBytes = Math.max(peakBytes, node.residentBytes);
    return /search_indexes_suspended:1/.test(await node.ask("INFO", "search"));
  });
  expect(peakBytes).toBeLessThan(400 * megabyte);
};

longest(scenario)(
  "a document beyond the limit suspends its index on all nodes, and is found with more memory",
  async (place) => {
    const cluster = await Cluster.form(place, 3, {
      flags: ["--search-max-memory", "32mb", "--follower-mode", "proxy"],
    });
    const client = await cluster.nodes[0].connect();
    expect(
      await client.askAll([
        ["FT.CREATE", "i", "SCHEMA", "t", "TEXT"],
        ["HSET", "doc", "t", words(1_600_000)],
      ]),
    ).toEqual(["OK", 1]);
    await Promise.all(cluster.nodes.map(expectSuspended));
    const last = cluster.nodes[2];
    await last.kill();
    await last.start();
    await expectSuspended(last);
    await cluster.settled();
    for (const node of cluster.nodes) expect(await search(node)).toContain("suspended");
    await last.ask("CONFIG", "SET", "search-max-memory", "1gb");
    for (const node of cluster.nodes)
      await until("the document is found", async () => Bun.deepEquals(await search(node), [1, "doc"]));
  },
);

long(scenario)(
  "queries are answered while clients keep writing to a large document and to small ones",
  async (place) => {
    const [node] = (await Cluster.form(place, 1)).nodes;
    await node.ask("FT.CREATE", "i", "SCHEMA", "t", "TEXT", "n", "NUMERIC");
    await node.ask("HSET", "doc", "t", words(100_000));
    await until("the document is indexed", async () =>
      Array.isArray(await node.ask("FT.SEARCH", "i", "w0", "NOCONTENT")),
    );
    const state = { isWriting: true, count: 0 };
    const writers = ["doc", "doc", "small"].map(async (key) => {
      const client = await node.connect();
      while (state.isWriting) {
        const count = await client.ask("HINCRBY", key, "n", "1");
        if (key === "doc") state.count = Math.max(state.count, count);
      }
    });
    await until("a write", async () => state.count > 0);
    for (let round = 0; round < 30; round++)
      expect(await node.ask("FT.SEARCH", "i", `w0 @n:[${state.count} +inf]`, "NOCONTENT")).toEqual([
        1,
        "doc",
      ]);
    state.isWriting = false;
    await Promise.all(writers);
    expect(state.count).toBeGreaterThan(10);
  },
);
