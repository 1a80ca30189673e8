import { describe, expect, test } from "bun:test";
import { CommandHistory } from "../../../src/cli/import/command-history.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { StreamValue } from "../../../src/values/stream/stream-value.ts";
import { bytesOf } from "../../../src/base/byte-strings.ts";
import { checksumOf } from "../../rdb/rdb-bytes.ts";
import { contentOf } from "../../support/value-content.ts";

const nowMs = 2 ** 40;

interface Outcome {
  readonly keyspace: Keyspace;
  readonly history: CommandHistory;
}

/** Runs lines of words, each a command. */
function after(...lines: readonly string[]): Outcome {
  return afterCommands(lines.map((line) => line.split(" ")));
}

function afterCommands(commands: readonly (readonly string[])[]): Outcome {
  const keyspace = new Keyspace(16);
  const history = new CommandHistory(keyspace, nowMs);
  for (const [offset, args] of commands.entries()) history.run({ kind: "command", args, offset });
  return { keyspace, history };
}

function content({ keyspace, history }: Outcome, dbIndex = 0): unknown {
  expect([...history.missing]).toEqual([]);
  const entries = [...keyspace.db(dbIndex).listing.entries()];
  return entries.map(({ key, value, expireAtMs }) => [key, contentOf(value), expireAtMs]);
}

/** A payload of DUMP by a server of that version. */
function payload(version: number, value: string): string {
  const bytes = bytesOf(`${value}${String.fromCharCode(version)}\0`);
  return Buffer.concat([bytes, checksumOf(bytes)]).toString("latin1");
}

describe("CommandHistory", () => {
  test("runs commands in the databases that were selected", () => {
    const outcome = after("SET a 1", "select 3", "INCRBY a 5", "SELECT 0", "APPEND a 0");
    expect(content(outcome)).toEqual([["a", "10", 0]]);
    expect(content(outcome, 3)).toEqual([["a", "5", 0]]);
    const { history } = after("SELECT 16", "SET a 1", "SET b 1", "SELECT 0");
    expect([...history.missing]).toEqual([["in database 16", 2]]);
  });

  test("lets no key or field end before the server's own commands say so", () => {
    const past = String(nowMs - 1000);
    const outcome = after(
      `SET a 1 PXAT ${past}`,
      "INCR a",
      "PERSIST a",
      "HSET h f v",
      `HPEXPIREAT h ${past} FIELDS 1 f`,
      "HPERSIST h FIELDS 1 f",
      `SET gone 1 PXAT ${past}`,
    );
    expect(content(outcome)).toEqual([
      ["a", "2", 0],
      ["h", ["hash", ["f", "v"]], 0],
      ["gone", "1", nowMs - 1000],
    ]);
  });

  test("counts from now what says no time, and notes accesses", () => {
    const { keyspace } = after("SET a 1 PX 10", "SET b 1");
    expect(keyspace.db(0).peek("a")).toMatchObject({ expireAtMs: nowMs + 10, accessedMs: nowMs });
    expect(keyspace.db(0).peek("b")?.accessedMs).toBe(nowMs);
  });

  test("runs a transaction at its EXEC, and not at all without", () => {
    const outcome = after("MULTI", "SET a 1", "SET b 1", "EXEC", "MULTI", "DEL a");
    expect(outcome.history.isInTransaction).toBe(true);
    expect(content(outcome)).toEqual([
      ["a", "1", 0],
      ["b", "1", 0],
    ]);
    expect(outcome.history.endFile()).toBe(4);
    expect(outcome.history.endFile()).toBeNull();
  });

  test("notes what vlot does not have, and what did not work", () => {
    const { history } = after("VADD a 1 1", "VADD b 1 1", "SET s x", "RPUSH s 1", "CONFIG SET a b");
    expect([...history.missing]).toEqual([
      ["VADD", 2],
      ["RPUSH (WRONGTYPE Operation against a key holding the wrong kind of value)", 1],
      ["CONFIG", 1],
    ]);
  });
});

