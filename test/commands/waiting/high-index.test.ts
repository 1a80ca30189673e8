// Waiter ids and random seeds at log indexes where `index * 2^20 + ordinal` is no longer exact.

import { expect, test } from "bun:test";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { isFutureWaiter } from "../../../src/engine/waiting/waiter-ids.ts";
import { noEvents } from "../../../src/engine/execution-events.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { ReplyRecorder, replyText } from "../reply-recorder.ts";

const table = new CommandTable(allCommands);
const highIndexes = [2 ** 32 - 1, 2 ** 33, 2 ** 40, 2 ** 53 - 10];

/** A replica that records the replies to its waiters by id, and the ids that it drops. */
function replica(keyspace = new Keyspace(databaseCount)) {
  const replies = new Map();
  const dropped = [];
  const waiting = {
    ...noEvents.waiting,
    replyTo: (id) => replies.set(id, new ReplyRecorder(2)).get(id),
    dropped: (id) => dropped.push(id),
  };
  const execution = new Execution(keyspace, table, { ...noEvents, waiting });
  const run = (line) => {
    const args = line.split(" ");
    const reply = new ReplyRecorder(2);
    const { command } = table.lookup(args);
    return execution.run({ command, args, dbIndex: 0, caller: nobody }, reply) || replyText(reply.only, 2);
  };
  const begin = (index, stampMs = 1000) => execution.beginEntry(index, stampMs, 1);
  const answerTo = (id) => replyText(replies.get(id).only, 2);
  return { keyspace, execution, run, begin, answerTo, dropped };
}

function reloaded(keyspace) {
  const copy = new Keyspace(databaseCount);
  const loader = snapshotLoader(copy);
  for (const chunk of keyspaceChunks(keyspace)) loader.load(chunk);
  loader.finish();
  return copy;
}

test.each(highIndexes)(
  "at index %d two waiters of one entry get their own elements, also after a snapshot",
  (index) => {
    const first = replica();
    first.begin(index);
    const a = first.run("BLPOP qa 0");
    const b = first.run("BLPOP qb 0");
    const second = replica(reloaded(first.keyspace));
    for (const node of [first, second]) {
      node.begin(index + 1);
      node.run("RPUSH qb y");
      node.run("RPUSH qa x");
      expect([node.answerTo(a), node.answerTo(b)]).toEqual(['1) "qa"\n2) "x"', '1) "qb"\n2) "y"']);
      expect(node.run("BLPOP qc 0")).toBe(b + 1);
    }
    expect(stateDigest(second.keyspace)).toBe(stateDigest(first.keyspace));
  },
);

test.each(highIndexes)("at index %d the commands of one entry draw different random numbers", (index) => {
  const node = replica();
  node.begin(index);
  const drawn = new Set();
  for (let count = 0; count < 50; count++) {
    node.run("GET k");
    drawn.add(node.execution.random.below(2 ** 40));
  }
  expect(drawn.size).toBe(50);
});

test("below feature level 9 ids are those that older builds give, and ids ascend across the upgrade", () => {
  const node = replica();
  node.keyspace.level = 8;
  node.begin(5);
  node.run("SET k v");
  const older = node.run("BLPOP q 0");
  expect(older).toBe(5 * 2 ** 20 + 1);
  node.begin(6);
  node.execution.setLevel(9);
  const newer = node.run("BLPOP q 0");
  expect([isFutureWaiter(older, node.keyspace, 6), isFutureWaiter(newer, node.keyspace, 6)]).toEqual([
    false,
    false,
  ]);
  expect(isFutureWaiter(newer + 1, node.keyspace, 6)).toBe(true);
  node.run("RPUSH q x y");
  expect([node.answerTo(older), node.answerTo(newer)]).toEqual(['1) "q"\n2) "x"', '1) "q"\n2) "y"']);
  expect(node.dropped).toEqual([]);
});

test("waiters whose old ids are above the new ones are dropped at the upgrade, so that their clients ask again", () => {
  const node = replica();
  node.keyspace.level = 8;
  node.begin(2 ** 32 + 1);
  const older = node.run("BLPOP q 0");
  node.begin(2 ** 32 + 2);
  node.execution.setLevel(9);
  expect([node.dropped, node.keyspace.waiters.count]).toEqual([[older], 0]);
});

test("waiters that got the same id below level 9 neither hang the replay of their log nor take elements after the upgrade", () => {
  const node = replica();
  node.keyspace.level = 8;
  node.begin(2 ** 33);
  expect(node.run("BLPOP qa 1")).toBe(node.run("BLPOP qb 0"));
  node.begin(2 ** 33 + 1, 5000);
  expect(node.run("BLPOP qc 0")).toBe(node.run("BLPOP qd 0"));
  node.begin(2 ** 33 + 2, 5000);
  node.execution.setLevel(9);
  for (const key of ["qa", "qb", "qc", "qd"]) {
    node.run(`RPUSH ${key} x`);
    expect(node.run(`LLEN ${key}`)).toBe("(integer) 1");
  }
});
