// What a cluster does with a value that keeps every node busy for longer than an election timeout, several times: when it is stored,
// sent and read back. A quarter of the largest there is, and of the usual timeouts, for the sake of time.

import { expect } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { plain } from "../../server/test-client.ts";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";

const valueBytes = 128 * 1024 * 1024;
const flags = ["--election-timeout", "250", "--request-timeout", "50", "--response-timeout", "250"];

scenario("a value of 128 MB reaches three nodes without an election", async (place) => {
  const cluster = await Cluster.form(place, 3, { flags });
  const leader = await cluster.leader();
  const term = await leader.field("current_term");
  const value = bytesOf(valueBytes);
  const client = await leader.connect();
  expect(plain(await client.call("SET", "k", value))).toBe("OK");
  const reply = await client.call("GET", "k");
  expect(reply.kind === "bulk" ? reply.text === value : reply).toBe(true);
  expect(await cluster.settled()).toBe(leader);
  expect(new Set(await cluster.digests()).size).toBe(1);
  for (const node of cluster.nodes) expect(await node.field("current_term")).toBe(term);
});

/** Bytes of every value, in no order; the same each time. */
function bytesOf(length: number): string {
  const random = new SeededRandom(1);
  const block = Buffer.from(Array.from({ length: 65_521 }, () => random.below(256)));
  return Buffer.alloc(length, block).toString("latin1");
}
