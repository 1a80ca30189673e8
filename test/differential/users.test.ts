// Users and their permissions against redis-server: what rules are taken, what a user is shown to be, and which commands it may
// run with which keys and channels.

import { afterAll, beforeAll, expect, test } from "bun:test";
import { type Command, fitsArity } from "../../src/engine/command.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { Serving } from "../server/serving.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { bulkOf, elementsOf } from "./comparison/reply-text.ts";
import type { Args } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";

const hash = "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b";

/** Users by the arguments of SETUSER; several calls make one user. */
const users: readonly (readonly string[])[][] = [
  [[]],
  [["on", ">secret", "~app:*", "+get", "+set"]],
  [["on", "nopass", "allkeys", "allchannels", "+@all"]],
  [["on", "nopass", "allkeys", "allchannels", "+@all", "-@dangerous"], ["+keys"]],
  [
    ["+@read", "-get", "~*"],
    ["+get", "resetkeys", "%R~a*", "%W~b*", "%RW~c*"],
  ],
  [["%R~a*"], ["%W~a*"], ["+@all"]],
  [["%R", "%W~k", "~", "+@all"]],
  [["+config|get", "+client", "-client|kill", "+@scripting"]],
  [["+config", "-config|set", "+CONFIG|SET"], ["-config"]],
  [
    ["+@all", "-config", "-client", "+select|0", "-select"],
    ["+select|0", "+select|1"],
  ],
  [["-@all", "+@write", "+@connection", "~x", "~y", "&news:*", "&x"]],
  [["+@pubsub", "&a*", "&b?"], ["resetchannels"]],
  [["+@pubsub", "&a*", "&k"]],
  [["+get", "~a", "(+set ~k*)", "(%R~* +@read)"]],
  [["+get", "(+set", "~b*", "&x*)", "(+@pubsub &k)"], ["on"]],
  [
    ["(+set ~k)", "(+get ~k)"],
    ["clearselectors", "+ping"],
  ],
  [["on", ">a", ">b", ">a", `#${hash}`, "<a"]],
  [["on", ">a", "nopass"], [">b"], ["resetpass"]],
  [["on", ">a", "+@all", "~*", "&*", "(+@all)"], ["reset"]],
  [["skip-sanitize-payload"], ["sanitize-payload"]],
  [["ALLKEYS", "AllChannels", "ALLCOMMANDS", "ON", "NOPASS"], ["NOCOMMANDS"]],
  [["+@all", "-@all", "+@geo", "+@stream", "-xadd", "~k"]],
  [["+@all", "-@slow", "~*"]],
  [["+@slow"]],
  [["+@admin", "-@admin", "+@fast"]],
];

/** Calls with which nothing is right, after `on ~k*`. */
const mistakes: readonly (readonly string[])[] = [
  ["nonsense"],
  ["+nonsense"],
  ["-nonsense"],
  ["+@nonsense"],
  ["-@nonsense"],
  ["+config|nonsense"],
  ["-config|nonsense"],
  ["+config|get|x"],
  ["-config|get|x"],
  ["+select|"],
  ["+config|"],
  ["-select|0"],
  ["+nonsense|x"],
  ["+"],
  ["-"],
  ["+@"],
  ["%~x"],
  ["%X~x"],
  ["%RR~x"],
  ["%"],
  ["%Rx"],
  ["~a b"],
  ["&a\tb"],
  ["~*", "~x"],
  ["allkeys", "%R~x"],
  ["allchannels", "&x"],
  ["<unknown"],
  [`!${hash}`],
  ["#123"],
  [`#${hash.toUpperCase()}`],
  ["!123"],
  ["(+get"],
  ["(+get", "~x", "+set"],
  ["(+nonsense)"],
  ["(on)"],
  ["(>x)"],
  ["(~* ~x)"],
  [")"],
  ["on", "off", "+get", "-@x"],
];

withRedis(
  "users",
  (redis) => {
    let serving: Serving;
    let ours: SocketTarget;
    let theirs: SocketTarget;

    beforeAll(async () => {
      serving = new Serving();
      ours = await SocketTarget.connect("vlot", { port: serving.port, host: "127.0.0.1" });
      theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
    });
    afterAll(async () => {
      await Promise.all([ours.close(), theirs.close()]);
      serving.close();
    });

    const both = async (calls: readonly Args[]): Promise<[readonly string[], readonly string[]]> =>
      Promise.all([ours.exchange(calls), theirs.exchange(calls)]);

    test.each(users.map((calls) => [JSON.stringify(calls), calls] as const))(
      "made by %s may do the same",
      async (_, calls) => {
        const made = await both([
          ["ACL", "DELUSER", "u"],
          ...calls.map((rules) => ["ACL", "SETUSER", "u", ...rules]),
        ]);
        expect(made[0].slice(1)).toEqual(made[1].slice(1));
        await expectSameRights(both, "u");
        // What vlot lists makes the same user in Redis.
        const [listed = ""] = await ours.exchange([["ACL", "LIST"]]);
        const rules = elementsOf(listed)
          ?.map(bulkOf)
          .find((line) => line?.startsWith("user u "))
          ?.split(" ")
          .slice(2);
        expect(await theirs.exchange([["ACL", "SETUSER", "u", "reset", ...(rules ?? ["none"])]])).toEqual([
          "+OK\r\n",
        ]);
        await expectSameRights(both, "u");
      },
    );

    test.each(["2", "3"])("are shown as redis-server shows them in RESP%s", async (protocol) => {
      const rules = ["on", "skip-sanitize-payload", ">x", "~a", "%R~b", "&c", "+get", "(+set ~k)"];
      const [our, their] = await both([
        ["ACL", "DELUSER", "u", "v"],
        ["HELLO", protocol],
        ["ACL", "SETUSER", "u", ...rules],
        ["ACL", "SETUSER", "v", "nopass", "skip-sanitize-payload"],
        ["ACL", "GETUSER", "u"],
        ["ACL", "GETUSER", "nobody"],
        ["ACL", "LIST"],
        ["ACL", "USERS"],
        ["ACL", "WHOAMI"],
        ["ACL", "LOAD"],
        ["HELLO", "2"],
      ]);
      expect(our.slice(2, -1)).toEqual(their.slice(2, -1));
    });

    test.each(mistakes.map((rules) => [rules] as const))("are not made by %j", async (rules) => {
      const calls = [
        ["ACL", "SETUSER", "u", "reset", "on", "~k*"],
        ["ACL", "SETUSER", "u", ...rules],
        ["ACL", "DELUSER", "nobody"],
      ];
      const [our, their] = await both(calls);
      expect(our).toEqual(their);
      expect(our[1]).toStartWith("-ERR ");
      await expectSameRights(both, "u");
    });
  },
  { release: "redis-7.2" },
);

