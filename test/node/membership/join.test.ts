import { describe, expect, test } from "bun:test";
import { Joiner, type JoinResult } from "../../../src/node/membership/join.ts";
import { Config } from "../../../src/config/config.ts";
import { errorFor } from "../../../src/resp/errors.ts";
import { plainStation } from "../../sim/world/virtual-network.ts";
import { VirtualClock } from "../../sim/world/virtual-time.ts";
import { ScriptedNetwork } from "../scripted-node.ts";
import { silentLogger } from "../../support/silent-logger.ts";

const clusterId = "0123456789abcdef0123456789abcdef";
const added = `*2\r\n:5\r\n+${clusterId}\r\n`;
const timeoutMs = 3000;

function join(
  world: ScriptedNetwork,
  ...hosts: readonly string[]
): { results: JoinResult[]; joiner: Joiner } {
  return joinWith(new Config(), world, hosts);
}

function joinWith(config: Config, world: ScriptedNetwork, hosts: readonly string[]): ReturnType<typeof join> {
  const station = plainStation("n5");
  const results: JoinResult[] = [];
  const joiner = new Joiner(
    {
      config,
      network: world.network.of(station),
      clock: new VirtualClock(world.time, station),
      logger: silentLogger,
      credentials: null,
      featureLevel: 7,
      request: request.split(" "),
      nodeId: 5,
      addresses: hosts.map((host) => ({ host, port: 6379 })),
      timeoutMs,
    },
    (result) => results.push(result),
  );
  return { results, joiner };
}

const request = "RAFT.NODE ADD 5 n5:6379 lab";
/** With the feature level. */
const ask = `${request} 7`;

