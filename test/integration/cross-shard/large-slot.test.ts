// A stepwise slot migration between two shards of three nodes, under writes, while both leaders are killed.

import { expect } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { longest } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const elements = 60_000;
const batch = 2000;

longest(scenario)(
  "a large slot migrates under writes, and survives the death of both leaders",
  async (place) => {
    const formed = await StandaloneShards.form(place, [3, 3]);
    const [source, target] = [formed.shards[0]!, formed.shards[1]!];
    const tag = formed.keyOn(0, "large");
    const hash = `{${tag}}hash`;
    const leaders = await Promise.all([source.leader(), target.leader()]);
    const client = await source.others(leaders[0])[0]!.connect();
    for (let first = 0; first < elements; first += batch) {
      const names = Array.from({ length: batch }, (_, at) => `{${tag}}${first + at}`);
      const pairs = names.flatMap((name) => [name, "0"]);
      await client.askAll([
        ["HSET", hash, ...pairs],
        ["MSET", ...pairs],
      ]);
    }
    const state = { isWriting: true, acknowledged: [] as string[] };
    const writing = (async () => {
      for (let number = 0; state.isWriting; number++)
        if ((await client.ask("HSET", hash, `new${number}`, "1")) === 1)
          state.acknowledged.push(`new${number}`);
    })();
    const slot = String(keySlot(tag));
    const id = String(await leaders[1].ask("CLUSTER", "MYID"));
    expect(await leaders[0].ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id)).toBe("OK");
    const witness = target.others(leaders[1])[0]!;
    const arrived = async (): Promise<number> =>
      Number(await witness.ask("CLUSTER", "COUNTKEYSINSLOT", slot));
    for (const [at, leader] of leaders.entries()) {
      await until("more keys are staged", async () => (await arrived()) > ((at + 1) * elements) / 4);
      await leader.kill();
      await leader.start();
    }
    const isFreed = async (): Promise<boolean> =>
      (await leaders[0].ask("CLUSTER", "COUNTKEYSINSLOT", slot)) === 0;
    await until(
      "the source has freed the keys",
      async () => (await arrived()) > elements && (await isFreed()),
    );
    state.isWriting = false;
    await writing;
    expect(await client.ask("DBSIZE")).toBe(elements + 1);
    expect(await client.ask("HMGET", hash, ...state.acknowledged)).toEqual(state.acknowledged.map(() => "1"));
    expect(await client.ask("HLEN", hash)).toBeGreaterThanOrEqual(elements + state.acknowledged.length);
    for (const shard of formed.shards) expect(new Set(await shard.digests()).size).toBe(1);
  },
);
