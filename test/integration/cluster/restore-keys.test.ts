// Restoring single keys from a backup into a running cluster.

import { expect, spyOn } from "bun:test";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type KeyRestore, restoreKeys } from "../../../src/cli/backup/restore-keys.ts";
import { shardFiles } from "../../../src/cli/backup/shard-backups.ts";
import { Progress } from "../../../src/cli/progress.ts";
import { Cluster } from "../../support/cluster.ts";
import { contentsOf, writeSamples } from "../../support/contents.ts";
import { longest } from "../../support/long-tests.ts";
import { type RunResult, runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

/** `reached` is called as the files are read, between batches. */
async function restore(
  files: readonly string[],
  node: VlotProcess,
  options: Partial<KeyRestore> = {},
  reached: (fraction: number) => void = () => undefined,
): Promise<RunResult> {
  const printed = { output: "", errors: "" };
  const progress = new Progress(true);
  const spies = [
    spyOn(console, "log").mockImplementation((line: string) => void (printed.output += `${line}\n`)),
    spyOn(console, "error").mockImplementation((line: string) => void (printed.errors += `${line}\n`)),
    spyOn(progress, "show").mockImplementation((done, total) => reached(done / (total ?? 1))),
  ];
  try {
    const target = { address: { host: "127.0.0.1", port: node.port }, login: null };
    const status = await restoreKeys({
      files,
      pattern: "*",
      target,
      replace: false,
      keysOnly: false,
      dryRun: false,
      progress,
      ...options,
    });
    return { status, ...printed };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}

function relatedLines(verb: string): string {
  return ["entries and consumer groups of the feed stream 'changes'", "index 'users'", "alias 'people'"]
    .map((what) => `${verb} the ${what}.\n`)
    .join("");
}

scenario("matching keys come back with their TTLs, and refusals are explained", async (place) => {
  const node = (await Cluster.form(place, 1)).nodes[0]!;
  await writeSamples(node.port);
  await node.ask("MSET", "u:1", "old", "u:2", "old");
  await node.ask("SET", "u:ttl", "old", "PXAT", "4000000000000");
  await node.ask("SETRANGE", "large", "1100000", "x");
  const contents = await contentsOf(node.port);
  const files = [join(place.folder, "b.vlot")];
  // Two keys live until the backup is complete, however long that takes.
  let lifeMs = 500;
  await until("a backup with two keys that expire soon", async () => {
    lifeMs *= 2;
    rmSync(files[0]!, { force: true });
    await node.ask("SET", "u:short", "v", "PX", String(lifeMs));
    await node.ask("HSETEX", "u:fields", "PX", String(lifeMs), "FIELDS", "1", "f", "v");
    const backup = await runVlot(place, ["backup", node.address, "b.vlot"]);
    return backup.status !== 0 || (await node.ask("EXISTS", "u:short", "u:fields")) === 2 ? backup : null;
  }).then(({ status }) => expect(status).toBe(0));
  await until("two keys to expire", async () => (await node.ask("EXISTS", "u:short", "u:fields")) === 0);
  await node.ask("FLUSHALL");
  await node.ask("SET", "u:2", "new");

  const rest =
    "Existing keys left unchanged: 1. Use --replace to overwrite them.\n  'u:2'\nKeys left out because their TTL has passed: 2.\n";
  const dry = await restore(files, node, { pattern: "u:*", dryRun: true });
  expect(dry.output).toBe(`Would restore 2 of 5 keys matching u:*.\n  'u:1', 'u:ttl'\n${rest}`);
  expect(await node.ask("DBSIZE")).toBe(1);
  expect(await restore(files, node, { pattern: "u:*" })).toEqual({
    status: 0,
    output: `Restored 2 of 5 keys matching u:*.\n${rest}`,
    errors: "",
  });
  expect(await node.ask("MGET", "u:1", "u:2", "large")).toEqual(["old", "new", null]);
  expect(await node.ask("PEXPIRETIME", "u:ttl")).toBe(4e12);

  const corrupt = join(place.folder, "corrupt.vlot");
  writeFileSync(corrupt, readFileSync(files[0]!).subarray(0, -1));
  await expect(restore([corrupt], node)).rejects.toThrow("truncated");
  expect(await node.ask("DBSIZE")).toBe(3);

  await node.ask("ACL", "SETUSER", "reader", "on", ">secret", "+@read", "~*");
  const as = (password: string): Partial<KeyRestore> => ({
    target: { address: { host: "127.0.0.1", port: node.port }, login: { user: "reader", password } },
  });
  expect(await restore(files, node, as("secret"))).toMatchObject({
    status: 1,
    errors: expect.stringMatching(/refused RESTORE .*NOPERM.*The user needs/),
  });
  expect(await restore(files, node, as("wrong"))).toMatchObject({
    status: 1,
    errors: expect.stringMatching(/WRONGPASS.*Give --password/),
  });

  await node.ask("CONFIG", "SET", "proto-max-bulk-len", "1mb", "maxmemory", "1");
  expect(await restore(files, node)).toMatchObject({
    status: 1,
    errors: expect.stringMatching(/OOM.*Raise maxmemory/),
  });
  await node.ask("CONFIG", "SET", "maxmemory", "0");
  expect(await restore(files, node, { pattern: "large" })).toMatchObject({
    status: 1,
    errors: expect.stringContaining("left out 1 key of more than 1048576 bytes: 'large'"),
  });
  await node.ask("CONFIG", "SET", "proto-max-bulk-len", "512mb");

  expect((await restore(files, node, { replace: true })).output).toMatch(/Existing keys overwritten: \d+/);
  expect(await contentsOf(node.port)).toEqual(contents);
});

scenario("after a FLUSHALL, the keys come back with their indexes and their feed's groups", async (place) => {
  const node = (await Cluster.form(place, 1)).nodes[0]!;
  const client = await node.connect();
  const ask = (line: string): Promise<unknown> => client.ask(...line.split(" "));
  const askAll = (...lines: readonly string[]): Promise<unknown[]> => Promise.all(lines.map(ask));
  /** As `seq event`, of a reply of XREADGROUP. */
  const eventsFor = async (group: string, from: string): Promise<string[]> => {
    const reply = (await ask(`XREADGROUP GROUP ${group} c STREAMS changes ${from}`)) as [
      string,
      [string, string[]][],
    ][];
    return reply[0]![1].map(([, fields]) => `${fields[1]} ${fields[3]}`);
  };
  await askAll(
    "FT.CREATE users PREFIX 1 user: SCHEMA name TEXT",
    "FT.ALTER users SCHEMA ADD weight NUMERIC",
    "FT.ALIASADD people users",
    "FT.CREATE orders PREFIX 1 order: SCHEMA item TAG",
    "CHANGEFEED CREATE changes MATCH user:*",
    "XGROUP CREATE changes mail 0",
    "XGROUP CREATE changes audit 0",
    "HSET user:1 name ada weight 1",
    "HSET user:2 name bob weight 2",
    "XREADGROUP GROUP mail c COUNT 1 STREAMS changes >",
    "ACL SETUSER limited on >secret +exists +restore +select ~user:*",
  );
  expect((await runVlot(place, ["backup", node.address, "b.vlot"])).status).toBe(0);
  const files = [join(place.folder, "b.vlot")];
  // One consumer has created its group again.
  await askAll("FLUSHALL", "XGROUP CREATE changes audit 0", "XREADGROUP GROUP audit c STREAMS changes >");

  expect((await restore(files, node, { pattern: "user:*", dryRun: true })).output).toEndWith(
    relatedLines("Would restore"),
  );
  expect(await askAll("FT._LIST", "XLEN changes")).toEqual([[], 1]);
  const target = {
    address: { host: "127.0.0.1", port: node.port },
    login: { user: "limited", password: "secret" },
  };
  expect(await restore(files, node, { pattern: "user:1", target })).toMatchObject({
    status: 1,
    output: "Restored 1 of 1 key matching user:1.\n",
    errors: expect.stringMatching(/stream 'changes'.*NOPERM[^]*index 'users'.*NOPERM.*--keys-only/),
  });
  expect(await restore(files, node, { pattern: "user:1", target, keysOnly: true })).toMatchObject({
    status: 0,
    errors: "",
  });

  expect(await restore(files, node, { pattern: "user:*" })).toEqual({
    status: 0,
    output: expect.stringContaining(relatedLines("Restored")),
    errors: "",
  });
  expect(await client.ask("FT.SEARCH", "people", "@weight:[2 2]", "NOCONTENT")).toEqual([1, "user:2"]);
  expect(await ask("FT._LIST")).toEqual(["users"]);
  expect(await eventsFor("mail", "0")).toEqual(["1 hset"]);
  expect(await eventsFor("mail", ">")).toEqual(["2 hset", "3 flushall", "4 restore", "5 restore"]);
  expect(await eventsFor("audit", "0")).toEqual(["3 flushall"]);
  expect(await eventsFor("audit", ">")).toEqual(["4 restore", "5 restore"]);

  const again = (await restore(files, node)).output;
  expect(again.match(/^Restored the .*/gm)).toEqual(["Restored the index 'orders'."]);
  expect(again).toContain("The index 'users' exists, and is left unchanged.");
  expect(await ask("XLEN changes")).toBe(5);
});

longest(scenario)(
  "keys are restored into two shards while slots migrate and a leader dies",
  async (place) => {
    const [big, small] = await Promise.all([Cluster.form(place, 3), Cluster.form(place, 1, { prefix: "b" })]);
    const [leader, follower, other] = [big.nodes[0]!, big.nodes[1]!, small.nodes[0]!];
    const count = 1500;
    const pairs = Array.from({ length: count }, (_, at) => [`k:${at}`, String(at).padEnd(400)]);
    await leader.ask("MSET", ...pairs.flat());
    const contents = await contentsOf(leader.port);
    await leader.ask("CLUSTER", "MEET", "127.0.0.1", String(other.port));
    const target = String(await other.ask("CLUSTER", "MYID"));
    const migrate = (from: string, to: string): Promise<unknown> =>
      leader.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", from, to, "NODE", target);
    await migrate("0", "3999");
    await until("the slots to be handed over", async () =>
      String(await leader.ask("CLUSTER", "NODES")).includes(" 0-3999\n"),
    );
    expect((await runVlot(place, ["backup", other.address, "all"])).status).toBe(0);
    const files = shardFiles(join(place.folder, "all"));
    const flush = (): Promise<unknown> => Promise.all([leader.ask("FLUSHALL"), other.ask("FLUSHALL")]);
    const complete = { status: 0, output: `Restored ${count} of ${count} keys matching *.\n`, errors: "" };

    await flush();
    expect((await restore(files.slice(0, 1), follower, { dryRun: true })).output).toStartWith(
      "The source is one shard of several",
    );
    for (const mode of ["standalone", "proxy", "auto", "redirect"]) {
      expect(await follower.ask("CONFIG", "SET", "follower-mode", mode)).toBe("OK");
      expect(await restore(files, follower)).toEqual(complete);
      await flush();
    }

    const faults: Promise<unknown>[] = [];
    const outcome = await restore(files, leader, {}, (fraction) => {
      if (fraction > 0.1 && faults.length === 0) faults.push(migrate("4000", "7999"));
      if (fraction > 0.6 && faults.length === 1) faults.push(faults[0]!.then(() => leader.kill()));
    });
    expect(outcome).toEqual(complete);
    expect(leader.isRunning).toBe(false);
    expect((await Promise.all(faults))[0]).toBe("OK");
    await until("every key to be in one shard", async () => {
      const { port } = await big.leader();
      const now = await Promise.all([contentsOf(port), contentsOf(other.port)]);
      return Bun.deepEquals(now.flat().sort(), contents);
    });
  },
);
