// Users that are restricted to databases, against Valkey: the rules, how they are shown, and what each command needs.

import { afterAll, beforeAll, expect, test } from "bun:test";
import { splitArguments } from "../../src/base/split-arguments.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { Cluster } from "../support/cluster.ts";
import { Place } from "../support/scenario.ts";
import { bulkOf, elementsOf } from "./comparison/reply-text.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const rules = [
  ...["db=1,2", "db=2,1,1", "DB=3", "db=1 db=2", "alldbs db=1", "resetdbs", "RESETDBS db=4", "db=16,32,33"],
  ...[
    "db=-0",
    "db=+1",
    "db=01",
    "'db= 1'",
    "'db=1, 2'",
    "db=2147483647",
    "db=1 (+get)",
    "(resetdbs) (alldbs)",
  ],
  ...["~a &b +get db=1 (db=2 +get ~a)", "(db=1) db=2 clearselectors", `'("db=3" +get)'`],
];
const mistakes = [
  ...[
    "db=",
    "db",
    "db=,",
    "db=1,",
    "db=,1",
    "db=1,,2",
    "db=a",
    "db=-1",
    "db=2147483648",
    "'db=1 '",
    "db=1.0",
  ],
  ...["db=99999999999999999999999", "db=0x1", "db=*", "db=-1,a", "db=a,-1", "db=-1,", "db+=1", "(db=x)"],
  ...["(db=-1)", "alldbs1", "db=1 nonsense"],
];

const all = "~* &* +@all";
const script = (body: string): string => `EVAL "${body}" 0`;

/** The rules of the user, and the commands of its connection. A line with `!` comes from another connection. */
const sessions: readonly (readonly [string, ...string[]])[] = [
  [
    `${all} db=1,20`,
    "GET a",
    "PING",
    "DBSIZE",
    "SCAN 0",
    "FLUSHDB",
    "WATCH a",
    "OBJECT FREQ a",
    "PUBLISH a b",
  ],
  [`${all} db=1,20`, "SELECT 0", "SELECT 16", "SELECT 20", "SELECT -1", "SELECT x", "SELECT 01", "SELECT 1"],
  [`${all} db=1`, "SELECT 1", "SET a 1", "DBSIZE", "FLUSHDB", "FLUSHALL", "RESET", "AUTH u x", "GET a"],
  [`${all} db=1,2`, "SWAPDB 1 2", "SWAPDB 0 1", "SWAPDB 1 3", "SWAPDB 3 4", "SWAPDB x 3", "SWAPDB 3 99"],
  [`${all} db=1,2`, "SELECT 1", "SET a 1", "MOVE a 0", "MOVE a 1", "MOVE a x", "MOVE a 99", "MOVE a 2"],
  [`${all} db=1,2`, "SELECT 1", "SET a 1", "COPY a b", "COPY a b DB 2", "COPY a b DB 0", "COPY a b DB 99"],
  [
    `${all} db=1,2`,
    "SELECT 1",
    "COPY a b DB 0 DB 2",
    "COPY a b DB 0 x",
    "COPY a b x DB 0",
    "COPY db db db 0",
  ],
  [`${all} resetdbs`, "SELECT 0", "GET a", "FLUSHALL", "ECHO a", "SPUBLISH a b", "SCRIPT LOAD 'return 1'"],
  [`${all} db=0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15`, "FLUSHALL"],
  [`${all} db=32,33`, "GET a", "SELECT 1"],
  ["~a +get +select db=1", "SET a 1", "GET b", "FLUSHALL", "SELECT 1", "SET a 1", "GET b", "GET a"],
  ["~a +get db=0 (~* +get db=1)", "GET b", "GET a"],
  ["~* +get db=1 (~* +set db=0)", "GET b", "SET a 1", "DEL a"],
  [`${all} db=0 (${all} db=1)`, "SWAPDB 0 1", "FLUSHALL", "SELECT 1", "SET a 1"],
  ["~a +@all db=0 (~* +@all db=1)", "SORT a GET x*", "SELECT 1", "SORT a GET x*"],
  [`${all} db=1`, "MULTI", "SELECT 1", "SET a 1", "EXEC", "GET a"],
  [`${all} db=1`, "MULTI", "SET a 1", "SELECT 1", "GET a", "EXEC", "MULTI", "SELECT 1", "DISCARD", "GET a"],
  [`${all} db=1`, "MULTI", "SELECT 1", "SELECT 3", "GET a", "EXEC", "GET a"],
  [
    `${all} db=1`,
    "SELECT 1",
    "MULTI",
    "SELECT 0",
    "SET a 1",
    "EXEC",
    "MULTI",
    "SELECT 99",
    "SET a 1",
    "EXEC",
  ],
  [
    `${all} db=1,2`,
    "SELECT 1",
    "MULTI",
    "SET a 1",
    "PING",
    "SELECT 2",
    "INCR a",
    "!ACL SETUSER u db=2",
    "EXEC",
  ],
  [`${all} db=1,2`, "SELECT 1", "WATCH a", "SELECT 2", "!ACL SETUSER u db=2", "MULTI", "SET a 1", "EXEC"],
  [`${all} db=1`, "SELECT 1", "SET a 1", "!ACL SETUSER u db=2", "GET a", "!ACL SETUSER u alldbs", "GET a"],
  [
    `${all} db=1,2`,
    script("return 1"),
    "SELECT 1",
    script("return redis.pcall('select', 0)"),
    script("redis.pcall('select', 0) return redis.call('incr', 'a')"),
    script("redis.call('select', 2) return redis.call('incr', 'a')"),
    script("return {redis.pcall('flushall'), redis.pcall('move', 'a', 0)}"),
    script("return {redis.acl_check_cmd('select', '0'), redis.acl_check_cmd('get', 'a')}"),
    `FUNCTION LOAD REPLACE "#!lua name=l\\nredis.register_function('f', function(_, a) return redis.pcall('select', a[1]) end)"`,
    "FCALL f 0 0",
    "FCALL f 0 2",
  ],
  [
    `${all} db=1 (+select +get ~* db=2)`,
    "SELECT 1",
    script("redis.call('select', 2) return {redis.pcall('set', 'a', 1), redis.pcall('get', 'a')}"),
    script("redis.call('select', 2) return {redis.acl_check_cmd('set', 'a', '1'), 1}"),
  ],
];

