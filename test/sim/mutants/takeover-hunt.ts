// Hunts a planted bug in the histories of test/sim/shards/takeover-history.ts, as lease-hunt.ts does in its own.

import { messageOf } from "../../../src/base/message-of.ts";
import { runTakeoverSeed } from "../shards/takeover-history.ts";

for (const seed of process.argv.slice(2).map(Number)) {
  try {
    await runTakeoverSeed(seed);
  } catch (error) {
    console.log(`${seed} ${messageOf(error)}`);
    break;
  }
}
