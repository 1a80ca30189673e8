// The subcommands on installed machines with `processes 2`, of which some are lost.

import { expect } from "bun:test";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promiseOf } from "../../../src/archive/task-promises.ts";
import { keySlot } from "../../../src/base/key-slot.ts";
import { cutOf } from "../../../src/cli/archive/cut.ts";
import { DirectoryHistory } from "../../../src/cli/archive/directory-history.ts";
import { forEachEntry } from "../../../src/cli/archive/history.ts";
import { replayContext } from "../../../src/cli/archive/replay-context.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import { mergedData } from "../../../src/cli/backup/merged-data.ts";
import { Progress } from "../../../src/cli/progress.ts";
import { nobody } from "../../../src/engine/call.ts";
import { forEachCommand } from "../../../src/state-machine/batch-reader.ts";
import { BatchBuilder } from "../../../src/state-machine/batch.ts";
import { finishArgs } from "../../../src/shard-entries/cross-shard/messages.ts";
import { bodyOf, recordHeaderBytes, sealRecord } from "../../../src/storage/log/record.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { sized } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const recover = ["recover", "--force-new-cluster"];

/** A running machine with a password and no token. The keys `a` and `b` are in different shards. */
async function machine(place, name, line) {
  const port = freePortRow(2);
  const ROOT = join(place.folder, `${name}-root`);
  const configFile = join(ROOT, "etc/vlot/vlot.conf");
  const node = new VlotProcess(place, { name, port, configFile, password: "secret" });
  const lines = [
    `dir ${node.directory}`,
    `port ${port}`,
    "bind 127.0.0.1",
    "processes 2",
    "standalone yes",
    line,
  ];
  mkdirSync(join(ROOT, "etc/vlot"), { recursive: true });
  writeFileSync(
    configFile,
    [...lines, "requirepass secret", "cluster-password other", "log-segment-size 1mb"].join("\n"),
  );
  await node.start();
  return Object.assign(node, {
    /** Returns all that the subcommand has printed. */
    async run(status, ...args) {
      const result = await runVlot(place, args, { ROOT });
      expect(result).toMatchObject({ status });
      return result.output + result.errors;
    },
  });
}

function untilFollowers(node, count) {
  return until(
    `${count} followers`,
    async () => (await node.run(0, "status")).split(" follower ").length === count + 1,
  );
}

scenario("a machine is removed from both shards, and the last one recovers both", async (place) => {
  const m1 = await machine(place, "m1", "init yes");
  const [m2, m3] = await Promise.all(["m2", "m3"].map((name) => machine(place, name, `join ${m1.address}`)));
  await m1.run(0, "wait", "--slots", "--timeout", "90");
  await untilFollowers(m1, 4);
  await m1.ask("MSET", "a", "2", "b", "2");
  expect(await m1.run(1, "remove", m3.address)).toContain("--yes");
  const id = await m3.field("node_id");
  await m3.stop();
  await until("the dead member's id", async () =>
    new RegExp(`${id} +${m3.address} +unreachable`).test(await m1.run(1, "status")),
  );
  expect(await m1.run(1, "remove", m2.address, "--yes")).toContain("no majority");
  expect(await m1.run(1, "remove", `localhost:${m2.port}`, "--yes")).toContain(`vlot remove ${m3.address}`);
  expect((await m1.run(0, "remove", id)).match(/^Removed/gm)).toHaveLength(2);
  await Promise.all([m1.stop(), m2.stop()]);

  const report = await m2.run(0, "check");
  expect([report.match(/^ {2}log: /gm).length, report.includes("not a vlot file")]).toEqual([2, false]);
  rmSync(join(m1.directory, "shard-2"), { recursive: true });
  expect(await m1.run(0, "check")).toContain("no data of shard-2");
  expect(await m1.run(1, ...recover)).toMatch(/LOST: all keys of 8192 [^]*--yes/);
  expect(await m1.run(0, ...recover, "--yes")).toContain("and 1 key.");

  expect(await m2.run(0, ...recover, "--yes")).toContain("and 2 keys.");
  expect(await m2.run(1, ...recover, "--yes")).toContain("can be started as it is");
  await m2.start();
  await m2.run(0, "wait", "--slots");
  expect([await m2.ask("INCR", "a"), await m2.ask("INCR", "b"), await m2.ask("DBSIZE")]).toEqual([3, 3, 2]);
  const m4 = await machine(place, "m4", `join ${m2.address}`);
  await untilFollowers(m4, 2);
  await m2.run(0, "remove", m2.address, "--yes");
  await until(
    "the keys on the new machine",
    async () => (await m4.run(0, "cli", m4.address, "MGET", "a", "b")) === "3\n3\n",
  );
});

