// The allowance of an entry at feature level 19, whose logs are still replayed. room.test.ts has today's rules.

import { expect, test } from "bun:test";
import { transactionArgs } from "../../src/engine/transactions/codec.ts";
import { errors } from "../../src/resp/errors.ts";
import { fillKeys, free, full, megabyte, oom, Replica, worker } from "./limited-replica.ts";

test("a script is refused the call that exceeds the allowance, and keeps its earlier writes", () => {
  const replica = new Replica(19);
  expect(replica.script(free(20), fillKeys, "5000")).toStartWith(oom);
  expect(replica.keyspace.dataBytes / megabyte).toBeWithin(15, 17);
});

test("with tiers, a script may add more than the memory holds", () => {
  expect(new Replica(19).script({ ...free(20), isTiered: true }, fillKeys, "5000")).toBe("(integer) 1");
});

test("the commands of an entry or a transaction share the allowance, whatever the size of their arguments", () => {
  const calls = Array.from({ length: 1000 }, (_, at) => ["SETRANGE", `k${at}`, "20000", "x"]);
  const transaction = transactionArgs(
    [],
    calls.map((args) => ({ args, dbIndex: 0 })),
    true,
  );
  for (const sent of [calls, [transaction]]) {
    const replica = new Replica(19);
    expect(replica.entry(free(5), ...sent).at(-1)).toContain(oom);
    expect(replica.keyspace.dataBytes / megabyte).toBeWithin(3.5, 4.5);
  }
});

test("what earlier entries have added since the leader measured counts", () => {
  const replica = new Replica(19);
  const given = { ...free(40), baseBytes: replica.keyspace.dataBytes };
  expect(replica.script(given, fillKeys, "3000")).toBe("(integer) 1");
  expect(replica.script(given, fillKeys.replace("'k'", "'other'"), "3000")).toStartWith(oom);
  expect(replica.keyspace.dataBytes / megabyte).toBeLessThan(34);
});

test("zeros that take no memory use up nothing, in their entry or the next", () => {
  const replica = new Replica(19);
  const given = { ...free(20), baseBytes: replica.keyspace.dataBytes };
  expect(replica.entry(given, "SETBIT sparse 4000000000 1", "SET a b")).toEqual(["(integer) 0", "OK"]);
  expect(replica.one(given, "SET c d")).toBe("OK");
});

test("deleting them gives no allowance", () => {
  const replica = new Replica(19);
  replica.one(null, "SETBIT sparse 4000000000 1");
  expect(replica.script(free(20), `redis.call('del', 'sparse') ${fillKeys}`, "5000")).toStartWith(oom);
});

test("a script's own memory counts, and so do the replies of its calls", () => {
  const replica = new Replica(19);
  const stopped = /^\(error\) OOM Script stopped: it needs more than the \d+\.\d+M of memory/;
  expect(replica.script(free(20), "return #string.rep('x', 3e7)")).toMatch(stopped);
  expect(replica.script(free(200), "return #string.rep('x', 3e7)")).toBe("(integer) 30000000");
  replica.one(null, "SETRANGE long 10000000 x");
  expect(replica.script(free(20), "return #redis.call('get', 'long')")).toMatch(stopped);
  expect(replica.script(free(200), "return #redis.call('get', 'long')")).toBe("(integer) 10000001");
});

test("a script that fails for lack of a reserve is undone, but not one that catches the error", () => {
  const replica = new Replica(19);
  const result = "r".repeat(2000);
  replica.one(null, "RPUSH jobs a b c");
  expect(replica.script(full(0.5), worker, result)).toBe('"a"');
  expect(replica.script(full(1), worker, result)).toStartWith(oom);
  expect(replica.script({ ...full(1), lacksDisk: true }, worker, result)).toContain(errors.diskNearlyFull);
  expect(replica.script(full(1), worker.replace("call('hset", "pcall('hset"), result)).toBe('"b"');
  expect(replica.entry(null, "LLEN jobs", "HLEN done")).toEqual(["(integer) 1", "(integer) 1"]);
});

test("a script that can be undone copies no key that it only reads", () => {
  const replica = new Replica(19);
  replica.entry(null, "TS.ADD read 1 1 LABELS a b", "TS.ADD written 1 1 LABELS a b");
  const series = replica.keyspace.db(0).peek("read").value;
  const text = `redis.call('ts.mget', 'filter', 'a=b') redis.call('ts.add', 'written', 2, 2)
    redis.call('set', 'k', ARGV[1])`;
  expect(replica.script(full(1), text, "x".repeat(100_000))).toStartWith(oom);
  expect(replica.keyspace.db(0).peek("read").value === series).toBe(true);
  expect(replica.keyspace.db(0).peek("written").value.size).toBe(1);
});

test("a script that has changed much is not undone", () => {
  const replica = new Replica(19);
  replica.script(null, "for at = 1, 5000 do redis.call('rpush', 'jobs', at) end");
  const popping = "for at = 1, 4000 do redis.call('lpop', 'jobs') end redis.call('set', 'k', ARGV[1])";
  expect(replica.script(full(3), popping, "x".repeat(100_000))).toStartWith(oom);
  expect(replica.one(null, "LLEN jobs")).toBe("(integer) 1000");
});

test("the second reserve is for small scripts, and the third for commands that Redis never refuses", () => {
  const replica = new Replica(19);
  replica.entry(null, "RPUSH jobs a b c", "XADD s 1-1 a b", "XADD s 1-2 a b", "XGROUP CREATE s g 0");
  const read = "XREADGROUP GROUP g me COUNT 1 STREAMS s >";
  expect(replica.script(full(1.5), worker, "r")).toBe('"a"');
  expect(replica.script(full(2), worker, "r")).toStartWith(oom);
  expect(replica.one(full(2), read)).toContain("1-1");
  expect(replica.one(full(3), read)).toBe(oom);
  expect(replica.one(full(3), "SCRIPT LOAD return(1)")).toBe(oom);
  expect(replica.one(full(3), read.replace("COUNT 1", "NOACK"))).toContain("1-2");
});

test("without any reserve, what adds no data still works", () => {
  const replica = new Replica(19);
  replica.entry(null, "RPUSH jobs a b c", ["SET", "large", "x".repeat(5000)], "XADD s 1-1 a b");
  replica.entry(null, "XGROUP CREATE s g 0", "XREADGROUP GROUP g me STREAMS s >");
  const none = { dataBytes: -10 * megabyte, workBytes: -megabyte };
  expect(replica.script(none, "return redis.call('llen', 'jobs')")).toBe("(integer) 3");
  expect(replica.script(none, "redis.call('del', 'large') return redis.call('set', 'small', 'x')")).toBe(
    "OK",
  );
  expect(replica.one(none, "XREADGROUP GROUP g me STREAMS s 0")).toContain("1-1");
  expect(replica.entry(none, "XACK s g 1-1", "LPOP jobs")).toEqual(["(integer) 1", '"a"']);
});

test("a command that needs more temporary memory than is left changes nothing", () => {
  const replica = new Replica(19);
  replica.script(null, "for at = 1, 30000 do redis.call('xadd', 's', '*', 'f', string.rep('x', 200)) end");
  replica.one(null, "XGROUP CREATE s g 0");
  const { dataBytes } = replica.keyspace;
  expect(replica.one(free(8), "XREADGROUP GROUP g me STREAMS s >")).toStartWith("(error) OOM command needs");
  expect(replica.keyspace.dataBytes).toBe(dataBytes);
  expect(replica.one(free(8), "XREADGROUP GROUP g me COUNT 10 STREAMS s >")).not.toStartWith("(error)");
});
