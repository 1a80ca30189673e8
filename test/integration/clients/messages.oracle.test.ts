// What the built executable sends to clients without being asked, against redis-server: published messages, word of changed
// keys, MONITOR. To the byte, over several connections at once.

import { expect } from "bun:test";
import { Conversation, type Server } from "../../differential/sessions/conversation.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";

const single = new SharedCluster(1);

/** Redis keeps names in the order of a hash that it draws anew at each start, so no step may depend on that. */
type Step = readonly [connection: string, ...commands: readonly string[]];

const conversations: Readonly<Record<string, readonly Step[]>> = {
  "channels and patterns in RESP2": [
    ["a", "SUBSCRIBE news sport news"],
    ["a", "PSUBSCRIBE n* o*"],
    ["b", "PUBLISH news one"],
    ["b", "PUBLISH other two"],
    ["b", "PUBLISH sport ''", "PUBLISH nobody x", "GET k"],
    ["a", "PING", "PING hello", "PING a b"],
    ["a", "GET k", "CLIENT ID", "PUBLISH news x", "PUBSUB NUMPAT", "HELLO 3", "nosuch", "GET"],
    ["b", "PUBSUB NUMSUB", "PUBSUB NUMSUB news sport nobody", "PUBSUB NUMPAT", "PUBSUB CHANNELS s*"],
    ["b", "PUBSUB CHANNELS a b", "PUBSUB NUMPAT x", "PUBSUB nosuch", "PUBSUB", "PUBSUB HELP x"],
    ["a", "UNSUBSCRIBE news nobody"],
    ["b", "PUBLISH news three"],
    ["a", "UNSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE n*"],
    ["b", "PUBLISH news four"],
    ["a", "PUNSUBSCRIBE", "PUNSUBSCRIBE", "GET k"],
    ["b", "PUBSUB CHANNELS", "PUBSUB NUMPAT"],
  ],
  "channels and patterns in RESP3": [
    ["a", "HELLO 3"],
    ["a", "SUBSCRIBE news", "PSUBSCRIBE ne?s"],
    ["b", "PUBLISH news one"],
    ["a", "PING", "PING x", "GET k", "SET k v", "DEL k"],
    ["a", "UNSUBSCRIBE nobody", "SUNSUBSCRIBE", "PUNSUBSCRIBE", "UNSUBSCRIBE", "UNSUBSCRIBE"],
    ["b", "PUBLISH news two"],
  ],
  "shard channels": [
    ["a", "SSUBSCRIBE one", "SSUBSCRIBE one", "SUBSCRIBE one"],
    ["b", "SPUBLISH one x", "PUBLISH one y"],
    [
      "b",
      "PUBSUB SHARDCHANNELS",
      "PUBSUB SHARDCHANNELS x*",
      "PUBSUB SHARDNUMSUB one two",
      "PUBSUB NUMSUB one",
    ],
    ["a", "SUNSUBSCRIBE two", "SUNSUBSCRIBE", "SUNSUBSCRIBE"],
    ["b", "SPUBLISH one z", "SPUBLISH one", "PUBLISH one"],
  ],
  "ends of subscriptions": [
    ["a", "SUBSCRIBE one two", "PSUBSCRIBE *", "SSUBSCRIBE three"],
    ["a", "RESET"],
    ["b", "PUBLISH one x", "PUBSUB NUMPAT", "PUBSUB CHANNELS", "PUBSUB SHARDCHANNELS"],
    ["a", "SUBSCRIBE one", "QUIT"],
    ["b", "PUBLISH one x"],
    ["c", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"],
  ],
  "messages whatever CLIENT REPLY says": [
    ["a", "HELLO 3"],
    ["a", "CLIENT REPLY OFF", "SUBSCRIBE one", "GET k", "CLIENT REPLY ON"],
    ["a", "CLIENT REPLY SKIP", "SUBSCRIBE two", "GET k"],
    ["b", "PUBLISH one x"],
  ],
  "word of keys that were read": [
    ["a", "HELLO 3"],
    ["a", "CLIENT TRACKING ON", "CLIENT TRACKINGINFO", "CLIENT GETREDIR"],
    ["a", "GET k", "MGET l m", "SET own 1", "GET own"],
    ["b", "SET k 1"],
    ["b", "SET k 2", "SET other 1"],
    ["b", "DEL m", "MSET l 1 m 1 own 2"],
    ["a", "GET k", "SET k 3", "GET k"],
    ["a", "GET k", "GET l"],
    ["b", "EXPIRE k 100", "PERSIST k", "GETDEL l"],
    ["a", "GET k"],
    ["b", "SELECT 3", "SET k 1"],
    ["a", "GET k"],
    ["b", "FLUSHDB", "SET k 1"],
    ["a", "GET k", "FLUSHALL"],
    ["a", "CLIENT TRACKING OFF", "GET k", "CLIENT TRACKINGINFO"],
    ["b", "SET k 1"],
  ],
  "word of keys without one's own changes": [
    ["a", "HELLO 3"],
    ["a", "CLIENT TRACKING ON NOLOOP", "GET k", "SET k 1"],
    ["b", "SET k 1"],
    ["a", "GET k", "CLIENT TRACKINGINFO"],
    ["b", "SET k 1"],
  ],
  "word of the keys that a client announces": [
    ["a", "HELLO 3"],
    ["a", "CLIENT TRACKING ON OPTIN", "GET k", "CLIENT CACHING YES", "CLIENT TRACKINGINFO", "GET l", "GET m"],
    ["b", "MSET k 1 l 1 m 1"],
    ["a", "CLIENT CACHING NO", "CLIENT CACHING maybe", "CLIENT TRACKING ON OPTOUT", "CLIENT TRACKING OFF"],
    ["a", "CLIENT TRACKING ON OPTOUT", "GET k", "CLIENT CACHING NO", "GET l", "GET m"],
    ["b", "MSET k 1 l 1 m 1"],
    ["a", "CLIENT CACHING YES", "CLIENT TRACKINGINFO"],
  ],
  "word of all keys with a prefix": [
    ["a", "HELLO 3"],
    ["a", "CLIENT TRACKING ON BCAST PREFIX user: PREFIX object:", "CLIENT TRACKINGINFO"],
    ["b", "SET user:1 x"],
    ["b", "SET other x", "SET object:1 x"],
    ["b", "MSET user:3 x user:2 x object:2 x"],
    [
      "a",
      "CLIENT TRACKING ON BCAST PREFIX user:1",
      "CLIENT TRACKING ON BCAST PREFIX new",
      "CLIENT TRACKING ON",
    ],
    ["b", "SET new x"],
    ["a", "SET new y"],
    ["a", "CLIENT TRACKING OFF", "CLIENT TRACKING ON BCAST NOLOOP", "SET anything x"],
    ["b", "MULTI", "SET anything x", "FLUSHALL", "EXEC"],
    ["a", "RESET"],
    ["b", "SET anything x"],
  ],
  "word of keys by way of another connection": [
    ["b", "SUBSCRIBE __redis__:invalidate"],
    ["a", "CLIENT TRACKING ON REDIRECT <b>", "GET k", "CLIENT TRACKINGINFO"],
    ["c", "SET k 1"],
    ["a", "GET k"],
    ["c", "FLUSHALL"],
    ["c", "HELLO 3"],
    ["c", "CLIENT TRACKING ON REDIRECT <b>", "GET k"],
    ["b", "QUIT"],
    ["a", "SET k 1"],
    ["c", "CLIENT TRACKINGINFO"],
    ["a", "CLIENT TRACKING ON", "GET k"],
    ["c", "SET k 1"],
  ],
  "what CLIENT TRACKING refuses": [
    [
      "a",
      "CLIENT TRACKING maybe",
      "CLIENT TRACKING ON NOSUCH",
      "CLIENT TRACKING ON PREFIX a",
      "CLIENT TRACKING ON REDIRECT 99999999",
      "CLIENT TRACKING ON REDIRECT x",
      "CLIENT TRACKING ON REDIRECT",
      "CLIENT TRACKING ON REDIRECT <a> REDIRECT <a>",
      "CLIENT TRACKING ON OPTIN OPTOUT",
      "CLIENT TRACKING ON OPTIN BCAST",
      "CLIENT TRACKING ON BCAST PREFIX a PREFIX ab",
      "CLIENT CACHING YES",
      "CLIENT CACHING",
      "CLIENT GETREDIR",
      "CLIENT TRACKINGINFO",
    ],
    ["a", "CLIENT TRACKING ON BCAST", "CLIENT TRACKING ON BCAST PREFIX a", "CLIENT TRACKING ON OPTIN"],
  ],
  transactions: [
    ["a", "HELLO 3"],
    ["a", "CLIENT TRACKING ON", "MULTI", "GET k", "SET own 1", "GET l", "EXEC"],
    ["b", "SET k 1", "SET own 2"],
    ["b", "SET l 1", "SUBSCRIBE one"],
    ["c", "MONITOR"],
    ["a", "MULTI", "PUBLISH one x", "SET x 1", "PUBLISH one y", "GET x", "EXEC"],
    ["a", "MULTI", "SUBSCRIBE two", "PING", "UNSUBSCRIBE two", "GET x", "EXEC"],
    ["d", "MULTI", "SUBSCRIBE two", "EXEC", "GET k", "UNSUBSCRIBE", "GET k"],
    ["d", "WATCH k", "UNWATCH", "MULTI", "GET k", "DISCARD"],
  ],
  "a transaction of a monitor": [
    ["a", "MONITOR"],
    ["a", "MULTI", "ECHO inner", "EXEC"],
  ],
  "what a user may listen to": [
    ["b", "ACL SETUSER bob on nopass ~* &news* +@all"],
    ["a", "AUTH bob x", "SUBSCRIBE news", "SUBSCRIBE other", "PSUBSCRIBE *", "PSUBSCRIBE news*"],
    ["c", "AUTH bob x", "PUBLISH news x", "PUBLISH other x", "SPUBLISH other x"],
    ["b", "ACL SETUSER bob &other"],
    ["b", "PUBLISH news x"],
    ["b", "ACL SETUSER bob resetchannels &other"],
    ["b", "PUBLISH news x", "ACL DELUSER bob"],
  ],
  "what clients send": [
    ["a", "MONITOR"],
    ["b", "SET k 'a \\n\\x01\\xff\\\\ \"'", 'SET k "a\\n\\x01\\xff\\\\\\""', "GeT k", "SELECT 3", "GET k"],
    [
      "b",
      "AUTH secret",
      "AUTH default secret",
      "nosuch",
      "GET",
      "CONFIG GET databases",
      "INCR x",
      "INCRBY x y",
    ],
    [
      "b",
      "EVAL \"redis.call('SET', KEYS[1], 1) redis.call('SELECT', 2) redis.call('PING') return redis.pcall('GET')\" 1 k",
      "EVALSHA none 0",
      "EVAL_RO \"return redis.call('GET', 'k')\" 0",
    ],
    [
      "b",
      "FUNCTION LOAD REPLACE \"#!lua name=l\\nredis.register_function('f', function() return redis.call('GET', 'k') end)\"",
      "FCALL f 0",
      "FCALL nosuch 0",
    ],
    ["b", "BLPOP list 0.01", "XREAD BLOCK 1 STREAMS none $"],
    ["b", "MULTI", "SET k 2", "EVAL \"return redis.call('GET', 'k')\" 0", "PING", "GET k", "EXEC"],
    ["a", "GET k", "SET k v", "PUBLISH a b", "PING", "SELECT 2"],
    ["a", "RESET", "GET k"],
    ["b", "GET k"],
  ],
};

withRedis(
  "messages",
  (redis) => {
    for (const [title, steps] of Object.entries(conversations)) {
      scenario(`${title}: what redis-server sends`, async (place) => {
        const cluster = await single.lend(place);
        const ours = new Named({ port: cluster.ports[0] ?? 0 });
        const theirs = new Named({ path: redis().socketPath });
        place.atEnd(() => ours.close());
        place.atEnd(() => theirs.close());
        await theirs.step("z", "FLUSHALL");
        for (const step of steps) {
          const wanted = await theirs.step(...step);
          const heard = await ours.step(...step);
          // Who answers is no secret.
          if (step[1] !== "HELLO 3") expect([step, heard]).toEqual([step, wanted]);
        }
      });
    }
  },
  { release: "redis-7.2" },
);

/** A conversation in which `<a>` stands for the number of connection `a`, both ways, and MONITOR shows no times and places. */
class Named {
  readonly #talk: Conversation;
  readonly #ids = new Map<string, string>();

  constructor(server: Server) {
    this.#talk = new Conversation(server);
  }

  async step(name: string, ...commands: readonly string[]): Promise<Record<string, string>> {
    if (!this.#ids.has(name)) {
      const id = /^:(\d+)/.exec((await this.#talk.step(name, "CLIENT ID"))[name] ?? "")?.[1] ?? "";
      this.#ids.set(name, id);
    }
    const sent = commands.map((command) =>
      command.replace(/<(\w)>/g, (_, other: string) => this.#ids.get(other) ?? ""),
    );
    const heard = await this.#talk.step(name, ...sent);
    return Object.fromEntries(Object.entries(heard).map(([other, text]) => [other, this.#plain(text)]));
  }

  close(): void {
    this.#talk.close();
  }

  #plain(text: string): string {
    // Whoever watches sees the signs of life as well.
    const shown = text.replace(/^\+.*"PING" "mark-\d+"\r\n/gm, "");
    let plain = shown.replace(/^\+\d+\.\d{6} \[(\d+) \S+\]/gm, "+<time> [$1 <address>]");
    for (const [name, id] of this.#ids)
      plain = plain.replaceAll(`redirect\r\n:${id}\r\n`, `redirect\r\n:<${name}>\r\n`);
    return plain.replace(/(tracking-redir-broken\r\n):\d+/g, "$1:<gone>");
  }
}
