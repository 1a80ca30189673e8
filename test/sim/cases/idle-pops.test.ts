// A pop that finds nothing stays out of the log, and clients cannot tell: the order of service, timeouts and CLIENT UNBLOCK are as if it
// were logged at once, also through failovers.

import { describe, expect, test } from "bun:test";
import { long } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const nil = "(nil)";

/** A shard of three nodes with a gateway. `ways` lead to its leader. */
function cluster({ settings = {}, ...options } = {}) {
  const world = new GatewayWorld({ settings: { standalone: "yes", ...settings }, ...options }).form();
  const [shard] = world.shards;
  const { leader } = shard;
  const follower = shard.machines.find((machine) => machine !== leader);
  const gateway = world.addGateway();
  const run = (ms) => world.whole.run(ms);
  run(500);
  return {
    world,
    shard,
    leader,
    run,
    ways: { leader, follower, gateway },
    lastIndex: (of = shard) => of.leader.process.node.raftStatus().log.currentIndex,
    /** A connection whose command has reached the leader. */
    blocked(node, line) {
      const talk = world.talk(node);
      talk.send(line);
      run(30);
      return talk;
    },
    /** Returns while the leader's newest entry is not committed, and will not be for a while. */
    untilProposed() {
      for (const machine of shard.machines) if (machine !== leader) machine.process.standStill(50);
      world.whole.runUntil("the entry", () => leader.process.node.raftStatus().log.clientAttachedEntries > 0);
    },
    msUntilReply(talk) {
      const startMs = world.whole.time.nowMs;
      const replies = talk.ask();
      return { replies, ms: world.whole.time.nowMs - startMs };
    },
  };
}

test("a blocked move stays blocked when it is logged while the data exceed maxmemory", () => {
  const { blocked, leader, world } = cluster();
  const writer = world.talk(leader, "CONFIG SET maxmemory 3mb");
  const worker = blocked(leader, "BLMOVE l m LEFT RIGHT 0");
  writer.ask("SETRANGE large 4000000 x");
  writer.ask("DEL l");
  writer.ask("DEL large", "RPUSH l job");
  expect(worker.ask()).toEqual(["job"]);
});

const emptyReplies = {
  "LPOP l": nil,
  "RPOP l 2": nil,
  "LMPOP 2 l m LEFT": nil,
  "LMOVE l m LEFT RIGHT": nil,
  "RPOPLPUSH l m": nil,
  "BLPOP l m 0.05": nil,
  "BRPOP l 0.05": nil,
  "BLMPOP 0.05 1 l RIGHT": nil,
  "BLMOVE l m LEFT RIGHT 0.05": nil,
  "BRPOPLPUSH l m 0.05": nil,
  "SPOP s": nil,
  "SPOP s 2": "[]",
  "SMOVE s t a": "0",
  "ZPOPMIN z": "[]",
  "ZPOPMAX z 2": "[]",
  "ZMPOP 1 z MIN": nil,
  "BZPOPMIN z 0.05": nil,
  "BZPOPMAX z 0.05": nil,
  "BZMPOP 0.05 1 z MAX": nil,
  "XREADGROUP GROUP g c STREAMS x >": nil,
  "XREADGROUP GROUP g c BLOCK 50 CLAIM 10 STREAMS x >": nil,
  "XREAD BLOCK 50 STREAMS x $": nil,
  "LPOP l -1": expect.stringContaining("must be positive"),
  "BLPOP l soon": expect.stringContaining("timeout is not a float"),
};

function expectNoEntries({ lastIndex, world }, nodes, shard) {
  world.talk(nodes[0], "XGROUP CREATE x g $ MKSTREAM", "XGROUP CREATECONSUMER x g c");
  const talks = nodes.map((node) => world.talk(node));
  const before = lastIndex(shard);
  for (const talk of talks)
    for (const [line, reply] of Object.entries(emptyReplies))
      expect([line, talk.ask(line), lastIndex(shard)]).toEqual([line, [reply], before]);
}

