// maxmemory on the built executable: a leader with too many data takes no more of them, whoever asks, and all nodes stay alike.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";

const outOfMemory = "-OOM command not allowed when used memory > 'maxmemory'.";

scenario(
  "above maxmemory nothing comes that needs memory, and what frees some still works",
  async (place) => {
    const cluster = await Cluster.form(place, 3, { flags: ["--follower-proxy", "yes"] });
    const leader = await cluster.leader();
    const [follower] = cluster.others(leader);
    const client = await leader.connect();
    const other = await follower?.connect();
    for (let at = 0; at < 45; at++) await client.ask("SET", `big:${at}`, "x".repeat(1_000_000));
    await client.ask("SET", "n", "1");
    expect(await client.ask("CONFIG", "SET", "maxmemory", "40mb")).toBe("OK");
    expect(await client.ask("SET", "probe", "1")).toBe(outOfMemory);

    expect(await other?.ask("SET", "a", "1")).toBe(outOfMemory);
    expect(await other?.ask("GET", "n")).toBe("1");
    const script = "return redis.pcall('SET', KEYS[1], 1)";
    expect(await other?.ask("EVAL", script, "1", "a")).toBe(outOfMemory);
    expect(await client.askAll([["MULTI"], ["DEL", "n"], ["SET", "a", "1"], ["EXEC"]])).toEqual([
      "OK",
      "QUEUED",
      outOfMemory,
      "-EXECABORT Transaction discarded because of previous errors.",
    ]);
    expect(await other?.askAll([["MULTI"], ["SET", "a", "1"], ["EXEC"]])).toEqual([
      "OK",
      outOfMemory,
      "-EXECABORT Transaction discarded because of previous errors.",
    ]);
    expect(await client.ask("EXISTS", "a")).toBe(0);

    const names = Array.from({ length: 45 }, (_, at) => `big:${at}`);
    expect(await client.ask("DEL", ...names)).toBe(45);
    expect(await client.ask("SET", "a", "1")).toBe("OK");

    // In one entry of the log, through a follower.
    await client.ask("SETRANGE", "users", "9999999", "x");
    const copies = await other?.askAll(
      Array.from({ length: 100 }, (_, at) => ["BITOP", "OR", `seen:${at}`, "users"]),
    );
    expect(copies).toEqual([...Array(4).fill(10_000_000), ...Array(96).fill(outOfMemory)]);
    expect(new Set(await cluster.digests()).size).toBe(1);
    const infos = await Promise.all(cluster.nodes.map((node) => node.ask("INFO", "memory")));
    const used = infos.map((info) => Number(/^used_memory:(\d+)/m.exec(String(info))?.[1]));
    expect(used).toEqual(Array(3).fill(used[0]));
    expect(used[0]).toBeWithin(50_000_000, 50_010_000);
  },
);
