// What redis-cli and replicas say before they get data, and what they are told.

import { beforeEach, describe, expect, test } from "bun:test";
import { serveTests } from "./serving-each.ts";

const fixture = serveTests();
const { ask, serving } = fixture;
const { cluster } = serving;

beforeEach(() => {
  cluster.stateErrorText = null;
  cluster.leaderErrorText = null;
});

describe("REPLCONF", () => {
  test.each([
    [["capa", "eof", "capa", "psync2"], "OK"],
    [["listening-port", "0", "RDB-ONLY", "1"], "OK"],
    [["ip-address", "1.2.3.4"], "OK"],
    [
      ["ip-address", "a,b"],
      "-ERR REPLCONF ip-address takes an IP address or a host name of at most 255 characters",
    ],
    [["version", "9.1.0"], "OK"],
    [["rdb-filter-only", ""], "OK"],
    [[], "OK"],
    [["capa"], "-ERR syntax error"],
    [["foo", "bar"], "-ERR Unrecognized REPLCONF option: foo"],
    [["listening-port", "abc"], "-ERR value is not an integer or out of range"],
    [["rdb-only", "x"], "-ERR value is not an integer or out of range"],
    [["rdb-only", "2"], "-ERR value is out of range, value must between 0 and 1"],
    [["rdb-filter-only", "functions"], "OK"],
    [["rdb-filter-only", "keys"], "-ERR Unsupported rdb-filter-only option: keys"],
  ])("%j", async (args, expected) => {
    expect(await ask("REPLCONF", ...(args as string[]))).toBe(expected);
  });

  test("ACK is never answered", async () => {
    fixture.client.write("REPLCONF ack 5\r\nPING\r\n");
    expect(await ask("ECHO", "x")).toBe("PONG");
  });
});

const refusal = expect.stringContaining("-NOMASTERLINK Redis replicas need feature level 13");

test("SYNC hands the connection over, also to those who say nothing before", async () => {
  expect(await fixture.bytes("SYNC", "$5\r\nREDIS")).toBe("$5\r\nREDIS");
});

test("PSYNC gives all data to those who want nothing after them", async () => {
  expect(await ask("PSYNC", "?", "-1")).toEqual(refusal);
  await ask("REPLCONF", "listening-port", "6379", "rdb-only", "1");
  const expected = `+FULLRESYNC ${cluster.clusterId}00000000 0\r\n$5\r\nREDIS`;
  expect(await fixture.bytes("PSYNC ? -1", expected)).toBe(expected);
});

test("below feature level 13 a Redis that wants to replicate is refused, until the connection is reset", async () => {
  await ask("REPLCONF", "listening-port", "6379");
  expect(await ask("SYNC")).toEqual(refusal);
  await ask("RESET");
  expect(await fixture.bytes("SYNC", "$5\r\nREDIS")).toBe("$5\r\nREDIS");
});

test("a node without a cluster has no data to send", async () => {
  cluster.stateErrorText = "NOCLUSTER No Raft Cluster";
  expect(await ask("SYNC")).toBe("-NOCLUSTER No Raft Cluster");
});