describe("pops that find nothing write no entry", () => {
  test("on the leader, through a follower and through a gateway", () => {
    const idle = cluster();
    expectNoEntries(idle, Object.values(idle.ways));
  });

  test("with a witness", () => {
    const idle = cluster({ hasWitness: true });
    expectNoEntries(idle, [idle.leader, idle.ways.gateway]);
  });

  long(test)("through a node of another shard", () => {
    const { blocked, lastIndex, leader, run, ways, world } = cluster({ shards: 2 });
    world.migrate("b", 1);
    run(3000);
    const before = lastIndex(world.shards[1]);
    for (const node of [leader, ways.gateway])
      for (const line of ["BRPOP {b}l 0.05", "RPOPLPUSH {b}l {b}m"])
        expect(world.talk(node).ask(line)).toEqual([nil]);
    const workers = [leader, ways.gateway, leader].map((node) => blocked(node, "BLPOP {b}l 0"));
    expect(lastIndex(world.shards[1])).toBe(before);
    world.talk(leader, "RPUSH {b}l 1");
    world.migrate("b", 0);
    world.talk(leader, "RPUSH {b}l 2 3");
    const [first, ...others] = workers.flatMap((worker) => worker.ask());
    expect([first, others.sort()]).toEqual(["[{b}l, 1]", ["[{b}l, 2]", "[{b}l, 3]"]]);
  });

  test("while other keys are written", () => {
    const { lastIndex, leader, run, ways, world } = cluster();
    const [writer, worker] = [world.talk(leader), world.talk(ways.gateway)];
    const before = lastIndex();
    for (let round = 0; round < 10; round++) {
      writer.send("MULTI", "SET a 1", "INCR b", "EXEC");
      worker.send("BRPOP l 0.1");
      run(50);
      writer.ask("SET c 1");
      expect(worker.ask()).toEqual([nil]);
    }
    expect(lastIndex()).toBe(before + 20);
  });

  test("unless a node or the gateway is too old for that", () => {
    const old = cluster({ settings: { "max-feature-level": "18" } });
    const current = cluster();
    for (const [{ lastIndex, world }, node] of [
      [old, old.leader],
      [current, current.world.addGateway({ featureLevel: 18 })],
    ]) {
      const talk = world.talk(node);
      const before = lastIndex();
      expect([talk.ask("BRPOP l 0.05"), lastIndex()]).toEqual([[nil], before + 2]);
    }
  });
});

