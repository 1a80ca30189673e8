// Faults that need two features at once.

import { expect, test } from "bun:test";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { observerOfSteps } from "../world/step-observer.ts";
import { usualNetwork } from "../world/virtual-network.ts";
import { textOf } from "../world/virtual-client.ts";

function worldOf(options = {}) {
  const world = new GatewayWorld({ ...options, settings: { standalone: "yes", ...options.settings } }).form();
  if (world.shards.length > 1) world.migrate("b", 1);
  const { leader, machines } = world.shards[0];
  const followers = machines.filter((machine) => machine !== leader);
  return { world, whole: world.whole, network: world.whole.network, leader, followers };
}

test("a leader that has been replaced does not time out a pop by its old state", () => {
  const { world, whole, leader, followers } = worldOf();
  const worker = world.talk(leader, "PING");
  world.cut(leader, followers);
  leader.process.standStill(1500);
  whole.run(1000);
  expect(world.talk(followers[0]).ask("RPUSH jobs one")).toEqual(["1"]);
  expect(worker.ask("BLPOP jobs 2")[0]).toStartWith("-LOADING");
});

test("a worker that has waited for long gets no job once the leader has lost its follower", () => {
  const settings = { "election-timeout": "1000", "request-timeout": "200", "response-timeout": "1000" };
  const { world, whole, leader, followers } = worldOf({ settings, traceLinesMax: 100 });
  world.talk(followers[0]).send("BLPOP jobs 0");
  whole.run(100);
  const living = world.talk(leader);
  living.send("BLPOP jobs 0");
  // A frame that arrives in pieces would wake its link.
  whole.network.character = { ...usualNetwork, cutEvery: 0 };
  whole.run(13_000);
  followers[0].process.standStill(60_000);
  const isLoss = (line) => line.includes(`${leader.name} `) && /control.* lost/.test(line);
  whole.runUntil("the control link is lost", () => whole.trace.lines.some(isLoss));
  world.talk(leader, "RPUSH jobs one");
  whole.run(100);
  expect(living.takeReplies()).toEqual(["[jobs, one]"]);
});

test("a subscription is not confirmed while its gateway's links stall", () => {
  const { world, whole, leader, network } = worldOf({ settings: { "response-timeout": "1000" } });
  const gateway = world.addGateway();
  const subscriber = world.talk(gateway, "HELLO 3");
  const heal = network.cut(gateway.name, leader.name);
  whole.time.after(1500, heal);
  subscriber.subscribe("news");
  world.talk(leader, "PUBLISH news first");
  whole.run(2000);
  expect(subscriber.takePushes()).toEqual(["[message, news, first]"]);
});

test("a message that is acknowledged before UNSUBSCRIBE arrives on a follower that lags", () => {
  const { world, whole, leader, followers, network } = worldOf();
  const subscriber = whole.connect(followers[0].name);
  subscriber.send(["HELLO", "3"], () => undefined);
  subscriber.send(["SUBSCRIBE", "news"], null);
  whole.run(100);
  const heal = network.cut(leader.name, followers[0].name);
  world.talk(leader, "PUBLISH news first");
  subscriber.send(["UNSUBSCRIBE", "news"], null);
  whole.run(20);
  heal();
  whole.run(100);
  expect(subscriber.pushes.slice(1).map(textOf)).toEqual([
    "[message, news, first]",
    "[unsubscribe, news, 0]",
  ]);
});

test.each(["", "BLOCK 0"])(
  "a consumer that has found nothing does not make EXEC fail: XREADGROUP %s",
  (option) => {
    const { world, whole, leader, followers } = worldOf();
    const consumer = world.talk(leader, "XGROUP CREATE s g $ MKSTREAM", "XGROUP CREATECONSUMER s g c");
    const producer = world.talk(followers[0]);
    for (let round = 1; round <= 3; round++) {
      whole.run(50);
      consumer.send(`XREADGROUP GROUP g c ${option} STREAMS s >`);
      whole.run(50);
      producer.ask("WATCH s");
      expect(producer.ask("MULTI", `XADD s ${round}-0 f v`, "EXEC").at(-1)).toBe(`[${round}-0]`);
      world.talk(leader, "XREADGROUP GROUP g c STREAMS s >");
    }
    producer.ask("WATCH s");
    world.talk(
      leader,
      "XADD s 9-0 f v",
      "XREADGROUP GROUP g c STREAMS s >",
      "XREADGROUP GROUP g c STREAMS s >",
    );
    expect(producer.ask("MULTI", "XADD s 10-0 f v", "EXEC").at(-1)).toBe("(nil)");
  },
);

