// A tier changes no reply, digest, size or snapshot. `SEED=7` replays one run, and `COUNT=5000` makes each longer.

import { expect, test } from "bun:test";
import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { keyspaceChunks, stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { startMs } from "../../commands/harness.ts";
import { ExtremeCalls, groups } from "../../commands/reachable/extreme-calls.ts";
import { addMemoryTier } from "../../support/memory-tier.ts";
import { long } from "../../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? 200);
const table = new CommandTable(allCommands);

function newReplica() {
  const keyspace = new Keyspace(databaseCount);
  const execution = new Execution(keyspace, table);
  const reply = new ReplyBuffer();
  const apply = (index, command, args) => {
    execution.beginEntry(index, startMs + index, 1);
    execution.run({ command, args, dbIndex: 0, caller: { ...nobody, mayRunLong: true } }, reply);
    return byteStringOf(reply.takeAll());
  };
  return { apply, keyspace };
}

const textOf = (chunks) => Array.from(chunks, (chunk) => byteStringOf(chunk)).join("|");

long(test.each(groups))(`commands of group %s give the same with a tier (SEED=${seed})`, (group) => {
  const random = new SeededRandom(seed);
  const [plain, tiered] = [newReplica(), newReplica()];
  const { directory, disk, files, tier } = addMemoryTier(tiered.keyspace);
  const calls = new ExtremeCalls(group, seed, () => plain.keyspace.db(0));
  let snapshot = null;
  for (let index = 1; index <= count; index++) {
    const args = calls.next();
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data" || /^object$/i.test(args[0])) continue;
    const [reply, expected] = [tiered, plain].map(({ apply }) => apply(index, found.command, args));
    expect([args, reply]).toEqual([args, expected]);
    expect(tiered.keyspace.dataBytes).toBe(plain.keyspace.dataBytes);
    if (random.below(8) > 0) continue;
    tier.budgetBytes = [1, 1, 1, 3000, Infinity][random.below(5)];
    tier.step();
    files.poll();
    disk.completeAllSyncs();
    tiered.keyspace.defragment();
    // The commands since the last time have run while this snapshot was being written.
    if (snapshot !== null)
      expect(textOf([snapshot.first, ...snapshot.rest]) === snapshot.expected).toBe(true);
    expect(stateDigest(tiered.keyspace)).toBe(stateDigest(plain.keyspace));
    const rest = keyspaceChunks(tiered.keyspace);
    snapshot = { first: rest.next().value, rest, expected: textOf(keyspaceChunks(plain.keyspace)) };
  }
  expect(tiered.keyspace.counters.coldAccesses + directory.counters.scanReads).toBeGreaterThan(0);
});
