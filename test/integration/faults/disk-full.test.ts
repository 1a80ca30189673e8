// Full disks under the built executable: what clients see, who leads, and how everything goes on by itself.

import { expect } from "bun:test";
import { rmSync } from "node:fs";
import { errors } from "../../../src/resp/errors.ts";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { SmallDisk } from "../../support/small-disk.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { expectTimeBelow } from "../../support/time-limits.ts";

const value = "x".repeat(200_000);
const writesMax = 150;

/** Writes through `node` until it refuses; all that it took is in `taken`. */
async function fillLog(node: VlotProcess, taken: string[]): Promise<string> {
  for (let write = 0; write < writesMax; write++) {
    const key = `key:${taken.length}`;
    const answer = String(await node.ask("SET", key, value));
    if (answer !== "OK") return answer;
    taken.push(key);
  }
  throw new Error(`${node.name} takes more than its disk holds`);
}

/** The reply to a read, following `MOVED`. */
async function askLeader(cluster: Cluster, ...args: string[]): Promise<unknown> {
  const [reply] = await until("a leader answers", async () => {
    const answer = await (await cluster.leader()).ask(...args);
    return /^-(MOVED|CLUSTERDOWN) /.test(String(answer)) ? null : [answer];
  });
  return reply;
}

async function expectAll(node: VlotProcess, keys: readonly string[]): Promise<void> {
  for (const key of keys) expect([key, await node.ask("STRLEN", key)]).toEqual([key, value.length]);
}

function timesIn(node: VlotProcess, text: string): number {
  return node.log.split(text).length - 1;
}

scenario(
  "a disk that is full of the node's own data can be emptied; a deleted directory stops the node",
  async (place) => {
    const disk = new SmallDisk(place, "n1");
    const node = await (await Cluster.form(place, 1, { flags: disk.flags })).leader();
    // A limit on the size of files leaves the free space as it is.
    if (disk.code === "ENOSPC") {
      const taken: string[] = [];
      expect(await fillLog(node, taken)).toBe(`-${errors.diskNearlyFull}`);
      expect(taken.length).toBeGreaterThan(15);
      await until(
        "the snapshots have ended",
        async () => (await node.field("snapshot_in_progress")) === "no",
      );
      expect((await runVlot(place, ["doctor", node.address])).output).toMatch(
        /Delete keys, or free at least [\d.]+ [KM]B/,
      );
      await node.stop();
      disk.fill(node);
      await node.start();
      // More than the disk holds.
      for (let write = 0; write < 70; write++) expect(await node.ask("DEL", value)).toBe(0);
      expect(await node.ask("DEL", ...taken.splice(5))).toBeGreaterThan(10);
      await until("writes resume", async () => (await node.ask("SET", "again", value)) === "OK");
      await expectAll(node, taken);
    }
    const client = await node.connect();
    rmSync(`${node.directory}/node`, { recursive: true });
    expect(await client.ask("SET", "lost", "1").catch(() => "closed")).toBe("closed");
    expect(await node.exited).toBe(6);
    expect(node.log).toContain("has been deleted, moved or replaced while this node was running");
  },
);

long(scenario)(
  "logs that cannot grow: another leads, reads go on with all of them full, and it ends by itself",
  async (place) => {
    const disks = new Map(["n1", "n2", "n3"].map((name) => [name, new SmallDisk(place, name, "EFBIG")]));
    const diskOf = (node: VlotProcess): SmallDisk => disks.get(node.name) as SmallDisk;
    const flags = ["--election-timeout", "500", ...(disks.get("n1")?.flags ?? [])];
    const cluster = await Cluster.form(place, 3, { flags });
    const taken: string[] = [];
    const first = await cluster.leader();
    const { code } = diskOf(first);
    diskOf(first).fill(first);
    expect(await fillLog(first, taken)).toMatch(/^-(MISCONF|MOVED|CLUSTERDOWN) /);
    const second = await until("another leads", async () => {
      const leader = await cluster.leader();
      return leader === first ? null : leader;
    });
    expect(await first.field("disk_full")).toBe("yes");
    expect(String(await second.ask("RAFT.INFO"))).toMatch(new RegExp(`port=${first.port},.*,full=yes`));
    await expectAll(second, taken);
    expect(await second.ask("SET", "moved", "on")).toBe("OK");

    for (const node of cluster.others(first)) diskOf(node).fill(node);
    const refusal = await until("a majority is full", async () => {
      const answer = await fillLog(await cluster.leader(), taken);
      return answer.startsWith("-MISCONF ") ? answer : null;
    });
    expect(refusal).toStartWith("-MISCONF Errors writing to the Raft log: E");
    const last = await cluster.leader();
    await last.kill();
    await last.start();
    diskOf(last).fill(last);
    // Leaders with full disks may still hand over.
    for (const key of taken)
      expect([key, await askLeader(cluster, "STRLEN", key)]).toEqual([key, value.length]);
    const isRefused = async (): Promise<boolean> =>
      (await fillLog(await cluster.leader(), taken)).startsWith("-MISCONF ");
    await until("writes are refused again", isRefused);
    // The one that refused may hand over once more: the node that was started has not met its full disk yet.
    expect(await askLeader(cluster, "EXISTS", `key:${taken.length}`)).toBe(0);

    for (const node of cluster.nodes) diskOf(node).clear(node);
    const startMs = performance.now();
    await until(
      "writes are taken",
      async () => (await (await cluster.leader()).ask("SET", "again", "1")) === "OK",
    );
    expectTimeBelow(performance.now() - startMs, 3000);
    const settled = await cluster.settled();
    await expectAll(settled, taken);
    for (const node of cluster.nodes) expect(await node.field("disk_full")).toBe("no");
    // Said once for each change, not once a write; in the system's words.
    expect(timesIn(first, `The log cannot accept new entries until disk space is freed: cannot write`)).toBe(
      1,
    );
    expect(first.log).toContain(`/log/spare: ${code}`);
    expect(timesIn(first, "The log accepts new entries again")).toBe(1);
  },
);