test.each(["follower", "gateway"])(
  "the lost reply of an empty pop does not end a connection to a %s",
  (kind) => {
    const { world, whole, leader, followers, network } = worldOf();
    const host = kind === "gateway" ? world.addGateway() : followers[0];
    const client = world.talk(host, "SET n 0");
    network.cut(leader.name, host.name);
    client.send("LPOP jobs");
    whole.run(50);
    client.send("INCR n");
    whole.run(50);
    leader.cutPower();
    expect(client.ask()).toEqual(["(nil)", "1"]);
  },
);

test("the lost reply of a refused write does not end a connection to a gateway", () => {
  const { world, whole, leader, network } = worldOf();
  const host = world.addGateway();
  const client = world.talk(host, "SET n 0");
  for (const { disk } of whole.machines) disk.capacityBytes = disk.usedBytes + 10_000;
  const grow = () => client.ask(`APPEND text ${"x".repeat(1000)}`)[0];
  for (let left = 200; left > 0 && !grow().startsWith("-"); left--) whole.run(20);
  network.cut(leader.name, host.name);
  client.send(`SET other ${"x".repeat(1000)}`, "DEL n");
  whole.run(50);
  leader.cutPower();
  expect(client.ask()).toEqual([expect.stringMatching(/^(OK|-MISCONF)/), "1"]);
});

test("CLAIM ends at the first stream whose history is read, also on several shards", () => {
  const { world, leader } = worldOf({ shards: 2 });
  const client = world.talk(leader);
  for (const key of ["{a}1", "{a}2", "{b}2"])
    client.ask(`XGROUP CREATE ${key} g 0 MKSTREAM`, `XADD ${key} 1-0 f v`);
  const read = (key) =>
    client.ask(`XREADGROUP GROUP g c CLAIM 0 STREAMS {a}1 ${key} 0 >`)[0].replace(key, "");
  expect(read("{b}2")).toBe(read("{a}2"));
});

test.each([0, 1])(
  "a script on several shards lists the key with the empty name, which is on shard %d",
  (at) => {
    const { world, leader } = worldOf({ shards: 2 });
    if (at === 1) world.migrate("", 1);
    const client = world.talk(leader, "MSET {a}1 v {b}1 v", `EVAL "redis.call('SET', '', 'v')" 0`);
    const lists = ["redis.call('KEYS', '*')", "redis.call('SCAN', 0, 'COUNT', 100)[2]"];
    expect(client.ask(...lists.map((list) => `EVAL "return #${list}" 0`))).toEqual(["3", "3"]);
  },
);

test("locks are renewed while a shard's values are on a slow line", () => {
  const { world, whole, network } = worldOf({ shards: 2 });
  const gateway = world.addGateway();
  const client = world.talk(
    gateway,
    `SET {a}large ${"x".repeat(20_000)}`,
    `SET {b}large ${"y".repeat(20_000)}`,
  );
  network.character = { ...usualNetwork, pipeBytes: 2 ** 21 };
  for (const { name } of whole.machines) network.throttle(name, gateway.name, 0.2);
  expect(client.ask("BITOP AND {a}both {a}large {b}large")).toEqual(["20000"]);
});

test("a script cannot catch the OOM of a shard whose machine is full", () => {
  const { world, whole } = worldOf({ shards: 2 });
  const client = world.talk(world.addGateway(), "RPUSH {a}jobs one");
  for (const { memory } of whole.machines)
    Object.assign(memory, { limitBytes: 2 ** 29, otherBytes: 2 ** 29 - 45 * 2 ** 20 });
  whole.run(6000);
  const script = `"return {redis.pcall('LMOVE', KEYS[1], KEYS[2], 'LEFT', 'LEFT')}"`;
  expect(client.ask(`EVAL ${script} 2 {a}jobs {b}done`)[0]).toStartWith("-OOM");
});

