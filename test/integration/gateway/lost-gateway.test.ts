// A gateway that dies or hangs leaves no lock, no partial transaction and no blocked command behind.

import { expect } from "bun:test";
import { startGateway } from "../../support/gateway-process.ts";
import { long } from "../../support/long-tests.ts";
import { isUnanswered } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";

const gatewayCount = 4;
const clientCount = 4;

for (const signal of ["SIGKILL", "SIGSTOP"] as const)
  long(scenario)(`other clients continue after ${signal} of a gateway`, async (place) => {
    const formed = await StandaloneShards.form(place, [1, 1]);
    const keysOf = (name) => [formed.keyOn(0, name), formed.keyOn(1, name)];
    const transaction = [["MULTI"], ...keysOf("counter").map((key) => ["INCR", key]), ["EXEC"]];
    const lists = keysOf("jobs");
    const [other, worker] = await Promise.all(formed.nodes.map(({ port }) => place.connect(port)));
    const hasOnEachNode = async (line) =>
      (await Promise.all(formed.nodes.map((node) => node.ask("INFO", "gateways")))).every((info) =>
        line.test(info),
      );
    for (let count = 0; count < gatewayCount; count++) {
      const gateway = await startGateway(place, formed.shards[0].nodes);
      const workers = await Promise.all(Array.from({ length: clientCount }, () => gateway.connect()));
      const pops = workers.map((client) => client.ask("BLPOP", ...lists, "0"));
      let commitCount = 0;
      const writes = Array.from({ length: clientCount }, async () => {
        for (const client = await gateway.connect(); ; commitCount++) await client.askAll(transaction);
      });
      const ends = Promise.allSettled([...pops, ...writes]);
      await until("the gateway commits transactions", () => commitCount >= 20);
      gateway.child.kill(signal);
      const taken = worker.askAll([
        ["RPUSH", lists[1], "job"],
        ["LPOP", lists[1]],
      ]);
      const [first, second] = (await other.askAll(transaction)).at(-1);
      expect(first).toBeGreaterThan(20);
      expect(second).toBe(first);
      expect(await taken).toEqual([1, "job"]);
      await until("the nodes have dropped the gateway", () => hasOnEachNode(/^connected_gateways:0/m));
      gateway.child.kill("SIGKILL");
      for (const { reason } of await ends) expect(isUnanswered(reason)).toBe(true);
    }
  });
