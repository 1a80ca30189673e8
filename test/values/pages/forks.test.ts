// Forks against full copies, for every type: two keyspaces get the same random calls, and where one forks a value, the other rebuilds it from
// its snapshot. `SEED=7` replays one run, and `COUNT=5000` makes each longer.

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { beforeNextCopy, cancelBeforeNextCopy } from "../../../src/values/pages/before-copy.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { largeValueCall, largeValueTypes } from "../../support/large-value-calls.ts";
import { long, sized } from "../../support/long-tests.ts";
import { addMemoryTier } from "../../support/memory-tier.ts";
import { strayPageCount } from "../../support/page-audit.ts";
import { withTinyPages } from "../../support/tiny-pages.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 150, long: 600 }));
const keys = ["a", "b", "c"];

function loaded(chunks) {
  const keyspace = new Keyspace(databaseCount);
  const loader = snapshotLoader(keyspace);
  for (const chunk of chunks) loader.load(chunk);
  loader.finish();
  return keyspace;
}

/** COPY, after which the two keys share nothing. */
function copyFully(h, from, to) {
  const reply = h.runArgs(["COPY", from, to, "REPLACE"]);
  // Only now, because fields may have expired when the command began.
  const source = loaded(keyspaceChunks(h.keyspace)).db(0);
  const rebuilt = source.peek(from, true)?.value;
  const entry = h.keyspace.db(0).peek(to);
  if (typeof rebuilt === "object" && entry !== undefined) {
    const { records, hashExpiries } = entry.store;
    source.release(source.peek(from));
    hashExpiries.remove(entry);
    records.setLoaded(entry.row, rebuilt);
    hashExpiries.update(entry);
  }
  return reply;
}

const finish = ({ chunks, digest, rest }) => expect(stateDigest(loaded([...chunks, ...rest]))).toBe(digest);

/** Runs `command` during a snapshot, which is given up before one of the first copies for it. */
function givingUpSnapshot(keyspace, random, command) {
  const chunks = keyspaceChunks(keyspace);
  for (let left = random.below(3); left >= 0; left--) chunks.next();
  let copiesLeft = random.below(6);
  const giveUp = () =>
    copiesLeft-- > 0 ? beforeNextCopy(giveUp) : keyspace.freeKeptAtOnce(() => chunks.return());
  beforeNextCopy(giveUp);
  const reply = command();
  cancelBeforeNextCopy(giveUp);
  chunks.return();
  return reply;
}

function compare(type, budgets) {
  const random = new SeededRandom(seed);
  const [forking, copying] = [new CommandHarness(), new CommandHarness()];
  const parts = budgets === null ? null : addMemoryTier(forking.keyspace, budgets[0]);
  const snapshots = [];
  for (let step = 0; step < count; step++) {
    const at = random.below(keys.length);
    const [key, other] = [keys[at], keys[(at + 1) % keys.length]];
    const choice = random.below(40);
    const args =
      [
        ["COPY", key, other, "REPLACE"],
        ["RENAME", key, other],
        ["DEL", key],
      ][Math.max(0, choice - 3)] ?? largeValueCall(random, type, key);
    forking.nowMs = copying.nowMs += 5;
    const expected = args[0] === "COPY" ? copyFully(copying, key, other) : copying.runArgs(args);
    // Its fork leaves buffers for the next copies.
    const savepoint = random.below(2) === 0 ? forking.keyspace.beginSavepoint() : null;
    const run = () => forking.runArgs(args);
    const reply = random.below(3) === 0 ? givingUpSnapshot(forking.keyspace, random, run) : run();
    expect([step, args[0], reply]).toEqual([step, args[0], expected]);
    savepoint?.release();
    expect(forking.keyspace.dataBytes).toBe(copying.keyspace.dataBytes);
    for (const { chunks, rest } of snapshots) if (random.below(4) === 0) chunks.push(...nextOf(rest));
    if (random.below(12) > 0) continue;
    const digest = stateDigest(copying.keyspace);
    expect(stateDigest(forking.keyspace)).toBe(digest);
    const rest = keyspaceChunks(forking.keyspace);
    if (snapshots.push({ chunks: nextOf(rest), rest, digest }) > 2) finish(snapshots.shift());
    if (parts !== null) runBackground(forking.keyspace, parts, budgets[random.below(budgets.length)]);
  }
  for (const snapshot of snapshots) finish(snapshot);
  return { forking, parts };
}

function nextOf(chunks) {
  const { value } = chunks.next();
  return value === undefined ? [] : [value];
}

function runBackground(keyspace, { disk, files, tier }, budgetBytes) {
  tier.budgetBytes = budgetBytes;
  for (let left = 3; left > 0; left--) tier.step();
  files.poll();
  disk.completeAllSyncs();
  keyspace.defragment();
}

describe.each(largeValueTypes)(`a value of type %s (SEED=${seed})`, (type) => {
  long(test)("and its forks change as full copies do", () => {
    compare(type, null);
    withTinyPages(() => compare(type, null));
  });

  long(test)("does so with a tier, which is empty when the keys are gone", () =>
    withTinyPages(() => {
      const { forking, parts } = compare(type, [1, 1, 5000, 50_000, Infinity]);
      const { keyspace } = forking;
      // A tier that returns its values to memory has a fork of one of them.
      if (parts.tier.budgetBytes === Infinity) while (parts.tier.step());
      const { reads, scanReads } = parts.directory.counters;
      expect([reads + scanReads > 0, strayPageCount(keyspace)]).toEqual([true, 0]);
      forking.runArgs(["FLUSHALL"]);
      while (keyspace.defragment() || parts.tier.step());
      expect([parts.tier.pages.pageCount, parts.tier.pages.hotBytes, parts.files.count]).toEqual([0, 0, 0]);
    }),
  );
});

test("a fork that is not freed is found", () => {
  const h = new CommandHarness();
  addMemoryTier(h.keyspace, 1e6);
  h.runArgs(["RPUSH", "list", ...Array.from({ length: 50 }, () => "x".repeat(1000))]);
  h.runArgs(["LLEN", "list"]);
  h.keyspace.db(0).peek("list").value.fork();
  h.runArgs(["DEL", "list"]);
  expect(strayPageCount(h.keyspace)).toBe(7);
});