describe("Joiner", () => {
  test.each([
    ["1000", "failed"],
    ["5000", "added"],
  ])("with election-timeout %s and a leader that takes 12 seconds, the join has %s", (text, kind) => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => added, 12_000);
    const config = new Config();
    config.load("election-timeout", text, { kind: "flag", detail: "test" });
    const { results } = joinWith(config, world, ["n1"]);
    world.run(20_000);
    expect(results).toMatchObject([{ kind }]);
  });

  test("gives up a connection to an address where nobody answers after connection-timeout", () => {
    const world = new ScriptedNetwork();
    world.network.cut("n5", "n1");
    world.listen("n2", () => added);
    const config = new Config();
    config.load("connection-timeout", "1000", { kind: "flag", detail: "test" });
    const { results } = joinWith(config, world, ["n1", "n2"]);
    world.run(1500);
    expect(results).toEqual([{ kind: "added", clusterId }]);
  });

  test("does not advise to remove a running member whose address this node announces", () => {
    const world = new ScriptedNetwork();
    const refusal = errorFor.addressInUse(3);
    world.listen("n1", () => `-${refusal}\r\n`);
    const { results } = join(world, "n1");
    world.run(1200);
    const reason = expect.stringMatching(/^n1:6379: this node announces the address of node 3.* --addr /);
    expect(results).toEqual([{ kind: "failed", reason, refusals: [refusal] }]);
  });

  test("asks again while the leader may not have seen the member at this address end", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => (world.heard.length < 3 ? `-${errorFor.addressInUse(3)}\r\n` : added));
    const { results } = join(world, "n1");
    world.run(500);
    expect(results).toEqual([{ kind: "added", clusterId }]);
  });

  test("asks a node to add this one, and gives the cluster's id", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => added);
    const { results } = join(world, "n1");
    world.run(100);
    expect(world.heard).toEqual([`n1: ${ask}`]);
    expect(results).toEqual([{ kind: "added", clusterId }]);
  });

  test("asks a node that knows no feature levels without its own", () => {
    const world = new ScriptedNetwork();
    const wrongArity = "-ERR wrong number of arguments for 'raft.node' command\r\n";
    world.listen("n1", (line) => (line === request ? added : wrongArity));
    const { results } = join(world, "n1");
    world.run(100);
    expect(world.heard).toEqual([`n1: ${ask}`, `n1: ${request}`]);
    expect(results).toEqual([{ kind: "added", clusterId }]);
  });

  test("follows redirections to the leader, also to one in brackets", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => "-MOVED 0 n2:6379\r\n");
    world.listen("n2", () => "-MOVED 0 [fe80::1]:6379\r\n");
    world.listen("fe80::1", () => added);
    const { results } = join(world, "n1");
    world.run(100);
    expect(world.heard).toEqual([`n1: ${ask}`, `n2: ${ask}`, `fe80::1: ${ask}`]);
    expect(results).toEqual([{ kind: "added", clusterId }]);
  });

  test("joins no cluster whose id would break the lines of INFO", () => {
    for (const id of [clusterId.slice(1), `${clusterId.slice(2)}\r\n`, `${clusterId.slice(1)} `]) {
      const world = new ScriptedNetwork();
      world.listen("n1", () => `*2\r\n:5\r\n$${id.length}\r\n${id}\r\n`);
      const { results } = join(world, "n1");
      world.run(100);
      expect(results.map(({ kind }) => kind)).toEqual(["failed"]);
    }
  });

  test("does not follow redirections for ever", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => "-MOVED 0 n1:6379\r\n");
    const { results } = join(world, "n1");
    world.run(5000);
    expect(world.heard.length).toBe(6);
    expect(results.map(({ kind }) => kind)).toEqual(["failed"]);
  });

  test("tries the next address when one cannot be reached", () => {
    const world = new ScriptedNetwork();
    world.network.switchOn("n1");
    world.listen("n2", () => added);
    const { results } = join(world, "n1", "n2");
    world.run(100);
    expect(results).toEqual([{ kind: "added", clusterId }]);
  });

  test.each([
    "CLUSTERDOWN No raft leader",
    "ERR one voting change only",
    "NOCLUSTER No Raft Cluster",
    "LOADING x",
  ])("asks again after %p", (error) => {
    const world = new ScriptedNetwork();
    let refusals = 3;
    world.listen("n1", () => (refusals-- > 0 ? `-${error}\r\n` : added));
    const { results } = join(world, "n1");
    world.run(1000);
    expect([world.heard.length, results]).toEqual([4, [{ kind: "added", clusterId }]]);
  });

  test("asks again, under the same id, when the answer was lost", () => {
    const world = new ScriptedNetwork();
    let losses = 1;
    world.listen("n1", () => (losses-- > 0 ? "close" : added));
    const { results } = join(world, "n1");
    world.run(1000);
    expect([world.heard, results]).toEqual([[`n1: ${ask}`, `n1: ${ask}`], [{ kind: "added", clusterId }]]);
  });

  test("gives up at once after a refusal that will not go away", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => "-ERR node id has already been used in this cluster\r\n");
    const { results } = join(world, "n1");
    world.run(100);
    expect(results).toEqual([
      {
        kind: "failed",
        reason: "n1:6379: ERR node id has already been used in this cluster",
        refusals: ["ERR node id has already been used in this cluster"],
      },
    ]);
  });

  test("gives up when time is up", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => "-CLUSTERDOWN No raft leader\r\n");
    const { results } = join(world, "n1");
    world.run(timeoutMs - 100);
    expect(results).toEqual([]);
    world.run(400);
    expect(results.map(({ kind }) => kind)).toEqual(["failed"]);
  });

  test("says no more after cancel()", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => added);
    const { results, joiner } = join(world, "n1");
    joiner.cancel();
    world.run(1000);
    expect(results).toEqual([]);
  });

  test("does not take an answer for another node for its own", () => {
    const world = new ScriptedNetwork();
    world.listen("n1", () => `*2\r\n:6\r\n+${clusterId}\r\n`);
    const { results } = join(world, "n1");
    world.run(1000);
    expect(results.map(({ kind }) => kind)).toEqual(["failed"]);
  });
});
