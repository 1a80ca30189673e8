// A subscriber changes its own user or its subscriptions, alone or in a transaction. It gets its reply, and the messages from before.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { allowed, changes, settings, subscriberOn } from "./channel-user.ts";

const secret = "__keyspace@0__:secret";

/** What `act` returns for a new subscriber on each node of the first shard, and on a gateway. */
function onEveryHost(shards, act) {
  const world = new GatewayWorld({ settings, shards, isWatched: false }).form();
  const [{ leader, machines }] = world.shards;
  const admin = world.talk(leader);
  const results = [...machines, world.addGateway()].map((host) => {
    admin.ask(allowed);
    const subscriber = subscriberOn(world, host, secret);
    subscriber.subscribe("other");
    const reply = act(subscriber, world).at(-1);
    world.whole.run(300);
    return [
      reply,
      subscriber.takePushes().filter((push) => push.startsWith("[message")),
      subscriber.ask("PING")[0],
    ];
  });
  return [...new Set(results.map((each) => JSON.stringify(each)))].map((each) => JSON.parse(each));
}

const keepsOther = "ACL SETUSER u resetchannels &other";

test.each([1, 2])("with %d shards, a transaction may unsubscribe and then give up the channel", (shards) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", "SET k v", `UNSUBSCRIBE ${secret}`, keepsOther, "EXEC"),
  );
  expect(results).toEqual([[`[OK, [unsubscribe, ${secret}, 1], OK]`, [], "PONG"]]);
});

test.each([1, 2])(
  "with %d shards, a transaction that keeps a lost channel is answered and closed",
  (shards) => {
    const results = onEveryHost(shards, (subscriber) =>
      subscriber.ask("MULTI", "UNSUBSCRIBE other", keepsOther, "SET secret v", allowed, "EXEC"),
    );
    expect(results).toEqual([[expect.stringMatching(/OK\]$/), [], "lost"]]);
  },
);

test.each([
  [changes[0], "OK"],
  [changes[1], "1"],
])("with several shards, the user's own %s is answered before the connection closes", (change, reply) => {
  expect(onEveryHost(2, (subscriber) => subscriber.ask(change))).toEqual([[reply, [], "lost"]]);
});

test.each([1, 2])("with %d shards, a transaction that deletes its own user is answered", (shards) => {
  const results = onEveryHost(shards, (subscriber) => subscriber.ask("MULTI", "SET k v", changes[1], "EXEC"));
  expect(results).toEqual([["[OK, 1]", [], "lost"]]);
});

test.each([1, 2])("with %d shards, a transaction may subscribe again after a loss and a grant", (shards) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", `UNSUBSCRIBE ${secret}`, keepsOther, allowed, `SUBSCRIBE ${secret}`, "EXEC"),
  );
  expect(results).toEqual([[expect.stringContaining("OK, OK"), [], "PONG"]]);
});

test.each([
  [1, "PING"],
  [2, "PING"],
  [1, `ACL SETUSER u resetchannels &${secret}`],
  [2, `ACL SETUSER u resetchannels &${secret}`],
])("with %d shards, a transaction gets its own message before UNSUBSCRIBE and %s", (shards, last) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", "PUBLISH other own", "UNSUBSCRIBE other", last, "EXEC"),
  );
  expect(results).toEqual([[expect.stringMatching(/^\[1, /), ["[message, other, own]"], "PONG"]]);
});

const publishing = (text) => `EVAL "return redis.call('publish', 'other', '${text}')" 0`;

const leaves = "UNSUBSCRIBE other";

test("on a leader, a transaction gets exactly the messages from before its UNSUBSCRIBE", () => {
  const world = new GatewayWorld({ settings, isWatched: false }).form();
  const [{ leader }] = world.shards;
  world.talk(leader, allowed);
  const subscriber = subscriberOn(world, leader, "news");
  const textsOf = (...commands) => {
    for (const channel of [secret, "other"]) subscriber.subscribe(channel);
    subscriber.ask("MULTI", ...commands, "EXEC", "PING");
    return subscriber.takePushes().map((push) => push.slice(1, -1).split(", ").at(-1));
  };
  expect(textsOf(leaves, "PUBLISH other 1")).toEqual([]);
  expect(textsOf("SET k v", leaves, "PUBLISH other 1")).toEqual([]);
  expect(textsOf("PUBLISH other 1", leaves, "PUBLISH other 1")).toEqual(["1"]);
  expect(textsOf(publishing(1), publishing(2), leaves, "PUBLISH other 1")).toEqual(["1", "2"]);
  expect(textsOf(publishing(1), leaves, publishing(2))).toEqual(["1"]);
  expect(textsOf("SET secret v", `UNSUBSCRIBE ${secret}`, "DEL secret")).toEqual(["set"]);
});

