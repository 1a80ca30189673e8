// Hunts a planted bug in the histories of test/raft/lease-history.ts, where leaders that read by lease are replaced far more often than in
// the simulator's. `mutant-hunt.ts` starts it with the bug in place and the seeds to try; it prints the seed that found the bug, and
// what was noticed.

import { messageOf } from "../../../src/base/message-of.ts";
import { LeaseHistory } from "../../raft/lease-history.ts";

const historyMs = 10_000;

for (const seed of process.argv.slice(2).map(Number)) {
  try {
    new LeaseHistory(seed).run(historyMs);
  } catch (error) {
    console.log(`${seed} ${messageOf(error)}`);
    break;
  }
}
