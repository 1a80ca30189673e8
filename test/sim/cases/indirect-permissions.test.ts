// Keys that commands reach through an index or a change feed: one selector must allow both the command and the keys. Also what a user
// that is switched off may do on other shards.

import { describe, expect, test } from "bun:test";
import { lazily } from "../../../src/base/lazily.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { ThreeShards } from "./three-shards.ts";

const setup = [
  "ACL SETUSER app on nopass ~app1:* +@all -@admin (+exists +expire ~*)",
  "ACL SETUSER reader on nopass %R~* +@all",
  "ACL SETUSER split on nopass ~app1:* +@all (~secret:* +@all)",
  "ACL SETUSER consumer on nopass +changefeed|list (+xreadgroup ~audit*)",
  "FT.CREATE own PREFIX 1 app1: SCHEMA t TAG",
  "FT.CREATE secret PREFIX 1 secret: SCHEMA t TAG",
  "FT.CREATE both PREFIX 2 app1: secret: SCHEMA t TAG",
  "FT.ALIASADD hidden secret",
  "CHANGEFEED CREATE audit MATCH secret:*",
  "CHANGEFEED CREATE about-app MATCH app1:*",
  ...["a", "b", "c"].flatMap((tag) => [`HSET secret:{${tag}} t x`, `HSET app1:{${tag}} t y`]),
];

function prepared(world: VirtualWorld, node: string): VirtualWorld {
  expect(new Talk(world, node).ask(...setup).filter((reply) => reply.startsWith("-"))).toEqual([]);
  world.run(200);
  return world;
}

const oneShard = lazily(() => {
  const world = new VirtualWorld({ seed: 1, machines: 3, settings: { "follower-mode": "proxy" } });
  world.formCluster();
  return prepared(world, "n1");
});
const threeShards = lazily(() => prepared(new ThreeShards().world, "an1"));

const queries = ["FT.SEARCH secret *", "FT.SEARCH hidden *", "FT.AGGREGATE secret * LOAD *"];
const inspections = ["FT.INFO secret", "FT.TAGVALS secret t", "FT.AGGREGATE secret * WITHCURSOR"];
const changes = [
  "FT.DROPINDEX secret DD",
  "FT.DROPINDEX secret",
  "FT.ALTER secret SCHEMA ADD n NUMERIC",
  "FT.CREATE other PREFIX 1 secret: SCHEMA t TAG",
  "FT.ALIASADD mine secret",
  "FT.ALIASUPDATE hidden own",
  "FT.ALIASDEL hidden",
  "CHANGEFEED CREATE app1:copy MATCH secret:* VALUES",
  "CHANGEFEED CREATE elsewhere MATCH app1:*",
  "CHANGEFEED DROP audit",
];

/** Those of `lines` that are not refused for lack of permission. */
function permitted(talk: Talk, lines: readonly string[]): string[] {
  return lines.filter((line) => !talk.ask(line)[0]!.startsWith("-NOPERM"));
}

describe.each([
  ["a leader", oneShard, "n1"],
  ["a follower", oneShard, "n2"],
  ["a follower of one of three shards", threeShards, "an2"],
] as const)("on %s", (_, worldOf, node) => {
  const as = (user: string): Talk => new Talk(worldOf(), node, `AUTH ${user} x`);

  test("the keys of a selector without the command do not count", () => {
    const app = as("app");
    expect(permitted(app, [...queries, ...inspections, ...changes])).toEqual([]);
    expect(app.ask("FT._LIST", "FT.SEARCH own * LIMIT 0 0")).toEqual(["[own]", "[3]"]);
    const own = ["FT.CREATE mine PREFIX 1 app1:x SCHEMA t TAG", "FT.DROPINDEX mine DD"];
    const feed = ["CHANGEFEED CREATE app1:feed MATCH app1:*", "CHANGEFEED DROP app1:feed"];
    expect(app.ask(...own, ...feed).join()).toBe("OK,OK,OK,OK");
  });

  test("the keys of two selectors do not add up", () => {
    const lines = ["FT.SEARCH both *", "FT.DROPINDEX both", "CHANGEFEED CREATE app1:copy MATCH secret:*"];
    expect(permitted(as("split"), [...lines, ...queries])).toEqual(queries);
  });

  test("a user who may only read changes no index, alias or feed", () => {
    expect(permitted(as("reader"), [...queries, ...changes])).toEqual(queries);
  });

  test("ACL LOG names the index or the feed", () => {
    const admin = new Talk(worldOf(), node);
    const lines = ["FT.SEARCH secret *", "FT.DROPINDEX secret DD", "CHANGEFEED DROP audit"];
    const objects = lines.map((line) => {
      admin.ask("ACL LOG RESET");
      as("app").ask(line);
      return /reason, key, context, toplevel, object, (\w+), username, app/.exec(
        admin.ask("ACL LOG")[0],
      )?.[1];
    });
    expect(objects).toEqual(["secret", "secret", "audit"]);
  });

  test("ACL DRYRUN denies what the commands deny", () => {
    const admin = new Talk(worldOf(), node);
    const allowed = (user: string, lines: readonly string[]): string[] =>
      lines.filter((line) => admin.ask(`ACL DRYRUN ${user} ${line}`)[0] === "OK");
    const all = [...queries, ...inspections, ...changes, "FT.ALIASUPDATE mine secret"];
    const own = ["FT._LIST", "FT.DROPINDEX own DD", "FT.CREATE mine PREFIX 1 app1: SCHEMA t TAG"];
    own.push("FT.ALIASADD mine own", "CHANGEFEED CREATE app1:feed MATCH app1:*", "CHANGEFEED LIST");
    expect(allowed("app", [...all, ...own])).toEqual(own);
    expect(allowed("reader", all)).toEqual([...queries, ...inspections]);
    expect(allowed("default", all)).toEqual(all);
    expect(admin.ask("ACL DRYRUN app FT.SEARCH hidden *", "ACL DRYRUN app CHANGEFEED DROP audit")).toEqual([
      "User app has no permissions to access the keys of the 'hidden' index",
      "User app has no permissions to access the keys of the 'audit' change feed",
    ]);
  });

  test("CHANGEFEED LIST shows a feed to those who may read its keys or its stream", () => {
    const lists = ["app", "consumer", "reader"].map((user) => as(user).ask("CHANGEFEED LIST")[0]!);
    expect(lists.map((list) => list.match(/(?<=name, )[\w-]+/g))).toEqual([
      ["about-app"],
      ["audit"],
      ["about-app", "audit"],
    ]);
  });

  test("a cursor is refused once its user has lost the keys", () => {
    const admin = new Talk(worldOf(), node, "ACL SETUSER pager on nopass ~secret:* +@all");
    const pager = as("pager");
    const id = /(\d+)\]$/.exec(pager.ask("FT.AGGREGATE secret * WITHCURSOR COUNT 1")[0]!)![1];
    const read = `FT.CURSOR READ own ${id}`;
    expect(pager.ask(read)[0]).toEndWith(`${id}]`);
    admin.ask("ACL SETUSER pager resetkeys ~app1:*");
    expect(permitted(pager, [read])).toEqual([]);
  });
});

