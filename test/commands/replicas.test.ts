// What makes replicas equal: every write of the table, run on two keyspaces of which one is again and again thrown away and loaded
// from a snapshot, leaves both with the same digest and gives the same replies. Reads that only one of them runs change nothing.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { CommandGenerator } from "../differential/generator/generator.ts";
import type { Args } from "../differential/targets/target.ts";
import { startMs } from "./harness.ts";
import { ReplyRecorder, replyText } from "./reply-recorder.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 10_000, long: 30_000 }));
const table = new CommandTable(allCommands);

class Replica {
  keyspace = new Keyspace(databaseCount);
  #execution = new Execution(this.keyspace, table);

  /** Runs a command as the entry at `index`; null for a read, which `reads` replicas only run. */
  run(args: Args, index: number, reads: boolean): string | null {
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") return null;
    if (!found.isWrite && !reads) return null;
    const reply = new ReplyRecorder(3, found.command.group);
    const call = { command: found.command, args, dbIndex: index % 50 === 0 ? 1 : 0, caller: nobody };
    const nowMs = startMs + index * 7;
    if (found.isWrite) {
      this.#execution.beginEntry(index + 1, nowMs, 1);
      // Its time will be over before the next entry.
      if (this.#execution.run(call, reply) !== 0) return "waits";
    } else this.#execution.read(call, reply, { nowMs: nowMs + 3 });
    return found.isWrite ? replyText(reply.only, 3) : null;
  }

  reload(): void {
    const keyspace = new Keyspace(databaseCount);
    const loader = snapshotLoader(keyspace);
    for (const chunk of keyspaceChunks(this.keyspace)) loader.load(chunk);
    loader.finish();
    this.keyspace = keyspace;
    this.#execution = new Execution(keyspace, table);
  }
}

const groups = [
  ...new Set(allCommands.filter((command) => command.scope === "data").map(({ group }) => group)),
];

test.each(groups)(`replicas stay equal under commands of group %s (SEED=${seed})`, (group) => {
  const random = new SeededRandom(seed);
  const generator = new CommandGenerator(
    allCommands.filter((command) => command.group === group || command.group === "generic"),
    seed,
  );
  const [original, follower] = [new Replica(), new Replica()];
  for (let index = 1; index <= count / groups.length; index++) {
    const { args } = generator.next();
    const reply = original.run(args, index, true);
    expect([args, follower.run(args, index, false)]).toEqual([args, reply]);
    if (random.below(200) > 0) continue;
    if (random.below(2) === 0) follower.reload();
    expect([args, stateDigest(follower.keyspace)]).toEqual([args, stateDigest(original.keyspace)]);
  }
  expect(stateDigest(follower.keyspace)).toBe(stateDigest(original.keyspace));
});
