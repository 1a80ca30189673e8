// How a leader makes sure that it leads: as it is set, as far as members and clock allow.

import { expect, test } from "bun:test";
import { ruleLevels } from "../../../src/base/level-rules.ts";
import { Config } from "../../../src/config/config.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { readProofOf } from "../../../src/node/replica/reads.ts";
import { emptyMembership } from "../../../src/raft/types.ts";
import { RecordingLogger } from "../../peer/recording-logger.ts";

function proofFor(setting: string, level = featureLevel, mayStandStill = false): [string, string[]] {
  const config = new Config();
  config.set(["quorum-reads", setting]);
  const logger = new RecordingLogger();
  const raft = { membership: { ...emptyMembership, level } };
  const proof = readProofOf({ config, raft, clock: { mayStandStill }, logger });
  proof();
  return [proof(), logger.notices];
}

test("readProofOf() follows quorum-reads", () => {
  expect(proofFor("yes")).toEqual(["majority", []]);
  expect(proofFor("lease")).toEqual(["lease", []]);
  expect(proofFor("no", 1, true)).toEqual(["none", []]);
});

test("readProofOf() gives no lease while a member does not know promises", () => {
  expect(proofFor("lease", ruleLevels.grantsLeases - 1)).toEqual(["majority", []]);
});

test("readProofOf() gives none by a clock that may stand still, and says so once", () => {
  const [proof, lines] = proofFor("lease", featureLevel, true);
  expect([proof, lines.length]).toEqual(["majority", 1]);
  expect(lines[0]).toContain("despite quorum-reads lease");
});
