// What people install: the package for Debian and Ubuntu, and that for npm. Nothing is fetched.

import { expect } from "bun:test";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { vlotExecutable } from "../../support/executable.ts";
import { longest } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";

const root = join(import.meta.dir, "..", "..", "..");

const modeOf = (path: string): number => statSync(path).mode & 0o777;

/** What the command says on standard output and standard error; throws when it fails. */
async function run(place: Place, command: readonly string[], cwd = place.folder): Promise<string[]> {
  const env = { ...process.env, npm_config_offline: "true", npm_config_update_notifier: "false" };
  const child = place.adopt(Bun.spawn([...command], { cwd, env, stdout: "pipe", stderr: "pipe" }));
  const said = await Promise.all([new Response(child.stdout).text(), new Response(child.stderr).text()]);
  if ((await child.exited) !== 0) throw new Error(`${command.join(" ")}: ${said.join("\n")}`);
  return said;
}

scenario("the package for Debian holds a service with its options", async (place) => {
  await run(place, [
    process.execPath,
    join(root, "build.ts"),
    "--package",
    "--program",
    vlotExecutable(),
    "--level",
    "0",
    "--output",
    place.folder,
  ]);
  const file = readdirSync(place.folder).find((name) => name.endsWith(".deb")) ?? "";
  if (Bun.which("dpkg-deb") === null) return;
  const files = join(place.folder, "files");
  await run(place, ["dpkg-deb", "--extract", file, files]);
  const options = join(files, "etc/vlot/vlot.conf");
  const control = join(place.folder, "control");
  await run(place, ["dpkg-deb", "--control", file, control]);
  const script = (name: string, ...args: string[]): Promise<string[]> =>
    run(place, ["env", `DPKG_ROOT=${files}`, join(control, name), ...args]);
  await script("postinst", "configure", "");
  expect([modeOf(join(files, "etc/vlot")), modeOf(options)]).toEqual([0o750, 0o640]);
  const [, command = ""] = /^ExecStart=(.*)$/m.exec(
    readFileSync(join(files, "usr/lib/systemd/system/vlot.service"), "utf8"),
  );
  expect(command).toStartWith("/usr/bin/vlot /etc/vlot/vlot.conf ");
  const words = command.split(" ").map((word) => (word.startsWith("/") ? join(files, word) : word));
  const [config] = await run(place, [...words, "--print-config"]);
  expect(config).toContain("\ndir /var/lib/vlot\n");
  expect(config).toContain("\nsupervised systemd\n");
  expect(config).toContain("\nfollower-mode standalone\n");
  expect(config).toContain("\ncluster-enabled no\n");
  const template = readFileSync(join(files, "usr/lib/systemd/system/vlot@.service"), "utf8");
  expect(template).toContain("\nExecStart=/usr/bin/vlot /etc/vlot/%i.conf ");
  expect(template).toContain("\nExecPaths=/usr/bin/vlot -/usr/lib/vlot/bin /usr/lib -/usr/lib64\n");
  expect(readlinkSync(join(files, "usr/bin/vlot"))).toBe("../lib/vlot/bin/vlot");
  const gateway = readFileSync(join(files, "usr/lib/systemd/system/vlot-gateway.service"), "utf8");
  expect(gateway).toContain("\nExecStart=/usr/bin/vlot /etc/vlot/gateway.conf --role gateway ");

  // Neither dpkg nor a script changes the options at an upgrade or a removal.
  expect(readFileSync(join(control, "conffiles"), "utf8")).not.toContain("vlot.conf");
  writeFileSync(options, "port 7000\n");
  await script("postinst", "configure", "0.17.0");
  await script("prerm", "remove");
  await script("postrm", "remove");
  expect(readFileSync(options, "utf8")).toBe("port 7000\n");
  await script("postrm", "purge");
  expect(existsSync(join(files, "etc/vlot"))).toBe(false);
});

longest(scenario)("the npm package has a command that builds what it needs, once", async (place) => {
  await run(place, ["npm", "pack", "--pack-destination", place.folder], root);
  const [file = ""] = readdirSync(place.folder);
  const modules = join(place.folder, "node_modules");
  mkdirSync(join(modules, "vlot"), { recursive: true });
  await run(place, ["tar", "xf", file, "--strip-components=1", "-C", join(modules, "vlot")]);
  const { dependencies } = JSON.parse(readFileSync(join(modules, "vlot", "package.json"), "utf8"));
  for (const name of Object.keys(dependencies))
    symlinkSync(join(root, "node_modules", name), join(modules, name));
  const command = join(place.folder, "vlot");
  symlinkSync(join(modules, "vlot", "src", "vlot.sh"), command);

  const [version, progress] = await run(place, [command, "--version"]);
  expect(version).toMatch(/^vlot \d/);
  expect(progress).toContain("first start");
  expect(await run(place, [command, "--version"])).toEqual([version, ""]);
});