test("on a leader, a transaction's message follows its reply, also if it serves a blocked client", () => {
  const world = new GatewayWorld({ settings, isWatched: false }).form();
  const [{ leader }] = world.shards;
  const worker = world.talk(leader, allowed);
  worker.send("BLPOP jobs 0");
  const subscriber = subscriberOn(world, leader, "news");
  subscriber.showsPushes = true;
  const replies = subscriber.ask("MULTI", "RPUSH jobs 1", "PUBLISH news own", "PING", "EXEC", "ECHO next");
  expect(replies.slice(4)).toEqual(["[1, 1, PONG]", "[message, news, own]", "next"]);
  expect(worker.ask()).toEqual(["[jobs, 1]"]);
});

test("on a leader, a transaction's first subscription gets its later message beside another subscriber", () => {
  const world = new GatewayWorld({ settings, isWatched: false }).form();
  const [{ leader }] = world.shards;
  const client = world.talk(leader, allowed, "HELLO 3");
  subscriberOn(world, leader, "news");
  client.ask("MULTI", "PUBLISH news early", "SUBSCRIBE news", "PUBLISH news late", "EXEC", "PING");
  expect(client.takePushes()).toEqual(["[message, news, late]"]);
});

test.each([1, 2])("with %d shards, a transaction gets its script's message before UNSUBSCRIBE", (shards) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", "SET a v", publishing("own"), leaves, "EXEC"),
  );
  expect(results).toEqual([[expect.stringMatching(/^\[OK, 1, /), ["[message, other, own]"], "PONG"]]);
});

test("a transaction that unsubscribes gets the invalidation of its read after the reply", () => {
  const results = onEveryHost(1, (subscriber) => {
    subscriber.ask("CLIENT TRACKING on", "SET k old");
    subscriber.showsPushes = true;
    const replies = subscriber.ask("MULTI", "GET k", "SET k new", leaves, "EXEC", "PING", "PING");
    return [replies.filter((each) => /old|invalidate/.test(each)).slice(0, 2)];
  });
  expect(results).toEqual([[[`[old, OK, [unsubscribe, other, 1]]`, "[invalidate, [k]]"], [], "PONG"]]);
});

test.each([1, 2])("with %d shards, a transaction gets its message before it loses the channel", (shards) => {
  const results = onEveryHost(shards, (subscriber) =>
    subscriber.ask("MULTI", "PUBLISH other own", changes[0], "EXEC"),
  );
  expect(results).toEqual([["[1, OK]", ["[message, other, own]"], "lost"]]);
});

test.each([1, 2])("with %d shards, a transaction that subscribes again misses no other message", (shards) => {
  const texts = Array.from({ length: 30 }, (_, at) => `[message, other, ${at}]`);
  const results = onEveryHost(shards, (subscriber, world) => {
    const publisher = world.talk(world.shards[0].leader);
    for (const at of texts.keys()) {
      publisher.send(`PUBLISH other ${at}`);
      if (at % 10 === 0)
        subscriber.send("MULTI", "UNSUBSCRIBE other", 'EVAL "return 1" 0', "SUBSCRIBE other", "EXEC");
      world.whole.run(1);
    }
    return subscriber.ask("PING");
  });
  expect(results).toEqual([["PONG", texts, "PONG"]]);
});

test("a transaction that unsubscribes does not wait for a shard that it does not use", () => {
  const world = new GatewayWorld({ settings, shards: 2, isWatched: false }).form();
  const [{ leader, machines }, other] = world.shards;
  world.talk(leader, allowed);
  const subscribers = [...machines, world.addGateway()].map((host) => subscriberOn(world, host, "news"));
  for (const machine of other.machines) machine.kill();
  for (const subscriber of subscribers) {
    subscriber.send("MULTI", "SET b v", "UNSUBSCRIBE news", "EXEC");
    world.whole.run(100);
    expect(subscriber.takeReplies().at(-1)).toBe("[OK, [unsubscribe, news, 0]]");
  }
});

test("on a node, a transaction gets the message that it has published before it deletes its own user", () => {
  const world = new GatewayWorld({ settings, isWatched: false }).form();
  const [{ leader, machines }] = world.shards;
  for (const machine of machines) {
    world.talk(leader, allowed);
    const subscriber = subscriberOn(world, machine, "news");
    expect(subscriber.ask("MULTI", "PUBLISH news own", changes[1], "EXEC").at(-1)).toBe("[1, 1]");
    expect([subscriber.ask("PING"), subscriber.takePushes()]).toEqual([["lost"], ["[message, news, own]"]]);
  }
});

test("a transaction that unsubscribes and changes to RESP2 leaves no message before the next reply", () => {
  const results = onEveryHost(1, (subscriber) =>
    subscriber.ask(
      "MULTI",
      "SET secret v",
      "UNSUBSCRIBE other",
      `UNSUBSCRIBE ${secret}`,
      "HELLO 2",
      "EXEC",
      "ECHO next",
    ),
  );
  expect(results.map((each) => [each[0], each[2]])).toEqual(results.map(() => ["next", "PONG"]));
});