describe("CommandHistory puts into words of vlot", () => {
  test.each([
    [["SET a 1", "SET a 2 IFEQ 1"], [["a", "2", 0]]],
    [
      ["MSETEX 2 a 1 b 2 NX PXAT 3000"],
      [
        ["a", "1", 3000],
        ["b", "2", 3000],
      ],
    ],
    [["HSETEX h FNX PXAT 9 FIELDS 1 f v"], [["h", ["hash", ["f", "v", 9]], 0]]],
    [
      ["HSET h f v g w", "HPEXPIREAT h 9 FIELDS 1 f", "HSETEX h KEEPTTL FIELDS 2 f x g y"],
      [["h", ["hash", ["f", "x", 9], ["g", "y"]], 0]],
    ],
    [["HSET h f v g w", "HGETDEL h FIELDS 1 f"], [["h", ["hash", ["g", "w"]], 0]]],
  ])("%j", (lines, expected) => {
    expect(content(after(...lines))).toEqual(expected);
  });

  test("messages that are added once, and ways to delete them", () => {
    const { keyspace, history } = after(
      "XADD s IDMP p i 1-1 f v",
      "XADD s IDMP p i * f v",
      "XADD s NOMKSTREAM KEEPREF MAXLEN = 100 IDMPAUTO p 1-2 f v",
      "XADD s ACKED MAXLEN = 3 LIMIT 10 1-3 f v",
      "XTRIM s MINID = 0-1 LIMIT 10",
      "XADD s 1-4 f v",
      "XADD s 1-5 f v",
      "XGROUP CREATE s g 0",
      "XREADGROUP GROUP g c COUNT 4 STREAMS s >",
      "XACKDEL s g KEEPREF IDS 1 1-1",
      "XACK s g 1-2",
      "XDELEX s ACKED IDS 3 1-2 1-3 1-5",
      "XDELEX s DELREF IDS 1 1-4",
      "XNACK s g FAIL IDS 1 1-3",
      "XCFGSET s IDMP-DURATION 10",
    );
    expect([...history.missing]).toEqual([]);
    const stream = keyspace.db(0).peek("s")?.value;
    expect(stream instanceof StreamValue && [...stream.entries()].map(({ seq }) => seq)).toEqual([3, 5]);
    const groups = stream instanceof StreamValue ? [...stream.groups.from()] : [];
    expect(groups.map(({ pending }) => [...pending.from()].map(({ seq }) => seq))).toEqual([[3]]);
  });

  test("idempotency records are those of the server that logged the commands", () => {
    const { keyspace, history } = after(
      `XADD s IDMP p i ${nowMs}-1 f v`,
      "XADD s IDMP p i * f v",
      // By that server's clock the record had expired.
      `XADD s IDMP p i ${nowMs}-2 f v`,
      `XIDMPRECORD s q j ${nowMs}-1`,
    );
    expect([...history.missing]).toEqual([]);
    const stream = keyspace.db(0).peek("s")?.value;
    const state = stream instanceof StreamValue ? stream.idempotency : null;
    expect([
      state?.find("p", "i", nowMs)?.seq,
      state?.find("q", "j", nowMs)?.seq,
      state?.duplicateCount,
    ]).toEqual([2, 1, 1]);
  });

  test("payloads of RESTORE", () => {
    const dated = `\x16\x01\x01f\x01v\x09${"\0".repeat(7)}`;
    const outcome = afterCommands([
      ["RESTORE", "a", "0", payload(14, "\x00\x01v"), "ABSTTL"],
      ["RESTORE", "h", "0", payload(80, dated)],
    ]);
    expect(content(outcome)).toEqual([
      ["a", "v", 0],
      ["h", ["hash", ["f", "v", 9]], 0],
    ]);
    const damaged = afterCommands([["RESTORE", "a", "0", payload(14, "\x00\x01v").replace("v", "w")]]);
    expect([...damaged.history.missing.values()]).toEqual([1]);
  });
});
