// The files with which vlot is installed: what they say of it is so.

import { expect, test } from "bun:test";
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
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

interface ClusterObject {
  readonly kind: string;
  readonly spec: {
    readonly template?: {
      readonly spec: {
        readonly containers: readonly {
          readonly env: readonly { readonly name: string; readonly value?: string }[];
        }[];
      };
    };
  };
}

test("the options in kubernetes.yml and in the Containerfile are options", () => {
  const objects = ["kubernetes.yml", "kubernetes-tls.yml"].flatMap((name) =>
    Bun.YAML.parse(read(name)),
  ) as readonly ClusterObject[];
  const env = objects.flatMap(({ spec }) => spec.template?.spec.containers[0]?.env ?? []);
  const given = env
    .filter(({ name }) => name.startsWith("VLOT_"))
    .map(({ name, value = "secret" }) => [name, value.replaceAll(/\$\((\w+)\)/g, "$1")] as const);
  expect(given.length).toBeGreaterThan(5);
  expect(faultsIn(given)).toEqual([]);
  const image = [...read("Containerfile").matchAll(/(VLOT_\w+)=(\S+)/g)].map(
    ([, name = "", value = ""]) => [name, value] as const,
  );
  expect(image).toHaveLength(3);
  expect(faultsIn(image)).toEqual([]);
});

test("vlot@.service is vlot.service for one of several", () => {
  const lines = read("vlot.service").split("\n");
  const own = read("vlot@.service").split("\n");
  expect(own).toHaveLength(lines.length);
  const others = own.filter((line, at) => line !== lines[at]).slice(1);
  expect(others.filter((line) => !line.includes("%i"))).toEqual([]);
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
  expect(install()).toStartWith("vlot 1.2.3\n");
  const options = join(folder, "root/etc/vlot/vlot.conf");
  expect(statSync(options).mode & 0o777).toBe(0o640);
  writeFileSync(options, "port 7000\n");
  expect(install()).not.toContain("vlot.conf\nNext");
  expect(readFileSync(options, "utf8")).toBe("port 7000\n");
  expect(readFileSync(join(folder, "root/usr/local/bin/vlot"), "utf8")).toContain("1.2.3");
  rmSync(folder, { recursive: true });
});
