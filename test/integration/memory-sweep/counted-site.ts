// Scenarios that count elements on machines of 512 MB. Each counts again after all nodes were killed and have replayed their log.

import { expect } from "bun:test";
import { range } from "../../commands/growth/stored.ts";
import { longest } from "../../support/long-tests.ts";
import { canLimitMemory } from "../../support/memory-cgroup.ts";
import { scenario } from "../../support/scenario.ts";
import { smallCluster } from "../../support/small-cluster.ts";
import { until } from "../../support/until.ts";

export const megabyte = 2 ** 20;
export const machineMegabytes = 512;
const settleIntervalMs = 2000;
const isTraced = process.env["SWEEP_TRACE"] !== undefined;

/** The whole reply to an operation that was refused or rolled back for lack of memory. */
export const isRefusal = (reply) => typeof reply === "string" && /^-(OOM|EXECABORT) /.test(reply);

/** What else fills the machines: the size of a value, and how many of them one script stores. */
const ballasts = {
  "large strings": { valueBytes: 10_000, count: 200 },
  "small keys": { valueBytes: 100, count: 10_000 },
};
export const ballastKinds = Object.keys(ballasts);

/** A script that runs `statement` for each `at` in `[from, to)`. `text(at, length)` ends with `at`; `pad(length)` is quicker. */
export function loopOf(statement, from, to) {
  const script = `local pads = {}
    local function pad(length) pads[length] = pads[length] or string.rep('x', length) return pads[length] end
    local function text(at, length) local digits = string.format('%d', at) return pad(length - #digits) .. digits end
    for at = tonumber(ARGV[1]), ARGV[2] - 1 do ${statement} end return 1`;
  return ["EVAL", script, "0", `${from}`, `${to}`];
}

/** The reply to EXEC. */
export async function transact(client, ...commands) {
  return (await client.askAll([["MULTI"], ...commands, ["EXEC"]])).at(-1);
}

/** `body` gets a `CountedSite`, and returns a function that checks the data. No process may be killed, and the replicas must be equal. */
export function counted(title, body, define = longest(scenario)) {
  if (!canLimitMemory()) return;
  define(title, async (place) => {
    const site = new CountedSite(
      await smallCluster(place, {
        megabytes: machineMegabytes,
        machineCount: Number(process.env["SWEEP_NODES"] ?? 2),
        // Without snapshots, a restart runs every operation again.
        flags: ["--log-max-file-size", "0", "--log-segment-size", "8mb"],
      }),
      place,
    );
    await site.run(body);
  });
}

class CountedSite {
  readonly place;
  /** Of the gateway. */
  client;
  readonly #site;
  #ballastCount = 0;

  constructor(site, place) {
    this.#site = site;
    this.place = place;
  }

  get gateway() {
    return this.#site.gateway;
  }

  leader() {
    return this.#site.cluster.leader();
  }

  async run(body) {
    const { cluster, nodes } = this.#site;
    this.client = await this.gateway.connect();
    const check = await this.#whileRunning("the work", async () => {
      const checkData = await body(this);
      await checkData();
      await cluster.caughtUp();
      return checkData;
    });
    await Promise.all(nodes.map((node) => node.kill()));
    for (const node of nodes) node.launch();
    await this.#whileRunning("the replay", async () => {
      await Promise.all(nodes.map((node) => node.untilLoaded()));
      if (nodes.length > 1) expect(new Set(await cluster.digests()).size).toBe(1);
      await until(
        "the gateway has a leader",
        async () => typeof (await this.client.ask("DBSIZE")) === "number",
      );
      await check();
    });
  }

  trace(...values) {
    if (isTraced) console.log(...values);
  }

  /** Stores `count` elements by `loopOf`, in scripts of `step` each. */
  async store(statement, count, step = 5000) {
    for (let from = 0; from < count; from += step)
      expect(await this.client.ask(...loopOf(statement, from, Math.min(count, from + step)))).toBe(1);
  }

  async dataMegabytes() {
    return (await this.#leaderField("memory", "used_memory")) / megabyte;
  }

  /** For more data. */
  async leftMegabytes() {
    return (await this.#leaderField("raft", "raft_memory_left_bytes")) / megabyte;
  }

  /** Waits until the nodes have collected the garbage of earlier writes, which counts as used memory. */
  async settle() {
    let lastMegabytes = -Infinity;
    await until("the free memory has stopped growing", async () => {
      const beforeMegabytes = lastMegabytes;
      await Bun.sleep(settleIntervalMs);
      lastMegabytes = await this.leftMegabytes();
      return lastMegabytes < beforeMegabytes + 1;
    });
  }

  /** Adds keys until the data have `dataMegabytes`, or only `leftMegabytes` are left for more. Without either, until SET is refused. */
  async addBallast({ kind = "large strings", dataMegabytes = Infinity, leftMegabytes = -Infinity } = {}) {
    const { valueBytes, count } = ballasts[kind];
    const statement = `redis.call('SET', 'ballast:' .. at, pad(${valueBytes}))`;
    while ((await this.dataMegabytes()) < dataMegabytes && (await this.leftMegabytes()) > leftMegabytes) {
      const from = this.#ballastCount;
      const reply = await this.client.ask(...loopOf(statement, from, from + count));
      if (reply === 1) this.#ballastCount += count;
      else if (!isRefusal(reply)) throw new Error(`the data were refused: ${reply}`);
      else if (isRefusal(await this.client.ask("SET", `filler:${from}`, "x".repeat(50_000)))) break;
      else this.#ballastCount++;
    }
    this.trace(
      `${Math.round(await this.dataMegabytes())} MB of data, ${Math.round(await this.leftMegabytes())} MB left`,
    );
  }

  /** Deletes this share of the keys that `addBallast` has added. */
  async deleteBallast(share) {
    const count = Math.floor(share * this.#ballastCount);
    await this.store("redis.call('DEL', 'ballast:' .. at)", count);
  }

  /** Another program takes so much memory on the machine of each node, until `release`. */
  async occupy(megabytes) {
    await Promise.all(this.#cgroups.map((cgroup) => cgroup.occupy(megabytes * megabyte)));
  }

  /** As `occupy`, for all that is left for data and so much more. */
  async occupyAll(megabytes) {
    await this.occupy(Math.max(0, Math.ceil(await this.leftMegabytes())) + megabytes);
  }

  async release() {
    await Promise.all(this.#cgroups.map((cgroup) => cgroup.release()));
  }

  /** Runs `work` with each of `count` new connections to the gateway. */
  withClients(count, work) {
    return Promise.all(range(count, async (number) => work(await this.gateway.connect(), number)));
  }

  get #cgroups() {
    return this.#site.nodes.map(({ name }) => this.#site.cgroups[name]);
  }

  async #leaderField(section, name) {
    const info = await (await this.leader()).ask("INFO", section);
    return Number(new RegExp(`^${name}:(-?\\d+)`, "m").exec(info)[1]);
  }

  async #whileRunning(what, work) {
    const site = this.#site;
    const startMs = performance.now();
    const exits = [...site.nodes, site.gateway.child].map(({ exited, name = "the gateway" }) =>
      exited.then(() => Promise.reject(new Error(`${name} has exited during ${what}`))),
    );
    try {
      return await Promise.race([work(), ...exits]);
    } finally {
      this.trace(
        `${what}: ${Math.round(performance.now() - startMs)} ms, peaks`,
        JSON.stringify(site.takePeaks()),
      );
      expect(site.killed()).toEqual([]);
    }
  }
}
