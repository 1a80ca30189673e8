// A restore with `max-feature-level` writes only what builds of that level read.

import { expect, test } from "bun:test";
import { bootstrapLevelMin, featureLevel } from "../../src/base/version.ts";
import { checkedBootstrapLevel } from "../../src/cli/bootstrap-level.ts";
import { stateOf } from "../../src/cli/founding.ts";
import { Config } from "../../src/config/config.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { chainStart } from "../../src/storage/log/record.ts";
import { CommandHarness } from "../commands/harness.ts";

function keyspaceAfter(...lines: readonly string[]): Keyspace {
  const harness = new CommandHarness();
  for (const line of lines) harness.run(line);
  return harness.keyspace;
}

function written(keyspace: Keyspace, level: number): Keyspace {
  const loaded = new Keyspace(databaseCount);
  const loader = snapshotLoader(loaded);
  for (const chunk of stateOf(keyspace, chainStart, level).chunks) loader.load(chunk);
  loader.finish();
  return loaded;
}

function held(level: number): Config {
  const config = new Config();
  config.load("max-feature-level", String(level), { kind: "flag", detail: "--max-feature-level" });
  return config;
}

test.each([
  ["JSON.SET doc $ 1", 14, "1 key of type ReJSON-RL, such as 'doc'"],
  ["FT.CREATE people SCHEMA name TEXT", 14, "the index 'people'"],
  ["CHANGEFEED CREATE changes", 13, "the feed 'changes'"],
  ["CLUSTER PINDB 3", 12, 'the snapshot part "pins"'],
  ["ACL SETUSER app (db=1)", 18, "the user 'app', which is restricted to databases"],
])("stateOf() refuses the result of %s below level %d", (line, level, text) => {
  const digest = stateDigest(keyspaceAfter(line));
  for (let lower = bootstrapLevelMin; lower < level; lower++)
    expect(() => written(keyspaceAfter(line), lower)).toThrow(`level ${level}: ${text}`);
  expect(stateDigest(written(keyspaceAfter(line), featureLevel))).toBe(digest);
  expect(() => written(keyspaceAfter(line), level)).not.toThrow();
});

test("stateOf() leaves out a dispensable part below its level, and keeps it from there on", () => {
  const lines = ["SET k v", "CLUSTER PINDB 3", "CLUSTER UNPINDB 3"];
  const states = [11, 12].map((level) => written(keyspaceAfter(...lines), level));
  expect(states.map((state) => [state.pins.epoch, state.db(0).size])).toEqual([
    [0, 1],
    [2, 1],
  ]);
});

test("checkedBootstrapLevel() refuses a level that cannot be written", () => {
  expect([0, 10, featureLevel].map((level) => checkedBootstrapLevel(held(level)))).toEqual([
    featureLevel,
    10,
    featureLevel,
  ]);
  expect(() => checkedBootstrapLevel(held(9))).toThrow("below feature level 10");
  expect(() => checkedBootstrapLevel(held(10), 11)).toThrow("below feature level 11");
});
