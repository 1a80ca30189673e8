// With lost values, a command gives the result that it gives with intact ones, or an error and no change. `SEED=7` replays one run, and
// `COUNT=5000` makes each longer.

import { expect, test } from "bun:test";
import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { startMs } from "../../commands/harness.ts";
import { ExtremeCalls, groups } from "../../commands/reachable/extreme-calls.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? 200);
const table = new CommandTable(allCommands);
const refusal = /^-ERR the value of key ".*" is corrupt/;
/** Their replies describe how a value is stored. */
const aboutStorage = /^(object|memory|debug)$/i;

function newReplica() {
  const keyspace = new Keyspace(databaseCount);
  const execution = new Execution(keyspace, table);
  const reply = new ReplyBuffer();
  const apply = (index, args) => {
    const { command } = table.lookup(args);
    execution.beginEntry(index, startMs + index, 1);
    const { revision } = keyspace;
    const waiterId = execution.run(
      { command, args, dbIndex: 0, caller: { ...nobody, mayRunLong: true } },
      reply,
    );
    if (waiterId !== 0) execution.end(waiterId, null);
    return { text: byteStringOf(reply.takeAll()), hasChanged: keyspace.revision !== revision };
  };
  return { apply, execution, keyspace };
}

test.each(groups.filter((group) => group !== "scripting"))(
  `commands of group %s need no lost value (SEED=${seed})`,
  (group) => {
    const random = new SeededRandom(seed);
    const [intact, lossy] = [newReplica(), newReplica()];
    const calls = new ExtremeCalls(group, seed, () => intact.keyspace.db(0));
    let refusedCount = 0;
    for (let index = 1; index <= count; index++) {
      const call = calls.next();
      const found = table.lookup(call);
      if (found.kind === "error" || found.command.scope !== "data" || aboutStorage.test(call[0])) continue;
      const args = random.below(4) > 0 ? call : ["EVAL", "return redis.pcall(unpack(ARGV))", "0", ...call];
      if (random.below(10) === 0) lossy.execution.lostKeys.lose(call.map((key) => ({ dbIndex: 0, key })));
      const { hasChanged, text } = lossy.apply(index, args);
      if (!refusal.test(text)) {
        expect([args, text]).toEqual([args, intact.apply(index, args).text]);
        continue;
      }
      refusedCount++;
      expect([args, hasChanged]).toEqual([args, false]);
      const next = random.below(2) === 0 ? ["DEL", ...call] : ["DBSIZE"];
      expect(lossy.apply(++index, next).text).toBe(intact.apply(index, next).text);
    }
    expect(refusedCount).toBeGreaterThan(0);
  },
);
