// The commands of the built executable, behind its socket, against redis-server: what the tests of test/differential do
// with the command layer alone, here through parser, router, log and state machine.

import { expect } from "bun:test";
import { Comparison } from "../../differential/comparison/comparison.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { comparableCommands } from "../../differential/targets/oracle.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 800, long: 3000 }));
const single = new SharedCluster(1);

withRedis(
  "the executable",
  (redis) => {
    for (const protocol of ["2", "3"]) {
      scenario(`answers as redis-server does over RESP${protocol} (SEED=${seed})`, async (place) => {
        const cluster = await single.lend(place);
        const ours = await SocketTarget.connect("vlot", { host: "127.0.0.1", port: cluster.ports[0] ?? 0 });
        const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
        const clean = [["HELLO", protocol], ["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]];
        await Promise.all([ours.exchange(clean), theirs.exchange(clean)]);
        const generator = new CommandGenerator(comparableCommands, seed + Number(protocol));
        const result = await new Comparison({ ours, theirs, generator, count, differencesMax: 5 }).run();
        expect(result.differences.join("\n\n")).toBe("");
        await Promise.all([ours.close(), theirs.close()]);
      });
    }
  },
  { release: "redis-7.2" },
);
