// What install.sh and the subcommands tell an operator who has made a common mistake.

import { expect } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../docs/pages.ts";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

/** Returns a function that runs install.sh and returns its standard error. The release's executable checks options, and starts no node. */
async function installer(
  place: Place,
): Promise<(flags: string[], env: Record<string, string>) => Promise<string>> {
  const [program, release] = [join(place.folder, "program"), join(place.folder, "release")];
  const script = `#!/bin/sh\n[ "$2" = --daemonize ] || exec ${vlotExecutable()} "$@"\n`;
  writeFileSync(program, script, { mode: 0o755 });
  const flags = ["--release", "--target", `linux-${process.arch}`, "--program", program, "--level", "0"];
  const command = [process.execPath, join(root, "build.ts"), ...flags, "--output", release];
  expect(await Bun.spawn(command, { stdout: "ignore" }).exited).toBe(0);
  return (options, env) =>
    Bun.spawn(["sh", join(release, "install.sh"), "--from", release, ...options], {
      env: { ...process.env, ROOT: join(place.folder, "a machine"), ...env },
      stdout: "ignore",
      stderr: "pipe",
    }).stderr.text();
}

long(scenario)(
  "install.sh names the variable or flag that is wrong, and what a second run does not apply",
  async (place) => {
    const install = await installer(place);
    const [token, file] = [newToken(), join(place.folder, "token")];
    writeFileSync(file, token.slice(0, -2));
    for (const [flags, env, message] of [
      [[], { VLOT_CLUSTER_TOKEN: token.slice(0, -2) }, /^vlot: VLOT_CLUSTER_TOKEN: .*mistyped/],
      [[], { VLOT_REQUIREPASS: "a\nb" }, /^vlot: VLOT_REQUIREPASS: the value must have only one line/],
      [["--cluster-token-file", file], {}, /^vlot: --cluster-token-file: .*mistyped/],
      [["--maxmemroy", "1gb"], {}, /^vlot: unknown option 'maxmemroy'/],
    ] as const)
      expect(await install([...flags], env)).toMatch(message);
    expect(existsSync(join(place.folder, "a machine"))).toBeFalse();

    const flags = ["--bind", "127.0.0.1", "--maxmemory", "1gb"];
    for (let run = 0; run < 2; run++) expect(await install(flags, { VLOT_REQUIREPASS: "one" })).toBe("");
    const changed = [...flags.with(3, "2gb"), "--port", "7000"];
    const errors = await install(changed, { VLOT_REQUIREPASS: "two", VLOT_CLUSTER_TOKEN: token });
    expect(errors.match(/\S+(?= was not applied)/g)?.join(" ")).toBe(
      "--maxmemory --port VLOT_CLUSTER_TOKEN VLOT_REQUIREPASS",
    );
    expect(readFileSync(join(place.folder, "a machine/etc/vlot/requirepass"), "utf8")).toBe("one\n");
  },
);

long(scenario)(
  "vlot cli says how to reach a server without the token, and sends it nothing in clear",
  async (place) => {
    let received = "";
    const data = (_: unknown, chunk: Buffer): void => void (received += chunk.toString("latin1"));
    const server = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } });
    place.atEnd(() => server.stop(true));
    const node = `redis://:hunter2@127.0.0.1:${server.port}`;
    const { status, errors } = await runVlot(place, ["cli", node, "--token", newToken(), "PING"]);
    expect([status, errors]).toEqual([5, expect.stringContaining("add --token ''")]);
    expect(received).not.toMatch(/hunter2|PING/);
  },
);

long(scenario)("vlot log warns of a command that --before cannot undo", async (place) => {
  const node = (await Cluster.form(place, 1, { flags: ["--log-max-file-size", "256kb"] })).nodes[0]!;
  for (let count = 0; count < 100; count++) await node.ask("SET", "key", "x".repeat(10_000));
  // A later snapshot would take the last states away.
  await node.ask("CONFIG", "SET", "log-max-file-size", "1gb");
  await node.ask("SET", "key", "last");
  const writtenMs = Date.now();
  await until("the next millisecond", () => Date.now() > writtenMs);
  await node.ask("DEL", "key");
  await node.stop();
  const restore = (before: unknown) =>
    runVlot(place, ["restore", node.directory, "--dry-run", "--before", String(before)]);
  const { errors } = await runVlot(place, ["log", node.directory, "--command", "set"]);
  const index = Number(/the state before index (\d+) cannot be restored/.exec(errors)?.[1]);
  expect([(await restore(index)).status, (await restore(index + 1)).status]).toEqual([1, 0]);
  expect(errors).toContain("This does not affect the shard's later commands");
  const deletion = await runVlot(place, ["log", node.directory, "--command", "del"]);
  expect(deletion.errors).toBe("");
  for (const word of deletion.output.split(" ", 2)) expect((await restore(word)).output).toContain(": 1 key");
});
