// Commands without keys on three shards in `follower-mode standalone`. The checks share one cluster.

import { expect } from "bun:test";
import { sha1Hex as shaOf } from "../../../src/script/script-engine.ts";
import { long, sized } from "../../support/long-tests.ts";
import { plain } from "../../server/test-client.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";

long(scenario)("commands without keys cover all shards", async (place) => {
  const shards = await StandaloneShards.form(place, sized({ quick: [1, 2, 1], long: [1, 3, 1] }));
  const clients = await Promise.all(shards.nodes.map((node) => node.connect()));
  await findsScripts(shards, clients);
  await countsSubscribers(shards, clients[0]!);
  await tracksKeys(shards);
  const names = await listsKeys(shards, clients);
  const subscribers = await subscribeToEvents(shards);
  await notifies(shards, subscribers, "first");
  // A migration is no event: a subscriber fails at a message that it does not expect.
  await listsKeysWhileMigrating(shards, clients, names);
  await notifies(shards, subscribers, "migrated");
});

async function countsSubscribers(shards: StandaloneShards, client: RespClient): Promise<void> {
  const subscribers = await Promise.all(shards.shards.map(({ nodes }) => nodes.at(-1)!.connect()));
  for (const [at, subscriber] of subscribers.entries())
    await subscriber.askAll([
      ["SUBSCRIBE", "all"],
      ["SUBSCRIBE", `own${at}`],
      ["PSUBSCRIBE", "p*"],
    ]);
  expect(await client.ask("PUBSUB", "NUMSUB", "all", "own2", "none")).toEqual([
    "all",
    3,
    "own2",
    1,
    "none",
    0,
  ]);
  expect(((await client.ask("PUBSUB", "CHANNELS", "own*")) as string[]).sort()).toEqual([
    "own0",
    "own1",
    "own2",
  ]);
  expect((await client.askAll([["MULTI"], ["PUBSUB", "NUMPAT"], ["EXEC"]]))[2]).toEqual([1]);
  for (const subscriber of subscribers) subscriber.close();
}

async function subscribeToEvents(shards: StandaloneShards): Promise<readonly RespClient[]> {
  const subscribers = await Promise.all(shards.shards.map(({ nodes }) => nodes.at(-1)!.connect()));
  for (const subscriber of subscribers) await subscriber.ask("PSUBSCRIBE", "__keyspace@0__:*");
  expect(await shards.nodes[2]!.ask("CONFIG", "SET", "notify-keyspace-events", "KA")).toBe("OK");
  return subscribers;
}

/** Two rounds, so that a notification that comes twice shows. */
async function notifies(
  shards: StandaloneShards,
  subscribers: readonly RespClient[],
  name: string,
): Promise<void> {
  const keys = [0, 1, 2].map((at) => shards.keyOn(at, `event-${name}`));
  const rounds = { set: ["MSET", ...keys.flatMap((key) => [key, "v"])], del: ["DEL", ...keys] };
  for (const [event, args] of Object.entries(rounds)) {
    const hearing = Promise.all(subscribers.map((subscriber) => nextOf(subscriber, keys.length)));
    await shards.nodes[0]!.ask(...args);
    for (const heard of (await hearing) as string[][][]) {
      const expected = keys.map((key) => `__keyspace@0__:${key} ${event}`);
      expect(heard.map((message) => message.slice(2).join(" ")).sort()).toEqual(expected.sort());
    }
  }
}

