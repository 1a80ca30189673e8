// Search indexes on a cluster: on the leader and on followers, after failovers and snapshots, and for users.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { indexesOf } from "../../../src/search/indexes.ts";
import { expectSameAsScan, scanDocuments } from "../../search/plain-scan.ts";
import { definitions, pick, randomWrite } from "../../search/random-writes.ts";
import {
  expectVectorsAsScan,
  randomVectorWrite,
  vectorDefinitions,
} from "../../search/vectors/random-vectors.ts";
import { plain } from "../../server/test-client.ts";
import { long, sized } from "../../support/long-tests.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";

const seed = Number(process.env["SEED"] ?? 1);
const names = ["n1", "n2", "n3"];

function newWorld() {
  // With so small a log, every node soon makes snapshots.
  const settings = { "follower-mode": "proxy", "log-segment-size": "4kb", "log-max-file-size": "4kb" };
  const world = new VirtualWorld({ seed, machines: 3, settings });
  world.formCluster();
  return world;
}

long(test)(
  `queries equal a scan on every node, also after a failover, and from a received or an own snapshot (SEED=${seed})`,
  () => {
    const random = new SeededRandom(seed);
    const world = newWorld();
    const askers = names.map((name) => (args) => plain(world.call(name, args)));
    for (const definition of [...Object.values(definitions), ...vectorDefinitions("HNSW")])
      expect(askers[1](definition)).toBe("OK");
    const restart = (restarted) => {
      for (const name of restarted) world.machine(name).kill();
      world.settle();
    };
    const events = [
      () => restart([world.leader.name]),
      () => {
        world.run(1000);
        restart(names);
        for (const name of names) world.expectCall(name, ["INFO", "raft"], /raft_snapshot_last_idx:[1-9]/);
      },
      () => {
        const { name } = world.running.find((machine) => machine !== world.leader);
        world.machine(name).kill();
        world.machine(name).wipe();
        world.settle();
        world.expectCall(name, ["RAFT.CLUSTER", "JOIN", `${world.leader.name}:6379`], /^OK$/);
        world.run(1000);
        world.expectCall(name, ["INFO", "raft"], /raft_snapshots_received:1/);
      },
    ];
    let found = 0;
    let foundVectors = 0;
    for (let round = 0; round < sized({ quick: 3, long: 30 }); round++) {
      for (let count = 0; count < sized({ quick: 20, long: 40 }); count++)
        pick(random, askers)(randomWrite(random, 12));
      for (let count = 0; count < sized({ quick: 15, long: 30 }); count++)
        pick(random, askers)(randomVectorWrite(random));
      events[round % events.length]();
      // No TTL is left to end between the scan and the queries.
      world.run(400);
      foundVectors += expectVectorsAsScan(random, askers);
      for (const index of ["hash", "json"]) {
        const documents = scanDocuments(askers[0], index);
        for (let count = 0; count < 3; count++) found += expectSameAsScan(random, askers, index, documents);
      }
    }
    expect(found).toBeGreaterThan(20);
    expect(foundVectors).toBeGreaterThan(5);
  },
);

test("a query waits for an index that is being built, and every node builds it unasked", () => {
  const world = newWorld();
  const fill = "for n = 1, 5000 do redis.call('HSET', 'k' .. n, 'n', n) end";
  expect(plain(world.call("n1", ["EVAL", fill, "0"]))).toBeNull();
  for (const name of ["n1", "n2"]) {
    const lines = [
      `FT.CREATE ${name} SCHEMA n NUMERIC`,
      `FT.SEARCH ${name} * LIMIT 0 0`,
      "DEL k1",
      `FT.SEARCH ${name} * LIMIT 0 0`,
    ];
    const [, before, , after] = new Talk(world, name).ask(...lines);
    expect([before, after].map((text) => Number(/\d+/.exec(text)[0]))).toEqual([
      name === "n1" ? 5000 : 4999,
      4999,
    ]);
  }
  world.run(200);
  const { all } = indexesOf(world.machine("n3").process.node.keyspace);
  expect(all.map(({ isCurrent, contents }) => [isCurrent, contents.keys.size])).toEqual([
    [true, 4999],
    [true, 4999],
  ]);
  world.expectCall(
    "n3",
    ["INFO", "search"],
    /search_number_of_indexes:2\r\nsearch_used_memory_indexes:\d{5}/,
  );
});

test("a user needs permission for all prefixes of an index, on every node", () => {
  const world = newWorld();
  new Talk(world, "n1").ask(
    "ACL SETUSER ann on nopass %R~a:* +@all",
    "FT.CREATE own PREFIX 1 a:x SCHEMA n NUMERIC",
    "FT.CREATE wide PREFIX 2 a: b: SCHEMA n NUMERIC",
    "HSET a:x1 n 1",
  );
  world.run(500);
  for (const [name, ...first] of [["n1"], ["n2"], ["n3", "READONLY"]]) {
    const ann = new Talk(world, name, "AUTH ann x", ...first);
    expect(ann.ask("FT.SEARCH own *")[0]).toContain("a:x1");
    expect(ann.ask("FT._LIST")[0]).not.toContain("wide");
    const denied = [
      "FT.SEARCH wide *",
      "FT.INFO wide",
      "FT.DROPINDEX wide",
      "FT.DROPINDEX own DD",
      "FT.ALIASADD mine wide",
      "FT.CREATE all SCHEMA n TAG",
    ];
    for (const line of denied)
      expect([line, ann.ask(line)[0]]).toEqual([line, expect.stringMatching(/^-NOPERM/)]);
    expect(ann.ask("MULTI", "FT.SEARCH wide *", "EXEC")[2]).toContain("NOPERM");
  }
});