describe("blocked clients are served", () => {
  test("in their order, whether they are in the log or not", () => {
    const { blocked, leader, ways, world } = cluster();
    const writer = world.talk(leader);
    const workers = [blocked(ways.gateway, "BLPOP l 0"), blocked(ways.follower, "BLPOP l 0")];
    // It logs those two.
    writer.ask("DEL l");
    workers.push(blocked(leader, "BLPOP l 0"), blocked(ways.follower, "BLPOP other l 0"));
    workers.push(blocked(ways.gateway, "BLPOP l 0"));
    writer.ask("DEL other");
    workers.push(blocked(leader, "BLPOP l 0"));
    writer.ask("RPUSH l 0 1 2 3 4 5");
    expect(workers.flatMap((worker) => worker.ask())).toEqual(workers.map((_, at) => `[l, ${at}]`));
  });

  test("right after the write, before any other command", () => {
    const { blocked, leader, ways, world } = cluster();
    const writer = world.talk(leader);
    for (const [lines, replies] of [
      [["RPUSH l a"], ["1"]],
      [
        ["MULTI", "RPUSH l a", "LLEN l", "EXEC"],
        ["OK", "QUEUED", "QUEUED", "[1, 1]"],
      ],
      [[`EVAL "return redis.call('RPUSH', 'l', 'a')" 0`], ["1"]],
      [
        ["RPUSH m a", "RENAME m l"],
        ["1", "OK"],
      ],
      [
        ["SELECT 1", "RPUSH l a", "SELECT 0", "SWAPDB 0 1"],
        ["OK", "1", "OK", "OK"],
      ],
    ]) {
      const worker = blocked(ways.gateway, "BLPOP l 9");
      expect(writer.ask(...lines, "LPOP l")).toEqual([...replies, nil]);
      expect(worker.ask()).toEqual(["[l, a]"]);
    }
  });

  test("by the moves of other blocked clients, which are in the log or not", () => {
    const { blocked, leader, ways, world } = cluster();
    const writer = world.talk(leader);
    for (const isLogged of [true, false]) {
      const mover = blocked(ways.follower, "BLMOVE l m LEFT LEFT 9");
      if (isLogged) writer.ask("DEL l");
      const worker = blocked(ways.gateway, "BLPOP m 9");
      expect(writer.ask("RPUSH l a", "LLEN m")).toEqual(["1", "0"]);
      expect([...mover.ask(), ...worker.ask()]).toEqual(["a", "[m, a]"]);
    }
  });

  test("by a write that was under way when they came", () => {
    const { leader, untilProposed, world } = cluster();
    const [writer, worker] = [world.talk(leader), world.talk(leader)];
    for (const [line, reply] of [
      ["BLPOP l 0", "[l, a]"],
      ["LPOP l", "a"],
    ]) {
      writer.send("RPUSH l a");
      untilProposed();
      expect([worker.ask(line), writer.ask()]).toEqual([[reply], ["1"]]);
    }
  });

  test("with the rest of their time once they are logged", () => {
    const { blocked, leader, msUntilReply, run, ways, world } = cluster();
    const worker = blocked(ways.follower, "BLPOP l 1");
    run(570);
    world.talk(leader, "DEL l");
    const { ms, replies } = msUntilReply(worker);
    expect([replies, ms > 350, ms < 450]).toEqual([[nil], true, true]);
  });
});

test("a pipeline keeps its order behind a pop that finds nothing", () => {
  const { ways, world } = cluster();
  for (const node of Object.values(ways))
    expect(world.talk(node).ask("LPOP l", "LLEN l", "LPOP l", "RPUSH l a", "LPOP l", "LPOP l")).toEqual([
      ...[nil, "0", nil, "1", "a", nil],
    ]);
});

test("a client that is not in the log counts as blocked, is shown once, and can be unblocked or leave", () => {
  const { blocked, leader, run, untilProposed, ways, world } = cluster();
  const writer = world.talk(leader);
  for (const node of Object.values(ways)) {
    const [operator, worker] = [world.talk(node, "CONFIG RESETSTAT"), world.talk(node)];
    const [id] = worker.ask("CLIENT ID");
    for (const [how, reply, write] of [
      ["TIMEOUT", nil, null],
      ["ERROR", expect.stringContaining("UNBLOCKED"), null],
      ["TIMEOUT", nil, "DEL l"],
    ]) {
      worker.send("BLPOP l 0");
      run(30);
      expect(operator.ask("INFO clients")[0]).toContain("blocked_clients:1\r");
      expect(operator.ask(`CLIENT LIST ID ${id}`)[0]).toContain(" flags=b ");
      if (write !== null) {
        writer.send(write);
        untilProposed();
      }
      expect([operator.ask(`CLIENT UNBLOCK ${id} ${how}`), worker.ask()]).toEqual([["1"], [reply]]);
      writer.ask();
    }
    expect(operator.ask("INFO commandstats")[0]).toContain("cmdstat_blpop:calls=3,");
    worker.send("BLPOP l 0");
    run(30);
    operator.ask(`CLIENT KILL ID ${id}`);
    run(30);
    expect(writer.ask("RPUSH l a", "LPOP l")).toEqual(["1", "a"]);

    const monitor = world.whole.connect(node.name);
    const shown = [];
    monitor.send(["MONITOR"], null);
    for (let count = 0; count < 9; count++) monitor.expect((line) => shown.push(line?.text ?? ""));
    world.whole.runUntil("the monitor", () => shown.length > 0);
    const watched = blocked(node, "BLPOP watched 0.2");
    writer.ask("DEL watched");
    watched.ask();
    run(30);
    expect(shown.filter((line) => !line.includes("DEL"))).toEqual(["OK", expect.stringContaining("BLPOP")]);
    monitor.close();
  }
  expect(world.leftovers()).toEqual([]);
});

