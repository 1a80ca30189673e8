// Which options a new node takes from the voters of its cluster, and how they combine with its own.

import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { archiveAccessOf, archiveSettingsOf } from "../../src/archive/open-archive.ts";
import { Config } from "../../src/config/config.ts";
import { copiedOptionsName, writeCopiedOptions } from "../../src/config/copied-options.ts";
import { parseArguments } from "../../src/config/load.ts";
import { rewriteText } from "../../src/config/rewrite.ts";
import { systemFiles } from "../../src/config/system-files.ts";
import { planCopy } from "../../src/setup/copy-plan.ts";
import { optionsOfMost } from "../../src/setup/option-survey.ts";

const folder = mkdtempSync(join(tmpdir(), "vlot-copy-"));
afterAll(() => rmSync(folder, { recursive: true }));

const credentials = { accessKeyId: "id", secretAccessKey: "key", sessionToken: "" };
const aws = { credentials, region: "r", endpoint: "", ca: "" };
const access = { url: "s3://b/p", endpoint: "http://store", keys: "ab".repeat(32), aws };
const archive = { "archive-url": access.url, "archive-access": JSON.stringify(access) };
const defaults = new Config().getMatching(["*"]);

/** A node with the flags `own` joins voters that have these options. Gives its configuration at the next start. */
function joined(voters, own = "", env = {}) {
  const dir = mkdtempSync(join(folder, "node-"));
  const args = ["--dir", dir, ...`--join m1 ${own}`.trim().split(" ")];
  const load = () => parseArguments(args, { env, files: systemFiles, subcommands: [] });
  const answers = voters.map((texts) => ({
    isWitness: texts.role === "witness",
    texts: new Map([...defaults, ...Object.entries(texts)]),
  }));
  const machine = { canListen: (port) => port !== 9122, hasCredentials: false };
  const { copied, warnings } = planCopy(load().config, optionsOfMost(answers), machine);
  writeCopiedOptions(dir, copied);
  return {
    ...copied,
    config: load().config,
    warnings: [...warnings, ...load().warnings],
    load,
    path: join(dir, copiedOptionsName),
  };
}

test("it takes what most voters have, and nothing that belongs to one node or weakens this one", () => {
  const usual = { requirepass: "s\xe9cret", maxmemory: "100", "log-fsync": "no", "leader-priority": "3" };
  const { config, options, path, warnings } = joined([
    { ...usual, requirepass: "secert", timeout: "5" },
    usual,
    usual,
  ]);
  expect(options).toEqual({ requirepass: "s\xe9cret", maxmemory: "100" });
  expect([config.get("requirepass"), statSync(path).mode & 0o777]).toEqual(["s\xe9cret", 0o600]);
  expect(warnings).toEqual([expect.stringContaining("log-fsync differs")]);
  expect(rewriteText("", config)).not.toMatch(/requirepass|maxmemory/);
});

test("in a tie, a password goes before none, but neither of two is given a majority", () => {
  expect(joined([{}, { requirepass: "a" }]).options).toEqual({ requirepass: "a" });
  expect(joined([{ requirepass: "b" }, { requirepass: "a" }])).toMatchObject({
    warnings: [expect.stringContaining("requirepass is not copied")],
  });
});

test("its own options win, and the warning quotes no password", () => {
  const { config, warnings } = joined(
    [{ requirepass: "hunter2", timeout: "5" }],
    "--requirepass mine --timeout 0",
  );
  expect([config.get("requirepass"), config.get("timeout"), warnings.length]).toEqual(["mine", 0, 2]);
  expect(warnings.join()).not.toMatch(/hunter2|mine/);
  expect(joined([{ requirepass: "a" }], "", { VLOT_REQUIREPASS: "" }).config.get("requirepass")).toBe("a");
});

test("a value that conflicts with its own does not keep the node from starting", () => {
  const standalone = {
    standalone: "yes",
    "follower-mode": "standalone",
    "cluster-enabled": "no",
    "voter-count": "3",
  };
  const { config, warnings } = joined([standalone], "--follower-proxy yes --bootstrap-expect 5");
  expect(["standalone", "follower-mode", "voter-count"].map((name) => config.text(name))).toEqual([
    "no",
    "proxy",
    "0",
  ]);
  expect(warnings.filter((text) => text.includes("is not used"))).toHaveLength(2);
  expect(joined([standalone]).config.set(["follower-mode", "proxy"])).toContain("standalone yes implies");
});

test("ports are taken only if they are free, and only from the first node of a machine", () => {
  const voter = { processes: "2", "metrics-port": "9121", "http-port": "8000" };
  expect(joined([voter]).options).toEqual({ processes: "2", "http-port": "8000" });
  expect(joined([{ ...voter, dir: "/data/shard-2" }]).options).toEqual({});
  expect(joined([voter], "--port 7000").config.text("join")).toBe("m1:6379");
});

test("the archive comes with its key and credentials, or not at all", async () => {
  const accessWith = (own, env = {}) =>
    archiveAccessOf(archiveSettingsOf(joined([archive, { role: "witness" }], own).config, env));
  expect(await accessWith("")).toEqual(access);
  const own = await accessWith("--archive-url s3://b/p/", {
    AWS_ACCESS_KEY_ID: "own",
    AWS_SECRET_ACCESS_KEY: "k",
  });
  expect([own.keys, own.aws.credentials.accessKeyId]).toEqual([access.keys, "own"]);
  for (const flags of ["--archive-url s3://other", "--role witness"])
    expect(joined([archive], flags).archive).toBeNull();
  expect(joined([{ "archive-url": access.url }]).options).toEqual({});
  const url = `file://${folder}/unmounted`;
  expect(
    joined([{ "archive-url": url, "archive-access": JSON.stringify({ ...access, url }) }]).options,
  ).toEqual({});
});

test.each([
  "",
  '{"format":1,"options":{"requirepass":hunter2',
  '{"format":1,"options":{"timeout":1},"archive":null}',
  '{"format":2,"options":{},"archive":null}',
])("a node does not start with the file %p", (text) => {
  const { load, path } = joined([{}]);
  writeFileSync(path, text);
  expect(load).toThrow(/^(?!.*hunter2).*is corrupt/);
});
