import { expect, test } from "bun:test";
import { serveTests } from "../serving-each.ts";

const { ask } = serveTests({ config: ["cluster-enabled", "no"] });

test("with cluster-enabled no a node is a Redis by itself for its clients", async () => {
  const info = String(await ask("INFO"));
  expect(info).toContain("redis_mode:standalone\r\n");
  expect(info).toContain("cluster_enabled:0\r\n");
  expect(await ask("HELLO", "3")).toMatchObject({ mode: "standalone", role: "master" });
  expect(await ask("CONFIG", "GET", "cluster-enabled")).toEqual({ "cluster-enabled": "no" });
  expect(await ask("SELECT", "3")).toBe("OK");
});

const discovery = ["INFO", "SLOTS", "NODES", "SHARDS", "REPLICAS a", "SLAVES a", "HELP", "KEYSLOT a"];

test.each([...discovery.map((words) => `CLUSTER ${words}`), "READONLY", "READWRITE", "ASKING"])(
  "%s is refused then",
  async (line) => {
    expect(await ask(...line.split(" "))).toBe("-ERR This instance has cluster support disabled");
  },
);

test("what is no call of a command is refused for that, as in Redis", async () => {
  expect(await ask("CLUSTER", "KEYSLOT")).toBe(
    "-ERR wrong number of arguments for 'cluster|keyslot' command",
  );
});

test("an operator's commands work", async () => {
  expect(await ask("CLUSTER", "MYID")).toMatch(/^[\da-f]{40}$/);
  expect(await ask("CLUSTER", "GETSLOTMIGRATIONS")).toEqual([]);
  expect(await ask("CLUSTER", "PINPREFIX", "bull:")).toBe("OK");
});

test("a connection with the name vlot-tool sees the cluster", async () => {
  expect(await ask("CLIENT", "SETNAME", "vlot-tool")).toBe("OK");
  expect(await ask("CLUSTER", "SHARDS")).toHaveLength(1);
  expect(await ask("CLUSTER", "KEYSLOT", "a")).toBe(15_495);
});