withRedis(
  "categories",
  (redis) => {
    test("hold what they hold in redis-server, of what both have", async () => {
      const serving = new Serving();
      const ours = await SocketTarget.connect("vlot", { port: serving.port, host: "127.0.0.1" });
      const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
      const calls = [
        ["ACL", "CAT"],
        ["COMMAND", "LIST"],
      ];
      const [ourNames, ourCommands] = (await ours.exchange(calls)).map(textsOf) as [string[], string[]];
      const [theirNames, theirCommands] = (await theirs.exchange(calls)).map(textsOf) as [string[], string[]];
      expect(ourNames).toEqual([
        ...theirNames,
        "json",
        "bloom",
        "search",
        "cuckoo",
        "cms",
        "topk",
        "tdigest",
        "timeseries",
        "raft",
      ]);
      for (const category of theirNames) {
        const ask = [["ACL", "CAT", category]];
        const [our = []] = (await ours.exchange(ask)).map(textsOf);
        const [their = []] = (await theirs.exchange(ask)).map(textsOf);
        // As in Redis 8 (docs/reference/differences.md).
        if (category === "blocking") their.push("wait", "waitaof");
        const ofBoth = (names: readonly string[]): readonly string[] =>
          names.filter((name) => ourCommands.includes(name) && theirCommands.includes(name)).sort();
        expect([category, ofBoth(our)]).toEqual([category, ofBoth(their)]);
      }
      await Promise.all([ours.close(), theirs.close()]);
      serving.close();
    });
  },
  { release: "redis-7.2" },
);

function textsOf(reply: string): string[] {
  return (elementsOf(reply) ?? []).map((element) => bulkOf(element) ?? element);
}

type Both = (calls: readonly Args[]) => Promise<[readonly string[], readonly string[]]>;

/** Names that the patterns above tell apart. */
const names = ["k", "a", "b:1", "app:1"];

async function expectSameRights(both: Both, user: string): Promise<void> {
  const shown = await both([["ACL", "GETUSER", user]]);
  expect(shown[0]).toEqual(shown[1]);
  const calls = (await comparableNames(both)).flatMap((name) =>
    names.map((word) => dryRun(user, name, word)),
  );
  const [our, their] = await both(calls);
  const different = calls.flatMap((args, at) => {
    const answers = { ours: our[at], theirs: their[at] };
    return answers.ours === answers.theirs ? [] : [{ args: args.slice(3).join(" "), ...answers }];
  });
  expect(different.slice(0, 10)).toEqual([]);
}

function dryRun(user: string, fullName: string, word: string): Args {
  const [name = "", subname] = fullName.split("|");
  const words = subname === undefined ? [name] : [name, subname];
  const command = commandsByName.get(fullName) as Command;
  // A count of keys wherever one may stand, else one of the names.
  const counted = command.keySpecs.find(({ findKeys }) => findKeys.kind === "keynum")?.beginSearch;
  while (words.length < 4 || !fitsArity(command, words.length)) {
    if (words.length === command.arity) break;
    words.push(counted?.kind === "index" && counted.index === words.length ? "1" : word);
  }
  return ["ACL", "DRYRUN", user, ...words];
}

const commandsByName: ReadonlyMap<string, Command> = new Map(
  allCommands.flatMap((command): [string, Command][] => [
    [command.name, command],
    ...(command.scope === "container" ? command.subcommands : []).map((inner): [string, Command] => [
      `${command.name}|${inner.name}`,
      inner,
    ]),
  ]),
);

/** Full names of the commands that both have and that run by themselves. */
async function comparableNames(both: Both): Promise<readonly string[]> {
  const [, [listed = ""]] = await both([["COMMAND", "LIST"]]);
  const theirs = new Set(elementsOf(listed)?.map(bulkOf));
  const names = [...commandsByName].flatMap(([name, command]) =>
    theirs.has(name) && command.scope !== "container" ? [name] : [],
  );
  expect(names.length).toBeGreaterThan(200);
  return names;
}
