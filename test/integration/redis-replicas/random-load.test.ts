// Random commands of every type, with scripts, transactions, expiry and eviction, while leaders are killed: a real Redis replica ends
// with vlot's digest after one full sync.

import { expect } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import type { Command } from "../../../src/engine/command.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { comparableCommands, laterCommandsOf } from "../../differential/targets/oracle.ts";
import type { Release } from "../../differential/targets/real-servers.ts";
import { pathOfRelease } from "../../differential/targets/redis-server.ts";
import { Cluster } from "../../support/cluster.ts";
import { sized } from "../../support/long-tests.ts";
import { infoField, RedisReplica } from "../../support/redis-replica.ts";
import { isUnanswered, type RespClient } from "../../support/resp-client.ts";
import { scenario } from "../../support/scenario.ts";

type Args = readonly string[];

const seed = Number(process.env["SEED"] ?? 1);
const releases = sized<readonly Release[]>({
  quick: ["redis-7.2"],
  long: ["redis-7.2", "redis-8.8", "valkey-9.1"],
});
const killCount = sized({ quick: 1, long: 4 });
const batchesPerRound = sized({ quick: 4, long: 40 });
const callsPerBatch = 100;
const filler = "x".repeat(2000);

/** Batches of random writes and reads. */
class RandomLoad {
  readonly #random = new SeededRandom(seed);
  readonly #generator: CommandGenerator;

  constructor(commands: readonly Command[]) {
    this.#generator = new CommandGenerator(
      commands.filter(({ flags }) => !flags.includes("readonly")),
      seed,
    );
  }

  batch(): Args[] {
    const random = this.#random;
    const calls: Args[] = [["SELECT", String(random.below(3))]];
    while (calls.length < callsPerBatch) {
      const kind = random.below(20);
      const key = `filler:${random.below(5000)}`;
      if (kind === 0) calls.push(["MULTI"], this.#call(), this.#call(), this.#call(), ["EXEC"]);
      else if (kind === 1) calls.push(scriptOf(this.#call(), this.#call()));
      else if (kind === 2) calls.push(["SET", key, "soon gone", "PX", String(1 + random.below(50))]);
      else if (kind < 6) calls.push(["SET", key, filler]);
      else calls.push(this.#call());
    }
    return calls;
  }

  #call(): Args {
    return this.#generator.next().args;
  }
}

function scriptOf(first: Args, second: Args): Args {
  const source = "local n = ARGV[1] + 1 redis.pcall(unpack(ARGV, 2, n)) redis.pcall(unpack(ARGV, n + 1))";
  return ["EVAL", source, "0", String(first.length), ...first, ...second];
}

/** False when the node was killed meanwhile. */
async function send(client: RespClient, calls: readonly Args[]): Promise<boolean> {
  try {
    await client.pipeline(calls);
    return true;
  } catch (error) {
    if (!isUnanswered(error)) throw error;
    return false;
  }
}

for (const release of releases.filter((each) => pathOfRelease(each) !== null)) {
  scenario(`${release} ends with vlot's digest after one full sync (seed ${seed})`, async (place) => {
    const flags = ["--maxmemory", "200kb", "--maxmemory-policy", "allkeys-random"];
    const cluster = await Cluster.form(place, 3, { flags });
    const replica = await RedisReplica.start(place, release);
    const later = release === "redis-8.8" ? laterCommandsOf(release) : [];
    const load = new RandomLoad([...comparableCommands, ...later]);
    let leader = await cluster.leader();
    await send(await leader.connect(), load.batch());
    // Its entries are changes that no command declares.
    expect(await leader.ask("CHANGEFEED", "CREATE", "changes", "MAXLEN", "20")).toBe("OK");
    let fullSyncs = 0;
    let evictedKeys = 0;
    for (let round = 0; round <= killCount; round++) {
      const client = await leader.connect();
      const source = round % 2 === 0 ? leader : cluster.others(leader)[0]!;
      const write = async (): Promise<void> => {
        for (let left = batchesPerRound; left > 0; left--)
          expect(await send(client, load.batch())).toBe(true);
      };
      await Promise.all([replica.follow(source.port), write()]);
      const digests = await replica.digests(leader);
      expect(digests.replica).toBe(digests.node);
      expect(digests.node).not.toBe("0".repeat(40));
      for (const node of cluster.running) {
        fullSyncs += Number(await infoField(node, "sync_full"));
        evictedKeys += Number(await infoField(node, "evicted_keys"));
        await node.ask("CONFIG", "RESETSTAT");
      }
      if (round === killCount) break;
      // So the node restarts from a snapshot, and rebuilds its backlog from there.
      await leader.ask("SAVE");
      const unanswered = send(client, [...load.batch(), ...load.batch()]);
      await leader.kill();
      await Promise.all([unanswered, leader.start()]);
      leader = await cluster.leader();
    }
    expect(fullSyncs).toBe(1);
    expect(evictedKeys).toBeGreaterThan(0);
    const commandStats = String(await replica.client.ask("INFO", "commandstats")).split("\r\n");
    expect(commandStats.filter((line) => /(?:rejected|failed)_calls=[1-9]/.test(line))).toEqual([]);
    expect(await replica.field("unexpected_error_replies")).toBe("0");
    expect(new Set(await cluster.digests()).size).toBe(1);
  });
}
