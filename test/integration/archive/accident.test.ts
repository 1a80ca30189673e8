// An operator finds an accident in the archive and undoes it; and what the subcommands say of an archive that is not sound.

import { expect } from "bun:test";
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gapName } from "../../../src/archive/object-names.ts";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { keysIn } from "./sequence-writers.ts";

function flip(path) {
  writeFileSync(
    path,
    readFileSync(path).map((byte, at) => (at === 45 ? byte ^ 1 : byte)),
  );
}

/** With the times of their last changes. */
function filesIn(folder) {
  return readdirSync(folder, { recursive: true })
    .toSorted()
    .map((name) => [name, statSync(join(folder, name)).mtimeMs]);
}

async function archivingNode(place, ...flags) {
  const url = `file://${place.folder}/archive`;
  const [node] = (await Cluster.form(place, 1, { flags: ["--archive-url", url, ...flags] })).nodes;
  const archived = () =>
    until("the archive", async () =>
      /archive_state:archiving\r[^]*archive_lag_entries:0\r/.test(await node.ask("INFO", "archive")),
    );
  return { node, url, archived };
}

scenario("a FLUSHALL is found in the log, and undone for some keys and for all", async (place) => {
  const { node, url, archived } = await archivingNode(place, "--archive-interval", "50");
  const vlot = (...args) => runVlot(place, args);
  await writeSamples(node.port);
  await node.ask("SET", "user:\x1b[2J\xff", "kept");
  await node.ask("ACL", "SETUSER", "ann", "on", ">hunter2");
  await node.ask("CONFIG", "SET", "maxmemory", "123456789");
  expect(await node.ask("CONFIG", "SET", "archive-url", `${url}-2`)).toStartWith("-ERR");
  const contents = await contentsOf(node.port);
  await archived();
  const writtenMs = Date.now();
  await until("the next millisecond", () => Date.now() > writtenMs);
  await node.ask("FLUSHALL");
  await node.ask("SET", "later", "1");
  await node.ask("LREM", "missing", "0", "x".repeat(129));
  await archived();

  const listed = await vlot("log", url, "--key", "user:*", "--since", "5 minutes ago", "--json");
  const [set, flush] = listed.output
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect([set.args, flush.args]).toEqual([["SET", "user:\\x1b[2J\\xff", "kept"], ["FLUSHALL"]]);
  const text = (await vlot("log", url, "--command", "acl,flushall")).output;
  expect(text).toMatch(
    /^\d+ \S+Z db0 default ACL SETUSER( \(redacted\)){3}\n\d+ \S+Z db0 default FLUSHALL\n$/i,
  );

  const before = ["--to-index", String(flush.index - 1)];
  expect((await vlot("restore", url, ...before, "--keys", "user:*", "--into", node.address)).status).toBe(0);
  expect(await node.ask("MGET", "user:\x1b[2J\xff", "later")).toEqual(["kept", "1"]);
  expect((await vlot("restore", url, ...before, "--dir", "dry", "--dry-run")).output).toContain("dry run");
  expect(readdirSync(place.folder)).not.toContain("dry");
  const restored = await foundedNode(place, "restored", ["restore", url, ...before]);
  expect(await contentsOf(restored.port)).toEqual(contents);
  expect(await restored.ask("CONFIG", "GET", "maxmemory")).toEqual(["maxmemory", "123456789"]);

  // The restored cluster archives beside the old one.
  await restored.stop();
  await restored.start(["--archive-url", url]);
  await until(
    "a second cluster",
    () => readdirSync(join(place.folder, "archive")).filter((name) => name[0] !== ".").length === 2,
  );
  await until(
    "its snapshot",
    async () => !(await restored.ask("INFO", "archive")).includes("archive_restorable_index:0"),
  );
  const ambiguous = await vlot("restore", url, "--dry-run");
  expect([ambiguous.status, ambiguous.errors.match(/--cluster [0-9a-f]{32}/g).length]).toEqual([2, 2]);
  expect((await vlot("restore", url, "--dry-run", "--at", flush.time)).status).toBe(0);

  expect((await vlot("log", node.directory)).status).toBe(3);
  await node.stop();
  const untouched = filesIn(node.directory);
  expect((await vlot("log", node.directory, "--command", "acl,flushall")).output).toBe(text);
  const since = (await vlot("log", node.directory, "--since", flush.time)).output;
  expect(since).toStartWith(`${flush.index} `);
  expect(since).toContain(` LREM missing 0 "${"x".repeat(128)}"...(129 bytes)\n`);
  expect((await vlot("log", node.directory, "--until", set.time)).output).not.toContain("FLUSHALL");
  const fromNode = ["--at", flush.time, "--dir", "from-node", "--addr", "127.0.0.1:7005"];
  expect((await vlot("restore", node.directory, ...fromNode)).output).toContain(
    "from-node --port 7005 --addr 127.0.0.1:7005\n",
  );
  expect(keysIn(join(place.folder, "from-node")).filter((key) => key !== "later")).toEqual([]);
  expect(filesIn(node.directory)).toEqual(untouched);
});

