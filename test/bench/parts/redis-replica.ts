// CPU time of a node for a pipelined SET with one Redis replica, beside a node without. The two take turns, because the replica needs a
// core of its own. Each round has new processes, because two processes of one build differ by a few percent.

import { Cluster } from "../../support/cluster.ts";
import { infoField, RedisReplica } from "../../support/redis-replica.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const requestsPerSecond = 300_000;
/** During the first million commands, the compiler threads take a tenth of the CPU time or more. */
const warmUpSeconds = 4;
/** Without snapshots: whether one falls into a measurement changes its result by a tenth. */
const flags = ["--log-segment-size", "64mb", "--log-max-file-size", "0"];
const ratioMax = 1.25;

/** Microseconds per SET. */
interface Round {
  readonly without: number;
  readonly withReplica: number;
}

export async function redisReplica(options: Options): Promise<Report> {
  const rows: string[][] = [];
  const figures: Round[][] = [];
  for (const { name, path } of options.builds) {
    const rounds: Round[] = [];
    while (rounds.length < options.rounds) rounds.push(await measureRound(path, options));
    const ratios = rounds.map(({ without, withReplica }) => withReplica / without);
    const ratio = { median: median(ratios), min: Math.min(...ratios), max: Math.max(...ratios) };
    figures.push(rounds);
    rows.push([
      `${ratio.median > ratioMax ? "MISSED " : ""}${name}`,
      digits(median(rounds.map(({ without }) => without))),
      digits(median(rounds.map(({ withReplica }) => withReplica))),
      ratioText(ratio),
    ]);
  }
  return {
    title: "CPU time of one node for a SET of 128 bytes, pipeline 16, with and without a Redis replica",
    text: table(["build", "us without", "us with", "ratio"], rows),
    figures,
    areKept: !rows.some(([name]) => name!.startsWith("MISSED")),
  };
}

async function measureRound(executable: string, { alone, seconds }: Options): Promise<Round> {
  const place = newPlace();
  const start = async (prefix: string): Promise<VlotProcess> =>
    (await Cluster.form(place, 1, { executable, flags, prefix })).nodes[0]!;
  const [plain, followed] = await Promise.all([start("plain-"), start("followed-")]);
  const replica = await RedisReplica.start(place);
  await replica.follow(followed.port);
  const round = { without: 0, withReplica: 0 };
  await alone(async () => {
    for (const length of [warmUpSeconds, seconds]) {
      round.without = await cpuUsPerSet(plain, length, null);
      round.withReplica = await cpuUsPerSet(followed, length, replica);
    }
  });
  const fullSyncs = await infoField(followed, "sync_full");
  await remove(place);
  if (fullSyncs !== "1") throw new Error(`the replica needed ${fullSyncs} full syncs`);
  return round;
}

async function cpuUsPerSet(
  node: VlotProcess,
  seconds: number,
  replica: RedisReplica | null,
): Promise<number> {
  const requests = Math.ceil(requestsPerSecond * seconds);
  const load = ["-p", String(node.port), "-r", "100000", "-P", "16", "-n", String(requests), "-q"];
  const beforeUs = cpuUsOf(node.pid);
  await Bun.spawn(["redis-benchmark", ...load, "SET", "key:__rand_int__", "x".repeat(128)], {
    stdout: "ignore",
  }).exited;
  await replica?.catchUp(node);
  return (cpuUsOf(node.pid) - beforeUs) / requests;
}
