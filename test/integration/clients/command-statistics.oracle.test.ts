// What the built executable counts of commands and errors, against redis-server: also of those within transactions and scripts, of those
// that are refused, and of errors that a script hands on.

import { expect } from "bun:test";
import { splitArguments } from "../../../src/base/split-arguments.ts";
import { bulkOf } from "../../differential/comparison/reply-text.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";

const sessions: Readonly<Record<string, readonly string[]>> = {
  "a transaction": ["MULTI", "SET k 1", "LPUSH k 1", "LPUSH k 2", "PING", "GET k", "EXEC"],
  "a transaction that is refused": ["MULTI", "GET", "NOSUCH", "EXEC", "EXEC", "DISCARD", "MULTI", "MULTI"],
  "a transaction that watches": ["SET k 1", "WATCH k", "SET k 2", "MULTI", "GET k", "EXEC"],
  "a script": [
    "SET k 1",
    "EVAL \"redis.call('GET', 'k') redis.pcall('LPUSH', 'k', 1) redis.call('SELECT', 1) return redis.call('PING')\" 0",
    "EVAL \"redis.pcall('NOSUCH') redis.pcall('GET') redis.pcall('SUBSCRIBE', 'a') redis.pcall('SELECT', 99)\" 0",
    "LPUSH k 1",
  ],
  "the errors of scripts": [
    "SET k 1",
    "EVAL \"redis.call('LPUSH', 'k', 1)\" 0",
    "EVAL \"return redis.pcall('LPUSH', 'k', 1)\" 0",
    "EVAL \"return redis.error_reply('MY words')\" 0",
    "EVAL \"error('words')\" 0",
    'EVAL "x x" 0',
    "EVALSHA none 0",
    "EVAL_RO \"return redis.call('SET', 'k', 2)\" 0",
  ],
  "scripts in a transaction": [
    "SET k 1",
    "MULTI",
    "EVAL \"return redis.pcall('LPUSH', 'k', 1)\" 0",
    "EVAL \"redis.pcall('LPUSH', 'k', 1)\" 0",
    "LPUSH k 1",
    "EXEC",
  ],
  "what is refused": [
    "CONFIG",
    "CONFIG NOSUCH",
    "CONFIG SET a",
    "XGROUP CREATE",
    "NOSUCH",
    "AUTH a b",
    "GET",
  ],
};

withRedis("INFO", (redis) => {
  scenario("counts commands and errors as redis-server does", async (place) => {
    const cluster = await Cluster.form(place, 1);
    for (const [title, lines] of Object.entries(sessions)) {
      const ours = await SocketTarget.connect("vlot", { host: "127.0.0.1", port: cluster.ports[0] ?? 0 });
      const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
      const [own, wanted] = [await countsAfter(lines, ours), await countsAfter(lines, theirs)];
      await Promise.all([ours.close(), theirs.close()]);
      expect([title, ...own]).toEqual([title, ...wanted]);
    }
  });
});

async function countsAfter(lines: readonly string[], target: SocketTarget): Promise<string[]> {
  await target.exchange([["FLUSHALL"], ["SCRIPT", "FLUSH"], ["CONFIG", "RESETSTAT"]]);
  // One by one: a transaction that is under way counts when its answer is there.
  for (const line of lines) await target.exchange([splitArguments(line) ?? []]);
  const [info = ""] = await target.exchange([["INFO", "everything"]]);
  const counted = /^(cmdstat_|errorstat_|total_error_replies|total_commands_processed)/;
  return (bulkOf(info) ?? "")
    .split("\r\n")
    .filter((line) => counted.test(line))
    .map((line) => line.replace(/usec=\d+,usec_per_call=[\d.]+,/, ""))
    .sort();
}
