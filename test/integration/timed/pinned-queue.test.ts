// BullMQ in a pinned database, with the default timeouts. Five nodes and the workers need the cores, or the handover of the slot takes longer.

import { expect } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { JobQueue } from "../../applications/job-queue.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

/** Of database 3, which begins on the first of three shards. */
const slot = keySlot("3");

scenario("BullMQ runs unchanged in a pinned database, through a failover and migrations", async (place) => {
  const shards = await StandaloneShards.form(place, [3, 1, 1]);
  const gate = shards.shards[1]!.nodes[0]!;
  await until("the pin", async () => (await gate.ask("CLUSTER", "PINDB", "3")) === "OK");
  const queue = new JobQueue({
    name: "pinned",
    prefix: "bull",
    connection: { host: "127.0.0.1", port: gate.port, db: 3 },
  });
  const works = async (): Promise<void> => {
    const before = queue.pulse.count;
    await until("jobs are completed", () => queue.pulse.count > before + 5);
  };
  await works();
  await (await shards.shards[0]!.leader()).kill();
  await works();
  for (const [from, to] of [
    [0, 2],
    [2, 1],
    [1, 0],
  ] as const) {
    await shards.migrate([slot, slot], from, to);
    await works();
  }
  await queue.finish();
  expect(queue.shift.problems.split("; ").filter((text) => text !== "" && !text.includes("TIMEOUT"))).toEqual(
    [],
  );
});