describe("when the leader", () => {
  const faults = {
    "is killed": ({ leader }) => leader.kill(),
    "is paused": ({ leader }) => leader.process.standStill(20_000),
    "is cut off": ({ leader, shard, ways, world }) =>
      world.cut(leader, [...shard.machines.filter((machine) => machine !== leader), ways.gateway]),
    "hands over": ({ leader, world }) => world.talk(leader).send("RAFT.TRANSFER_LEADER"),
  };
  for (const [name, fault] of Object.entries(faults)) {
    test(`${name}, blocked clients wait on for the rest of their time`, () => {
      const idle = cluster({ settings: { standalone: "no", "follower-mode": "proxy" } });
      const { blocked, leader, msUntilReply, run, shard, ways, world } = idle;
      const nodes = [ways.follower, ways.gateway];
      const timed = nodes.map((node) => blocked(node, "BLPOP none 8"));
      const served = nodes.map((node) => blocked(node, "BLPOP l 0"));
      run(1000);
      fault(idle);
      run(5000);
      expect(shard.leader).not.toBe(leader);
      expect(world.talk(shard.leader).ask("RPUSH l a b", "LLEN l")).toEqual(["2", "0"]);
      expect(served.flatMap((worker) => worker.ask()).sort()).toEqual(["[l, a]", "[l, b]"]);
      for (const worker of timed) expect(worker.takeReplies()).toEqual([]);
      const ends = timed.map(msUntilReply);
      expect(ends.flatMap(({ replies }) => replies)).toEqual([nil, nil]);
      expect(ends[0].ms + ends[1].ms).toBeLessThan(2200);
    });
  }

  for (const line of ["LPOP l", "BLPOP l 0.5"]) {
    test(`was replaced without knowing it, ${line} does not miss an element`, () => {
      const { leader, run, shard, world } = cluster();
      const worker = world.talk(leader);
      const others = shard.machines.filter((machine) => machine !== leader);
      if (line !== "LPOP l") worker.send(line);
      run(30);
      const heal = world.cut(leader, others);
      leader.process.standStill(4000);
      run(3000);
      expect(world.talk(others[0]).ask("RPUSH l a")).toEqual(["1"]);
      if (line === "LPOP l") worker.send(line);
      run(1020);
      // A blocked client of a node without a leader does get its timeout, once the node has stepped down.
      if (leader.process.node.raftStatus().role === "leader") expect(worker.takeReplies()).toEqual([]);
      heal();
      if (line === "LPOP l") expect(worker.ask()).toEqual(["a"]);
    });
  }

  test("stays, and a link to it is lost, its clients get no error", () => {
    const { blocked, leader, run, ways, world } = cluster();
    for (const node of [ways.follower, ways.gateway]) {
      const workers = ["BLPOP l 0", "BRPOPLPUSH none other 0.2"].map((line) => blocked(node, line));
      const heal = world.cut(leader, [node]);
      run(400);
      while (world.whole.network.breakOne(new Set([leader.name, node.name])));
      heal();
      run(2000);
      expect(world.talk(leader).ask("RPUSH l a", "LLEN l")).toEqual(["1", "0"]);
      expect(workers.flatMap((worker) => worker.ask())).toEqual(["[l, a]", nil]);
    }
  });
});

const idleIn = (reply) => Number(/idle[,:] (\d+)/.exec(reply)[1]);

