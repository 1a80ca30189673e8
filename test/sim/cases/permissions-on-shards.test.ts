// What a user may do when its commands go to other shards.

import { expect, test } from "bun:test";
import { lazily } from "../../../src/base/lazily.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const cluster = lazily(() => new ThreeShards());
/** A leader and a follower of the first shard, and the second shard. */
const nodes = ["an1", "an2", "bn1"];

test("a user that is switched off can still use all shards from its open connections", () => {
  const { world } = cluster();
  const admin = cluster().talk(0, "ACL SETUSER leaving on >p ~* &* +@all");
  const talks = nodes.map((node) => new Talk(world, node, "AUTH leaving p"));
  admin.ask("ACL SETUSER leaving off");
  world.run(500);
  for (const talk of talks) {
    expect(talk.ask("SET a 1", "MSET b 2 c 3", "MGET a b c")).toEqual(["OK", "OK", "[1, 2, 3]"]);
    expect(talk.ask("MULTI", "INCR a", "INCR b", "EXEC").at(-1)).toBe("[2, 3]");
    expect(talk.ask("AUTH leaving p")[0]).toStartWith("-WRONGPASS");
  }
  admin.ask("MULTI", "ACL DELUSER leaving", "ACL SETUSER leaving on >p +@all", "EXEC");
  world.run(500);
  expect(talks.flatMap((talk) => talk.ask("PING"))).toEqual(["lost", "lost", "lost"]);
});
