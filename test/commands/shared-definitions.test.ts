// How several shards come to the same users and functions, whatever is said late, twice or in another order.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { changesAfter } from "../../src/shard-entries/definition-entries.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { sharedKinds } from "../../src/keyspace/definition-versions.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { CommandHarness } from "./harness.ts";

const seed = Number(process.env["SEED"] ?? 1);

/** A shard that notes what is the newest, and had `lines` done before. */
function shardNamed(id: string, ...lines: readonly string[]): CommandHarness {
  const harness = new CommandHarness();
  for (const line of lines) harness.run(line);
  harness.keyspace.shard = id === "one" ? Shard.first(id) : new Shard(id, "one");
  expect(harness.run("RAFT.DEFINE begin")).toBe("OK");
  return harness;
}

/** All that a shard would tell another one. */
function gossipOf({ keyspace }: CommandHarness): readonly string[] {
  return changesAfter(keyspace, 0).words;
}

function hear(harness: CommandHarness, words: readonly string[]): void {
  expect(harness.runArgs(["RAFT.DEFINE", "hear", ...words])).toBe("OK");
}

function exchange(...shards: readonly CommandHarness[]): void {
  for (let round = 0; round < 2; round++)
    for (const from of shards) for (const to of shards) if (from !== to) hear(to, gossipOf(from));
}

function definedBy({ keyspace }: CommandHarness): unknown {
  return sharedKinds.map((kind) => [...keyspace.definitions.entries(kind)].sort());
}

/** The rules of a user; undefined when there is none. */
function rulesOf({ keyspace }: CommandHarness, name: string): string | undefined {
  return keyspace.definitions.get("user", name);
}

function libraryOf(name: string, ...functions: readonly string[]): string {
  const registered = functions.map(
    (each) => `redis.register_function('${each}', function() return '${name}' end)`,
  );
  return `#!lua name=${name}\n${registered.join("\n")}`;
}

test("a user who is deleted or loses a permission on one shard does so on all", () => {
  const [one, two] = [shardNamed("one", "ACL SETUSER alice on nopass +@all ~*"), shardNamed("two")];
  exchange(one, two);
  const before = gossipOf(one);
  expect(rulesOf(two, "alice")).toContain("+@all");
  two.run("ACL SETUSER alice -set");
  exchange(one, two);
  expect(rulesOf(one, "alice")).toContain("-set");
  one.run("ACL DELUSER alice");
  exchange(one, two);
  // What comes late does not bring her back.
  hear(two, before);
  expect(rulesOf(two, "alice")).toBeUndefined();
});

test("a cluster that joins takes over what has the same name, and brings the rest", () => {
  const one = shardNamed("one", "ACL SETUSER bob on +get ~*");
  const two = shardNamed("two", "ACL SETUSER bob on +set ~*", "ACL SETUSER carol on +set ~*");
  exchange(one, two);
  expect(definedBy(one)).toEqual(definedBy(two));
  expect(rulesOf(two, "bob")).toContain("+get");
  expect(rulesOf(one, "carol")).toContain("+set");
});

test("of two changes at once the same wins on all shards, and of functions with the same name", () => {
  const shards = [shardNamed("one"), shardNamed("two"), shardNamed("three")];
  for (const [at, shard] of shards.entries()) {
    shard.run(`ACL SETUSER dave on +get ~${at}`);
    shard.runArgs(["FUNCTION", "LOAD", libraryOf(`lib${at}`, "f", `g${at}`)]);
  }
  exchange(...shards);
  const [first, ...others] = shards as [CommandHarness, ...CommandHarness[]];
  for (const other of others) expect(definedBy(other)).toEqual(definedBy(first));
  for (const shard of shards) {
    // Of the shard whose name comes last.
    expect(rulesOf(shard, "dave")).toContain("~1");
    expect(shard.run("FCALL f 0")).toBe('"lib0"');
    expect(shard.run("FCALL g2 0")).toBe('"lib2"');
  }
});

test(`shards that hear anything in any order end up the same (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  for (let history = 0; history < 50; history++) {
    const shards = ["one", "two", "three"].map((id) => shardNamed(id));
    const said: (readonly string[])[] = [];
    for (let step = 0; step < 40; step++) {
      const shard = shards[random.below(3)] as CommandHarness;
      shard.nowMs += random.below(3);
      const name = `u${random.below(3)}`;
      if (random.below(3) === 0) shard.run(`ACL DELUSER ${name}`);
      else shard.run(`ACL SETUSER ${name} on ~${step}`);
      said.push(gossipOf(shard));
      if (random.below(2) === 0)
        hear(shards[random.below(3)] as CommandHarness, said[random.below(said.length)] ?? []);
    }
    exchange(...shards);
    expect(definedBy(shards[1] as CommandHarness)).toEqual(definedBy(shards[0] as CommandHarness));
    expect(definedBy(shards[2] as CommandHarness)).toEqual(definedBy(shards[0] as CommandHarness));
  }
});

test("who goes to another sharded cluster begins anew there", () => {
  const one = shardNamed("one", "ACL SETUSER frank on ~*");
  expect(one.run("RAFT.UNION pledge one two")).not.toContain("ERR");
  expect(one.keyspace.editions).toBeNull();
  expect(one.run("RAFT.DEFINE begin")).toBe("OK");
  expect(gossipOf(one).slice(0, 4)).toEqual(["user", "frank", "1", "one"]);
});

test("a snapshot keeps which are the newest", () => {
  const one = shardNamed("one", "ACL SETUSER erin on ~*");
  one.run("ACL DELUSER erin");
  const copy = new Keyspace(databaseCount);
  const loader = snapshotLoader(copy);
  for (const chunk of keyspaceChunks(one.keyspace)) loader.load(chunk);
  loader.finish();
  expect(stateDigest(copy)).toBe(stateDigest(one.keyspace));
  expect(changesAfter(copy, 0).words).toEqual(gossipOf(one));
});
