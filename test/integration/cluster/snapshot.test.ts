// Compaction, snapshots and their delivery on the built executable: logs so short that every second of writing fills several,
// nodes that were away for longer than these reach back, and `kill -9` in the middle of all that.
// `SEED=42 KILLS=200 bun test integration/snapshot` kills more often, at the same moments.

import { expect } from "bun:test";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../src/base/random.ts";
import { Cluster } from "../../support/cluster.ts";
import { CounterLoad } from "../../support/counter-load.ts";
import { FollowingClient } from "../../support/following-client.ts";
import { long, sized } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const seed = Number(process.env["SEED"] ?? 1);
const kills = Number(process.env["KILLS"] ?? sized({ quick: 2, long: 5 }));

const shortLogs = ["--log-max-file-size", "128kb", "--log-segment-size", "32kb"];
const keyCount = 20;
const valueBytes = 10_000;
/** What the keys hold, which is also the size of a snapshot. */
const dataBytes = keyCount * valueBytes;

/** Overwrites the same keys again and again, so that the log grows and the data do not. */
class Overwriting {
  writtenBytes = 0;
  readonly #clients: readonly FollowingClient[];
  readonly #work: Promise<unknown>;
  #stopping = false;

  constructor(ports: readonly number[]) {
    this.#clients = [1, 2].map(() => new FollowingClient({ ports }));
    this.#work = Promise.all(this.#clients.map((client) => this.#write(client)));
    // Whoever stops it hears of it; until then it is not lost.
    this.#work.catch(() => undefined);
  }

  async #write(client: FollowingClient): Promise<void> {
    for (let at = 0; !this.#stopping; at++) {
      await client.call("SET", `key:${at % keyCount}`, String(at).padEnd(valueBytes));
      this.writtenBytes += valueBytes;
      // A node looks at the size of its log ten times a second: what comes in between shall not depend on how quick the machine is.
      await Bun.sleep(2);
    }
  }

  /** Waits until so many more bytes have been written. */
  async more(bytes: number): Promise<void> {
    const goal = this.writtenBytes + bytes;
    await until("more writes", () => this.writtenBytes >= goal);
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#work;
    this.abandon();
  }

  /** Ends it whatever is under way; for tests that have failed. */
  abandon(): void {
    this.#stopping = true;
    for (const client of this.#clients) client.close();
  }
}

/** Bytes of all files of the node, except those that go away while this looks. */
/** Without the reserve, which lies beside `node`. */
function diskBytes(node: VlotProcess): number {
  const directory = join(node.directory, "node");
  let bytes = 0;
  for (const name of readdirSync(directory, { recursive: true, encoding: "utf8" }))
    bytes += statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
  return bytes;
}

function countIn(nodes: readonly VlotProcess[], text: string): number {
  return nodes.reduce((sum, { log }) => sum + log.split(text).length - 1, 0);
}

/** Waits, though not for long, until the node begins to make a snapshot or to get one. */
async function snapshotIn(node: VlotProcess): Promise<void> {
  const { length } = node.log;
  const untilMs = performance.now() + 1500;
  while (performance.now() < untilMs) {
    if (/Compacting the log|is sending the snapshot/.test(node.log.slice(length))) return;
    await Bun.sleep(1);
  }
}

const tookOver = "Installed the leader's snapshot";

scenario(
  "a node that was away for longer than the logs reach back comes back by a snapshot, under load",
  async (place) => {
    const cluster = await Cluster.form(place, 3, { flags: shortLogs });
    const [away] = cluster.others(await cluster.leader()) as [VlotProcess];
    const load = new CounterLoad({ ports: cluster.ports, clients: 2 });
    const overwriting = new Overwriting(cluster.ports);
    place.atEnd(() => load.abandon());
    place.atEnd(() => overwriting.abandon());
    await overwriting.more(dataBytes);
    await away.kill();
    let mostBytes = 0;
    for (let part = 0; part < 12; part++) {
      await overwriting.more(dataBytes);
      mostBytes = Math.max(mostBytes, ...cluster.running.map(diskBytes));
    }
    await away.start();
    await until("it has taken over a snapshot", () => countIn([away], tookOver) > 0);
    await overwriting.more(dataBytes);
    await overwriting.stop();
    await load.stop();
    expect(new Set(await cluster.digests()).size).toBe(1);
    await load.verify((...args) => away.ask("RAFT.DEBUG", "EXEC", ...args));
    expect(mostBytes).toBeLessThan(8 * dataBytes);
  },
);

long(scenario)(
  `killed at any moment while snapshots are made, sent and put in force, nodes start and lose nothing (SEED=${seed})`,
  async (place) => {
    const random = new SeededRandom(seed);
    const cluster = await Cluster.form(place, 3, { flags: shortLogs });
    const load = new CounterLoad({ ports: cluster.ports, clients: 2 });
    const overwriting = new Overwriting(cluster.ports);
    place.atEnd(() => load.abandon());
    place.atEnd(() => overwriting.abandon());
    await overwriting.more(dataBytes);
    for (let kill = 0; kill < kills; kill++) {
      const node = cluster.nodes[random.below(3)] as VlotProcess;
      expect(node.ending).toBeNull();
      if (random.below(2) === 0) await snapshotIn(node);
      await Bun.sleep(random.below(25));
      await node.kill();
      // Often long enough to need a snapshot.
      await overwriting.more(random.below(4 * dataBytes));
      node.launch();
    }
    await until("every node answers", async () => {
      for (const node of cluster.nodes) expect(node.ending).toBeNull();
      const infos = await Promise.all(cluster.nodes.map((node) => node.info()));
      return infos.every((info) => info !== null);
    });
    await overwriting.more(dataBytes);
    await overwriting.stop();
    await load.stop();
    expect(new Set(await cluster.digests()).size).toBe(1);
    for (const node of cluster.nodes) await load.verify((...args) => node.ask("RAFT.DEBUG", "EXEC", ...args));
    // Otherwise nothing was tried.
    expect(countIn(cluster.nodes, "Compacted the log")).toBeGreaterThan(kills / 2);
    expect(countIn(cluster.nodes, tookOver)).toBeGreaterThan(0);
  },
);