scenario(
  "a changed byte, a missing object and a wrong key are named, and nothing is restored",
  async (place) => {
    const keyFile = (name, digits) => {
      writeFileSync(join(place.folder, name), `${digits.repeat(32)}\n`);
      return ["--archive-key-file", join(place.folder, name)];
    };
    const key = keyFile("key", "01");
    const { node, archived } = await archivingNode(place, ...key);
    await node.ask("CONFIG", "SET", "archive-interval", "100");
    for (const name of ["a", "b", "c", "d"]) {
      await node.ask("SET", name, "plain text");
      await archived();
    }
    await node.stop();
    const sound = join(place.folder, "archive");
    const objects = readdirSync(sound, { recursive: true })
      .filter((name) => /\/\d{16}-[^/]*-|\/\d{6}$/.test(name))
      .toSorted();
    for (const name of objects) expect(readFileSync(join(sound, name), "latin1")).not.toContain("plain text");
    expect(await runVlot(place, ["archive", "verify", sound, "--deep", ...key])).toMatchObject({
      status: 0,
      output: expect.stringContaining("No digests were compared"),
    });

    const log = objects.filter((name) => name.includes("/log/")).at(-2);
    const part = objects.find((name) => name.includes("/parts/"));
    const [last, first] = /(\d{16})-(\d+)-/.exec(log).slice(1).map(Number);
    const cases = [
      { object: log, harm: flip, status: 4, text: `${log} is corrupt` },
      { object: log, harm: rmSync, status: 4, text: `entries ${first} to ${last} is missing` },
      { object: part, harm: flip, status: 4, text: `${part} is corrupt` },
      { object: part, harm: rmSync, status: 4, text: `${part} is missing` },
      { keys: keyFile("other", "02"), status: 3, text: "but the key file has only" },
      { keys: [], status: 3, text: "give the key with --archive-key-file" },
    ];
    for (const [at, { object, harm, keys = key, status, text }] of cases.entries()) {
      const copy = join(place.folder, `copy-${at}`);
      cpSync(sound, copy, { recursive: true });
      harm?.(join(copy, object));
      const runs = await Promise.all([
        runVlot(place, ["archive", "verify", `file://${copy}`, ...keys]),
        runVlot(place, ["restore", `file://${copy}`, "--dir", `r${at}`, ...keys]),
      ]);
      for (const run of runs)
        expect([run.status, run.errors]).toEqual([status, expect.stringContaining(text)]);
      expect(readdirSync(join(place.folder, `r${at}`))).toEqual(["LOCK"]);
    }

    rmSync(join(sound, objects[0]));
    writeFileSync(join(sound, dirname(log), "..", gapName({ first: 900, last: 999 })), "");
    expect((await runVlot(place, ["log", sound, "--since", "2020-01-01T00:00Z", ...key])).errors).toMatch(
      /begins only at .*\n.*entries 900 to 999 of shard \w+ were never archived\n$/,
    );
  },
);

scenario(
  "prune deletes what is older than the retention period, and keeps the newest chain",
  async (place) => {
    const { node, url, archived } = await archivingNode(
      place,
      "--archive-interval",
      "10",
      "--log-max-file-size",
      "1kb",
    );
    const snapshots = async () =>
      JSON.parse((await runVlot(place, ["archive", "list", url, "--json"])).output).clusters[0].shards[0]
        .snapshots;
    await node.ask("SET", "first", "1");
    await archived();
    await node.ask("SET", "large", "x".repeat(10_000));
    await until("a second snapshot", async () => (await snapshots()).length === 2);
    await node.ask("SET", "last", "1");
    await archived();
    await node.stop();
    const [, newest] = await snapshots();
    expect((await runVlot(place, ["archive", "verify", url, "--deep"])).output).toContain(
      "the same digest as 1 of 2 snapshots",
    );
    const prune = (...flags) => runVlot(place, ["archive", "prune", url, ...flags]);
    expect((await prune("--yes")).output).toBe("Nothing has expired.\n");
    await until("a second to pass", () => Date.now() > Date.parse(newest.time) + 1000);
    expect((await prune("--archive-retention", "1")).errors).toContain("use --yes");
    expect((await prune("--archive-retention", "1", "--yes")).output).toEndWith("Deleted.\n");
    expect(await snapshots()).toEqual([newest]);
    const withoutTemporary = { TMPDIR: join(place.folder, "missing") };
    expect((await runVlot(place, ["restore", url, "--dir", "r"], withoutTemporary)).status).toBe(0);
    expect(keysIn(join(place.folder, "r"))).toEqual(["first", "large", "last"]);
  },
);

scenario("a wrong source, period or target is refused before anything is read", async (place) => {
  writeFileSync(join(place.folder, "b.gz"), Bun.gzipSync("vlotsnap"));
  writeFileSync(join(place.folder, "notes"), "some text");
  const missing = `file://${place.folder}/missing.vlot`;
  // It closes connections as a TLS port does with a plain client.
  using closing = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: { data: (socket) => void socket.end() },
  });
  const cases = [
    [["restore", "b.gz", "--dry-run"], 4, "b.gz is compressed with gzip: unpack it first"],
    [["restore", "notes", "--dry-run"], 4, "notes is not a backup"],
    [["restore", missing, "--dry-run"], 1, `there is no backup or archive at ${missing}\n`],
    [["restore", missing, "--keys", "*", "--into", `127.0.0.1:${closing.port}`], 1, "add --tls"],
    [["restore", missing, "--dry-run", "--shard", "1/2", "--at", "1 hour ago"], 2, "needs the same time"],
    [["archive", "verify", `file://${place.folder}/notes/archive`], 1, "notes"],
    [["log", missing, "--since", "1 hour ago", "--until", "2 hours ago"], 2, "is later than --until"],
  ];
  for (const [args, status, text] of cases)
    expect(await runVlot(place, args)).toMatchObject({ status, errors: expect.stringContaining(text) });
});
