// `vlot backup` to standard output and to URLs, and `vlot check` on what it wrote.

import { expect } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupReport } from "../../../src/cli/backup/check-backup.ts";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { long } from "../../support/long-tests.ts";
import { type RunResult, runVlot } from "../../support/run-vlot.ts";
import { minioPath, S3Server } from "../../support/s3-server.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const keys = 1000;
/** More than a pipe holds. */
const pairs = Array.from({ length: keys }, (_, at) => [
  `key:${at}`,
  Bun.SHA512.hash(String(at), "hex").repeat(10),
]).flat();

/** Runs a shell command in which `vlot` is the executable under test, and TMPDIR is the folder `tmp`. */
async function shell(place: Place, command: string): Promise<RunResult> {
  mkdirSync(join(place.folder, "tmp"), { recursive: true });
  const script = `set -o pipefail; vlot() { "$0" "$@"; }; ${command}`;
  const env = { ...process.env, TMPDIR: join(place.folder, "tmp") };
  const child = place.adopt(
    Bun.spawn(["bash", "-c", script, vlotExecutable()], {
      cwd: place.folder,
      env,
      stdin: "ignore",
      stderr: "pipe",
    }),
  );
  const [output, errors] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  return { status: await child.exited, output, errors };
}

async function report(
  place: Place,
  source: string,
  env: Readonly<Record<string, string>> = {},
): Promise<BackupReport> {
  const { status, output } = await runVlot(place, ["check", source, "--json"], env);
  const parsed: BackupReport = JSON.parse(output);
  expect(status).toBe(parsed.status);
  return parsed;
}

function writeChanged(place: Place, from: string, to: string): void {
  const bytes = readFileSync(join(place.folder, from));
  bytes[bytes.length - 3000]! ^= 1;
  writeFileSync(join(place.folder, to), bytes);
}

scenario("one shard is backed up to a pipe and to URLs, and checked", async (place) => {
  const starting = minioPath === null ? null : S3Server.start(place);
  const node = (await Cluster.form(place, 1)).nodes[0]!;
  await node.ask("MSET", ...pairs);

  const piped = await shell(place, `vlot backup ${node.address} - | tee piped.vlot | vlot check -`);
  expect(piped.status).toBe(0);
  expect(piped.errors).toMatch(/^standard output: all data up to index \d+, [\d.]+ MB\n$/);
  expect(piped.output).toMatch(/^standard input: a snapshot, 1000 keys .* slots 0-16383\nSOUND.\n$/);

  expect((await shell(place, `vlot backup ${node.address} - --rdb --quiet > dump.rdb`)).errors).toBe("");
  expect(await report(place, "dump.rdb")).toMatchObject({ status: 0, files: [{ format: "rdb", keys }] });
  for (const name of ["piped.vlot", "dump.rdb"]) {
    writeChanged(place, name, "changed");
    expect(await report(place, "changed")).toMatchObject({ status: 4, findings: [{ severity: "damage" }] });
  }

  const gone = await shell(place, `vlot backup ${node.address} - | true`);
  expect(gone.status).toBe(1);
  expect((await shell(place, "vlot check - < /dev/null")).errors).toContain("standard input is empty");
  expect(readdirSync(join(place.folder, "tmp"))).toEqual([]);

  let printed = "";
  const terminal = {
    data: (_: Bun.Terminal, bytes: Uint8Array): void => void (printed += Buffer.from(bytes).toString()),
  };
  expect(
    await place.adopt(Bun.spawn([vlotExecutable(), "backup", node.address, "-"], { terminal })).exited,
  ).toBe(2);
  await until("the refusal", () => printed.includes("standard output is a terminal"));

  const server = await starting;
  const env = { ...server?.env };
  for (const folder of [`file://${place.folder}/store`, ...(server === null ? [] : [server.url("daily")])]) {
    const url = `${folder}/monday 1.vlot`;
    expect((await report(place, url, env)).status).toBe(1);
    expect((await runVlot(place, ["backup", node.address, url], env)).output).toStartWith(
      `${url}: all data up to`,
    );
    expect(await report(place, url, env)).toMatchObject({ status: 0, files: [{ name: url, keys }] });
    const again = await runVlot(place, ["backup", node.address, url], env);
    expect([again.status, again.errors]).toEqual([
      1,
      `vlot backup: ${url} already exists: choose another name\n`,
    ]);
    expect((await runVlot(place, ["backup", node.address, `${folder}/`], env)).status).toBe(2);
  }
});

long(scenario)(
  "several shards are backed up as one tar archive, which must have all slots",
  async (place) => {
    const clusters = await Promise.all([Cluster.form(place, 1), Cluster.form(place, 1, { prefix: "b" })]);
    const [one, two] = [clusters[0].nodes[0]!, clusters[1].nodes[0]!];
    await one.ask("MSET", ...pairs);
    await one.ask("CLUSTER", "MEET", "127.0.0.1", String(two.port));
    const target = String(await two.ask("CLUSTER", "MYID"));
    await one.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "999", "NODE", target);
    await until("the slots to be handed over", async () =>
      String(await one.ask("CLUSTER", "NODES")).includes(" 0-999\n"),
    );

    const url = `file://${place.folder}/all.tar`;
    expect((await runVlot(place, ["backup", one.address, url])).output).toContain("all data of 2 shards");
    const unpacked = await shell(place, `mkdir all && vlot backup ${two.address} - --quiet | tar -x -C all`);
    expect([unpacked.status, unpacked.errors]).toEqual([0, ""]);
    for (const source of ["all.tar", "all", `file://${place.folder}/all`]) {
      const { status, files } = await report(place, source);
      expect([status, files.map(({ slots }) => slots).sort()]).toEqual([0, ["0-999", "1000-16383"]]);
    }

    const truncated = await shell(place, "head -c -1024 all.tar | vlot check -");
    expect([truncated.status, truncated.output]).toEqual([
      4,
      expect.stringContaining("the tar archive is truncated"),
    ]);
    writeChanged(place, "all.tar", "changed.tar");
    expect((await report(place, "changed.tar")).findings[0]?.text).toContain("changed.tar/2.vlot");
    rmSync(join(place.folder, "all", "2.vlot"));
    const lacking = await runVlot(place, ["check", "all"]);
    expect([lacking.status, lacking.output]).toEqual([
      4,
      expect.stringContaining("the file of a shard is missing"),
    ]);
  },
);
