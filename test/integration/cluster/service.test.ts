// A node as a service, on the built executable: what its supervisor hears, and how it goes into the background.

import { expect } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { NotifySocket } from "../../support/notify-socket.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

scenario("systemd hears when a node serves, and when it ends", async (place) => {
  const path = join(place.folder, "notify");
  const notified = new NotifySocket(place, path);
  const cluster = await Cluster.form(place, 3, {
    flags: ["--supervised", "auto"],
    envOf: (name) => (name === "n3" ? { NOTIFY_SOCKET: path } : {}),
  });
  const [first, second, third] = cluster.nodes;
  await until("the word", () => notified.has("READY=1"));
  expect(notified.lines[1]).toBe("STATUS=Ready to accept connections; not in a cluster yet");
  const leaderId = await first.field("node_id");
  await until("the leader", () =>
    notified.has(`STATUS=Ready to accept connections; follower of node ${leaderId}`),
  );
  expect(await third.ask("INFO", "server")).toContain("process_supervised:systemd\r\n");
  expect(await third.stop()).toBe(0);
  expect(notified.lines.at(-1)).toBe("STOPPING=1");

  // Without the others there is no leader.
  const before = notified.lines.length;
  await Promise.all([first.kill(), second.kill()]);
  await third.start(["--connection-timeout", "500", "--election-timeout", "200", "--request-timeout", "50"]);
  await until("the boot to go on", () => notified.lines.slice(before).includes("READY=1"));
  expect(notified.lines[before]).toBe("EXTEND_TIMEOUT_USEC=60000000");
  expect(notified.lines.at(-1)).toStartWith("STATUS=Waiting for a majority: 1 of 3 voters are reachable");
  await first.start();
  await until("the word", () => notified.lines.at(-1)!.startsWith("STATUS=Ready to accept connections"));
});

scenario("systemd may listen at an abstract socket", async (place) => {
  const path = `@${place.folder}`;
  const notified = new NotifySocket(place, path);
  const flags = ["--supervised", "systemd", "--daemonize", "yes"];
  const [port = 0] = freePorts(1);
  const node = new VlotProcess(place, { name: "n1", port, flags, env: { NOTIFY_SOCKET: path } });
  await node.start();
  await until("the word", () => notified.has("READY=1"));
  expect(await node.stop()).toBe(0);
});

scenario("upstart goes on when the node serves, and lets it go on", async (place) => {
  const [port = 0] = freePorts(1);
  const flags = ["--supervised", "upstart"];
  const node = new VlotProcess(place, { name: "n1", port, flags, env: { UPSTART_JOB: "vlot" } });
  node.launch();
  const state = (): string => /\) (\w)/.exec(readFileSync(`/proc/${node.pid}/stat`, "utf8"))?.[1] ?? "";
  await until("the stop", () => state() === "T");
  node.resume();
  expect(await until("an answer", () => node.ask("PING"))).toBe("PONG");
});

/** Ends the process whose id the file at `path` holds with the test. */
function endWithTest(place: Place, path: string): void {
  place.atEnd(() => {
    if (existsSync(path)) process.kill(Number(readFileSync(path, "utf8")), "SIGKILL");
  });
}

scenario("daemonize ends when the node listens, or as the node does", async (place) => {
  const [port = 0] = freePorts(1);
  const pidFile = join(place.folder, "pid");
  endWithTest(place, pidFile);
  const file = join(place.folder, "vlot.conf");
  const lines = ["daemonize yes", "dir data", "bind 127.0.0.1", `port ${port}`, `pidfile ${pidFile}`];
  writeFileSync(file, [...lines, "log-segment-size 1mb", ""].join("\n"));

  expect(await runVlot(place, [file])).toEqual({ status: 0, output: "", errors: "" });
  const client = await place.connect(port);
  expect(await client.ask("PING")).toBe("PONG");
  const pid = Number(readFileSync(pidFile, "utf8"));
  const [parent, , session] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ").slice(1);
  expect([Number(parent) === process.pid, Number(session)]).toEqual([false, pid]);

  const taken = await runVlot(place, [file, "--dir", "other"]);
  expect(taken).toMatchObject({ status: 1, errors: expect.stringContaining(`${port}: EADDRINUSE`) });
  const used = await runVlot(place, [file, "--port", "0"]);
  expect(used).toMatchObject({ status: 3, errors: expect.stringMatching(/^vlot: .*data/) });

  const end = async (): Promise<void> => {
    process.kill(Number(readFileSync(pidFile, "utf8")), "SIGTERM");
    await until("the end", () => !existsSync(pidFile));
  };
  await end();
  const piped = Bun.spawnSync([vlotExecutable(), "-"], { cwd: place.folder, stdin: readFileSync(file) });
  expect(piped.exitCode).toBe(0);
  expect(await (await place.connect(port)).ask("PING")).toBe("PONG");
  await end();

  const node = new VlotProcess(place, { name: "n1", port, configFile: file, flags: ["--daemonize", "no"] });
  await node.start();
  expect(Number(readFileSync(pidFile, "utf8"))).toBe(node.pid);
  expect(await node.stop()).toBe(0);
});
