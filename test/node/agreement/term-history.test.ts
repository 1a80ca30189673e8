import { expect, test } from "bun:test";
import { firstDifference, TermHistory } from "../../../src/node/agreement/term-history.ts";
import { noteBytes } from "../../../src/storage/notes/note-file.ts";
import { TermsFile } from "../../../src/storage/notes/terms-note.ts";
import { MemoryDisk } from "../../storage/memory-disk.ts";

const terms = [0, 1, 1, 2, 2, 2, 5, 5, 7];
const stamps = [0, 0, 10, 10, 10, 20, 20, 30, 30];

function historyOn(disk, firstIndex, entry = (index) => ({ stampMs: stamps[index] })) {
  disk.makeDirectory("/node");
  const log = { firstIndex, entry, termAt: (index) => terms[index] ?? 7, crcAt: (index) => 100 + index };
  return new TermHistory(log, new TermsFile(disk, "/node"));
}

/** A start is written as `term@index`, or as `term@index:crc` if its checksum is known. */
const text = ({ starts }) =>
  starts.map(([term, index, crc]) => `${term}@${index}${crc === -1 ? "" : `:${crc}`}`).join(" ");
const parse = (words) => words.split(" ").map((word) => [...word.split(/[@:]/).map(Number), -1].slice(0, 3));

test("the terms of compacted entries survive a restart", () => {
  const disk = new MemoryDisk();
  historyOn(disk, 1).advance(7);
  const restarted = historyOn(disk, 8);
  restarted.advance(8);
  expect(text(restarted)).toBe("1@1:102 2@3:105 5@6:107 7@8");
});

test("terms that a snapshot has skipped are unknown, unless its leader has told them", () => {
  const [alone, told] = [historyOn(new MemoryDisk(), 8), historyOn(new MemoryDisk(), 8)];
  told.offer(parse("1@1 2@3:103 5@6:106"));
  for (const history of [alone, told]) history.advance(8);
  expect([text(alone), text(told)]).toEqual(["0@1 5@7 7@8", "1@1 2@3:103 5@6:106 7@8"]);
});

test("a term gets its checksum when an entry with a new stamp is committed", () => {
  const history = historyOn(new MemoryDisk(), 1);
  history.advance(4);
  expect(text(history)).toBe("1@1:102 2@3");
  history.advance(5);
  expect(text(history)).toBe("1@1:102 2@3:105");
});

test("terms get checksums although the stamps repeat", () => {
  const history = historyOn(new MemoryDisk(), 1, () => ({ stampMs: 0 }));
  history.advance(20);
  expect(text(history)).toBe("1@1:117 2@3:119 5@6 7@8");
});

test("a file of 0.19 is read, and its checksums are unknown", () => {
  const disk = new MemoryDisk();
  disk.makeDirectory("/node");
  const pairs = parse("1@1 2@3 5@6").map((start) => start.slice(0, 2));
  disk.create("/node/terms", 0).write(noteBytes({ terms: pairs }), 0);
  const history = historyOn(disk, 8);
  history.advance(8);
  expect(text(history)).toBe("1@1 2@3 5@6 7@8");
});

test.each([
  ["a term that only one has", "1@1 2@3 3@5", 5],
  ["a term that begins elsewhere", "1@1 2@4", 3],
  ["a term with another checksum", "1@1 2@3:8", 3],
  ["an unknown checksum", "1@1:5 2@3", 10],
  ["unknown terms", "0@1 2@7:8", 10],
])("firstDifference() of histories with %s", (_, other, index) => {
  expect(firstDifference(parse("1@1 2@3:7"), parse(other), 9)).toBe(index);
});
