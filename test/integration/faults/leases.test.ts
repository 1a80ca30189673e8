// Reads by lease on the built executable: a leader that is stopped while another takes over answers nothing old when it goes on. It
// hears nothing of the others then, who would tell it at once: only its clock can.

import { expect } from "bun:test";
import { PeerNetwork } from "../../nemesis/peer-network.ts";
import { plain } from "../../server/test-client.ts";
import { Cluster } from "../../support/cluster.ts";
import { long, sized } from "../../support/long-tests.ts";
import { isUnanswered, type RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";

const rounds = sized({ quick: 1, long: 2 });
const readers = 8;
/** Reads that each client has sent ahead when the leader goes on. */
const readsAhead = 50;

/** The values among the answers to `count` reads that are sent at once. */
async function readMany(client: RespClient, count: number): Promise<unknown[]> {
  try {
    const replies = await client.pipeline(Array.from({ length: count }, () => ["GET", "k"]));
    return replies.filter(({ kind }) => kind === "bulk").map(plain);
  } catch (error) {
    if (isUnanswered(error)) return [];
    throw error;
  }
}

long(scenario)(
  "a leader with quorum-reads lease that was stopped while another took writes answers nothing old",
  async (place) => {
    const network = new PeerNetwork();
    place.atEnd(() => network.close());
    const cluster = await Cluster.form(place, 3, { network, flags: ["--quorum-reads", "lease"] });
    let value = 0;
    for (let round = 0; round < rounds; round++) {
      const leader = await cluster.leader();
      expect(await leader.ask("SET", "k", String(++value))).toBe("OK");
      const clients = await Promise.all(Array.from({ length: readers }, () => leader.connect()));
      // It has a lease when it is stopped, and uses it.
      for (let count = 0; count < 20; count++)
        for (const client of clients) expect(plain(await client.call("GET", "k"))).toBe(String(value));
      leader.pause();
      for (const other of cluster.others(leader)) network.cutBoth(leader.name, other.name);
      const next = await cluster.leader();
      expect(next).not.toBe(leader);
      expect(await next.ask("SET", "k", String(++value))).toBe("OK");
      const reads = clients.map((client) => readMany(client, readsAhead));
      leader.resume();
      for (const values of await Promise.all(reads))
        for (const read of values) expect(read).toBe(String(value));
      network.heal();
      await cluster.settled();
    }
  },
);
