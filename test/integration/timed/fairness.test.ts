// One client sends thousands of commands in one go, or many slow ones: the others are served in between, and the leader stays.
// Counted in commands rather than in time, so that a busy machine changes little.

import { expect } from "bun:test";
import { encodeRequest } from "../../../src/resp/request-encoder.ts";
import { Cluster } from "../../support/cluster.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { type Place, scenario } from "../../support/scenario.ts";

interface Load {
  readonly name: string;
  readonly args: readonly string[];
  readonly count: number;
  /** So many of them at most may be answered while another client waits for one answer. */
  readonly answeredMax: number;
}

/** Loops for a fifth of the steps that a script may take: about 0.07 s. */
const slowScript = "for i = 1, 3000000 do end";

const loads: readonly Load[] = [
  { name: "short writes", args: ["SET", "k", "x".repeat(128)], count: 100_000, answeredMax: 25_000 },
  { name: "slow writes", args: ["EVAL", slowScript, "0"], count: 30, answeredMax: 15 },
  { name: "slow reads", args: ["EVAL_RO", slowScript, "0"], count: 30, answeredMax: 15 },
];

scenario("a pipeline keeps other clients waiting for a small part of it only", async (place: Place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const term = await leader.field("current_term");
  const other = await leader.connect();
  for (const load of loads) {
    const client = await leader.connect();
    // From then on its node knows how long its commands take.
    await client.call(...load.args);
    const worst = await answeredMeanwhile(client, other, load);
    expect(worst, load.name).toBeLessThan(load.answeredMax);
    client.close();
  }
  expect(await leader.field("current_term")).toBe(term);
  expect(await cluster.settled()).toBe(leader);
});

/** The most commands of the load that were answered while `other` waited for a write or a read. */
async function answeredMeanwhile(client: RespClient, other: RespClient, load: Load): Promise<number> {
  const request = encodeRequest(load.args);
  let answered = 0;
  const replies = Array.from({ length: load.count }, async () => {
    await client.next();
    answered++;
  });
  client.send(Buffer.concat(Array.from({ length: load.count }, () => request)));
  let worst = 0;
  while (answered < load.count) {
    for (const args of [
      ["SET", "other", "1"],
      ["GET", "other"],
    ]) {
      const before = answered;
      await other.call(...args);
      worst = Math.max(worst, answered - before);
    }
  }
  await Promise.all(replies);
  return worst;
}