test.each(["leader", "follower", "gateway"])(
  "a pop through the %s that is logged without a majority ends at its timeout, and keeps no element",
  (way) => {
    const { world, leader, ways } = cluster();
    const [worker, writer] = [world.talk(ways[way]), world.talk(leader)];
    worker.send("BRPOP l 3");
    world.whole.run(100);
    const others = world.shards[0].machines.filter((machine) => machine !== leader);
    const heals = others.map(({ name }) => world.whole.network.cut(leader.name, name));
    writer.send("LPUSH l job");
    // The followers elect no leader either.
    heals.push(world.whole.network.cut(others[0].name, others[1].name));
    world.whole.run(4500);
    expect(worker.takeReplies()).toEqual(["(nil)"]);
    for (const heal of heals) heal();
    expect(writer.ask()).toEqual(["1"]);
    world.whole.run(2000);
    expect(worker.ask("LRANGE l 0 -1")).toEqual(["[job]"]);
  },
);

describe("an empty XREADGROUP", () => {
  const read = "XREADGROUP GROUP g c STREAMS x >";
  const script = `"return redis.call('XINFO', 'CONSUMERS', 'x', 'g')" 0`;

  function withConsumer() {
    const idle = cluster();
    const worker = idle.world.talk(idle.ways.gateway, "XGROUP CREATE x g $ MKSTREAM", read);
    return { ...idle, worker };
  }

  test("resets the idle time for every reader", () => {
    const { run, ways, worker, world } = withConsumer();
    for (const node of Object.values(ways)) {
      const reader = world.talk(node);
      for (const lines of [
        ["XINFO CONSUMERS x g"],
        [`EVAL_RO ${script}`],
        [`EVAL ${script}`],
        ["MULTI", "SET a 1", "XINFO CONSUMERS x g", "EXEC"],
        ["COPY x y REPLACE", "XINFO CONSUMERS y g"],
      ]) {
        run(600);
        worker.ask(read);
        expect([lines, idleIn(reader.ask(...lines).at(-1)) < 200]).toEqual([lines, true]);
      }
      for (const line of ["DUMP x", "XINFO STREAM x FULL"]) {
        run(50);
        const [before] = reader.ask(line);
        worker.ask(read);
        const [shown] = reader.ask(line);
        expect(shown).not.toBe(before);
        // The same, now from the log.
        expect(reader.ask("XACK x g 1-1", line)).toEqual(["0", shown]);
      }
    }
  });

  long(test)("is logged twice a minute, so that a new leader knows of it", () => {
    const { lastIndex, leader, run, shard, worker, world } = withConsumer();
    const before = lastIndex();
    for (let second = 0; second < 62; second++) worker.ask("XREADGROUP GROUP g c BLOCK 1000 STREAMS x >");
    expect(lastIndex()).toBe(before + 2);
    leader.kill();
    run(3000);
    expect(idleIn(world.talk(shard.leader).ask("XINFO CONSUMERS x g")[0])).toBeLessThan(10_000);
  });

  test("is served in order, and hears that its stream is gone", () => {
    const { blocked, leader, ways, world } = withConsumer();
    const writer = world.talk(leader, "XGROUP CREATECONSUMER x g d");
    const wait = (consumer) =>
      blocked(ways.follower, `XREADGROUP GROUP g ${consumer} COUNT 1 BLOCK 0 STREAMS x >`);
    const workers = ["d", "c"].map(wait);
    writer.ask("XADD x 1-1 f v", "XADD x 2-1 f v", "PEXPIRE x 300");
    expect(workers.flatMap((worker) => worker.ask())).toEqual([
      "[[x, [[1-1, [f, v]]]]]",
      "[[x, [[2-1, [f, v]]]]]",
    ]);
    expect(wait("c").ask()).toEqual([expect.stringContaining("NOGROUP")]);
  });

  test("gets the entries of a change feed at once", () => {
    const { blocked, leader, world } = cluster();
    const writer = world.talk(leader, "CHANGEFEED CREATE f", "SET a 1");
    const key = "f";
    writer.ask(`XGROUP CREATE ${key} g $`, `XGROUP CREATECONSUMER ${key} g c`);
    const worker = blocked(leader, `XREADGROUP GROUP g c BLOCK 0 STREAMS ${key} >`);
    expect(writer.ask("SET b 1", `XPENDING ${key} g`)[1]).toStartWith("[1, ");
    expect(worker.ask()[0]).toContain("key, b");
  });
});
