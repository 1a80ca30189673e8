// What clients of one shard see when the leader of another shard is killed.

import { expect } from "bun:test";
import { plain } from "../../server/test-client.ts";
import { long, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const kills = sized({ quick: 1, long: 8 });

long(scenario)("forwarded writes run once and get their replies; no notification is lost", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 3]);
  const [near, far] = [shards.nodes[0]!, shards.shards[1]!];
  const [counter, queue, cached] = ["counter", "queue", "cached"].map((name) => shards.keyOn(1, name)) as [
    string,
    string,
    string,
  ];
  await near.ask("CONFIG", "SET", "notify-keyspace-events", "K$");
  let total = 0;
  for (let kill = 0; kill < kills; kill++) {
    const leader = await far.settled();
    const [subscriber, popper, reader] = await Promise.all([near.connect(), near.connect(), near.connect()]);
    await subscriber.ask("SUBSCRIBE", `__keyspace@0__:${counter}`);
    await reader.askAll([
      ["HELLO", "3"],
      ["CLIENT", "TRACKING", "ON"],
      ["GET", cached],
    ]);
    const invalidation = reader.next();
    const popped = popper.ask("BLPOP", queue, "0");
    const count = 4 * rounds * pipelineLength;
    const events = Promise.all(Array.from({ length: count }, () => subscriber.next()));
    const counting = Promise.all([1, 2, 3, 4].map(() => increment(near, counter)));
    await until("the writes are under way", async () => Number(await near.ask("GET", counter)) > total);
    await leader.kill();
    expect(Bun.peek.status(counting)).toBe("pending");
    const replies = (await counting).flat().sort((one, other) => Number(one) - Number(other));
    expect(replies).toEqual(Array.from({ length: count }, (_, at) => total + at + 1));
    total += count;
    expect(await near.ask("GET", counter)).toBe(String(total));
    expect(plain(await invalidation)).toEqual(["invalidate", [cached]]);
    reader.close();
    await events;
    // A notification that came twice would be taken for this reply.
    expect(await subscriber.ask("PING")).toEqual(["pong", ""]);
    subscriber.close();
    await near.ask("RPUSH", queue, "job");
    expect(await popped).toEqual([queue, "job"]);
    if (kill + 1 < kills) await leader.start();
  }
});

const rounds = sized({ quick: 25, long: 100 });
const pipelineLength = 10;

async function increment(node: VlotProcess, key: string): Promise<unknown[]> {
  const client = await node.connect();
  const replies: unknown[] = [];
  for (let round = 0; round < rounds; round++)
    replies.push(...(await client.askAll(Array.from({ length: pipelineLength }, () => ["INCR", key]))));
  client.close();
  return replies;
}
