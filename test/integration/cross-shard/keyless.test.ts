// Commands without keys on three shards in `follower-mode standalone`. The checks share one cluster.

import { expect } from "bun:test";
import { sha1Hex as shaOf } from "../../../src/script/script-engine.ts";
import { sized } from "../../support/long-tests.ts";
import type { RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";

scenario("commands without keys cover all shards", 120, async (place) => {
  const shards = await StandaloneShards.form(place, [1, 2, 1]);
  const clients = await Promise.all(shards.nodes.map((node) => node.connect()));
  await findsScripts(shards, clients);
  await listsKeys(shards, clients);
});

async function findsScripts(shards: StandaloneShards, clients: readonly RespClient[]): Promise<void> {
  const keys = [0, 1, 2].map((at) => shards.keyOn(at, "script"));
  const [first, , , last] = clients as [RespClient, RespClient, RespClient, RespClient];
  for (const [at, client] of clients.entries()) {
    const [plain, queued, gathered, piped] = [1, 2, 3, 4].map((n) => `return ${n} -- ${at}`) as [
      string,
      string,
      string,
      string,
    ];
    for (const body of [plain, queued, gathered]) await last.ask("EVAL", body, "1", keys[2]!);
    expect(await client.ask("SCRIPT", "EXISTS", shaOf(plain), shaOf(piped))).toEqual([1, 0]);
    expect(await client.askAll(keys.map((key) => ["EVALSHA", shaOf(plain), "1", key]))).toEqual([1, 1, 1]);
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

async function listsKeys(shards: StandaloneShards, clients: readonly RespClient[]): Promise<void> {
  const client = clients[0]!;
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
  expect(await scanAll(clients, ["COUNT", "150"], true)).toEqual(names);
  const stopMigrating = shards.keepMigrating();
  for (let round = 0; round < sized({ quick: 4, long: 300 }); round++) {
    expect(await scanAll(clients, ["COUNT", "30"])).toEqual(names);
    for (const each of clients) {
      expect(await each.ask("DBSIZE")).toBe(names.length);
      expect(((await each.ask("KEYS", "*")) as string[]).sort()).toEqual(names);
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
