// Which of an archive's clusters a restore means, when a shard has moved from its own folder to that of the cluster it joined.

import { expect, test } from "bun:test";
import { clustersAt } from "../../src/cli/archive/history-source.ts";
import { newestState } from "../../src/cli/archive/restore-plan.ts";
import { Catalog } from "../../src/archive/catalog.ts";

const shard = (shardId, last, stampMs) => ({ shardId, catalog: new Catalog([{ last, stampMs }], [], []) });

test.each([30, 20, 10])(
  "clustersAt() follows a shard whose first snapshot after joining has index %d",
  (index) => {
    const clusters = [
      { id: "b", shards: [shard("b", 20, 100)] },
      { id: "a", shards: [shard("a", 5, 50), shard("b", index, 200)] },
    ];
    const idsAt = (atMs) => clustersAt(clusters, { ...newestState, atMs }).map(({ id }) => id);
    expect(idsAt(Infinity)).toEqual(["a"]);
    expect(idsAt(150)).toEqual(["b", "a"]);
  },
);
