// Whether the folder of a node that has left its shard may bootstrap another.

import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "../support/silent-logger.ts";
import { withMemberMarks } from "../../src/host/member-marks.ts";
import { SystemDisk } from "../../src/storage/disk/system-disk.ts";
import { formerMemberIn } from "../../src/storage/set-aside.ts";

const parent = mkdtempSync(join(tmpdir(), "vlot-marks-"));
afterAll(() => rmSync(parent, { recursive: true }));

const disk = new SystemDisk();
const clock = { after: () => ({ cancel: () => undefined }) };

/** The first shard has a node, and the second has had one. Starts with each of `counts`; whether the second may bootstrap then. */
function mayBootstrap(marks, ...counts) {
  const root = mkdtempSync(join(parent, "dir-"));
  for (const folder of ["shard-1/node", "shard-2/removed-7"])
    mkdirSync(join(root, folder), { recursive: true });
  for (const number of marks) writeFileSync(join(root, `shard-${number}.member`), "");
  const nodes = [1, 2].map((port) => ({ port, directory: join(root, `shard-${port}`), args: ["--init"] }));
  const starts = counts.map((count) =>
    withMemberMarks({ root, nodes: nodes.slice(0, count), disk, clock, logger: silentLogger }),
  );
  const { args, directory } = starts.at(-1)[1];
  return [args.includes("--init"), formerMemberIn(disk, directory).mayBootstrap];
}

test("it may not while it has its mark, or if there were no marks yet", () => {
  expect(mayBootstrap([1, 2], 2)).toEqual([false, "no"]);
  expect(mayBootstrap([], 2, 2)).toEqual([false, "no"]);
});

test("it may after a start with fewer processes, or once an operator has deleted its mark", () => {
  expect(mayBootstrap([1, 2], 1, 2)).toEqual([true, "yes"]);
  expect(mayBootstrap([1], 2, 2)).toEqual([true, "yes"]);
});
