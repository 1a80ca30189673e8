// A shard whose last slot is migrating away takes no part in a change of the pins, and has yet to free its keys by the old ones.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { guaranteesLevel } from "../../src/base/version.ts";
import { crossShardErrors } from "../../src/resp/cross-shard-errors.ts";
import { formatPins, noPins, withPrefix } from "../../src/shard-state/pins.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { harnessAt, runAll } from "./feed-streams.ts";

const slot = keySlot("count:1");

function sourceAt(...words) {
  const h = harnessAt(guaranteesLevel, "SET count:1 1");
  h.keyspace.shard = Shard.bootstrap("source", [{ first: slot, last: slot }]);
  h.keyspace.shard.hear({ id: "target", asOf: 1, nodes: [], slots: [] });
  const steps = words.map((word) => `RAFT.MOVE ${word} id`);
  return runAll(h, "RAFT.DEFINE begin", `RAFT.MOVE begin id target ${slot}`, ...steps);
}

test.each([
  [["fence"], true],
  [["fence", "release"], true],
  [["fence", "release", "end"], false],
])("after %j, new pins and incoming migrations wait: %p", (words, waits) => {
  const h = sourceAt(...words);
  const { shard } = h.keyspace;
  h.run(`RAFT.MOVE prepare other target ${slot + 1} 5 ${shard.shardedClusterId} stepwise`);
  expect(shard.incomingMigrations.has("other")).toBe(!waits);
  expect(h.run(`RAFT.DEFINE hear pins ${formatPins(withPrefix(noPins, "count:", 3))}`)).toBe(
    waits ? `(error) ${crossShardErrors.pinsWhileShardsChange}` : "OK",
  );
});
