// A snapshot is read while every write of the table goes on changing the keys: it holds what was there at its first chunk.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { KeyspaceLoader } from "../../src/keyspace/snapshots/snapshot-loader.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { CommandGenerator } from "../differential/generator/generator.ts";
import type { Args } from "../differential/targets/target.ts";
import { startMs } from "./harness.ts";
import { ReplyRecorder } from "./reply-recorder.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 5000, long: 30_000 }));
const table = new CommandTable(allCommands);
/** Keys that nothing names but what takes any key: with them the keys fill several chunks. */
const fillers = 40;
const filler = "f".repeat(60_000);

const groups = [
  ...new Set(allCommands.filter((command) => command.scope === "data").map(({ group }) => group)),
];

/** What `chunks` hold from here on, after those that `loader` has. */
function digestAfter(chunks: Iterable<Uint8Array>, loader: KeyspaceLoader, keyspace: Keyspace): string {
  for (const chunk of chunks) loader.load(chunk);
  loader.finish();
  return stateDigest(keyspace);
}

test.each(groups)(`a snapshot is not changed by commands of group %s (SEED=${seed})`, (group) => {
  const random = new SeededRandom(seed);
  const generator = new CommandGenerator(
    allCommands.filter((command) => command.group === group || command.group === "generic"),
    seed,
  );
  const keyspace = new Keyspace(databaseCount);
  const execution = new Execution(keyspace, table);
  let index = 0;
  const run = (args: Args): void => {
    const found = table.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data") return;
    index++;
    const call = { command: found.command, args, dbIndex: index % 50 === 0 ? 1 : 0, caller: nobody };
    const nowMs = startMs + index * 7;
    if (found.isWrite) {
      execution.beginEntry(index, nowMs, 1);
      execution.run(call, new ReplyRecorder(3, found.command.group));
    } else execution.read(call, new ReplyRecorder(3, found.command.group), { nowMs });
  };
  while (index < count / groups.length) {
    for (let i = 0; i < fillers; i++) {
      run(["SET", `filler:${random.below(fillers)}`, filler]);
      for (let more = random.below(4); more > 0; more--) run(generator.next().args);
    }
    const expected = stateDigest(keyspace);
    const copy = new Keyspace(databaseCount);
    const loader = snapshotLoader(copy);
    const chunks = keyspaceChunks(keyspace);
    const recent: Args[] = [];
    for (let pauses = random.below(12); pauses > 0; pauses--) {
      const step = chunks.next();
      if (step.done === true) break;
      loader.load(step.value);
      for (let more = random.below(30); more > 0; more--) {
        const { args } = generator.next();
        recent.push(args);
        run(args);
      }
    }
    expect([recent, digestAfter(chunks, loader, copy)]).toEqual([recent, expected]);
  }
});