test("a forwarded message precedes the reply to a later write of its entry", () => {
  const { world, whole, leader, followers } = worldOf();
  const publisher = world.talk(followers[0], "SET n 0");
  const subscriber = world.talk(leader, "HELLO 3");
  subscriber.subscribe("news");
  subscriber.showsPushes = true;
  leader.process.standStill(20);
  publisher.send("MULTI", "INCR n", "PUBLISH news first", "EXEC");
  whole.run(10);
  expect(subscriber.ask("INCR n")).toEqual(["[message, news, first]", "2"]);
});

test.each([0, 1])("a script on two shards gets MISCONF when the disks of shard %d are full", (full) => {
  const { world, whole } = worldOf({ shards: 2 });
  const client = world.talk(world.addGateway(), "SET {a}1 old", "SET {b}1 old");
  for (const { disk } of world.shards[full].machines) disk.capacityBytes = disk.usedBytes + 10_000;
  const grow = () => client.ask(`APPEND {${"ab"[full]}}2 ${"x".repeat(1000)}`)[0];
  for (let left = 200; left > 0 && !grow().startsWith("-"); left--) whole.run(20);
  expect(grow()).toStartWith("-MISCONF");
  const script = `"for _, key in ipairs(KEYS) do redis.call('SET', key, 'new') end"`;
  expect(client.ask(`EVAL ${script} 2 {a}1 {b}1`)[0]).toStartWith("-MISCONF");
  expect(client.ask("MGET {a}1 {b}1")).toEqual(["[old, old]"]);
});

test("XREADGROUP on several shards checks the group that it reads", () => {
  const { world, leader } = worldOf({ shards: 2 });
  const client = world.talk(leader, "XGROUP CREATE {a}1 only-a 0 MKSTREAM");
  for (const key of ["{a}1", "{b}1"]) client.ask(`XGROUP CREATE ${key} g 0 MKSTREAM`, `XADD ${key} 1-0 f v`);
  expect(client.ask("XREADGROUP GROUP g c GROUP only-a c STREAMS {a}1 {b}1 > >")[0]).toStartWith("-NOGROUP");
  expect(client.ask("XPENDING {a}1 only-a - + 1")).toEqual(["[]"]);
  expect(client.ask("XREADGROUP COUNT 1 NOACK STREAMS {a}1 {b}1 > GROUP")[0]).toStartWith(
    "-ERR Missing GROUP",
  );
});

test.each([1, 2])(
  "with %d shards, a follower's subscriber gets the reply to PUBLISH before the message",
  (shards) => {
    const { world, whole, leader } = worldOf({ shards });
    const follower = world.shards[0].machines.find((machine) => machine !== leader);
    const subscriber = whole.connect(follower.name);
    subscriber.send(["HELLO", "3"], () => undefined);
    subscriber.send(["SUBSCRIBE", "news"], null);
    whole.run(100);
    const kinds = [];
    subscriber.listener = ({ kind }) => kinds.push(kind);
    for (let count = 0; count < 30; count++) {
      subscriber.send(["PUBLISH", "news", String(count)], null);
      whole.run(50);
    }
    expect(kinds.join(" ")).toBe("integer push ".repeat(30).trim());
  },
);

test("UNSUBSCRIBE does not pass the client's own message from another shard", () => {
  const { world, whole, leader } = worldOf({ shards: 2 });
  const subscriber = whole.connect(world.addGateway().name);
  subscriber.send(["HELLO", "3"], () => undefined);
  subscriber.send(["SUBSCRIBE", "news"], null);
  whole.run(100);
  whole.time.after(100, world.cut(leader, world.shards[1].machines));
  for (const line of ["MULTI", "PUBLISH news first", "INCR {b}n", "EXEC"])
    subscriber.send(line.split(" "), () => undefined);
  subscriber.send(["UNSUBSCRIBE", "news"], null);
  whole.run(1000);
  expect(subscriber.pushes.slice(1).map(textOf)).toEqual([
    "[message, news, first]",
    "[unsubscribe, news, 0]",
  ]);
});

