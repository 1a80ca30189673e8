// What a follower answers itself or forwards although it redirects, and what a node says of itself in `standalone` mode.

import { describe, expect, test } from "bun:test";
import { textOf } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

function clusterIn(mode) {
  const world = new VirtualWorld({ seed: 4, machines: 3, settings: { "follower-mode": mode } });
  world.formCluster();
  return world;
}

/** One connection; returns a function that sends a command and gives its reply. */
function connection(world, target) {
  const client = world.connect(target);
  return (...args) => {
    let answer;
    client.send(args, (reply) => (answer = reply === null ? "lost" : textOf(reply)));
    world.runUntil(args[0], () => answer !== undefined);
    return answer;
  };
}

const noWrites = "#!lua flags=no-writes\nreturn redis.call('GET', KEYS[1])";
const library =
  "#!lua name=lib\nredis.register_function{function_name='get', flags={'no-writes'}, callback=function(keys) return redis.call('GET', keys[1]) end}";

describe("a follower that redirects", () => {
  test("answers commands without keys, with the newest data", () => {
    const world = clusterIn("redirect");
    const [leader, follower] = [connection(world, "n1"), connection(world, "n2")];
    for (let count = 1; count <= 5; count++) {
      leader("SET", `k${count}`, "v");
      expect(follower("DBSIZE")).toBe(String(count));
    }
    expect(follower("KEYS", "k1")).toBe("[k1]");
    expect(follower("SCAN", "0", "MATCH", "k2")).toBe("[0, [k2]]");
    const sha = follower("SCRIPT", "LOAD", "return 7");
    expect([follower("SCRIPT", "EXISTS", sha), follower("EVALSHA", sha, "0")]).toEqual(["[1]", "7"]);
    expect([follower("SCRIPT", "FLUSH"), follower("FUNCTION", "LIST")]).toEqual(["OK", "[]"]);
    expect(follower("ACL", "SETUSER", "ann")).toBe("OK");
    expect([follower("MULTI"), follower("FLUSHALL"), follower("DBSIZE"), follower("EXEC")]).toEqual([
      "OK",
      "QUEUED",
      "QUEUED",
      "[OK, 0]",
    ]);
    expect(follower("GET", "k1")).toStartWith("-MOVED ");
  });

  test("serves no-writes scripts, XREAD BLOCK and WATCH after READONLY", () => {
    const world = clusterIn("redirect");
    const [leader, follower] = [connection(world, "n1"), connection(world, "n2")];
    leader("SET", "k", "old");
    leader("FUNCTION", "LOAD", library);
    world.run(1000);
    expect(follower("EVAL", noWrites, "1", "k")).toStartWith("-MOVED ");
    follower("READONLY");
    const { raft } = world.leader.process.node.member;
    const { lastIndex } = raft;
    expect([follower("EVAL", noWrites, "1", "k"), follower("FCALL", "get", "1", "k")]).toEqual([
      "old",
      "old",
    ]);
    expect(raft.lastIndex).toBe(lastIndex);
    world.settle();
    const sha = leader("SCRIPT", "LOAD", noWrites);
    world.run(1000);
    expect(follower("EVALSHA", sha, "1", "k")).toBe("old");
    expect(follower("EVAL", "return redis.call('GET', KEYS[1])", "1", "k")).toStartWith("-MOVED ");

    world.time.after(200, () => world.connect("n1").send(["XADD", "s", "1-1", "f", "v"], () => undefined));
    expect(follower("XREAD", "BLOCK", "0", "STREAMS", "s", "$")).toBe("[[s, [[1-1, [f, v]]]]]");
    expect(follower("XREAD", "BLOCK", "100", "STREAMS", "s", "$")).toBe("(nil)");

    const transaction = () => [follower("MULTI"), follower("GET", "k"), follower("EXEC")].at(-1);
    expect([follower("WATCH", "k"), transaction()]).toEqual(["OK", "[old]"]);
    follower("WATCH", "k");
    leader("SET", "k", "new");
    expect([follower("GET", "k"), transaction()]).toEqual(["new", "(nil)"]);
  });

  test("counts the redirections of plain clients only", () => {
    const world = clusterIn("redirect");
    const [plain, ofCluster] = [connection(world, "n2"), connection(world, "n2")];
    ofCluster("CLUSTER", "SLOTS");
    for (let left = 3; left > 0; left--) for (const client of [plain, ofCluster]) client("GET", "k");
    expect(plain("INFO", "stats")).toContain("recent_plain_client_redirects:3\r\n");
    world.run(121_000);
    expect(plain("INFO", "stats")).toContain("recent_plain_client_redirects:0\r\n");
  });
});

describe("in standalone mode", () => {
  test.each(["n1", "n2"])("%s is a master without replicas, and no Sentinel", (name) => {
    const ask = connection(clusterIn("standalone"), name);
    const info = ask("INFO");
    for (const line of ["redis_mode:standalone", "role:master", "connected_slaves:0"])
      expect(info).toContain(`\n${line}\r\n`);
    expect(info).not.toMatch(/master_host|slave0/);
    expect(ask("HELLO", "2")).toContain("mode, standalone, role, master");
    expect(ask("ROLE")).toMatch(/^\[master, \d+, \[\]\]$/);
    for (const args of [["SENTINEL"], ["SENTINEL", "masters"], ["sentinel", "nonsense"]])
      expect(ask(...args)).toStartWith(`-ERR unknown command '${args[0]}'`);
  });

  test("a client is never redirected, whatever it has sent and whoever leads", () => {
    const world = clusterIn("standalone");
    const ask = connection(world, "n1");
    expect(ask("CLUSTER", "SLOTS")).toStartWith("[[0, 16383");
    expect(ask("RAFT.TRANSFER_LEADER")).toBe("OK");
    for (let count = 1; count <= 10; count++) {
      expect(ask("INCR", "n")).toBe(String(count));
      world.run(200);
    }
    expect(ask("RAFT.CONFIG", "GET", "follower-proxy")).toBe("[follower-proxy, standalone]");
  });
});
