// The time that entries have taken as a reason for a snapshot.

import { expect, test } from "bun:test";
import { Config } from "../../../src/config/config.ts";
import { SnapshotTriggers } from "../../../src/node/snapshots/snapshot-triggers.ts";

/** How many turns of `tookMs` make a snapshot due. */
function turnsUntilDue(keyspace, tookMs) {
  const stateMachine = { appliedIndex: 0, isWithinEntry: false, keyspace: { level: 16, ...keyspace } };
  const files = { snapshots: { newest: null } };
  const triggers = new SnapshotTriggers({ config: new Config(), files, replica: { stateMachine } });
  while (triggers.slowIndex === 0) {
    stateMachine.appliedIndex++;
    triggers.applied(tookMs);
  }
  return triggers.slowIndex;
}

test("many short turns count like one slow command, beside the time that the next file will take", () => {
  const large = { dataBytes: 1e9, residentBytes: 1e6 };
  expect(turnsUntilDue({ dataBytes: 1000 }, 1000)).toBe(1);
  expect(turnsUntilDue({ dataBytes: 1000 }, 3)).toBe(1000);
  expect(turnsUntilDue(large, 3)).toBe(20_000);
  expect(turnsUntilDue({ ...large, hasColdValues: true, tier: { budgetBytes: 1e6 } }, 3)).toBe(1000);
});