test.each([20_000, 300_000])("locks are kept while a COMMIT of %d bytes is on a slow line", (size) => {
  const { world, whole, network } = worldOf({ shards: 2 });
  const gateway = world.addGateway({ settings: { "leader-wait-timeout": "15000" } });
  const client = world.talk(gateway, ...["a", "b"].map((tag) => `SET {${tag}}large ${tag.repeat(size)}`));
  network.character = { ...usualNetwork, pipeBytes: 300 };
  for (const { name } of whole.machines) network.throttle(gateway.name, name, size / 100_000);
  expect(client.ask("BITOP AND {a}both {a}large {b}large")).toEqual([String(size)]);
});

test("a subscriber that has missed a message is disconnected although it is blocked", () => {
  const { world, whole, leader } = worldOf({ settings: { "log-max-file-size": "1kb" } });
  const gateway = world.addGateway();
  const subscriber = world.talk(gateway, "HELLO 3");
  subscriber.subscribe("news");
  const heal = world.cut(gateway, whole.machines);
  world.talk(leader, "PUBLISH news first", `SET text ${"x".repeat(2000)}`);
  whole.run(2000);
  for (const machine of whole.machines) machine.kill();
  for (const machine of whole.machines) machine.start();
  whole.run(2000);
  heal();
  subscriber.send("BLPOP jobs 0");
  whole.run(5000);
  world.talk(leader, "PUBLISH news second");
  whole.run(100);
  expect([subscriber.takePushes(), subscriber.takeReplies()]).toEqual([[], ["lost"]]);
});

test("a connection that is closing is closed when its last request comes back unexecuted", () => {
  const { world, whole, leader, followers, network } = worldOf();
  const [{ name, process }] = followers;
  const client = world.talk({ name }, "SET n 0");
  network.cut(name, leader.name);
  client.send("INCR n");
  whole.run(20);
  [...process.server.clients].at(-1).dismiss();
  leader.cutPower();
  expect(client.ask()).toEqual(["lost"]);
});

test("a gateway that resumes its messages gives a new subscriber no older one", () => {
  const { world, whole, leader } = worldOf({ settings: { "periodic-interval": "200" } });
  const subscriber = world.talk(world.addGateway(), "HELLO 3");
  world.talk(leader, "PUBLISH news old");
  subscriber.subscribe("news");
  leader.kill();
  whole.run(2000);
  subscriber.ask("PUBLISH news new");
  whole.run(100);
  expect(subscriber.takePushes()).toEqual(["[message, news, new]"]);
});

test.each(["LPOP jobs", "BLPOP jobs 0"])(
  "%s takes nothing for a client that has left during a pause",
  (line) => {
    const { world, whole, leader } = worldOf();
    const operator = world.talk(leader, "RPUSH jobs one", "CLIENT PAUSE 60000 WRITE");
    const worker = whole.connect(leader.name);
    worker.send(line.split(" "), () => undefined);
    whole.run(100);
    worker.close();
    whole.run(100);
    operator.ask("CLIENT UNPAUSE");
    whole.run(100);
    expect(operator.ask("LLEN jobs")).toEqual(["1"]);
  },
);

test("a client that has ended its input gets all replies, as long as they keep coming", () => {
  const { world, whole, leader } = worldOf();
  world.talk(leader, `RPUSH jobs ${"job ".repeat(80).trim()}`);
  for (const machine of whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 50, backgroundMsMax: 51, loopMsMax: 51 };
  const worker = whole.connect(leader.name);
  let replyCount = 0;
  for (let left = 40; left > 0; left--)
    for (const line of ["LPOP jobs", "BLPOP jobs 0"]) worker.send(line.split(" "), () => replyCount++);
  whole.run(30);
  worker.endInput();
  whole.run(10_000);
  expect(replyCount).toBe(80);
});

