// Records the logs that are missing in logs/, for instance that of a new feature level:
//
//     npx bun test/recorded/record.ts
//
// An existing recording is never replaced, because it says what released versions have done.

import { deepStrictEqual } from "node:assert";
import { isDeepStrictEqual } from "node:util";
import { bytesOf, byteStringOf } from "../../src/base/byte-strings.ts";
import { keySlot } from "../../src/base/key-slot.ts";
import { SeededRandom } from "../../src/base/random.ts";
import { featureLevel, oldestLevel } from "../../src/base/version.ts";
import { defaultReplyLimits, ReplyParser } from "../../src/resp/reply-parser.ts";
import { checkDirectory } from "../../src/storage/check/check-directory.ts";
import { ReadOnlyDisk } from "../../src/storage/disk/read-only-disk.ts";
import { bodyOf, chainStart } from "../../src/storage/log/record.ts";
import { storedEntries } from "../../src/storage/log/stored-entries.ts";
import { runTakeoverSeed } from "../sim/shards/takeover-history.ts";
import { Talk } from "../sim/cases/talk.ts";
import { MoveMaker } from "../sim/shards/move-maker.ts";
import { VirtualWorld } from "../sim/world/virtual-world.ts";
import { executableOf } from "../support/executable.ts";
import { freePorts } from "../support/free-ports.ts";
import { Place } from "../support/scenario.ts";
import { until } from "../support/until.ts";
import { VlotProcess } from "../support/vlot-process.ts";
import { pipelinesHistory } from "./pipelines-history.ts";
import { prefixHistory } from "./prefix-history.ts";
import { isRecorded, writeRecording } from "./recording.ts";
import { replay } from "./replay.ts";
import { roundsHistory } from "./rounds-history.ts";
import { sketchesHistory } from "./sketches-history.ts";
import { logged, workload } from "./workload.ts";
import { seriesRound } from "../differential/generator/series-calls.ts";

/** By feature level. The other levels are recorded from the source, with the level held down. */
const releases = { 4: "dfa6065", 8: "37b9cdc", 14: "b293d9dc" };
/** The charges of scripts, or what remains of a stopped one, have changed at these levels. */
const levelsWithStoppedScript = [9, 11, 15, 20];
/** Long enough for a command on another connection to reach the log. */
const asideMs = 30;

for (let level = featureLevel; level >= oldestLevel; level--) {
  const name = `level-${String(level).padStart(2, "0")}`;
  await record(name, () => (level in releases ? logOfRelease(level) : logOfSource(level)));
}
for (const level of [7, 8, 12, 14, 15])
  await record(`migration-${String(level).padStart(2, "0")}`, () => logsOfMigration(level));
await record("takeover-15", () => logsOfHistory((ended) => runTakeoverSeed(1, ended)));
await record("prefixes-15", () => logsOfHistory(prefixHistory));
await record("databases-16", logOfDatabases);
await record("rounds-16", () => logsOfHistory(roundsHistory));
await record("rounds-17", () => logsOfHistory(roundsHistory));
await record("time-series-16", logOfSeries);
await record("sketches-16", () => logsOfHistory(sketchesHistory));
await record("pipelines-18", () => logsOfHistory(pipelinesHistory));
await record("idle-pops-19", logOfIdlePops);
await record("rounds-20", () => logsOfHistory(roundsHistory));

/** `logs` gives the entries of one or more shards. */
async function record(name, logs) {
  if (isRecorded(name)) return;
  writeRecording(
    name,
    (await logs()).map((entries) => ({ entries, results: replay(entries) })),
  );
  console.log(`recorded ${name}`);
}

function workloadAt(level, address) {
  return workload({ seed: level, address, stopsScript: levelsWithStoppedScript.includes(level) });
}

