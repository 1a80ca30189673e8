// Scripts on shards whose keys depend on what they read: what they see, how many rounds they take, and what a round that is rolled back leaves.

import { expect, spyOn, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { slotCount } from "../../../src/shard-state/slots.ts";
import { contentsCall, DependentScripts, replayOf } from "../../integration/cross-shard/dependent-scripts.ts";
import { long, sized } from "../../support/long-tests.ts";
import { StandaloneWorld } from "../shards/standalone-world.ts";
import { textOf } from "../world/virtual-client.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 12, long: 60 }));
const nodes = ["an1", "bn1", "cn1"];

const newWorld = (options = {}) => new StandaloneWorld([1, 1, 1], options);
const script = (body, ...keys) => `EVAL "${body.replaceAll(/\s+/g, " ")}" ${keys.length} ${keys.join(" ")}`;
const rollbacksOf = (world, name = "an1") => world.whole.machine(name).process.node.crossShard.counts.retries;
const preparedIn = (world) => nodes.map((name) => world.keyspaceOf(name).shard.transactions.prepared.size);
const tagged = (total, name) => Array.from({ length: total }, (_, at) => `${name}:{${"abc"[at % 3]}}${at}`);
const eachTagged = (total, name, statements) =>
  `for i = 0, ${total - 1} do local key = '${name}:{' .. ({'a', 'b', 'c'})[i % 3 + 1] .. '}' .. i ${statements} end`;

/** Stores strings of that size, each on its own shard. */
function fill(world, keys, bytes) {
  for (const [at, tag] of [..."abc"].entries()) {
    const own = keys.filter((key) => key.includes(`{${tag}}`));
    world.connect(nodes[at], ...own.map((key) => `SETRANGE ${key} ${bytes - 1} x`));
  }
}

/** Adds up the numbers behind `label` in the INFO of all nodes. */
function sumOfField(world, label) {
  const infos = nodes.map((name) => textOf(world.whole.call(name, ["INFO", "everything"]))).join();
  return [...infos.matchAll(new RegExp(`${label}(\\d+)`, "g"))].reduce(
    (sum, [, text]) => sum + Number(text),
    0,
  );
}

/** The bytes of all commands that go into the shards' logs while `work` runs. */
function loggedBytes(world, work) {
  const total = () => sumOfField(world, "raft_file_size:");
  const before = total();
  work();
  return total() - before;
}

long(test)(
  `random scripts have a result that one server can give, in as many rounds as their reads explain (SEED=${seed})`,
  () => {
    const [world, single] = [newWorld(), new StandaloneWorld([1])];
    const scripts = new DependentScripts(seed);
    const slots = [
      ...new Set(scripts.filling().flatMap((args) => args.filter((arg) => /^.:/.test(arg)).map(keySlot))),
    ];
    for (const at of [1, 2]) {
      const own = slots.filter(
        (slot) => Math.floor((3 * slot) / slotCount) === at && world.mover.ownerOf(slot) === world.shards[0],
      );
      world.mover.move(world.shards[0], world.shards[at], own);
      world.whole.runUntil("the slots have migrated", () => world.mover.isIdle);
    }
    world.whole.run(2000);
    const both = (args) => [world, single].map(({ whole }) => textOf(whole.call("an1", args)));
    for (let done = 0; done < count; done++) {
      if (done % 6 === 0) for (const args of [["FLUSHDB"], ...scripts.filling()]) both(args);
      expect(nodes.map((name) => world.keyspaceOf(name).db(0).size > 50 || done % 6 > 0)).toEqual([
        true,
        true,
        true,
      ]);
      const [next, name] = [scripts.next(), nodes[done % 3]];
      const before = rollbacksOf(world, name);
      const reply = world.whole.call(name, next.args);
      const { shown } = next;
      const texts = reply.items?.map(textOf) ?? [textOf(reply)];
      const expected = single.whole.call("an1", replayOf(next, texts)).items?.map(textOf);
      expect({ shown, texts }).toEqual({ shown, texts: expected });
      const excess = Math.max(0, rollbacksOf(world, name) - before - next.rollbacksMax);
      expect({ shown, excess }).toEqual({ shown, excess: 0 });
      if (done % 6 === 5) expect(new Set(both(contentsCall())).size).toBe(1);
    }
  },
);

long(
  test.each([
    ["the last name of KEYS", "local k = redis.call('KEYS', 'job:*') return redis.call('DEL', k[#k])"],
    [
      "the middle name of KEYS",
      "local k = redis.call('KEYS', 'job:*') return redis.call('DEL', k[math.ceil(#k / 2)])",
    ],
    [
      "the last name of a SCAN step",
      "local k = redis.call('SCAN', 0, 'COUNT', 150)[2] return redis.call('DEL', k[#k])",
    ],
    ["RANDOMKEY", "return redis.call('DEL', redis.call('RANDOMKEY'))"],
  ]),
)("a script deletes %s in a few rounds, while other keys keep expiring", (_, body) => {
  const world = newWorld();
  for (const machine of world.whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 3, backgroundMsMax: 3.1, loopMsMax: 3.1 };
  const talk = world.connect(
    "an1",
    script(eachTagged(300, "job", "redis.call('SET', key, 1, 'PX', 100 + 3 * i)")),
  );
  world.whole.run(100);
  for (let left = 4; left > 0; left--) {
    const before = rollbacksOf(world);
    expect(talk.ask(script(body))).toEqual(["1"]);
    expect(rollbacksOf(world) - before).toBeLessThan(5);
  }
});

test("a loop that only a guessed value makes endless ends soon", () => {
  const world = newWorld();
  const talk = world.connect("an1", "SADD {c}set 1 2 3 4");
  const body =
    "local n, t = redis.call('SCARD', '{c}set'), 0 while t < 100 do t = t + n redis.sha1hex(t) end return t";
  const { CryptoHasher } = Bun;
  using hashes = spyOn(CryptoHasher.prototype, "digest");
  expect(talk.ask(script(body, "{a}own", "{b}own"))).toEqual(["100"]);
  expect(hashes.mock.calls.length).toBeWithin(25, 200_000);
});

/** `branch` runs when `{c}flag`, or one of the keys that it leads to, is missing or guessed to be. */
const unlessFlag = (branch) =>
  script(
    `local key = '{c}flag' for i = 1, 5 do
      key = redis.call('GET', key) if not key or #key ~= 3 + i then ${branch} break end
    end return redis.call('INCR', KEYS[1])`,
    "{a}n",
    "{b}n",
  );
const setFlags = "MSET {c}flag {b}1 {b}1 {c}22 {c}22 {b}333 {b}333 {c}4444 {c}4444 {b}55555";

long(test)("a branch that only a guess takes may need too many bytes", () => {
  const world = newWorld();
  fill(world, ["{a}big", "{b}big", "{c}big"], 9_000_000);
  const talk = world.connect("an1", setFlags);
  const branch = "redis.call('MGET', '{a}big', '{b}big', '{c}big')";
  expect(talk.ask(unlessFlag(branch))).toEqual(["1"]);
  expect(talk.ask("DEL {c}flag", unlessFlag(branch), "GET {a}n")).toEqual([
    "1",
    expect.stringContaining("more than 16 MB"),
    "1",
  ]);
});

long(test)("a branch that only a guess takes may list too many names", () => {
  const world = newWorld();
  for (const tag of "abc")
    world.connect(
      `${tag}n1`,
      script("for i = 1, 9 do redis.call('SET', KEYS[1] .. i .. ('x'):rep(1000000), 1) end", `{${tag}}`),
    );
  const talk = world.connect("an1", setFlags);
  expect(talk.ask(unlessFlag("redis.call('KEYS', '*')"))).toEqual(["1"]);
  expect(talk.ask("DEL {c}flag", unlessFlag("redis.call('KEYS', '*')")).at(-1)).toContain("16 MB of names");
});

const guessingC = (branch) =>
  script(
    `if not redis.call('GET', '{b}flag') then ${branch} end return redis.call('INCR', KEYS[1])`,
    "{a}n",
    "{b}n",
  );

test.each(["redis.call('GET', '{c}key')", "redis.call('DBSIZE')"])(
  "a guess may need a shard that is down: %s",
  (branch) => {
    const world = newWorld();
    const talk = world.connect("an1", "SET {b}flag 1");
    world.whole.machine("cn1").kill();
    expect(talk.ask(guessingC(branch), guessingC(branch))).toEqual(["1", "2"]);
  },
);

test("a guess may need a shard that is out of memory", () => {
  const talk = newWorld().connect(
    "an1",
    "SET {b}flag 1",
    "SETRANGE {c}big 200000 x",
    "CONFIG SET maxmemory 100kb",
  );
  expect(talk.ask(guessingC("redis.call('GET', '{c}key')"))).toEqual(["1"]);
});

const sumOfPages = (term) =>
  script(`local sum = 0 ${eachTagged(30, "page", `sum = sum + ${term}`)} return sum`);

test("a script needs no values to delete keys, overwrite them, or change their TTLs", () => {
  const world = newWorld();
  const pages = tagged(30, "page");
  fill(world, pages, 900_000);
  const talk = world.connect("an1", "HSET {b}hash f 1", "RPUSH {c}list 1");
  const types =
    "return {redis.call('TYPE', '{b}hash'), redis.call('SCAN', 0, 'COUNT', 99, 'TYPE', 'list')[2]}";
  const bytes = loggedBytes(world, () => {
    expect(
      talk.ask(
        sumOfPages("redis.call('EXPIRE', key, 1000)"),
        sumOfPages("redis.call('TTL', key)"),
        script(types),
      ),
    ).toEqual(["30", "30000", "[hash, [{c}list]]"]);
    expect(talk.ask(...pages.flatMap((key) => [`TTL ${key}`, `STRLEN ${key}`])).join()).toBe(
      pages.map(() => "1000,900000").join(),
    );
    expect(
      talk.ask(
        script("return redis.call('PERSIST', KEYS[2]) + redis.call('PERSIST', KEYS[3])", ...pages),
        `TTL ${pages[2]}`,
      ),
    ).toEqual(["2", "-1"]);
    expect(
      talk.ask(
        sumOfPages("(i < 15 and redis.call('SET', key, 'new', 'KEEPTTL') and #redis.call('GET', key) or 0)"),
      ),
    ).toEqual(["45"]);
    expect(talk.ask(`GET ${pages[4]}`, `TTL ${pages[4]}`)).toEqual(["new", "1000"]);
    expect(
      talk.ask(script("return redis.call('DEL', unpack(redis.call('KEYS', 'page:*')))"), "DBSIZE"),
    ).toEqual(["30", "2"]);
  });
  expect(bytes).toBeWithin(1000, 900_000);
});

test("a script that reads many values gets them in a few rounds", () => {
  const world = newWorld();
  fill(world, tagged(300, "page"), 24_000);
  const body = `local sum = 0 ${eachTagged(300, "page", "sum = sum + #redis.call('GET', key)")} return sum`;
  expect(world.connect("an1").ask(script(body))).toEqual(["7200000"]);
  expect(rollbacksOf(world)).toBeLessThan(7);
});

test("a TTL that a script sets and removes again fails a WATCH", () => {
  const world = newWorld();
  const talk = world.connect("an1", "MSET {a}k 1 {b}k 1 {c}k 1");
  const watchers = [..."abc"].map((tag) => world.connect("an1", `WATCH {${tag}}k`));
  talk.ask(
    script(
      "for _, k in ipairs(redis.call('KEYS', '*')) do redis.call('EXPIRE', k, 9) redis.call('PERSIST', k) end",
    ),
  );
  expect(watchers.map((each) => each.ask("MULTI", "PING", "EXEC").at(-1))).toEqual([
    "(nil)",
    "(nil)",
    "(nil)",
  ]);
  expect(talk.ask("TTL {b}k", "MGET {a}k {b}k {c}k")).toEqual(["-1", "[1, 1, 1]"]);
});

test("a hash whose fields expire exists for a script exactly until the last one has", () => {
  const world = newWorld();
  for (const machine of world.whole.machines)
    machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 3, backgroundMsMax: 3.1, loopMsMax: 3.1 };
  const talk = world.connect("an1");
  const now = "local time = redis.call('TIME') local nowMs = time[1] * 1000 + math.floor(time[2] / 1000)";
  const store =
    "redis.call('HSET', key, 'f', 1) redis.call('HPEXPIREAT', key, nowMs + 100 + 7 * i, 'FIELDS', 1, 'f')";
  const [startMs] = talk.ask(script(`${now} ${eachTagged(30, "hash", store)} return nowMs`));
  const check = `local exists = redis.call('EXISTS', key) sum = sum + exists
    if (exists == 1) ~= (${startMs} + 100 + 7 * i > nowMs) then wrong = wrong + 1 end`;
  const replies = [];
  while (replies.length < 50 && replies.at(-1)?.endsWith(" 0]") !== true)
    replies.push(
      ...talk.ask(
        script(`${now} local sum, wrong = 0, 0 ${eachTagged(30, "hash", check)} return {wrong, sum}`),
      ),
    );
  expect(replies.length).toBeGreaterThan(2);
  expect(replies.filter((reply) => !reply.startsWith("[0, "))).toEqual([]);
});