test.each(["leader", "follower", "gateway"])(
  "a client of a %s that ends its input during a stall gets the replies before its blocking pop",
  (role) => {
    const { world, whole, leader, followers } = worldOf();
    const machine = { leader, follower: followers[0], gateway: role === "gateway" && world.addGateway() }[
      role
    ];
    world.talk(leader, "RPUSH jobs one two three");
    const worker = whole.connect(machine.name);
    const replies = [];
    whole.run(500);
    for (const each of world.shards[0].machines)
      each.diskSpeed = { ...each.diskSpeed, syncMsMin: 1300, backgroundMsMax: 1301, loopMsMax: 1301 };
    for (const line of ["LPOP jobs", "BLPOP jobs 0"])
      worker.send(line.split(" "), (reply) => reply !== null && replies.push(textOf(reply)));
    whole.run(40);
    worker.endInput();
    whole.run(20_000);
    expect(replies[0]).toBe("one");
    const delivered = replies.join(" ").match(/one|two/g);
    expect([...delivered, ...world.talk(leader).ask("LRANGE jobs 0 -1").join(" ").match(/\w+/g)]).toEqual([
      "one",
      "two",
      "three",
    ]);
  },
);

test("a client that ends its input during a login on a gateway gets its replies", () => {
  const { world, whole, leader } = worldOf();
  world.talk(leader, "ACL SETUSER app on >secret ~* +@all", "SET name value");
  const client = whole.connect(world.addGateway().name);
  const replies = [];
  whole.run(10);
  for (const line of ["AUTH app secret", "GET name"])
    client.send(line.split(" "), (reply) => replies.push(reply && textOf(reply)));
  expect(client.endInput()).toBe(true);
  whole.run(1000);
  expect([replies, client.isOver]).toEqual([["OK", "value"], true]);
});

test("a gateway confirms no subscription while it seeks the messages that its leader lacks", () => {
  const { world, whole, leader, followers } = worldOf();
  const gateway = world.addGateway({ settings: { "leader-wait-timeout": "3000" } });
  world.talk(gateway, "HELLO 3").subscribe("old");
  const subscriber = world.talk(gateway, "HELLO 3");
  const heal = world.cut(gateway, [leader, ...followers]);
  world.talk(leader, "PUBLISH old missed");
  whole.run(100);
  for (const machine of followers) world.talk(machine, "SAVE");
  for (const machine of [leader, ...followers]) machine.kill();
  for (const machine of followers) machine.start();
  whole.run(2000);
  heal();
  whole.runUntil("the gateway has a leader", () => gateway.serving.gateway.links.homeLink() !== 0);
  whole.run(100);
  subscriber.subscribe("news");
  world.talk(world.shards[0].leader, "PUBLISH news first");
  whole.run(100);
  expect(subscriber.takePushes()).toEqual(["[message, news, first]"]);
});

test("the lost reply of a read from another shard does not cost the client a later pop's element", () => {
  const { world, whole, leader, network } = worldOf({ shards: 2 });
  const client = world.talk(leader, "RPUSH {b}jobs one two", "SET {b}name value");
  const other = world.shards[1].leader;
  network.cut(other.name, leader.name);
  client.send("LPOP {b}jobs");
  client.send("GET {b}name");
  client.send("LPOP {b}jobs");
  whole.run(50);
  other.cutPower();
  expect(client.ask()).toEqual(["one", expect.stringMatching(/^(value|-LOADING .*)$/), "two"]);
});

test.each(["leader", "gateway"])(
  "a WAIT that begins after the input has ended does not stay, on the %s",
  (way) => {
    const { world, whole, leader } = worldOf();
    const { name } = way === "leader" ? leader : world.addGateway();
    const outcomes = [["WAIT 2 0"], ["WAIT 3 0"], ["WAIT 3 600", "WAIT 3 600"]].map((waits) => {
      const client = whole.connect(name);
      const replies = [];
      whole.run(10);
      for (const line of ["SET name value", ...waits])
        client.send(line.split(" "), (reply) => replies.push(reply && textOf(reply)));
      client.endInput();
      whole.run(1500);
      return replies.concat(client.isOver);
    });
    expect(outcomes).toEqual([
      ["OK", "2", true],
      ["OK", null, true],
      ["OK", "2", "2", true],
    ]);
  },
);