function logOfSource(level) {
  const world = new VirtualWorld({ seed: level, machines: 1 });
  world.machine("n1").featureLevel = level;
  world.formCluster();
  const client = world.connect("n1");
  for (const { pipeline, aside } of workloadAt(level, ["n1", "6379"])) {
    if (aside !== undefined) {
      const other = world.connect("n1");
      other.send(aside, () => other.close());
    }
    for (const args of pipeline ?? []) client.send(args, () => undefined);
    world.runUntil("all replies", () => client.openCount === 0);
    world.run(aside === undefined ? 1 : asideMs);
  }
  return logsOf(world);
}

/** Every time series command, with notifications and a feed of effects. */
function logOfSeries() {
  const world = new VirtualWorld({ seed: 16, machines: 1 });
  world.formCluster();
  const client = world.connect("n1");
  const random = new SeededRandom(16);
  const first = [
    "CONFIG SET notify-keyspace-events KEA",
    "CHANGEFEED CREATE f MAXLEN 20 VALUES",
    "TS.ADD now * 1",
    "TS.INCRBY now 2",
  ];
  const calls = [
    ...first.map((line) => line.split(" ")),
    ...seriesRound(random, 250),
    ["TS.DELETERULE", "s1", "d2"],
  ];
  for (let at = 0; at < calls.length; at += 8) {
    for (const args of calls.slice(at, at + 8)) client.send(logged(args), () => undefined);
    world.runUntil("all replies", () => client.openCount === 0);
  }
  return logsOf(world);
}

/** Pops and seen-times that are logged before a write to their keys. */
function logOfIdlePops() {
  const world = new VirtualWorld({ seed: 1, machines: 1 });
  world.formCluster();
  const client = new Talk(world, "n1", "XGROUP CREATE s g $ MKSTREAM", "XGROUP CREATECONSUMER s g c");
  for (const line of [
    "BLMOVE a b LEFT RIGHT 5",
    "BLPOP b 0",
    "XREADGROUP GROUP g c BLOCK 9000 STREAMS s >",
  ]) {
    new Talk(world, "n1").send(line);
    world.run(asideMs);
  }
  client.ask("RPUSH a e", "XADD s 1-1 f v");
  client.ask("XREADGROUP GROUP g c STREAMS s >");
  client.ask("XACK s g 1-1");
  return logsOf(world);
}

/** Indexes outside database 0, and the rate limiter. */
function logOfDatabases() {
  const world = new VirtualWorld({ seed: 1, machines: 1 });
  world.formCluster();
  const client = new Talk(world, "n1");
  client.ask("FT.CREATE i SCHEMA t TAG", "HSET a t x", "SELECT 3", "FT.CREATE i SCHEMA t TAG", "HSET b t x");
  client.ask("FT.ALIASADD j i", "FT.SYNUPDATE j g a b", "FT.DROPINDEX j DD", "FT.CREATE k SCHEMA n NUMERIC");
  for (let count = 0; count < 8; count++) {
    client.ask(`CL.THROTTLE r 4 3 1 ${count % 4}`);
    world.run(110);
  }
  client.ask("SELECT 0", "FLUSHDB", "SELECT 3", "FT.ALTER k SCHEMA ADD t TAG", "FLUSHDB");
  return logsOf(world);
}