/** Each key names the next, on another shard. */
function worldWithChain(length) {
  const world = newWorld();
  const keys = tagged(length + 1, "link");
  world.connect(
    "an1",
    `MSET ${keys
      .slice(1)
      .map((next, at) => `${keys[at]} ${next}`)
      .join(" ")}`,
  );
  const body = `local k = '${keys[0]}' for i = 1, ${length} do k = redis.call('GET', k) end redis.call('SET', '{b}end', k) return k`;
  return { world, call: ["EVAL", body, "0"], last: keys.at(-1) };
}

test("only the round that commits counts in the statistics", () => {
  const { world, call, last } = worldWithChain(6);
  for (const name of nodes) world.whole.call(name, ["CONFIG", "RESETSTAT"]);
  expect(textOf(world.whole.call("an1", call))).toBe(last);
  expect(rollbacksOf(world)).toBeGreaterThan(2);
  const fields = [
    "cmdstat_get:calls=",
    "cmdstat_set:calls=",
    "keyspace_hits:",
    "keyspace_misses:",
    "total_error_replies:",
    "failed_calls=",
  ];
  expect(fields.map((label) => sumOfField(world, label))).toEqual([6, 1, 6, 0, 0, 0]);
});

test("a script invalidates only the keys that it has changed", () => {
  const { world, call } = worldWithChain(6);
  const readers = nodes.map((name) => world.connect(name, "HELLO 3", "CLIENT TRACKING ON BCAST"));
  world.whole.run(1000);
  for (const reader of readers) reader.takePushes();
  world.whole.call("an1", call);
  world.whole.run(1000);
  for (const reader of readers) expect([...new Set(reader.takePushes())]).toEqual(["[invalidate, [{b}end]]"]);
});