test("the writes of a connection that is never idle succeed again after one has failed", () => {
  const { world, whole, leader } = worldOf({ shards: 2, settings: { "leader-wait-timeout": "100" } });
  const client = world.talk(leader, "PING");
  for (const machine of world.shards[1].machines) machine.kill();
  whole.run(100);
  for (const machine of whole.machines) machine.diskSpeed = { ...machine.diskSpeed, backgroundMsMax: 20 };
  whole.network.character = { ...usualNetwork, delayMsMax: 10 };
  client.send("SET {b}name value");
  for (let left = 300; left > 0; left--) {
    client.send("GET {a}count", "INCR {a}count");
    whole.run(10);
  }
  expect(client.ask().at(-1)).toMatch(/^\d+$/);
});

test("messages reach a shard soon although its leader is dead and the next node hangs", () => {
  const settings = { "proxy-response-timeout": "15000" };
  const { world, whole, leader } = worldOf({ shards: 2, machines: 5, settings });
  const [first, second, third] = world.shards[1].machines;
  const subscriber = world.talk(third, "HELLO 3");
  subscriber.subscribe("news");
  first.kill();
  second.process.standStill(60_000);
  world.talk(leader, "PUBLISH news late");
  whole.run(4000);
  expect(subscriber.takePushes()).toEqual(["[message, news, late]"]);
});

test("an element is requeued if its reply still waits for messages when the client leaves", () => {
  const { world, whole, leader, followers } = worldOf({ shards: 2 });
  const other = world.talk(world.shards[1].leader, "RPUSH {b}jobs one");
  const worker = whole.connect(leader.name);
  worker.send(["HELLO", "3"], () => undefined);
  worker.send(["SUBSCRIBE", "news"], null);
  whole.run(200);
  for (const machine of followers) machine.process.standStill(2000);
  worker.send(["BLPOP", "{b}jobs", "0"], () => undefined);
  whole.run(100);
  expect([other.ask("LLEN {b}jobs"), worker.openCount]).toEqual([["0"], 1]);
  worker.close();
  whole.run(4000);
  expect(other.ask("LRANGE {b}jobs 0 -1")).toEqual(["[one]"]);
});

