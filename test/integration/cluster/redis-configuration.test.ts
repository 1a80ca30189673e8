// People bring the configuration of their Redis: the built executable starts with it as it is, and keeps what it says of users.

import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { realServers } from "../../differential/targets/real-servers.ts";
import { freePorts } from "../../support/free-ports.ts";
import { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

/** Lines of the log that warn. */
function warningsOf({ log }: VlotProcess): string[] {
  return log.split("\n").flatMap((line) => /^\d+:[MSX] .*? # (.*)$/.exec(line)?.[1] ?? []);
}

function fileOf(place: Place, name: string, lines: readonly string[]): string {
  const path = join(place.folder, name);
  writeFileSync(path, lines.join("\n"));
  return path;
}

/** Runs redis-server with the file until `commands` are done, of which it writes the outcome into the file. */
async function rewritten(place: Place, path: string, commands: readonly string[][]): Promise<unknown> {
  const [port = 0] = freePorts(1);
  const args = [path, "--port", String(port), "--daemonize", "no", "--logfile", ""];
  const child = place.adopt(
    Bun.spawn([realServers["redis-7.2"].path ?? "", ...args], { stdout: "ignore", stderr: "ignore" }),
  );
  const client = await until("redis-server answers", () =>
    RespClient.connect(port).catch((error: unknown) =>
      child.exitCode === null ? null : Promise.reject(error),
    ),
  );
  for (const command of commands) expect(await client.ask(...command)).toBe("OK");
  expect(await client.ask("CONFIG", "REWRITE")).toBe("OK");
  const users = await client.ask("ACL", "LIST");
  client.close();
  child.kill("SIGKILL");
  await child.exited;
  return users;
}

if (realServers["redis-7.2"].path === null) {
  console.log("Redis 7.2 is not installed: no file that it has rewritten is tried");
} else {
  scenario("a file that redis-server has rewritten starts a node, with the same users", async (place) => {
    const path = fileOf(place, "redis.conf", [
      "bind 127.0.0.1 -::1",
      "daemonize yes",
      "supervised auto",
      "auto-aof-rewrite-min-size 64mb",
      "client-output-buffer-limit pubsub 32mb 8mb 60",
      `dir ${place.folder}`,
    ]);
    const theirs = await rewritten(place, path, [
      ["ACL", "SETUSER", "ann", "on", ">a b", "~app:*", "&news", "+@read", "-get", "(+set %W~log:*)"],
      ["ACL", "SETUSER", "guest", "on", "nopass", "~*", "resetchannels", "+@all", "-@dangerous"],
      ["CONFIG", "SET", "maxmemory", "100mb", "timeout", "77", "save", "900 1", "hz", "50"],
    ]);
    const [port = 0] = freePorts(1);
    const node = new VlotProcess(place, { name: "n1", port, configFile: path, flags: ["--init"] });
    await node.start();
    const ours = (await node.ask("ACL", "LIST")) as string[];
    expect(ours).toEqual(theirs as string[]);
    expect(await node.ask("CONFIG", "GET", "timeout")).toEqual(["timeout", "77"]);
    expect(await node.ask("CONFIG", "GET", "maxmemory")).toEqual(["maxmemory", String(100 * 1024 * 1024)]);
    expect(await node.ask("CONFIG", "GET", "dir")).toEqual(["dir", node.directory]);
    expect(await node.ask("INFO", "persistence")).toContain("aof_enabled:1");
    const warnings = warningsOf(node).filter((text) => text.startsWith("no effect: "));
    expect(warnings.map((text) => text.split(" (")[0]).sort()).toEqual(["no effect: hz", "no effect: save"]);
  });
}

const secret = "of default";
const guarded = `user default on ">${secret}" ~* &* +@all`;

scenario(
  "users of the configuration are there when a cluster begins, and are the cluster's then",
  async (place) => {
    const path = fileOf(place, "vlot.conf", [
      guarded,
      "user ann on >a ~app:* +@all +vsim",
      'rename-command FLUSHALL ""',
    ]);
    const [port = 0, secondPort = 0] = freePorts(2);
    const node = new VlotProcess(place, {
      name: "n1",
      port,
      configFile: path,
      password: secret,
      flags: ["--cluster-password", "of nodes"],
    });
    await node.start();
    const stranger = await place.connect(port);
    expect(await stranger.ask("RAFT.CLUSTER", "INIT")).toStartWith("-NOAUTH");
    expect(await node.ask("RAFT.CLUSTER", "INIT")).toStartWith("OK");
    const closed = "-NOPERM User ann has no permissions to run the 'flushall' command";
    const logIn = (): Promise<RespClient> => place.connect(port, { user: "ann", password: "a" });
    expect(await (await logIn()).ask("FLUSHALL")).toBe(closed);
    expect(warningsOf(node).filter((text) => /vsim|-flushall/.test(text))).toHaveLength(2);

    expect(await node.ask("ACL", "DELUSER", "ann")).toBe(1);
    await node.kill();
    await node.start();
    await until("it has compared the users", async () => node.log.includes("ACL users override"));
    expect(await node.ask("ACL", "USERS")).toEqual(["default"]);
    expect(node.log.match(/ACL users override/g)).toHaveLength(1);

    const second = new VlotProcess(place, {
      name: "n2",
      port: secondPort,
      configFile: fileOf(place, "other.conf", [guarded, 'rename-command FLUSHALL ""']),
      password: secret,
      flags: ["--cluster-password", "of nodes", "--join", node.address],
    });
    await second.start();
    await until("it has joined", async () => (await node.field("num_voting_nodes")) === "2");
    expect(await second.ask("ACL", "USERS")).toEqual(["default"]);
    expect(second.log).not.toContain("ACL users override");
  },
);

scenario(
  "all that is wrong with a configuration is told at once, and nobody is let in for want of a file",
  async (place) => {
    const path = fileOf(place, "vlot.conf", [
      "timeout soon",
      "tls-allowlist ann",
      "aclfile gone.acl",
      "save 900 1",
      "include more.conf",
    ]);
    const { status, errors } = await runVlot(place, [path, "--init", "--dir", join(place.folder, "n")]);
    expect(status).toBe(1);
    const lines = errors.trim().split("\n");
    expect(lines.map((line) => line.replace(`${place.folder}/`, "").slice(0, 40))).toEqual([
      "vlot: vlot.conf, line 5: cannot read the",
      "vlot: vlot.conf, line 1: 'soon' is not v",
      "vlot: vlot.conf, line 2: 'tls-allowlist'",
      "vlot: vlot.conf, line 3: cannot read the",
    ]);
  },
);
