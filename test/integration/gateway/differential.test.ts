// Random commands through a gateway against redis-server. SEED=n repeats a run, COUNT=n makes it longer.

import { expect } from "bun:test";
import { Comparison } from "../../differential/comparison/comparison.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { SessionComparison } from "../../differential/sessions/session-comparison.ts";
import { SessionGenerator } from "../../differential/sessions/session-generator.ts";
import { SessionServer } from "../../differential/sessions/session-server.ts";
import { comparableCommands } from "../../differential/targets/oracle.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { longest, long, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { inScripts, inTransactions, queued, scriptable, single } from "../cross-shard/comparable-calls.ts";

const seed = Number(process.env["SEED"] ?? 2);
const count = Number(process.env["COUNT"] ?? sized({ quick: 300, long: 1000 }));
const sessionCount = sized({ quick: 4, long: 10 });
const stepsPerSession = 50;

/** The leaders check everything that the gateway sends for this user, who may use all keys but the empty one. */
const restricted = [
  ["ACL", "SETUSER", "app", "reset", "on", ">secret", "~?*", "&*", "+@all", "-@admin"],
  ["AUTH", "app", "secret"],
];

/** Redis refuses the patterns of SORT for such a user when the command runs. vlot does so earlier, also on a node. */
const withoutSort = (commands) => commands.filter(({ name }) => !name.startsWith("sort"));

const title = (what) => `answers as redis-server does ${what} (SEED=${seed})`;
const oneShard = async (place) => (await Cluster.form(place, 1)).nodes;

async function threeShards(place) {
  const shards = await StandaloneShards.form(place, [1, 1, 1]);
  const stopMigrating = shards.keepMigrating();
  place.atEnd(() => stopMigrating().then(String, String));
  return shards.shards[0].nodes;
}

function comparing(redis, form, { commands, login = [], wrap = (target) => target }) {
  return async (place) => {
    const { port } = await startGateway(place, await form(place));
    for (const protocol of [2, 3]) {
      const ours = await SocketTarget.connect("vlot", { host: "127.0.0.1", port });
      const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
      const clean = [["HELLO", String(protocol)], ["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]];
      await Promise.all([ours.exchange(clean), theirs.exchange(clean)]);
      for (const args of login)
        for (const target of [ours, theirs]) expect(await target.exchange([args])).toEqual(["+OK\r\n"]);
      const generator = new CommandGenerator(commands, seed + protocol);
      const options = { ours: wrap(ours), theirs: wrap(theirs), generator, count, differencesMax: 5 };
      expect((await new Comparison(options).run()).differences.join("\n\n")).toBe("");
      await Promise.all([ours.close(), theirs.close()]);
    }
  };
}

withRedis(
  "a gateway",
  (redis) => {
    scenario(title("for one shard"), comparing(redis, oneShard, { commands: comparableCommands }));
    longest(scenario)(title("for three shards"), comparing(redis, threeShards, { commands: single }));
    const asUser = (commands, wrap) =>
      comparing(redis, threeShards, { commands: withoutSort(commands), login: restricted, wrap });
    long(scenario)(title("for a restricted user of three shards"), asUser(single));
    longest(scenario)(title("for that user's transactions"), asUser(queued, inTransactions));
    longest(scenario)(title("for that user's scripts"), asUser(scriptable, inScripts));
  },
  { release: "redis-7.2" },
);

withRedis(
  "a gateway",
  (redis) =>
    long(scenario)(`holds sessions of several clients as redis-server does (SEED=${seed})`, async (place) => {
      const { port } = await startGateway(place, await oneShard(place));
      const ours = await SessionServer.connect("vlot", { port });
      const theirs = await SessionServer.connect("redis-server", { path: redis().socketPath });
      place.atEnd(() => ours.close());
      place.atEnd(() => theirs.close());
      const generator = new SessionGenerator(comparableCommands, seed);
      for (let session = 0; session < sessionCount; session++)
        expect(await new SessionComparison(ours, theirs).run(generator.session(stepsPerSession))).toBeNull();
    }),
  { release: "redis-7.2", args: ["--enable-debug-command", "yes"] },
);
