// Every family of commands, among keys that soon expire, on three nodes that are killed while they run them, and compacted in between:
// whoever comes back, by its log, by a snapshot of its own or by the leader's, holds the same as the others, to the last byte.

import { expect } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import type { Args } from "../../differential/targets/target.ts";
import { Cluster } from "../../support/cluster.ts";
import { longest } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { until } from "../../support/until.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? 250);
const batchLength = 50;
/** Between two kills. */
const familiesAtOnce = 4;

/** One for each family of commands that change data. */
function generatorsOf(seedOfAll: number): CommandGenerator[] {
  const groups = [...new Set(allCommands.map(({ group }) => group))];
  return groups
    .map((group) => allCommands.filter((command) => command.group === group || command.name === "expire"))
    .map((commands, at) => new CommandGenerator(commands, seedOfAll + at))
    .filter(({ commandNames }) => commandNames.length > 1);
}

longest(scenario)(`all types are the same on all nodes after kills (SEED=${seed})`, async (place) => {
  const cluster = await Cluster.form(place, 3, { flags: ["--log-max-file-size", "200kb"] });
  const random = new SeededRandom(seed);
  const generators = generatorsOf(seed);
  let before = "";
  while (generators.length > 0) {
    const some = generators.splice(0, familiesAtOnce);
    const victim = cluster.nodes[random.below(3)]!;
    await Promise.all([
      work(cluster, some, new SeededRandom(random.below(2 ** 31))),
      killSoon(victim, random),
    ]);
    await victim.start();
    const digests = await cluster.digests();
    const names = some.map(({ commandNames }) => commandNames[0]);
    expect([names, new Set(digests).size]).toEqual([names, 1]);
    expect([names, digests[0]]).not.toEqual([names, before]);
    before = digests[0]!;
  }
});

/** Random commands of the families in turn, and keys that soon expire, on whatever node leads. */
async function work(
  cluster: Cluster,
  generators: readonly CommandGenerator[],
  random: SeededRandom,
): Promise<void> {
  let batchesLeft = Math.ceil(count / batchLength) * generators.length;
  const nextCommand = (): Args => {
    if (random.below(5) === 0)
      return ["SET", `short:${random.below(30)}`, "v", "PX", String(1 + random.below(300))];
    return generators[batchesLeft % generators.length]!.next().args;
  };
  const workOn = async ({ port }: VlotProcess): Promise<void> => {
    const target = await SocketTarget.connect("vlot", { host: "127.0.0.1", port });
    for (; batchesLeft > 0; batchesLeft--)
      await target.exchange(Array.from({ length: batchLength }, nextCommand));
    await target.close();
  };
  while (batchesLeft > 0) {
    const leader = await cluster.leader();
    await workOn(leader).catch(async (error: unknown) => {
      // Only the kill may end the connection; of that it is known a moment later.
      await until("the leader exits", () => !leader.isRunning).catch(() => undefined);
      if (leader.ending !== "SIGKILL") throw error;
    });
  }
}

async function killSoon(node: VlotProcess, random: SeededRandom): Promise<void> {
  await Bun.sleep(random.below(200));
  await node.kill();
}