async function tracksKeys(shards: StandaloneShards): Promise<void> {
  const [node, writer] = [shards.nodes[0]!, shards.nodes.at(-1)!];
  const [one, two] = [shards.keyOn(1, "cached"), shards.keyOn(2, "cached")];
  const [reader, broadcast, listener] = await Promise.all([node.connect(), node.connect(), node.connect()]);
  await reader.askAll([
    ["HELLO", "3"],
    ["CLIENT", "TRACKING", "ON", "OPTIN"],
  ]);
  const id = String(await listener.ask("CLIENT", "ID"));
  await listener.ask("SUBSCRIBE", "__redis__:invalidate");
  expect(await broadcast.ask("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "cached", "REDIRECT", id)).toBe(
    "OK",
  );
  const reads = [[["MGET", one, two]], [["GET", one]], [["MULTI"], ["GET", one], ["GET", two], ["EXEC"]]];
  for (const read of reads) {
    await reader.askAll([["CLIENT", "CACHING", "YES"], ...read]);
    // Nothing is invalidated before it changes.
    expect(await reader.ask("PING")).toBe("PONG");
    for (const key of [one, two].filter((each) => read.flat().includes(each))) {
      const [pushed, redirected] = await Promise.all([
        nextOf(reader, 1),
        nextOf(listener, 1),
        writer.ask("SET", key, "v"),
      ]);
      expect(pushed).toEqual([["invalidate", [key]]]);
      expect(redirected).toEqual([["message", "__redis__:invalidate", [key]]]);
    }
  }
  for (const client of [reader, broadcast, listener]) client.close();
}

async function nextOf(client: RespClient, count: number): Promise<unknown[]> {
  return (await Promise.all(Array.from({ length: count }, () => client.next()))).map(plain);
}

async function findsScripts(shards: StandaloneShards, clients: readonly RespClient[]): Promise<void> {
  const keys = [0, 1, 2].map((at) => shards.keyOn(at, "script"));
  const [first, last] = [clients[0]!, clients.at(-1)!];
  for (const [at, client] of clients.entries()) {
    const [single, queued, gathered, piped] = [1, 2, 3, 4].map((n) => `return ${n} -- ${at}`) as [
      string,
      string,
      string,
      string,
    ];
    for (const body of [single, queued, gathered]) await last.ask("EVAL", body, "1", keys[2]!);
    expect(await client.ask("SCRIPT", "EXISTS", shaOf(single), shaOf(piped))).toEqual([1, 0]);
    expect(await client.askAll(keys.map((key) => ["EVALSHA", shaOf(single), "1", key]))).toEqual([1, 1, 1]);
    const multi = await client.askAll([["MULTI"], ["EVALSHA", shaOf(queued), "1", keys[0]!], ["EXEC"]]);
    expect(multi.at(-1)).toEqual([2]);
    expect(await client.ask("EVALSHA", shaOf(gathered), "2", keys[0]!, keys[1]!)).toBe(3);
    const both = [
      ["EVAL", piped, "1", keys[0]!],
      ["EVALSHA", shaOf(piped), "1", keys[1]!],
    ];
    expect((await client.askAll([["MULTI"], ...both, ["EXEC"]])).at(-1)).toEqual([4, 4]);
  }
  const sha = String(await first.ask("SCRIPT", "LOAD", "return 5"));
  expect(await last.ask("EVALSHA_RO", sha, "1", keys[1]!)).toBe(5);
  expect(await first.ask("SCRIPT", "LOAD", "return (")).toStartWith("-ERR Error compiling");
  expect(await first.ask("SCRIPT", "FLUSH")).toBe("OK");
  for (const client of clients)
    for (const key of keys) expect(await client.ask("EVALSHA", sha, "1", key)).toStartWith("-NOSCRIPT");
  await first.ask("SCRIPT", "LOAD", "return 5");
  const flushing = await last.askAll([["MULTI"], ["SCRIPT", "EXISTS", sha], ["SCRIPT", "FLUSH"], ["EXEC"]]);
  expect(flushing.at(-1)).toEqual([[1], "OK"]);
  expect(await first.ask("SCRIPT", "EXISTS", sha)).toEqual([0]);
}

async function listsKeys(
  shards: StandaloneShards,
  clients: readonly RespClient[],
): Promise<readonly string[]> {
  const client = clients[0]!;
  await client.ask("FLUSHALL");
  expect(await client.askAll([["SCAN", "0"], ["RANDOMKEY"], ["DBSIZE"]])).toEqual([["0", []], null, 0]);
  expect(await client.ask("SCAN", "x")).toBe("-ERR invalid cursor");
  expect(await client.ask("SCAN", "0", "COUNT", "0")).toBe("-ERR syntax error");
  const names = Array.from({ length: 400 }, (_, at) => (at < 100 ? `{b}${at}` : `key:${at}`)).sort();
  await client.ask("MSET", ...names.flatMap((name) => [name, "v"]));
  const lastIndex = await shards.nodes[0]!.field("raft_commit_index");
  await client.askAll([["DBSIZE"], ["KEYS", "*"], ["RANDOMKEY"], ["SCAN", "0"]]);
  // The entry that forgets the MSET may come meanwhile.
  expect(Number(await shards.nodes[0]!.field("raft_commit_index")) - Number(lastIndex)).toBeLessThan(2);
  expect(await scanAll(clients, ["MATCH", "key:10?", "TYPE", "string", "COUNT", "500"])).toHaveLength(10);
  expect(await scanAll(clients, ["TYPE", "list", "COUNT", "500"])).toEqual([]);
  expect(await scanAll(clients, ["COUNT", "150"], true)).toEqual([...names]);
  expect(await client.ask("INFO", "keyspace")).toContain("db0:keys=400,expires=0,");
  expect(await client.ask("INFO", "keyspace", "raft_general")).toMatch(/db0:keys=[12]\d\d,/);
  return names;
}

async function listsKeysWhileMigrating(
  shards: StandaloneShards,
  clients: readonly RespClient[],
  names: readonly string[],
): Promise<void> {
  const stopMigrating = shards.keepMigrating();
  for (let round = 0; round < sized({ quick: 2, long: 100 }); round++) {
    expect(await scanAll(clients, ["COUNT", sized({ quick: "100", long: "30" })])).toEqual([...names]);
    for (const each of clients) {
      expect(await each.ask("DBSIZE")).toBe(names.length);
      expect(((await each.ask("KEYS", "*")) as string[]).sort()).toEqual([...names]);
      expect(names).toContain(String(await each.ask("RANDOMKEY")));
    }
  }
  expect(await stopMigrating()).toBeGreaterThan(0);
}

/** Each step goes to another node. */
async function scanAll(
  clients: readonly RespClient[],
  options: readonly string[],
  isInMulti = false,
): Promise<string[]> {
  const found: string[] = [];
  for (let step = 0, cursor = "0"; step === 0 || cursor !== "0"; step++) {
    const client = clients[step % clients.length]!;
    const scan = ["SCAN", cursor, ...options];
    const replies = await client.askAll(isInMulti ? [["MULTI"], scan, ["EXEC"]] : [scan]);
    const [next, names] = ((isInMulti ? replies[2] : replies) as [[string, string[]]])[0];
    expect(next).toMatch(/^\d{1,14}$/);
    cursor = next;
    found.push(...names);
  }
  return found.sort();
}