test.each([
  [5, "[link:{c}5, 1]"],
  [200, "[(nil), (nil)]"],
])("a script of %d rounds whose client has disconnected", (length, expected) => {
  const { world, call } = worldWithChain(length);
  const client = world.whole.connect("an1");
  for (const args of [call, ["SET", "{c}after", "1"]]) client.send(args, () => undefined);
  world.whole.runUntil("the first round", () => rollbacksOf(world) > 0);
  client.close();
  world.whole.run(2000);
  expect(rollbacksOf(world)).toBeLessThan(20);
  expect([preparedIn(world), world.connect("an1").ask("MGET {b}end {c}after")]).toEqual([
    [0, 0, 0],
    [expected],
  ]);
});

test("a script that is given up for a half-closed client costs no element of the pops around it", () => {
  const { world, call } = worldWithChain(200);
  world.connect("an1").ask("RPUSH {b}jobs one two");
  const client = world.whole.connect("an1");
  const replies = [];
  world.whole.run(10);
  for (const args of [["LPOP", "{b}jobs"], call, ["LPOP", "{b}jobs"]])
    client.send(args, (reply) => replies.push(reply?.text));
  client.endInput();
  world.whole.run(2000);
  expect(replies).toEqual(["one", undefined, undefined]);
  expect(world.connect("an1").ask("LRANGE {b}jobs 0 -1")).toEqual(["[two]"]);
});
