// Secrets from pipes and descriptors reach the child processes of `daemonize` and `processes`, which cannot open them.

import { expect } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { plain } from "../../server/test-client.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

scenario(
  "nodes in the background get secrets from a pipe and a descriptor, also when restarted",
  async (place) => {
    const port = freePortRow(2);
    const [pidFile, logFile] = [join(place.folder, "pid"), join(place.folder, "host.log")];
    writeFileSync(join(place.folder, "clients"), "hunter1\n");
    writeFileSync(join(place.folder, "nodes"), "hunter2\n");
    place.atEnd(async () => {
      if (existsSync(pidFile)) process.kill(Number(readFileSync(pidFile, "latin1")), "SIGTERM");
      await until("the end of the host", () => !existsSync(pidFile));
    });
    const flags = [
      ...["--bind", "127.0.0.1", "--port", String(port), "--dir", "data", "--init", "--processes", "2"],
      ...["--daemonize", "--pidfile", pidFile, "--logfile", logFile, "--shutdown-drain-timeout", "0"],
      ...["--requirepass-file", "/dev/stdin", "--cluster-password-file", "/dev/fd/3"],
    ];
    const command = ["sh", "-c", 'cat clients | "$@" 3<nodes', "sh", vlotExecutable(), ...flags];
    expect(await place.adopt(Bun.spawn(command, { cwd: place.folder })).exited).toBe(0);

    /** Checks the secrets of the second node, and gives its process id. */
    const checkedPid = async (): Promise<number> => {
      const client = await place.connect(port + 1, { password: "hunter1" });
      const shown = plain(await client.call("CONFIG", "GET", "cluster-password"));
      expect(shown).toEqual(["cluster-password", "hunter2"]);
      const pid = Number(/process_id:(\d+)/.exec(String(plain(await client.call("INFO", "server"))))?.[1]);
      for (const name of ["cmdline", "environ"])
        expect(readFileSync(`/proc/${pid}/${name}`, "latin1")).not.toContain("hunter");
      return pid;
    };
    const first = await until("the second node", checkedPid);
    process.kill(first, "SIGKILL");
    await until("its restart", async () => (await checkedPid()) !== first);
    const waited = await runVlot(place, ["wait", String(port), "--leader"], {
      VLOT_REQUIREPASS_FILE: "clients",
    });
    expect(waited.status).toBe(0);
    expect(readFileSync(logFile, "latin1")).not.toContain("hunter");
  },
);

scenario(
  "the nodes of a host get a new secret and new addresses to join on SIGHUP, and keep them",
  async (place) => {
    const port = freePortRow(6);
    const write = (secret: string, joined: number): void => {
      writeFileSync(join(place.folder, "nodes"), secret);
      writeFileSync(
        join(place.folder, "vlot.conf"),
        `cluster-password-file nodes\njoin 127.0.0.1:${joined}\n`,
      );
    };
    write("old", port + 2);
    const flags = ["--bind", "127.0.0.1", "--port", String(port), "--dir", "data", "--processes", "2"];
    const host = Bun.spawn([vlotExecutable(), "vlot.conf", ...flags, "--shutdown-drain-timeout", "0"], {
      cwd: place.folder,
      stdout: "ignore",
    });
    place.atEnd(async () => {
      host.kill("SIGTERM");
      await host.exited;
    });
    /** Checks the options of a node, and gives its process id. */
    const checkedPid = async (at: number, secret: string, joined: number): Promise<number> => {
      const client = await place.connect(port + at);
      const shown = await client.ask("CONFIG", "GET", "cluster-password", "join");
      expect(shown).toEqual(["cluster-password", secret, "join", `127.0.0.1:${joined + at}`]);
      return Number(/process_id:(\d+)/.exec(String(await client.ask("INFO", "server")))?.[1]);
    };
    for (const at of [0, 1]) await until("the start", () => checkedPid(at, "old", port + 2));
    write("new", port + 4);
    host.kill("SIGHUP");
    const second = await until("the reload", () => checkedPid(1, "new", port + 4));
    process.kill(second, "SIGKILL");
    await until("the restart", async () => (await checkedPid(1, "new", port + 4)) !== second);
  },
);
