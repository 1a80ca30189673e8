// What SIGHUP reads again, and what CONFIG REWRITE does about secrets.

import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArguments } from "../../src/config/load.ts";
import { options } from "../../src/config/options.ts";
import { reloadJoin, reloadSecrets } from "../../src/config/reload.ts";
import { rewriteConfigFile } from "../../src/config/rewrite.ts";
import { systemFiles } from "../../src/config/system-files.ts";
import { flagsFor, secretFor } from "./secret-samples.ts";

const root = mkdtempSync(join(tmpdir(), "vlot-reload-"));
afterAll(() => rmSync(root, { recursive: true }));

/** `@` in `lines` stands for a file with the secret `old`. */
function started(lines, { flags = [], env = {}, old = "old" } = {}) {
  const folder = mkdtempSync(join(root, "case-"));
  const [path, secret] = [join(folder, "vlot.conf"), join(folder, "secret")];
  writeFileSync(secret, `${old}\n`, { mode: 0o600 });
  writeFileSync(path, lines.replaceAll("@", secret));
  const load = () => parseArguments([path, ...flags], { env, files: systemFiles, subcommands: [] }).config;
  const config = load();
  const log = [];
  const logger = { notice: (line) => log.push(line), warning: (line) => log.push(line) };
  const hangUp = () => {
    reloadSecrets(config, systemFiles, logger);
    reloadJoin(config, load, logger);
    return log.splice(0);
  };
  return { config, hangUp, load, path, secret, rewrite: () => rewriteConfigFile(path, config) };
}

const secrets = options.filter(({ secret }) => secret === true).map(({ name }) => name);

test.each(secrets)("%s follows its file, but only when that has changed and is valid", (name) => {
  const [old, set, fresh] = ["old", "set", "new"].map((word) => secretFor(name, word));
  const { config, hangUp, secret } = started(`${name}-file @`, { old, flags: flagsFor(name) });
  const heard = [];
  config.onChange(name, (value) => heard.push(value));
  config.set([name, set]);
  expect(hangUp()).toEqual([]);
  writeFileSync(secret, "");
  expect(hangUp()).toContainEqual(expect.stringMatching(`^Could not reload ${name},.* is empty`));
  writeFileSync(secret, `${fresh}\n`);
  expect([hangUp(), hangUp(), heard]).toEqual([[`Reloaded ${name}`], [], [set, fresh]]);
});

test("a secret that a judge refuses is tried again at the next SIGHUP", () => {
  const { config, hangUp, secret } = started("tls-key-file-pass-file @");
  const faults = ["the key cannot be decrypted", null];
  config.judge(["tls-key-file-pass"], () => faults.shift());
  writeFileSync(secret, "new");
  expect([hangUp(), config.get("tls-key-file-pass")]).toEqual([
    [expect.stringMatching(/current value: the key cannot be decrypted$/)],
    "old",
  ]);
  expect(hangUp()).toEqual(["Reloaded tls-key-file-pass"]);
});

test("join follows a valid configuration file, unless a flag gives it", () => {
  const [fromFile, fromFlag] = [started("join a"), started("join a", { flags: ["--join", "f"] })];
  writeFileSync(fromFile.path, "join b\nno-such-option 1");
  expect(fromFile.hangUp()).toEqual([expect.stringContaining("no-such-option")]);
  for (const { hangUp, path } of [fromFile, fromFlag]) {
    writeFileSync(path, "join b\njoin c:1");
    hangUp();
  }
  expect([fromFile, fromFlag].map(({ config }) => config.get("join").map(({ host }) => host))).toEqual([
    ["b", "c"],
    ["f"],
  ]);
});

test.each(secrets.filter((name) => name !== "requirepass"))(
  "CONFIG REWRITE writes a new %s to its file",
  (name) => {
    const [old, fresh] = ["old", "brand-new"].map((word) => secretFor(name, word));
    const { config, load, path, rewrite, secret } = started(`${name}-file @`, { old, flags: flagsFor(name) });
    config.set([name, fresh]);
    expect([rewrite(), load().get(name), statSync(secret).mode & 0o777]).toEqual([null, fresh, 0o600]);
    expect(readFileSync(path, "latin1")).not.toContain(fresh);
  },
);

test("CONFIG REWRITE leaves a file alone whose secret was not set, and follows a symbolic link", () => {
  const target = join(root, "target");
  writeFileSync(target, "staged");
  const { config, rewrite, secret } = started("cluster-password-file @");
  rmSync(secret);
  symlinkSync(target, secret);
  expect([rewrite(), readFileSync(target, "latin1")]).toEqual([null, "staged"]);
  config.set(["cluster-password", "new"]);
  expect([rewrite(), readFileSync(target, "latin1")]).toEqual([null, "new\n"]);
});

test.each([
  ["--cluster-password overrides", "", { flags: ["--cluster-password", "old"] }, "new"],
  ["VLOT_CLUSTER_PASSWORD overrides", "", { env: { VLOT_CLUSTER_PASSWORD: "old" } }, "new"],
  ["cluster-password-file is set", "cluster-password-file @", {}, ""],
  ["cannot hold the new one", "cluster-password-file @", {}, "two\nlines"],
  ["also holds another secret", "cluster-password-file @\nrequirepass-file @", {}, "new"],
])("CONFIG REWRITE says that the next start has the old secret: %s", (reason, lines, given, value) => {
  const { config, load, rewrite } = started(lines, given);
  config.set(["cluster-password", value, "maxclients", "77"]);
  expect(rewrite()).toMatch(
    /^ERR The config file was rewritten, but the next start would use the old cluster-password/,
  );
  expect(rewrite()).toContain(reason);
  expect([load().get("cluster-password"), load().get("maxclients")]).toEqual(["old", 77]);
});