test.each(["n1", "n2"])("transactions and scripts on %s have the same permissions", (node) => {
  const app = new Talk(oneShard(), node, "AUTH app x");
  for (const line of ["FT.SEARCH secret *", "FT.DROPINDEX secret DD"])
    expect(app.ask("MULTI", line, "EXEC")[2]).toStartWith("[-NOPERM");
  for (const command of ["FT.SEARCH", "FT.AGGREGATE"])
    expect(app.ask(`EVAL_RO "return redis.call('${command}', 'secret', '*')" 0`)[0]).toContain("NOPERM");
  expect(app.ask("READONLY", "FT.SEARCH secret *")[1]).toStartWith("-NOPERM");
});

test("a rule about one index counts for that index only", () => {
  new Talk(oneShard(), "n1").ask("ACL SETUSER narrow on nopass +ft.search (+ft.search|own ~*)");
  const lines = ["FT.SEARCH own *", "FT.SEARCH secret *"];
  expect(permitted(new Talk(oneShard(), "n1", "AUTH narrow x"), lines)).toEqual(["FT.SEARCH own *"]);
});

test("on several shards, the selector must allow the streams of all shards", () => {
  new Talk(threeShards(), "an1").ask("ACL SETUSER exact on nopass %R~* ~copy +@all");
  const exact = new Talk(threeShards(), "an1", "AUTH exact x");
  expect(permitted(exact, ["CHANGEFEED CREATE copy"])).toEqual([]);
});

test("below feature level 15, logged commands are permitted as older builds permit them, and queries are not", () => {
  const world = new VirtualWorld({ seed: 1, machines: 1 });
  world.machines[0]!.featureLevel = 14;
  world.formCluster();
  const app = new Talk(prepared(world, "n1"), "n1", "AUTH app x");
  expect(permitted(app, queries)).toEqual([]);
  expect(app.ask("CHANGEFEED CREATE app1:copy", "FT.DROPINDEX secret DD")).toEqual(["OK", "OK"]);
  const reader = new Talk(world, "n1", "AUTH reader x");
  expect(permitted(reader, ["FT.DROPINDEX own DD", "FT.DROPINDEX own"])).toEqual(["FT.DROPINDEX own"]);
});

test("a user that is switched off can still use all shards from its open connections", () => {
  const world = threeShards();
  const admin = new Talk(world, "an1", "ACL SETUSER leaving on >p ~* &* +@all");
  const talks = ["an1", "an2", "bn1"].map((node) => new Talk(world, node, "AUTH leaving p"));
  admin.ask("ACL SETUSER leaving off");
  world.run(200);
  for (const talk of talks) {
    expect(talk.ask("SET a 1", "MSET b 2 c 3", "MGET a b c")).toEqual(["OK", "OK", "[1, 2, 3]"]);
    expect(talk.ask("MULTI", "INCR a", "INCR b", "EXEC").at(-1)).toBe("[2, 3]");
    expect(talk.ask("AUTH leaving p")[0]).toStartWith("-WRONGPASS");
  }
  admin.ask("MULTI", "ACL DELUSER leaving", "ACL SETUSER leaving on >p +@all", "EXEC");
  world.run(200);
  expect(talks.flatMap((talk) => talk.ask("PING"))).toEqual(["lost", "lost", "lost"]);
});
