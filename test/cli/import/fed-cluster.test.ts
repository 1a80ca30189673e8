import { afterEach, expect, test } from "bun:test";
import { FedCluster } from "../../../src/cli/import/fed-cluster.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { FakeNode } from "../fake-node.ts";

const info = "raft_state:up\r\n";
const nodes: FakeNode[] = [];

afterEach(() => {
  for (const node of nodes.splice(0)) node.stop();
});

/** A node that runs what it is given, after `before` has had a look; null from that breaks the connection. */
function start(before: (args: readonly string[], run: () => string) => string | null | undefined) {
  const data = new CommandHarness();
  const node = new FakeNode((args) => {
    if (args[0] === "INFO") return `$${info.length}\r\n${info}\r\n`;
    if (args[0] === "HELLO") return "*0\r\n";
    const run = (): string => {
      const reply = data.runArgs([args[0]!.toLowerCase(), ...args.slice(1)]);
      if (reply.startsWith("(error)")) return `-${reply.slice(8)}\r\n`;
      const text: string = reply.startsWith('"') ? JSON.parse(reply) : reply;
      return `$${text.length}\r\n${text}\r\n`;
    };
    const answer = before(args, run);
    return answer === undefined ? run() : answer;
  });
  nodes.push(node);
  return { data, cluster: new FedCluster(node.address, null) };
}

const increments = [{ dbIndex: 0, args: ["INCR", "n"] }];

test("FedCluster runs each write once, though answers are lost and leaders change", async () => {
  let runs = 0;
  const { data, cluster } = start((args, run) => {
    if (args[1] !== "RUN") return undefined;
    runs += 1;
    if (runs === 2) return "-CLUSTERDOWN No leader\r\n";
    if (runs === 3) return "-THROTTLED too many writes are waiting for a majority of the nodes\r\n";
    if (runs % 5 !== 0) return undefined;
    run();
    return null;
  });
  expect(await cluster.begin()).toBe("");
  const done: number[] = [];
  for (let at = 1; at <= 12; at++) await cluster.run(`p${at}`, increments, () => done.push(at));
  await cluster.settle();
  expect([data.run("GET n"), cluster.isIdle]).toEqual(['"12"', true]);
  expect(done).toEqual(Array.from({ length: 12 }, (_, at) => at + 1));
  await cluster.end();
  expect(data.keyspace.following).toBeNull();
});

test("FedCluster ends when another import takes over, or a command fails", async () => {
  const { data, cluster } = start(() => undefined);
  await cluster.begin();
  await cluster.run("p1", [{ dbIndex: 0, args: ["LPUSH", "list", "a"] }]);
  await cluster.run("p2", [{ dbIndex: 0, args: ["INCR", "list"] }]);
  await expect(cluster.settle()).rejects.toThrow("INCR failed: WRONGTYPE");
  data.run("RAFT.FOLLOW BEGIN other");
  const late = new FedCluster(cluster.address, null);
  await late.begin();
  data.run("RAFT.FOLLOW BEGIN other");
  await late.run("p3", increments);
  await expect(late.settle()).rejects.toThrow(/a later vlot import.* has replaced this one/);
});

test("FedCluster says what is wrong with a cluster that cannot follow", async () => {
  const { data, cluster } = start(() => undefined);
  data.run("SET own 1");
  await expect(cluster.begin()).rejects.toThrow("the cluster has data and is not a target of a live import");
});
