// A change feed that begins on one shard, and `vlot feed` while a second shard joins, slots migrate and a leader is killed.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { foundedNode } from "../../support/founded-node.ts";
import { long, sized } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import { Pace } from "../../support/pace.ts";

interface Line {
  readonly stream: string;
  readonly event: string;
  readonly key?: unknown;
  readonly effect?: readonly (readonly unknown[])[];
  readonly missed?: number | null;
}

const rounds = sized({ quick: 1, long: 6 });
/** Without it, the writers take both cores. */
const writePauseMs = sized({ quick: 50, long: 3 });
const keys = Array.from({ length: 8 }, (_, at) => `list:${at}`);

long(scenario)("vlot feed prints each write once, in order for each key", async (place) => {
  const flags = ["--follower-mode", "standalone"];
  const [one, other] = await Promise.all([
    Cluster.form(place, 1, { flags, prefix: "a" }),
    Cluster.form(place, 3, { flags, prefix: "b" }),
  ]);
  const first = await one.leader();
  expect(await first.ask("CHANGEFEED", "CREATE", "changes", "MATCH", "list:*", "VALUES")).toBe("OK");
  const args = ["feed", first.address, "changes", "--position", "position.json"];
  const reader = place.adopt(Bun.spawn([vlotExecutable(), ...args], { cwd: place.folder, stdout: "pipe" }));
  const printed = new Response(reader.stdout).text();
  const stopWriting = keepPushing(first);

  await (await other.leader()).ask("CLUSTER", "MEET", "127.0.0.1", String(first.port));
  for (let round = 0; round < rounds; round++) {
    // The slot of `changes` is among them.
    await migrate(first, await other.leader(), ["0", "12000"]);
    const leader = await other.leader();
    await leader.kill();
    await migrate(await other.leader(), first, ["0", "12000"]);
    await leader.start();
  }
  await migrate(first, await other.leader(), ["0", "8000"]);
  reader.kill("SIGTERM");
  const early = linesOf(await printed);
  const acknowledged = await stopWriting();
  const late = await runVlot(place, [...args, "--once"]);
  expect([reader.exitCode, late.status, late.errors]).toEqual([0, 0, ""]);
  expect(early.length).toBeGreaterThan(0);

  const lines = [...early, ...linesOf(late.output)];
  expect(new Set(lines.map(({ stream }) => stream)).size).toBeGreaterThan(1);
  expect(new Set(lines.map(({ event }) => event))).toEqual(new Set(["rpush"]));
  for (const key of keys) {
    const fed = lines.filter((line) => line.key === key).map(({ effect }) => effect![0]![2]);
    expect(fed).toEqual((await first.ask("LRANGE", key, "0", "-1")) as string[]);
  }
  const tokens = new Set(lines.map(({ effect }) => effect![0]![2]));
  expect(acknowledged.filter((token) => !tokens.has(token))).toEqual([]);

  // A feed that is created on two shards, with a binary key and trimmed entries.
  const far = other.running[0]!;
  expect(await far.ask("CHANGEFEED", "CREATE", "short", "MATCH", "*{x}", "MAXLEN", "2")).toBe("OK");
  await first.ask(
    "EVAL",
    "for i = 251, 255 do redis.call('set', string.char(i) .. '{x}', i) end",
    "1",
    "{x}",
  );
  expect(linesOf((await runVlot(place, ["feed", far.address, "short", "--once"])).output)).toMatchObject([
    { event: "gap", missed: 3 },
    { event: "set", key: { base64: "/nt4fQ==" } },
    { event: "set", key: { base64: "/3t4fQ==" } },
  ]);

  // A reader that is stopped during the last writes and the DROP prints them afterwards.
  expect(await far.ask("CHANGEFEED", "CREATE", "short", "MATCH", "*{x}", "MAXLEN", "9")).toBe("OK");
  const lastArgs = ["feed", far.address, "short", "--from", "now", "--position", "short.json"];
  const last = place.adopt(
    Bun.spawn([vlotExecutable(), ...lastArgs], { cwd: place.folder, stdout: "pipe", stderr: "ignore" }),
  );
  await until("the reader has begun", () => Bun.file(`${place.folder}/short.json`).exists());
  last.kill("SIGSTOP");
  for (const key of ["a{x}", "b{x}", "c{x}"]) await first.ask("SET", key, "1");
  expect(await far.ask("CHANGEFEED", "DROP", "short")).toBe("OK");
  last.kill("SIGCONT");
  const rest = linesOf(await new Response(last.stdout).text());
  expect(rest.map(({ key, missed }) => key ?? missed)).toEqual(["a{x}", "b{x}", "c{x}", null, null]);
  expect(await last.exited).toBe(1);
  const dropped = await runVlot(place, ["feed", first.address, "short"]);
  expect([dropped.status, dropped.errors]).toEqual([1, expect.stringContaining("no change feed 'short'")]);
});

