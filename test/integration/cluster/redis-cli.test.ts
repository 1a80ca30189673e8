// Redis' own tool runs clusters of several shards, from `--cluster create` on empty nodes to their end.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { long, longest } from "../../support/long-tests.ts";
import { redisCli } from "../../support/redis-cli.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const keyCount = 10;

const nameOf = async (node: VlotProcess): Promise<string> => String(await node.ask("CLUSTER", "MYID"));

longest(scenario)(
  "redis-cli --cluster creates shards, adds and removes some, and finds nothing wrong",
  async (place) => {
    const { nodes, addresses } = await Cluster.start(place, 6);
    const [first, , third] = nodes as [VlotProcess, VlotProcess, VlotProcess];
    const manage = (...args: string[]): Promise<string> =>
      redisCli(first.port, "--cluster", ...args, "--cluster-yes");
    const expectHealth = async (masters: number): Promise<void> => {
      const output = await manage("check", third.address);
      for (const finding of [
        "All nodes agree about slots",
        "All 16384 slots covered",
        `${keyCount} keys in ${masters}`,
      ])
        expect(output).toContain(`[OK] ${finding}`);
    };
    const agreement = (): Promise<boolean> =>
      until("all nodes agree", async () =>
        (await manage("check", third.address)).includes("[OK] All nodes agree about slots"),
      );

    const created = await manage("create", ...addresses, "--cluster-replicas", "1");
    expect(created).toContain("[OK] All nodes agree about slots configuration.");
    expect(created).toContain("[OK] All 16384 slots covered.");
    for (let key = 0; key < keyCount; key++)
      expect(await redisCli(third.port, "-c", "SET", `key:${key}`, String(key))).toBe("OK");
    await expectHealth(3);
    expect(await first.ask("CLUSTER", "INFO")).toContain("cluster_state:ok\r\n");

    // A replica leaves its shard and begins a new one.
    const lines = String(await first.ask("CLUSTER", "NODES")).split("\n");
    const replicas = nodes.filter(({ address }) =>
      lines.some((line) => line.includes(`${address}@`) && / slave /.test(line)),
    );
    const [replica, other] = replicas as [VlotProcess, VlotProcess];
    expect(await replica.ask("CLUSTER", "RESET")).toBe("OK");
    expect(await replica.ask("CLUSTER", "NODES")).toEndWith(" myself,master - 0 0 0 connected\n");
    await first.ask(
      "FUNCTION",
      "LOAD",
      "#!lua name=l\nredis.register_function('f', function() return 1 end)",
    );
    expect(await manage("add-node", replica.address, first.address)).toContain(
      "[OK] New node added correctly.",
    );
    expect(await replica.ask("FCALL", "f", "0")).toBe(1);
    const [from, to] = [await nameOf(first), await nameOf(replica)];
    const reshard = (source: string, target: string): Promise<string> =>
      manage(
        "reshard",
        first.address,
        "--cluster-from",
        source,
        "--cluster-to",
        target,
        "--cluster-slots",
        "2",
      );
    await reshard(from, to);
    // Another one goes over to it.
    expect(await other.ask("CLUSTER", "REPLICATE", to)).toBe("OK");
    await expectHealth(4);

    // It has to be emptied before it goes, and is as new then.
    expect(await third.ask("CLUSTER", "FORGET", to)).toContain("owns slots");
    await reshard(to, from);
    const deleted = await manage("del-node", third.address, to);
    expect(deleted).toContain(`${other.address} as replica of `);
    expect(deleted).not.toContain("ERR");
    expect(await replica.ask("CLUSTER", "INFO")).toContain("cluster_known_nodes:1\r\n");
    await until("all shards have forgotten it", async () => {
      const views = await Promise.all(nodes.map(async (node) => String(await node.ask("CLUSTER", "NODES"))));
      return views.filter((view) => view.includes(to)).length === 0;
    });
    // The replica of the deleted node is still joining another shard, and shows slots of its own until it has that shard's state.
    await agreement();
    expect(
      await manage(
        "add-node",
        replica.address,
        first.address,
        "--cluster-slave",
        "--cluster-master-id",
        from,
      ),
    ).toContain("[OK] New node added correctly.");
    // The same holds for the new replica.
    await agreement();
    await expectHealth(3);
    expect(await manage("fix", first.address)).toContain("[OK] All 16384 slots covered.");
    await reshard(from, await nameOf(third));
    await expectHealth(3);
    expect(await manage("rebalance", first.address, "--cluster-threshold", "0.001")).toMatch(
      /Moving \d slots/,
    );
    await expectHealth(3);
    expect((await manage("info", first.address)).match(/\| 546[12] slots/g)).toHaveLength(3);
    const called = await manage("call", first.address, "ECHO", "here");
    for (const address of addresses) expect(called).toContain(`${address}: here`);
  },
);

long(scenario)("a node that leaves its cluster keeps nothing of the data in memory", async (place) => {
  const { nodes } = await Cluster.form(place, 2);
  const [first, second] = nodes as [VlotProcess, VlotProcess];
  const usedBytes = async (): Promise<number> => {
    await second.ask("MEMORY", "PURGE");
    return Number(/used_memory_process:(\d+)/.exec(String(await second.ask("INFO", "memory")))?.[1]);
  };
  const beforeBytes = await usedBytes();
  const elements = Array.from({ length: 500 }, (_, at) => String(at).padStart(50_000, "x"));
  await first.ask("RPUSH", "list", ...elements);
  await until("the data to be there", async () => (await usedBytes()) > beforeBytes + 20e6);
  expect(await second.ask("CLUSTER", "RESET")).toBe("OK");
  await until("the memory to be free", async () => (await usedBytes()) < beforeBytes + 10e6);
});