test("a blocked consumer that is deleted is not created again until it is served", () => {
  const { world, whole, leader } = worldOf();
  const operator = world.talk(leader, "XGROUP CREATE s g $ MKSTREAM", "XADD s 1-0 f v", "XDEL s 1-0");
  const consumer = world.talk(leader);
  consumer.send("XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
  whole.run(100);
  expect(operator.ask("XGROUP DELCONSUMER s g c", "XINFO CONSUMERS s g")).toEqual(["0", "[]"]);
  operator.ask("XADD s 2-0 f v");
  expect(consumer.ask()).toEqual(["[[s, [[2-0, [f, v]]]]]"]);
});

test("an element is requeued on another shard that is heard again long after its pop has timed out", () => {
  const { world, whole, leader, network } = worldOf({
    shards: 2,
    settings: { standalone: "no", "follower-mode": "standalone" },
  });
  const worker = world.talk(leader, "RPUSH {b}jobs one");
  const heals = world.shards[1].machines.map(({ name }) => network.cut(name, leader.name));
  expect(worker.ask("BLPOP {b}jobs 0")[0]).toStartWith("-TIMEOUT");
  whole.run(12_000);
  for (const heal of heals) heal();
  whole.run(3000);
  expect(worker.ask("LRANGE {b}jobs 0 -1")).toEqual(["[one]"]);
});

const impatient = {
  shards: 2,
  settings: {
    standalone: "no",
    "follower-mode": "standalone",
    "leader-wait-timeout": "1000",
    "proxy-response-timeout": "1000",
  },
};

test.each([
  ["in one entry of another shard", "{b}jobs {a}none", 1],
  ["in a transaction that another shard decides", "{a}none {b}jobs", 1],
  ["in one entry of its own leader", "{a}jobs {b}none", 0],
  ["in a transaction that its own leader decides", "{b}none {a}jobs", 0],
])("a pop on two shards does not lose the element that it has taken %s during a long cut", (_, keys, at) => {
  const { world, whole, leader, network } = worldOf(impatient);
  const { machines } = world.shards[at];
  const key = keys.split(" ").find((each) => each.endsWith("jobs"));
  const worker = world.talk(leader, `RPUSH ${key} one two`);
  const { member } = world.shards[at].leader.process.node;
  const entryCount = keys.startsWith(key) ? 1 : 2;
  const { lastIndex } = member.raft;
  let heals;
  const cutOnceLogged = () => {
    if (member.raft.lastIndex >= lastIndex + entryCount)
      heals ??= machines.filter((each) => each !== leader).map(({ name }) => network.cut(name, leader.name));
  };
  whole.observers.push(observerOfSteps(cutOnceLogged));
  worker.send(`BLPOP ${keys} 0`);
  const other = world.shards[0].machines.find((each) => each !== leader);
  // Later transactions make a shard forget the earlier ones.
  for (let left = 2; left > 0; left--) {
    whole.run(12_000);
    expect(world.talk(other).ask("MSET {a}x 1 {b}x 1")).toEqual(["OK"]);
  }
  expect(world.talk(other).ask(`LLEN ${key}`)).toEqual(["1"]);
  for (const heal of heals) heal();
  whole.run(3000);
  const [reply, rest] = worker.ask(`LRANGE ${key} 0 -1`);
  expect([reply.replace(/^-TIMEOUT .*/, "timeout"), rest]).toEqual(
    entryCount === 1 ? ["timeout", "[one, two]"] : [`[${key}, one]`, "[two]"],
  );
});

test("an element is requeued on another shard that is heard again long after its client has left", () => {
  const { world, whole, leader, network } = worldOf(impatient);
  const operator = world.talk(world.shards[1].leader);
  const worker = whole.connect(leader.name);
  worker.send(["BLPOP", "{b}jobs", "0"], () => undefined);
  whole.run(100);
  const heals = world.shards[1].machines.map(({ name }) => network.cut(name, leader.name));
  expect(operator.ask("RPUSH {b}jobs one", "LLEN {b}jobs")).toEqual(["1", "0"]);
  whole.run(100);
  worker.close();
  whole.run(12_000);
  for (const heal of heals) heal();
  whole.run(3000);
  expect(operator.ask("LRANGE {b}jobs 0 -1")).toEqual(["[one]"]);
});

test("a write that is lost on its way to another shard is sent again, although that shard's leader stays", () => {
  const { world, whole, leader, network } = worldOf({ shards: 2 });
  const remote = world.shards[1].leader;
  const client = world.talk(leader, "INCR {b}count");
  const heal = network.cut(leader.name, remote.name);
  client.send("INCR {b}count");
  whole.run(10);
  while (network.breakOne(new Set([leader.name, remote.name])));
  heal();
  expect(client.ask("GET {b}count")).toEqual(["2", "2"]);
  expect(world.shards[1].leader).toBe(remote);
});

test("a pop takes nothing for a client that has left while its gateway hung for a second", () => {
  const timeouts = { "election-timeout": "1000", "request-timeout": "200", "response-timeout": "1000" };
  const { world, whole, leader } = worldOf({ settings: timeouts });
  const gateway = world.addGateway();
  const worker = whole.connect(gateway.name);
  worker.send(["GET", "warm"], () => undefined);
  whole.run(200);
  gateway.freeze();
  worker.send(["BLPOP", "jobs", "0"], () => undefined);
  whole.run(100);
  worker.close();
  const producer = world.talk(leader, "RPUSH jobs one");
  whole.run(1000);
  gateway.resume();
  whole.run(3000);
  expect(producer.ask("LRANGE jobs 0 -1")).toEqual(["[one]"]);
});
