// A value that is too large for one log entry moves to another shard in parts.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { pieceWith } from "../../src/shard-entries/key-copies.ts";
import { KeyDigest } from "../../src/keyspace/key-digest.ts";
import { partsOfPiece } from "../../src/shard-entries/piece-parts.ts";
import { CommandHarness } from "../commands/harness.ts";

const limits = { wholeBytesMax: 200_000, partBytes: 100_000 };

/** The parts of a list of 500 kB of `char`, and the digest that a target must come to. */
function sent(char) {
  const source = new CommandHarness();
  source.runArgs(["RPUSH", "list", ...Array.from({ length: 500 }, () => char.repeat(1000))]);
  const { keyspace } = source;
  const entry = keyspace.db(0).peek("list");
  const digest = new KeyDigest();
  digest.add(0, "list", entry.version);
  return { parts: partsOfPiece(pieceWith(keyspace, 0, [entry]).texts, limits), digest: digest.text };
}

/** How the move ends at a target that has staged `parts`, and the last element of the list there. */
function received(parts, digest, level = 9) {
  const target = new CommandHarness();
  target.keyspace.level = level;
  target.run("RAFT.SHARD join target union");
  target.run(`RAFT.MOVE prepare m source ${keySlot("list")} 2 union`);
  for (const [at, part] of parts.entries())
    target.runArgs(["RAFT.MOVE", "piece", "m", String(at), "tail 0", ...part]);
  const status = target.runArgs(["RAFT.MOVE", "accept", "m", String(parts.length), digest, "0"]);
  const list = target.keyspace.db(0).peek("list")?.value;
  return [/\w+/.exec(status)[0], list?.size, list?.placeAt(499).text[0]];
}

const [a, b] = [sent("a"), sent("b")];
const refused = ["refused", undefined, undefined];

test("a short piece goes whole, a long one in parts of bounded size that the target joins", () => {
  expect(partsOfPiece(["", "0", "1", "chunk"], limits)).toEqual([["", "0", "1", "chunk"]]);
  expect(a.parts.length).toBeGreaterThan(3);
  for (const part of a.parts) expect(part.join("").length).toBeLessThan(200_000);
  expect(received(a.parts, a.digest)).toEqual(["accepted", 500, "a"]);
});

test("a new leader of the source starts the value over", () => {
  expect(received([...a.parts.slice(0, 2), ...b.parts], b.digest)).toEqual(["accepted", 500, "b"]);
});

test("parts of two values are never joined, nor those with a gap", () => {
  expect(received(b.parts.with(1, a.parts[1]), b.digest)).toEqual(refused);
  expect(received(b.parts.toSpliced(1, 1), b.digest)).toEqual(refused);
});

test("a target below feature level 9 refuses the move, as older builds do", () => {
  expect(received(a.parts, a.digest, 8)).toEqual(refused);
});
