// An operation is charged for the sizes of its values. So the places that they leave when they are resized must be returned while it runs.

import { expect, spyOn, test } from "bun:test";
import { pagesOf } from "../../src/values/pages/forkable.ts";
import { free, megabyte, Replica } from "./limited-replica.ts";

const count = 40_000;
const fill = (write) => `local length = 400 for at = 1, ${count} do ${write} end return 1`;
const resize = (write) => `for pass = 1, 8 do for _ = 1, ${count} do
  local at, length = math.random(${count}), 400 + 40 * (pass % 4) ${write} end end`;
const exceedRoom = "redis.call('SETRANGE', 'large', 0, string.rep('x', 80000000))";

/** The largest result of `measure` while `work` runs commands. */
function peakOf(replica, measure, work) {
  const endCommand = replica.room.endCommand.bind(replica.room);
  let [peak, callCount] = [0, 0];
  const spy = spyOn(replica.room, "endCommand").mockImplementation((...args) => {
    if (++callCount % 2000 === 0) peak = Math.max(peak, measure());
    return endCommand(...args);
  });
  work();
  spy.mockRestore();
  return peak;
}

test("a script that resizes small keys moves records, and a rollback finds the kept ones", () => {
  const replica = new Replica();
  const write = "redis.call('SET', 'k' .. at, string.rep(at % 10, length))";
  replica.script(null, fill(write));
  // The kept records then lie in a sparse block.
  replica.script(null, `for at = 1, ${count}, 2 do redis.call('DEL', 'k' .. at) end`);
  const removeSome = `for at = 2, ${count}, 4 do redis.call('DEL', 'k' .. at) end`;
  const peakBytes = peakOf(
    replica,
    () => replica.keyspace.storedBytes,
    () => expect(replica.script(free(70), `${removeSome} ${resize(write)} ${exceedRoom}`)).toContain("OOM"),
  );
  // The kept keys have 9 MB, and the new ones up to 23 MB.
  expect(peakBytes).toBeLessThan(48 * megabyte);
  const isOld = "assert(redis.call('GET', 'k' .. at) == (at % 2 == 0 and string.rep(at % 10, length)))";
  expect(replica.script(null, fill(isOld))).toBe("(integer) 1");
});

test("a script that resizes the fields of a hash leaves few dead bytes in the blocks that it has written", () => {
  const replica = new Replica();
  const write = "redis.call('HSET', 'hash', at, string.rep(at % 10, length))";
  const deadShare = () => {
    const hash = replica.keyspace.db(0).peek("hash", true).object;
    return pagesOf(hash).reduce((sum, page) => sum + page.length, 0) / hash.dataBytes - 1;
  };
  const script = `local function fill() ${fill(write)} end fill() ${resize(write)} return fill()`;
  const peak = peakOf(replica, deadShare, () => expect(replica.script(free(70), script)).toBe("(integer) 1"));
  expect(peak).toBeLessThan(1 / 8);
  const isFilled = fill("assert(redis.call('HGET', 'hash', at) == string.rep(at % 10, length))");
  expect(replica.script(null, isFilled)).toBe("(integer) 1");
});
