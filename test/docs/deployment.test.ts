// The files with which vlot is installed: what they say of it is so.

import { expect, test } from "bun:test";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { Config } from "../../src/config/config.ts";
import { root } from "./pages.ts";

const read = (name: string): string => readFileSync(join(root, "docs", "deploy", name), "utf8");

/** What is wrong with options as the environment gives them. */
function faultsIn(variables: readonly (readonly [name: string, value: string])[]): string[] {
  const config = new Config();
  return variables.flatMap(([variable, value]) => {
    const name = variable.replace("VLOT_", "").toLowerCase().replaceAll("_", "-");
    const fault = config.load(name as Parameters<Config["load"]>[0], value, { kind: "flag", detail: "test" });
    return fault === null ? [] : [`${variable}: ${fault}`];
  });
}

test("the Containerfile and compose.yml set options, and are standalone for applications", () => {
  const image = [...read("Containerfile").matchAll(/(VLOT_\w+)=(\S+)/g)].map(
    ([, name = "", value = ""]) => [name, value] as const,
  );
  const { services } = Bun.YAML.parse(read("compose.yml").replaceAll(/\$\{\w+:-\}/g, '""')) as {
    services: Record<string, { environment: Record<string, string> }>;
  };
  const all = [image, ...Object.values(services).map(({ environment }) => Object.entries(environment))];
  expect(all).toHaveLength(4);
  for (const variables of all) {
    expect(faultsIn(variables)).toEqual([]);
    expect(Object.fromEntries(variables)).toMatchObject({
      VLOT_FOLLOWER_MODE: "standalone",
      VLOT_AUTO_STANDALONE: "yes",
      VLOT_CLUSTER_ENABLED: "no",
    });
  }
});

test("the logrotate rule covers the log files of both units", () => {
  const patterns = read("vlot.logrotate").split(" {")[0]!.split(" ");
  const files = [/^logfile (\S+)/m.exec(read("vlot.conf")), /--logfile (\S+)/.exec(read("vlot@.service"))];
  const isCovered = (file: string): boolean => patterns.some((pattern) => new Bun.Glob(pattern).match(file));
  expect(files.map((match) => isCovered(match?.[1] ?? ""))).toEqual([true, true]);
});

test("vlot@.service is vlot.service for one of several", () => {
  const lines = read("vlot.service").split("\n");
  const own = read("vlot@.service").split("\n");
  expect(own).toHaveLength(lines.length);
  const others = own.filter((line, at) => line !== lines[at]).slice(1);
  expect(others.filter((line) => !line.includes("%i"))).toEqual([]);
});

test("vlot-gateway.service has the sandbox of vlot.service", () => {
  // A gateway never runs a new executable, so it may run only the file.
  const sandbox = read("vlot.service")
    .split("# Sandboxing.")[1]
    .replace(/^#.*\n(ExecPaths=\S+) \S+/m, "$1");
  expect(read("vlot-gateway.service")).toEndWith(`# Sandboxing.${sandbox}`);
});

test("install.sh puts everything in its place, and leaves options that are there", () => {
  const folder = mkdtempSync(join(tmpdir(), "vlot-install-"));
  const executable = join(folder, "built");
  writeFileSync(executable, "#!/bin/sh\necho vlot 1.2.3\n");
  chmodSync(executable, 0o755);
  const install = (): string => {
    const run = Bun.spawnSync(["sh", join(root, "docs", "deploy", "install.sh"), executable], {
      env: { ...process.env, ROOT: join(folder, "root") },
    });
    expect(run.exitCode).toBe(0);
    return run.stdout.toString();
  };
  // Version 0.17 has put the file itself there.
  const command = join(folder, "root/usr/local/bin/vlot");
  mkdirSync(dirname(command), { recursive: true });
  writeFileSync(command, "old");
  expect(install()).toStartWith("vlot 1.2.3\n");
  // A node may run what replaces its executable, and no other program.
  const own = dirname(realpathSync(command));
  expect(readdirSync(own)).toEqual(["vlot"]);
  expect(read("vlot.service")).toContain(
    `\nExecPaths=/usr/local/bin/vlot -/${relative(realpathSync(join(folder, "root")), own)} /usr/lib -/usr/lib64\n`,
  );
  const options = join(folder, "root/etc/vlot/vlot.conf");
  expect(statSync(options).mode & 0o777).toBe(0o640);
  expect(statSync(dirname(options)).mode & 0o777).toBe(0o750);
  writeFileSync(options, "port 7000\n");
  expect(install()).not.toContain("vlot.conf\nNext");
  expect(readFileSync(options, "utf8")).toBe("port 7000\n");
  expect(readFileSync(join(folder, "root/usr/local/bin/vlot"), "utf8")).toContain("1.2.3");
  expect(statSync(join(folder, "root/etc/systemd/system/vlot-gateway.service")).isFile()).toBe(true);
  rmSync(folder, { recursive: true });
});

test("a purge deletes configuration, logs and links, and names the data and keys that it keeps", () => {
  const folder = mkdtempSync(join(tmpdir(), "vlot-purge-"));
  const script = (argument: string): string => {
    const run = Bun.spawnSync(["sh", join(root, "docs", "deploy", "install.sh"), argument], {
      env: { ...process.env, ROOT: folder },
    });
    expect([run.exitCode, run.stderr.toString()]).toEqual([0, ""]);
    return run.stdout.toString().replaceAll(folder, "");
  };
  const place = (path: string): string => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    return join(folder, path);
  };
  script(Bun.which("true")!);
  const deleted = [
    ...[
      "etc/vlot/a.conf",
      "etc/vlot/gateway.conf",
      "etc/vlot/gateway-password",
      "etc/default/vlot",
      "etc/default/vlot-a",
    ],
    ...["var/log/vlot/vlot.log", "var/log/vlot/vlot.log.2.gz", "var/log/vlot-a/vlot.log"],
  ];
  const kept = [
    ...["etc/default/vlot-exporter", "etc/systemd/system/vlot.service.d/own.conf", "etc/vlot/archive.key"],
    ...["var/lib/vlot-a/node/log", "var/lib/vlot/node/log", "var/log/vlot-exporter/exporter.log"],
  ];
  for (const path of [...deleted, ...kept]) writeFileSync(place(path), "");
  for (const unit of ["vlot", "vlot@a", "vlot-gateway"])
    symlinkSync("missing", place(`etc/systemd/system/multi-user.target.wants/${unit}.service`));

  expect(script("--purge").trimEnd().split("\n")).toEqual([
    "vlot: kept the data in /var/lib/vlot",
    "vlot: kept the data in /var/lib/vlot-a",
    expect.stringContaining("kept your other files in /etc/vlot"),
    expect.stringContaining("kept the user vlot"),
  ]);
  const left = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)));
  expect(left.toSorted()).toEqual(kept);
  rmSync(folder, { recursive: true });
});
