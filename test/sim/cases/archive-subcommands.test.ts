// What the subcommands print for an archive, and their exit statuses. The archives are simulated, and then copied to a real folder.

import { expect, spyOn } from "bun:test";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type KeyRing, noKey, parseKeyRing } from "../../../src/archive/envelope.ts";
import { lazily } from "../../../src/base/lazily.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { archive } from "../../../src/cli/archive/archive-command.ts";
import { nodeDirectoriesIn } from "../../../src/cli/archive/directory-history.ts";
import { log } from "../../../src/cli/archive/log-command.ts";
import { newestState, timeText } from "../../../src/cli/archive/restore-plan.ts";
import { restore } from "../../../src/cli/backup/restore.ts";
import { nodeName } from "../../../src/storage/data-directory.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { ArchivedBank } from "../archive/archived-bank.ts";
import { clustersOf } from "../archive/restores.ts";
import { VirtualStore } from "../archive/virtual-store.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

/** The URL of a new copy of the objects whose names are wanted. */
function copyOf(place: Place, store: VirtualStore, isWanted?: (key: string) => boolean): string {
  const folder = mkdtempSync(join(place.folder, "archive-"));
  for (const [key, bytes] of store.objects) {
    if (isWanted?.(key) === false) continue;
    mkdirSync(dirname(join(folder, key)), { recursive: true });
    writeFileSync(join(folder, key), bytes);
  }
  return `file://${folder}`;
}

/** `text` has both the output and the errors. */
async function run(subcommand: typeof log, ...args: string[]): Promise<{ status: number; text: string }> {
  let text = "";
  const print = (line: string): void => void (text += `${line}\n`);
  using spies = new DisposableStack();
  spies.use(spyOn(console, "log").mockImplementation(print));
  spies.use(spyOn(console, "error").mockImplementation(print));
  spies.use(
    spyOn(process.stdout, "write").mockImplementation((chunk, done) => {
      text += String(chunk);
      done();
      return true;
    }),
  );
  const status = await subcommand(args, {});
  return { status, text };
}

function outcome(status: number, text: string): object {
  return { status, text: expect.stringContaining(text) };
}

/** One node, whose first key is archived. `write` waits for the archive unless the store is down. */
function archivingNode(keys: KeyRing): { store: VirtualStore; write: (...args: string[]) => void } {
  const settings = { "log-segment-size": "4kb", "log-max-file-size": "4kb", "archive-backlog-size": "0" };
  const world = new VirtualWorld({ seed: 1, machines: 1, settings });
  const store = new VirtualStore(world.time, new SeededRandom(1), { "archive-interval": "20" });
  store.keys = keys;
  world.network.objectStore = store;
  world.formCluster();
  const write = (...args: string[]): void => {
    world.expectCall("n1", args, /^OK$/);
    world.runUntil("the archive", () => {
      const { state, lagEntries } = world.leader!.process!.node.raftStatus().archive!;
      return store.isDown || (state === "archiving" && lagEntries === 0);
    });
  };
  write("SET", "k", "v");
  return { store, write };
}

/** Two chains with a gap between them. The last write is a JSON document. */
const withGap = lazily(() => {
  const { store, write } = archivingNode([noKey]);
  store.isDown = true;
  for (let count = 0; count < 6; count++) write("SET", "k", "x".repeat(3000));
  store.isDown = false;
  write("SET", "k", "v");
  write("JSON.SET", "doc", "$", "1");
  const { catalog } = clustersOf(store, newestState)[0].shards[0];
  return { store, catalog, gap: catalog.gaps[0] };
});

scenario("an archive with a gap is sound, and only the states in the gap are refused", async (place) => {
  const { store, catalog, gap } = withGap();
  const url = copyOf(place, store);
  const range = `entries ${gap.first} to ${gap.last}`;
  expect(await run(archive, "verify", url)).toEqual(outcome(0, `${range} were never archived`));
  expect(await run(log, url)).toEqual(outcome(0, "were never archived"));
  const { text } = await run(archive, "list", url);
  expect(text).toMatch(/restorable from .*\n +not archived: entries .*\n +restorable from/);
  const restoreTo = (index: number) => run(restore, url, "--dry-run", "--to-index", String(index));
  expect(await restoreTo(gap.last - 1)).toEqual(outcome(1, "does not have the state at"));
  const { last, stampMs } = catalog.logs.at(-1);
  expect(await restoreTo(last)).toEqual(outcome(0, `replayed up to ${timeText(stampMs)} (index ${last})`));
});

scenario("vlot log says when the log of a period has expired, also if all of it has", async (place) => {
  const { store, catalog } = withGap();
  const newestMs = catalog.snapshots.at(-1).stampMs;
  const [before, after] = [timeText(newestMs - 1), timeText(newestMs + 1)];
  const url = copyOf(place, store, (key) => !key.includes("/log/"));
  expect(await run(log, url, "--since", before)).toEqual(
    outcome(0, `begins only after ${timeText(newestMs)}`),
  );
  expect(await run(log, url, "--since", after)).toEqual({ status: 0, text: "" });

  const pruned = copyOf(place, store);
  const prune = (seconds: string, flag: string) =>
    run(archive, "prune", pruned, "--archive-retention", seconds, flag);
  expect(await prune("0", "--yes")).toEqual(outcome(0, "Nothing has expired"));
  expect(await prune("1", "--dry-run")).toEqual(outcome(0, "to delete"));
  expect(await prune("1", "--yes")).toEqual(outcome(0, "Deleted"));
  expect(await run(log, pruned, "--until", before)).toEqual(outcome(0, "begins only at"));
});