/** Valkey 9.1.0 lets these reach a database that the user does not have (docs/reference/security.md). */
const stricter = ["cluster|countkeysinslot", "cluster|getkeysinslot", "copy", "move", "psync", "sync"];

const ask = (targets: SocketTarget[], ...lines: string[]): Promise<(readonly string[])[]> =>
  Promise.all(targets.map((target) => target.exchange(lines.map((line) => splitArguments(line)!))));

async function expectSame(targets: SocketTarget[], ...lines: string[]): Promise<readonly string[]> {
  const [ours, theirs] = await ask(targets, ...lines);
  expect([lines, ours]).toEqual([lines, theirs]);
  return ours!;
}

withRedis(
  "database rules",
  (valkey) => {
    const place = new Place();
    let port: number;
    let admins: SocketTarget[];

    const connect = (): Promise<SocketTarget[]> =>
      Promise.all([
        SocketTarget.connect("vlot", { port, host: "127.0.0.1" }),
        SocketTarget.connect("valkey", { path: valkey().socketPath }),
      ]);

    async function logIn(userRules: string): Promise<SocketTarget[]> {
      const reset = ["FLUSHALL", "ACL LOG RESET"];
      await expectSame(admins, `ACL SETUSER u reset on nopass ${userRules}`, ...reset);
      const clients = await connect();
      await expectSame(clients, "AUTH u x");
      return clients;
    }

    /** Without times, ids and the client's description. */
    async function expectSameDenials(): Promise<void> {
      const [ours, theirs] = (await ask(admins, "ACL LOG 100", "INFO stats")).map(([log, info]) => [
        elementsOf(log!)!.map((entry) => elementsOf(entry)!.slice(0, 10)),
        info!.match(/acl_access_denied_(?:cmd|key|db):\d+/g),
      ]);
      expect(ours).toEqual(theirs!);
    }

    beforeAll(async () => {
      port = (await Cluster.form(place, 1)).nodes[0].port;
      admins = await connect();
    });
    afterAll(async () => {
      await Promise.all(admins.map((admin) => admin.close()));
      await place.end();
      place.remove();
    });

    test.each(rules)("%s makes the same user", async (text) => {
      const shown = ["ACL GETUSER u", "ACL DRYRUN u SELECT 1", "ACL DRYRUN u GET a"];
      expect(await expectSame(admins, `ACL SETUSER u reset ${text}`, ...shown)).toContain("+OK\r\n");
      const [ours, theirs] = await ask(admins, "HELLO 3", "ACL GETUSER u", "HELLO 2", "ACL LIST");
      expect([ours![1], elementsOf(ours![3]!)![1]]).toEqual([theirs![1], elementsOf(theirs![3]!)![1]]);
    });

    test.each(mistakes)("%s is refused, and changes nothing", async (text) => {
      const lines = ["ACL SETUSER u reset db=5", `ACL SETUSER u ${text}`, "ACL GETUSER u"];
      expect((await expectSame(admins, ...lines))[1]).toStartWith("-ERR ");
    });

    test.each(["db=1 alldbs", "db=1 reset", "(alldbs) clearselectors"])(
      "after %s a user is shown as in Redis 7.2",
      async (text) => {
        const shown = ["ACL GETUSER u", "ACL LIST"];
        const [plain] = await ask([admins[0]!], "ACL SETUSER u reset", ...shown);
        expect(await ask([admins[0]!], `ACL SETUSER u ${text}`, ...shown)).toEqual([plain!]);
        expect(plain!.join()).not.toMatch(/dbs|databases/);
      },
    );

    test("the same commands need the selected database", async () => {
      await expectSame(admins, `ACL SETUSER u reset ${all} db=1`);
      const [[listed]] = (await ask([admins[1]!], "COMMAND LIST")) as [[string]];
      const known = new Set(elementsOf(listed)!.map(bulkOf));
      const commands = allCommands
        .flatMap((command) => (command.scope === "container" ? command.subcommands : [command]))
        .map(({ arity, container, name }) => ({ arity, name: container ? `${container}|${name}` : name }))
        .filter(({ name }) => known.has(name));
      const lines = commands.map(({ arity, name }) => {
        const words = name.split("|");
        while (words.length < Math.abs(arity)) words.push("1");
        return `ACL DRYRUN u ${words.join(" ")}`;
      });
      const [ours, theirs] = await ask(admins, ...lines);
      const different = commands.filter((_, at) => ours![at] !== theirs![at]).map(({ name }) => name);
      expect(different.sort()).toEqual(stricter);
      expect(ours!.filter((reply) => reply.includes("access database")).length).toBeGreaterThan(150);
    });

    test.each(sessions.map(([text, ...lines]) => [text, lines] as const))("%s: %j", async (text, lines) => {
      const clients = await logIn(text);
      for (const line of lines)
        await expectSame(line.startsWith("!") ? admins : clients, line.replace(/^!/, ""));
      await expectSameDenials();
      // DRYRUN checks in the caller's database, which is 0 here.
      const tried = lines.filter((line) => !/^(!|COPY|MOVE)/.test(line));
      await expectSame(admins, ...tried.map((line) => `ACL DRYRUN u ${line}`));
      await Promise.all(clients.map((client) => client.close()));
    });

    test("a blocked client that has lost its database gets NOPERM, and the element stays", async () => {
      const clients = await logIn(`${all} db=1`);
      await expectSame(clients, "SELECT 1");
      const popped = expectSame(clients, "BLPOP list 0");
      while (!(await ask(admins, "INFO clients")).every(([info]) => info!.includes("blocked_clients:1")));
      await expectSame(admins, "ACL SETUSER u db=2", "SELECT 1", "RPUSH list x");
      expect((await popped)[0]).toStartWith("-NOPERM ");
      expect(await expectSame(admins, "LLEN list", "SELECT 0")).toContain(":1\r\n");
      await expectSameDenials();
      await Promise.all(clients.map((client) => client.close()));
    });
  },
  { release: "valkey-9.1" },
);
