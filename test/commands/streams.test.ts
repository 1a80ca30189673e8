// What the comparison with Redis 8.8 cannot show of streams: time, feature levels, settings and imports.

import { describe, expect, test } from "bun:test";
import { redis8Level } from "../../src/base/version.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { StreamValue } from "../../src/values/stream/stream-value.ts";
import { CommandHarness, startMs } from "./harness.ts";

function streamOf({ keyspace }: CommandHarness): StreamValue {
  const value = keyspace.db(0).peek("s")?.value;
  if (!(value instanceof StreamValue)) throw new Error("no stream");
  return value;
}

describe("idempotency records", () => {
  test("expire with the clock of the log, and are freed by later calls of XADD, a bounded number each", () => {
    const h = new CommandHarness();
    for (let producer = 0; producer < 150; producer++) h.run(`XADD s IDMP p${producer} m * f v`);
    h.nowMs = startMs + 99_999;
    expect(h.run("XADD s IDMP p149 m * f v")).toBe(`"${startMs}-149"`);
    h.nowMs += 1;
    expect(h.run("XINFO STREAM s")).toMatch(
      /"pids-tracked"\W+\d+\) \(integer\) 0\W+\d+\) "iids-tracked"\W+\d+\) \(integer\) 0/,
    );
    h.run("XADD s * f v");
    expect(streamOf(h).idempotency?.recordCount).toBe(50);
    expect(h.run("XADD s IDMP p149 m * f v")).toBe(`"${h.nowMs}-1"`);
    expect(streamOf(h).idempotency?.recordCount).toBe(1);
  });

  test("have the duration and size that were set when the stream was created", () => {
    const h = new CommandHarness();
    h.run("RAFT.STREAMSETTINGS 100 4096 5 1");
    h.run("XGROUP CREATE s g 0 MKSTREAM");
    h.run("RAFT.STREAMSETTINGS 100 4096 100 100");
    const ids = ["a", "b", "b", "a"].map((message) => h.run(`XADD s IDMP p ${message} * f v`));
    expect(ids).toEqual([0, 1, 1, 2].map((seq) => `"${startMs}-${seq}"`));
    expect(streamOf(h).idempotency?.seconds).toBe(5);
  });
});

test("XINFO STREAM has the fields of Redis 7.2 until the stream uses what they tell of", () => {
  const h = new CommandHarness();
  for (const line of ["XADD s 1-0 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c CLAIM 0 STREAMS s >"])
    h.run(line);
  expect(h.run("XINFO STREAM s FULL")).not.toMatch(/idmp|nacked/);
  h.run("XNACK s g FAIL IDS 1 1-0");
  expect(h.run("XINFO STREAM s FULL")).toMatch(/idmp-duration.*nacked-count/s);
});

function older(): CommandHarness {
  const h = new CommandHarness();
  h.keyspace.level = redis8Level - 1;
  for (const line of [
    "XADD s 1-0 f v",
    "XADD s 2-0 f v",
    "XGROUP CREATE s g 0",
    "XREADGROUP GROUP g c STREAMS s >",
  ])
    h.run(line);
  return h;
}

describe("below feature level 10", () => {
  test.each([
    ["XADD s ACKED * f v", "Invalid stream ID"],
    ["XADD s IDMP p m * f v", "Invalid stream ID"],
    ["XTRIM s MAXLEN 0 DELREF", "syntax error"],
    ["XREADGROUP GROUP g c CLAIM 0 STREAMS s >", "syntax error"],
    ["XREAD STREAMS s +", "Invalid stream ID"],
  ])("%s is refused as older builds refuse it", (line, error) => {
    expect(older().run(line)).toStartWith(`(error) ERR ${error}`);
  });

  test("scripts, transactions and ACL rules do not know the later commands and subcommands", () => {
    const h = older();
    expect(h.run(`EVAL "return redis.call('XDELEX', 's', 'IDS', 1, '1-0')" 0`)).toContain(
      "Unknown Redis command",
    );
    expect(h.run("ACL SETUSER u +client|capa")).toContain("feature level");
    const found = new CommandTable(allCommands).lookupAt(redis8Level - 1, ["SCRIPT", "SHOW", "x"]);
    expect(found).toMatchObject({ kind: "error", text: "ERR unknown subcommand 'SHOW'. Try SCRIPT HELP." });
  });

  test("entries that are claimed out of order leave a stream that older builds can load", () => {
    const h = older();
    h.run("XCLAIM s g d 0 2-0 1-0");
    expect(streamOf(h).isExtended).toBe(false);
    h.keyspace.level = redis8Level;
    h.run("XCLAIM s g d 0 2-0 1-0");
    expect(streamOf(h).isExtended).toBe(true);
  });
});
