// One leader after the other dies with commands of other nodes' clients on their way: what became of each the log tells, and no
// command is done twice or lost.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { CheckedLoad } from "../workload/checked-load.ts";
import { sized } from "../../support/long-tests.ts";

const deaths = sized({ quick: 3, long: 8 });
const clients = 6;
const seeds = sized({ quick: [1], long: [1, 2] });

function bury(seed: number): CheckedLoad {
  const random = new SeededRandom(seed);
  const settings = { "follower-proxy": "yes", "leader-wait-timeout": "10000", "election-timeout": "200" };
  const world = new VirtualWorld({ seed, machines: 3, settings });
  world.formCluster();
  const load = new CheckedLoad(world, clients);
  load.start();
  for (let death = 0; death < deaths; death++) {
    world.run(50 + random.below(200));
    const { leader } = world;
    leader?.kill();
    world.runUntil("another leader", () => world.leader !== undefined && world.leader !== leader);
    world.run(random.below(100));
    leader?.start();
  }
  load.finish();
  return load;
}

for (const seed of seeds) {
  test(`nothing is lost or done twice when leaders die (seed ${seed})`, () => {
    const { counts } = bury(seed);
    expect(counts.acknowledged).toBeGreaterThan(100);
  });
}
