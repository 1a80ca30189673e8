import { describe, expect, test } from "bun:test";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { StringBuffer } from "../../../src/values/string/string-buffer.ts";
import { stringBytesMax } from "../../../src/values/value.ts";
import { CommandHarness } from "../harness.ts";
import { expectTimeBelow } from "../../support/time-limits.ts";

const megabytes = 8_000_000;

/** The same bytes under two keys: in a buffer, as a change leaves them, and as text. */
function harnessWithBothForms(): CommandHarness {
  const h = new CommandHarness();
  const text = Array.from({ length: 20_011 }, (_, at) => String.fromCharCode((at * 31) & 255)).join("");
  h.runArgs(["SET", "text", text]);
  h.runArgs(["SET", "buffer", text]);
  h.run("SETBIT buffer 100000 1");
  h.run("SETBIT buffer 100000 0");
  const expected = (text.charCodeAt(12_500) & 0x80) === 0 ? 0 : 1;
  h.run(`SETBIT buffer 100000 ${expected}`);
  expect(h.keyspace.db(0).peek("buffer")?.value).toBeInstanceOf(StringBuffer);
  return h;
}

describe("a string that is changed in place", () => {
  test("answers every read as its text does", () => {
    const h = harnessWithBothForms();
    for (const line of [
      "GET k",
      "STRLEN k",
      "GETRANGE k 10000 10020",
      "GETRANGE k -5 -1",
      "GETRANGE k 30000 40000",
      "GETBIT k 77777",
      "BITCOUNT k",
      "BITCOUNT k 3 20001",
      "BITCOUNT k 12345 123456 BIT",
      "BITPOS k 1 9001",
      "BITPOS k 0 99999 -1 BIT",
      "BITFIELD_RO k GET i64 80001 GET u7 160087",
      "INCR k",
      "INCRBYFLOAT k 1",
      "LCS k none LEN",
      "MGET k",
    ]) {
      expect(h.run(line.replace("k", "buffer"))).toBe(h.run(line.replace("k", "text")));
    }
  });

  test("is of the same state after a snapshot", () => {
    const { keyspace } = harnessWithBothForms();
    const loaded = new Keyspace(databaseCount);
    const loader = snapshotLoader(loaded);
    for (const chunk of keyspaceChunks(keyspace)) loader.load(chunk);
    loader.finish();
    expect(stateDigest(loaded)).toBe(stateDigest(keyspace));
  });

  test("is copied by COPY and moved by RENAME", () => {
    const h = harnessWithBothForms();
    h.run("COPY buffer copy");
    h.run("RENAME buffer renamed");
    h.run("SETRANGE renamed 0 changed");
    expect(h.run("GETRANGE copy 0 6")).toBe(h.run("GETRANGE text 0 6"));
    expect(h.run("GETRANGE renamed 0 6")).toBe('"changed"');
    expect(h.run("OBJECT ENCODING copy")).toBe('"raw"');
  });

  test("costs as much as the change, not as the string", () => {
    const h = new CommandHarness();
    h.run(`SETBIT k ${megabytes * 8 - 1} 1`);
    const started = performance.now();
    for (let at = 0; at < 3000; at++) {
      h.run(`SETBIT k ${at * 20_000} 1`);
      h.run(`SETRANGE k ${at * 1000} ab`);
      h.run("APPEND k z");
      h.run(`BITFIELD k INCRBY u32 #${at} 1`);
      h.run(`GETRANGE k ${at} ${at + 5}`);
    }
    // Copying the string once a command would take a minute.
    expectTimeBelow(performance.now() - started, 5000);
    expect(h.run("STRLEN k")).toBe(`(integer) ${megabytes + 3000}`);
  });
});

test("the last bit of the longest string can be set, and no field passes it", () => {
  const h = new CommandHarness();
  const last = stringBytesMax * 8 - 1;
  expect(h.run(`BITFIELD k SET u2 ${last} 1`)).toBe(
    "(error) ERR bit offset is not an integer or out of range",
  );
  expect(h.run("EXISTS k")).toBe("(integer) 0");
  expect(h.run(`SETBIT k ${last} 1`)).toBe("(integer) 0");
  expect(h.run(`GETBIT k ${last}`)).toBe("(integer) 1");
  expect(h.run(`BITFIELD k GET u8 ${last}`)).toBe("1) (integer) 128");
  expect(h.run("STRLEN k")).toBe(`(integer) ${stringBytesMax}`);
});

test("BITOP combines megabytes", () => {
  const h = new CommandHarness();
  h.run(`SETBIT a ${megabytes * 8 - 1} 1`);
  h.run(`SETBIT b ${megabytes * 4} 1`);
  expect(h.run("BITOP NOT c a")).toBe(`(integer) ${megabytes}`);
  expect(h.run("BITCOUNT c")).toBe(`(integer) ${megabytes * 8 - 1}`);
  expect(h.run("BITOP AND d b c")).toBe(`(integer) ${megabytes}`);
  expect(h.run("BITCOUNT d")).toBe("(integer) 1");
  expect(h.run("BITPOS d 1")).toBe(`(integer) ${megabytes * 4}`);
  expect(h.run("BITOP XOR a a c")).toBe(`(integer) ${megabytes}`);
  expect(h.run("BITPOS a 0")).toBe(`(integer) ${megabytes * 8}`);
});