long(scenario)(
  "vlot feed needs only the documented permissions, and survives the loss of its node",
  async (place) => {
    const cluster = await Cluster.form(place, 3);
    const leader = await cluster.leader();
    await leader.ask("ACL", "SETUSER", "reader", "on", ">word", "%R~changes*", "+changefeed|list", "+xrange");
    await leader.ask("CHANGEFEED", "CREATE", "changes");
    await leader.ask("SET", "before", "1");
    const args = ["feed", leader.address, "changes", "--user", "reader", "--password", "word"];
    expect(linesOf((await runVlot(place, [...args, "--once"])).output)).toMatchObject([{ key: "before" }]);

    const full = place.adopt(
      Bun.spawn([vlotExecutable(), ...args, "--once"], { stdout: Bun.file("/dev/full"), stderr: "pipe" }),
    );
    expect([await full.exited, await new Response(full.stderr).text()]).toEqual([
      1,
      expect.stringContaining("cannot write"),
    ]);

    await leader.ask("ACL", "SETUSER", "reader", "+info");
    const output = Bun.file(`${place.folder}/lines.json`);
    place.adopt(Bun.spawn([vlotExecutable(), ...args], { stdout: output }));
    const hasPrinted = (key: string) => async () => (await Bun.file(output.name!).text()).includes(key);
    await until("the reader has begun", hasPrinted("before"));
    await leader.kill();
    await until(
      "a write succeeds",
      async () => (await (await cluster.leader()).ask("SET", "after", "1")) === "OK",
    );
    await until("the reader has followed", hasPrinted("after"));
  },
);

long(scenario)("a backup of two shards has the feed, and its RDB file only the streams", async (place) => {
  const shards = await StandaloneShards.form(place, [1, 1]);
  const [node] = shards.nodes as [VlotProcess];
  const written = [0, 1].map((at) => shards.keyOn(at, `key${at}`));
  await node.ask("CHANGEFEED", "CREATE", "changes");
  for (const key of written) await node.ask("SET", key, "1");
  const run = async (...args: string[]): Promise<string> => {
    const { status, output, errors } = await runVlot(place, args);
    expect([status, errors]).toEqual([0, ""]);
    return output;
  };
  await run("backup", node.address, "whole");
  const restored = await foundedNode(place, "restored", ["restore", "whole"]);
  await restored.ask("SET", "later", "1");
  const lines = linesOf(await run("feed", restored.address, "changes", "--once"));
  expect(lines.map(({ key }) => String(key)).sort()).toEqual([...written, "later"]);
  await run("backup", restored.address, "dump.rdb", "--rdb");
  const imported = await foundedNode(place, "imported", ["import", "dump.rdb"]);
  expect([await imported.ask("CHANGEFEED", "LIST"), await imported.ask("TYPE", "changes")]).toEqual([
    [],
    "stream",
  ]);
});

/** The returned function stops that, and gives the acknowledged tokens. */
function keepPushing(node: VlotProcess): () => Promise<string[]> {
  const state = { isWanted: true, count: 0 };
  const acknowledged: string[] = [];
  const writers = keys.map(async (key) => {
    const client = await node.connect();
    const pace = new Pace(writePauseMs);
    while (state.isWanted) {
      const token = String(state.count++);
      if (typeof (await client.ask("RPUSH", key, token)) === "number") acknowledged.push(token);
      await pace.pause();
    }
    client.close();
  });
  return async () => {
    state.isWanted = false;
    await Promise.all(writers);
    return acknowledged;
  };
}

async function migrate(source: VlotProcess, target: VlotProcess, range: readonly string[]): Promise<void> {
  const name = String(await target.ask("CLUSTER", "MYID"));
  const args = ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ...range, "NODE", name];
  await until("the migration begins", async () => (await source.ask(...args)) === "OK");
  await until("the migration ends", async () => {
    const rows = (await source.ask("CLUSTER", "SLOTS")) as [number, number, [string, number]][];
    return rows.some(([start, , [, port]]) => start === 0 && port === target.port);
  });
}

function linesOf(text: string): Line[] {
  return text.split("\n").flatMap((line) => (line === "" ? [] : (JSON.parse(line) as Line)));
}
