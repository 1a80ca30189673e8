// Two data nodes and a witness beside three data nodes, under pipelined scripts: the witness's CPU time, and the throughput.

import { Cluster } from "../../support/cluster.ts";
import { WitnessSite } from "../../support/witness-site.ts";
import { runLoad } from "./load.ts";
import type { Options, Report } from "./options.ts";
import { newPlace, remove } from "./servers.ts";
import { median, ratioOf } from "./statistics.ts";
import { digits, ratioText, table } from "./table.ts";
import { cpuUsOf } from "./usage.ts";

const cpuLimits = { must: 0.4, aim: 0.15 };
const rateLimits = { must: 1, aim: 1.2 };
const addJob =
  "local id = redis.call('INCR', KEYS[1]) % 100000 redis.call('HSET', KEYS[1] .. id, 'data', ARGV[1]) return redis.call('ZADD', KEYS[1] .. 'waiting', id, id)";
/** CPU time is counted in hundredths of a second, so a measurement has to be long. */
const requestsPerSecond = 150_000;

export async function witness({ alone, builds, rounds, seconds }: Options): Promise<Report> {
  const place = newPlace();
  const options = { executable: builds[0]!.path, flags: ["--log-segment-size", "64mb"] };
  const three = await Cluster.form(place, 3, options);
  const site = await WitnessSite.form(place, options);
  const { leader, follower } = await site.whole();
  const requests = Math.ceil(seconds * requestsPerSecond);
  const figures = { three: [], withWitness: [], followerUs: [], witnessUs: [] };
  const ofThree = async () => {
    figures.three.push(await rateAt(await three.leader(), requests));
    await three.caughtUp();
  };
  const ofSite = async () => {
    const before = [follower, site.witness].map(({ pid }) => cpuUsOf(pid));
    figures.withWitness.push(await rateAt(leader, requests));
    const index = Number(await leader.field("commit_index"));
    await Promise.all(site.nodes.map((node) => node.untilApplied(index)));
    figures.followerUs.push((cpuUsOf(follower.pid) - before[0]) / requests);
    figures.witnessUs.push((cpuUsOf(site.witness.pid) - before[1]) / requests);
  };
  await alone(async () => {
    for (let round = 0; round <= rounds; round++)
      for (const measure of round % 2 === 0 ? [ofThree, ofSite] : [ofSite, ofThree]) await measure();
  });
  await remove(place);
  // The first round warms up.
  for (const values of Object.values(figures)) values.shift();
  const cpu = ratioOf(figures.witnessUs, figures.followerUs);
  const rate = ratioOf(figures.withWitness, figures.three);
  const rows = [
    [
      "CPU µs a script: the witness, beside the follower",
      ...medians(figures.witnessUs, figures.followerUs),
      ...[ratioText(cpu), `≤ ${cpuLimits.must}`, `≤ ${cpuLimits.aim}`],
    ],
    [
      "scripts a second: two nodes and a witness, beside three nodes",
      ...medians(figures.withWitness, figures.three),
      ...[ratioText(rate), `≥ ${rateLimits.must}`, `≥ ${rateLimits.aim}`],
    ],
  ];
  return {
    title: "A witness under scripts that add a job, from 50 clients with pipelines of 16",
    text: table(["", "witness", "beside", "times", "must", "aim"], rows),
    figures,
    areKept: cpu.median <= cpuLimits.must && rate.median >= rateLimits.must,
  };
}

function medians(...lists: number[][]): string[] {
  return lists.map((values) => digits(median(values)));
}

async function rateAt(leader, requests: number): Promise<number> {
  const command = ["EVALSHA", await leader.ask("SCRIPT", "LOAD", addJob), "1", "jobs", "__rand_int__"];
  const load = { test: "script", clients: 50, pipeline: 16, valueBytes: 1, keys: 100_000, command };
  return (await runLoad(leader.port, load, requests)).perSecond;
}