scenario("--cluster chooses one of several clusters, and --json has whole arguments", async (place) => {
  const url = copyOf(place, withGap().store);
  const folder = Bun.fileURLToPath(url);
  const [id] = readdirSync(folder) as [string];
  // Its objects are not valid under that name.
  cpSync(join(folder, id), join(folder, "other"), { recursive: true });
  await expect(run(log, url)).rejects.toThrow("the archive has several clusters");
  expect(await run(log, url, "--cluster", id, "--json")).toEqual(outcome(0, `"${"x".repeat(3000)}"`));
});

scenario("a restore refuses a feature level that is too low, also in a dry run", async (place) => {
  const url = copyOf(place, withGap().store);
  const restoreAt = (level: string, ...more: string[]) =>
    run(restore, url, "--dry-run", "--max-feature-level", level, ...more);
  await expect(restoreAt("13")).rejects.toThrow("level 14: 1 key of type ReJSON-RL");
  using peer = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: { data: (socket) => void socket.end() },
  });
  const rejoin = ["--rejoin", `127.0.0.1:${peer.port}`, "--dir", join(place.folder, "node")];
  await expect(restoreAt("10", ...rejoin)).rejects.toThrow("below feature level 11");
});

scenario("the subcommands show the key's id, and the key file can be a variable", async (place) => {
  const lines = `${"01".repeat(32)}\n`;
  const { store } = archivingNode(parseKeyRing(lines, "keys"));
  const url = copyOf(place, store);
  expect(await run(archive, "list", url)).toEqual(outcome(0, `key ${store.keys[0].id}`));
  const env = { VLOT_ARCHIVE_KEY_FILE: join(place.folder, "keys") };
  writeFileSync(env.VLOT_ARCHIVE_KEY_FILE, lines);
  expect(await run((args) => archive(args, env), "verify", url)).toEqual(outcome(0, "verified"));
});

/** The archive of the third shard lacks its part of the last transfer. */
const withShortShard = lazily(() => {
  const bank = new ArchivedBank(1);
  bank.store.cutOff.add("cn1");
  bank.transfer("a", "c", 100);
  bank.catchUp();
  return { store: bank.store, ids: bank.shards.map(({ leader }) => leader!.process!.node.clusterId!) };
});

scenario("a restore of several shards says what it leaves out, and vlot log lists that", async (place) => {
  const { store, ids } = withShortShard();
  const url = copyOf(place, store);
  const { text } = await run(restore, url, "--dry-run");
  const since = /Left out: .* The first, at (\S+), belongs to cross-shard transaction/.exec(text)![1]!;
  expect((await run(log, url, "--from-shard", ids[0]!, "--since", since)).text).toMatch(
    /^\d+ .* raft\.commit/im,
  );
  expect((await run(log, url, "--command", "decrby")).text).toStartWith(`${ids[0]!.slice(0, 8)} `);

  const firstEnd = /The shards end at different times, the first at (\S+)\. /.exec(text)![1]!;
  expect((await run(restore, url, "--dry-run", "--at", firstEnd)).text).not.toMatch(
    /Left out|different times/,
  );
  const partial = await run(restore, url, "--dry-run", "--allow-partial");
  expect(partial).toEqual(outcome(0, `lacks its part on shard ${ids[2]}`));
  expect(partial.text).not.toContain("Left out");
});

scenario("--to-index needs --from-shard, which restores that shard's keys alone", async (place) => {
  const { store, ids } = withShortShard();
  const url = copyOf(place, store);
  const alone = await run(restore, url, "--dry-run", "--from-shard", ids[2]!);
  expect(alone).toEqual(outcome(0, ": 2 keys"));
  const toIndex = ["--dry-run", "--to-index", /replayed up to \S+ \(index (\d+)/.exec(alone.text)![1]!];
  expect(await run(restore, url, ...toIndex, "--from-shard", ids[2]!)).toEqual(outcome(0, ": 2 keys"));
  await expect(run(restore, url, ...toIndex)).rejects.toThrow("each shard has its own log indexes");
});

scenario("a deep verification finds a shard without an archive", async (place) => {
  const { store, ids } = withShortShard();
  const url = copyOf(place, store, (key) => !key.includes(`/${ids[1]}/`));
  expect(await run(archive, "verify", url, "--deep")).toEqual(outcome(4, `shard ${ids[1]} owns slots`));
});

scenario("the directory of a stopped --processes stands for the nodes in it", async ({ folder }) => {
  const nodes = ["shard-1", "shard-2"].map((name) => join(folder, name));
  for (const node of [...nodes, join(folder, "other")]) mkdirSync(join(node, nodeName), { recursive: true });
  expect(nodeDirectoriesIn(folder).toSorted()).toEqual(nodes);
});
