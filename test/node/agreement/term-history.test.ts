import { expect, test } from "bun:test";
import { firstOtherTerm, TermHistory } from "../../../src/node/agreement/term-history.ts";
import { TermsFile } from "../../../src/storage/notes/terms-note.ts";
import { MemoryDisk } from "../../storage/memory-disk.ts";

const terms = [0, 1, 1, 2, 2, 2, 5, 5, 7];

function historyOn(disk, firstIndex) {
  disk.makeDirectory("/node");
  return new TermHistory({ firstIndex, termAt: (index) => terms[index] }, new TermsFile(disk, "/node"));
}

const text = ({ starts }) => starts.map(([term, index]) => `${term}@${index}`).join(" ");

test("the terms of compacted entries survive a restart", () => {
  const disk = new MemoryDisk();
  historyOn(disk, 1).advance(7);
  const restarted = historyOn(disk, 8);
  restarted.advance(8);
  expect(text(restarted)).toBe("1@1 2@3 5@6 7@8");
});

test("terms that a snapshot has skipped are unknown, unless its leader has told them", () => {
  const [alone, told] = [historyOn(new MemoryDisk(), 8), historyOn(new MemoryDisk(), 8)];
  told.offer([
    [1, 1],
    [2, 3],
    [5, 6],
  ]);
  for (const history of [alone, told]) history.advance(8);
  expect([text(alone), text(told)]).toEqual(["0@1 5@7 7@8", "1@1 2@3 5@6 7@8"]);
});

test("firstOtherTerm() finds where two histories fork, and passes over unknown terms", () => {
  const own = [
    [1, 1],
    [2, 3],
  ];
  expect(
    firstOtherTerm(
      own,
      [
        [1, 1],
        [2, 3],
        [3, 5],
      ],
      9,
    ),
  ).toBe(5);
  expect(
    firstOtherTerm(
      own,
      [
        [0, 1],
        [2, 7],
      ],
      9,
    ),
  ).toBe(10);
});