/** Keys of every type, a user and a message move to a second shard, and the keys come back. */
function logsOfMigration(level) {
  const whole = new VirtualWorld({ seed: level, machines: 0 });
  const settings = { "follower-mode": "standalone" };
  const shards = ["a", "b"].map(
    (prefix, seed) => new VirtualWorld({ seed, machines: 1, within: { world: whole, prefix }, settings }),
  );
  for (const shard of shards) {
    shard.machines[0].featureLevel = level;
    shard.formCluster();
  }
  const mover = new MoveMaker(shards, new SeededRandom(level), []);
  const migrate = (tag, to) => {
    mover.move(mover.ownerOf(keySlot(tag)), shards[to], [keySlot(tag)]);
    whole.runUntil("the migration has ended", () => mover.isIdle);
    whole.run(2000);
  };
  mover.uniteWithFirst();
  migrate("b", 1);
  const client = new Talk(whole, "an1");
  // Some of these clients leave while their element is popped.
  for (let count = 0; count < 8; count++) {
    const blocked = whole.connect("an1");
    blocked.send(["BLPOP", `{a}q${count}`, "0"], () => undefined);
    whole.run(asideMs);
    client.send(`RPUSH {a}q${count} e`);
    whole.run(count / 8);
    blocked.close();
  }
  client.ask("SET {a}s v PX 900000", "HSET {a}h f v", "SADD {a}e 1 2", "ZADD {a}z 1 m", "RPUSH {a}l 1 2");
  client.ask("XADD {a}x 1-1 f v", "XGROUP CREATE {a}x g 0", "XREADGROUP GROUP g c STREAMS {a}x >");
  client.ask(`SADD {a}big ${Array.from({ length: 600 }, (_, at) => `m${at}`).join(" ")}`);
  client.ask("ACL SETUSER u on nopass +@all", "PUBLISH c m", "MSET {a}1 1 {b}2 2", "SUNIONSTORE {b}e {a}e");
  for (const to of [1, 0]) migrate("a", to);
  return logsOf(whole);
}

async function logsOfHistory(run) {
  let logs = [];
  const { failure = null } = await run((world) => (logs = logsOf(world)));
  if (failure !== null) throw new Error(failure);
  return logs;
}

/** Of the clusters that have begun empty. */
function logsOf({ invariants }) {
  return invariants.clusterIds
    .map((id) => invariants.referenceOf(id).entries)
    .filter((entries) => entries.has(1))
    .map((entries) => [...entries.values()].map(recordedEntry));
}

function recordedEntry({ stampMs, term, membership, body }) {
  return { stampMs, term, membership, body: body === null ? null : byteStringOf(body) };
}

async function logOfRelease(level) {
  const place = new Place();
  try {
    const [port] = freePorts(1);
    const node = new VlotProcess(place, { name: "node", port, executable: executableOf(releases[level]) });
    await node.start(["--log-segment-size", "16mb"]);
    await node.ask("RAFT.CLUSTER", "INIT");
    await until("the node serves", async () => (await node.ask("DBSIZE")) === 0);
    const answered = await send(node, workloadAt(level, ["127.0.0.1", String(port)]));
    await node.kill();
    const entries = entriesIn(node.directory);
    compareReplies(entries, answered);
    return [entries];
  } finally {
    await place.end();
    place.remove();
  }
}

/** Returns the commands of the main connection with their replies. */
async function send(node, steps) {
  const client = await node.connect();
  const answered = [];
  for (const { pipeline = [], aside } of steps) {
    if (aside !== undefined) {
      (await node.connect()).call(...aside).catch(() => undefined);
      await Bun.sleep(asideMs);
    }
    const replies = await client.pipeline(pipeline);
    answered.push(...pipeline.map((args, at) => ({ args, reply: replies[at] })));
  }
  return answered;
}

function entriesIn(directory) {
  const disk = new ReadOnlyDisk();
  const { identity, log, path } = checkDirectory(disk, directory).node;
  const stored = storedEntries({
    disk,
    directory: `${path}/log`,
    owner: identity,
    after: chainStart,
    toIndex: log.lastIndex,
  });
  return Array.from(stored, ({ entry }) =>
    recordedEntry({ ...entry, body: entry.kind === "command" ? bodyOf(entry.record) : null }),
  );
}

/** The source must give the replies that the release gave to its client. */
function compareReplies(entries, answered) {
  const open = answered.filter(({ reply }) => reply.text !== "QUEUED");
  let compared = 0;
  replay(entries, ({ args }, text) => {
    const at = open.findIndex((each) => isDeepStrictEqual(each.args, args));
    // It came from another connection or from the node itself, or it waits.
    if (at < 0) return;
    const [{ reply }] = open.splice(at, 1);
    if (text === "") return;
    const parser = new ReplyParser(defaultReplyLimits);
    parser.push(bytesOf(text));
    compared++;
    deepStrictEqual({ args, reply: parser.next() }, { args, reply });
  });
  console.log(`${compared} replies compared with the release`);
}
