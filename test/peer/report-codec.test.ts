import { expect, test } from "bun:test";
import { decodeReport, encodeReport, termStartsMax } from "../../src/peer/report-codec.ts";

const report = {
  ...{ askedMs: 1, askedIndex: 2 ** 40, wallMs: 1_800_000_000_000, currentTerm: 4, standing: "leader" },
  ...{
    commitIndex: 5,
    securedIndex: 6,
    acknowledgedIndex: 7,
    nearestIndex: 8,
    nearestTerm: 9,
    nearestCrc: -1,
  },
  ...{ membershipRank: 10, terms: [[3, 2 ** 41, 2 ** 32 - 1]] },
};

test("a report is decoded as it was encoded", () => {
  const [fields, [body]] = encodeReport(report, true);
  expect(decodeReport(fields, body)).toEqual(report);
});

test("a report for a node below feature level 20 has no checksums of terms", () => {
  const [fields, [body]] = encodeReport(report, false);
  expect([fields.length, body.length]).toEqual([12, 16]);
  expect(decodeReport(fields, body)).toEqual({ ...report, terms: [[3, 2 ** 41, -1]] });
});

test("a report with a wrong field or malformed terms is refused", () => {
  const [fields, [body]] = encodeReport(report, true);
  for (const at of fields.keys()) expect(decodeReport(fields.with(at, -1), body)).toBeString();
  for (const wrong of [body.subarray(1), Buffer.alloc(24, 255), Buffer.alloc(24 * (termStartsMax + 1))])
    expect(decodeReport(fields, wrong)).toBeString();
});