scenario(
  "shards that lag differently are recovered with whole transactions and migrations",
  async (place) => {
    const node = await machine(place, "m1", "init yes");
    await node.run(0, "wait", "--slots", "--timeout", "90");
    await node.ask("MSET", "a", "1", "b", "1", "c", "1");
    const second = (await node.run(0, "cli", String(node.port + 1), "CLUSTER", "MYID")).trim();
    expect(await node.ask("CLUSTER", "SETSLOT", String(keySlot("c")), "NODE", second)).toBe("OK");
    await node.ask("MSET", "a", "2", "b", "2", "c", "2");
    await node.stop();
    const paths = ["shard-1", "shard-2"].map((name) => join(node.directory, name));
    const logs = await Promise.all(paths.map(commandsIn));
    const valuesAt = (...ends) =>
      recoveredValues(
        place,
        paths.map((path, at) => endingAt(path, ends[at])),
      );

    // A log ends with a whole entry, however many commands that has.
    const [firsts, seconds] = logs.map((log) => {
      const commands = log.slice(sized({ quick: log.findIndex(isCommand("raft.prepare")), long: 0 }));
      return [...new Set(commands.map(({ index }) => index))].map((index) => ({ index }));
    });
    const pairs = sized({
      quick: [...firsts.map((end) => [end, seconds.at(-1)]), ...seconds.map((end) => [firsts.at(-1), end])],
      long: firsts.flatMap((one) => seconds.map((other) => [one, other])),
    });
    const seen = new Set();
    for (const pair of pairs) seen.add(await valuesAt(...pair));
    expect(seen).toEqual(new Set([",,", "1,1,1", "2,2,2"]));

    // One log ends with a decision of a deposed leader, and the other has acted on the opposite one.
    const commits = logs.map((log) => log.findLast(isCommand("raft.commit", "raft.finish")));
    const aborted = (name) =>
      commits.map((end) =>
        end.args[0].toLowerCase() === name
          ? { index: end.index, instead: finishArgs(0, end.args[2], null) }
          : end,
      );
    expect(await valuesAt(...aborted("raft.finish"))).toBe("1,1,1");
    expect(await valuesAt(...aborted("raft.commit"))).toBe("1,1,1");
    const release = logs[0].findLast(({ args }) => args[1] === "release");
    const accept = logs[1].findLast(({ args }) => args[1] === "accept");
    expect(await valuesAt({ ...release, instead: release.args.with(1, "lift") }, accept)).toBe("1,1,1");

    // A snapshot cannot be cut back.
    cpSync(paths[0], join(place.folder, "lagging"), { recursive: true });
    await node.start();
    await node.run(0, "wait", "--slots");
    await node.ask("MSET", "a", "3", "b", "3");
    await node.run(0, "cli", String(node.port + 1), "SAVE");
    await node.stop();
    rmSync(paths[0], { recursive: true });
    cpSync(join(place.folder, "lagging"), paths[0], { recursive: true });
    const copy = [...recover, "--addr", node.address, "--yes"];
    expect(await node.run(1, ...copy)).toMatch(/INCOMPLETE[^]*--allow-partial/);
    await node.run(0, ...copy, "--allow-partial");
  },
);

const isCommand =
  (...names) =>
  ({ args }) =>
    names.includes(args[0].toLowerCase());

async function commandsIn(path) {
  const history = new DirectoryHistory(path);
  const found = [];
  const visit = ({ index, kind, record }) => {
    if (kind === "command")
      forEachCommand(bodyOf(record), (_, args) => void found.push({ index, args: [...args] }));
    return true;
  };
  await promiseOf(forEachEntry(history, { index: history.catalog.snapshots[0].last, crc: null }, visit));
  return found;
}

/** The history up to `index`, whose entry has the command `instead` if that is given. */
function endingAt(path, { index, instead }) {
  const history = new DirectoryHistory(path, index);
  if (instead === undefined) return history;
  const batch = new BatchBuilder(recordHeaderBytes);
  batch.add({ args: instead, dbIndex: 0, caller: nobody });
  const read = history.entries.bind(history);
  history.entries = function* (log) {
    const entries = yield* read(log);
    const last = entries.at(-1);
    return entries.with(entries.length - 1, {
      ...last,
      record: sealRecord({ ...last, record: batch.record() }, 0),
    });
  };
  return history;
}

async function recoveredValues(place, histories) {
  const progress = new Progress(true);
  const context = {
    ...replayContext(mkdtempSync(join(place.folder, "cut")), progress, 0),
    discarded() {},
    warn() {},
  };
  const { files, faults, lostSlots } = await promiseOf(cutOf(context, histories, newestState, "recovery"));
  expect([faults, lostSlots]).toEqual([[], []]);
  const values = new Map();
  for (const { key, value } of mergedData(files, progress).keyspace.db(0).listing.entries())
    values.set(key, value);
  return ["a", "b", "c"].map((key) => values.get(key)).join();
}
