// `vlot restart --hold` and `--finalize`, from running nodes of 0.18.

import { expect } from "bun:test";
import { rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { featureLevel } from "../../../src/base/version.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { releasedCommits } from "../../support/history.ts";
import { longest } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const fromRelease = scenarioFrom(releasedCommits.level18);

/** Three machines of 0.18, of which the first is a witness, and a fourth that does not run yet. */
class Machines {
  constructor(place, shards) {
    const first = freePortRow(12);
    Object.assign(this, { place, shards, token: newToken() });
    const [executable, configFile] = [this.install(executableOf(releasedCommits.level18)), this.configure()];
    const common = ["--standalone", "--join", [0, 3, 6].map((at) => `127.0.0.1:${first + at}`).join()];
    this.hosts = [0, 1, 2, 3].map((at) => {
      const flags = [...common, "--bootstrap-expect", "3", "--role", at === 0 ? "witness" : "node"];
      if (at < 3) flags.push("--election-timeout", "1200");
      return new VlotProcess(place, { name: `m${at}`, port: first + 3 * at, executable, configFile, flags });
    });
    this.spare = this.hosts.pop();
  }

  install(target) {
    const path = join(this.place.folder, "vlot");
    rmSync(path, { force: true });
    symlinkSync(target, path);
    return path;
  }

  configure(more = "") {
    const path = join(this.place.folder, "vlot.conf");
    writeFileSync(path, `cluster-token ${this.token}\nprocesses ${this.shards}\n${more}\n`);
    return path;
  }

  async run(command, ...flags) {
    const patient = command === "restart" || command === "wait" ? ["--timeout", "1h"] : [];
    const args = [command, this.hosts[1].address, "--token", this.token, ...patient, ...flags];
    const { output, errors } = await runVlot(this.place, args);
    return output + errors;
  }

  async start() {
    await Promise.all(this.hosts.map((host) => host.isRunning || host.start()));
    expect(await this.run("wait", "--slots")).toBe("");
    await until("three voters", async () => (await this.field("num_voting_nodes")) === "3");
  }

  /** The different values on all nodes. */
  async field(name) {
    const values = new Set();
    for (const { port } of this.hosts)
      for (let shard = 0; shard < this.shards; shard++) {
        const client = await this.place.connect(port + shard);
        values.add(new RegExp(`raft_${name}:(\\w+)`).exec(await client.ask("INFO", "raft"))[1]);
        client.close();
      }
    return [...values].join();
  }

  async upgrade() {
    this.install(vlotExecutable());
    expect(await this.run("restart", "--hold")).toContain("The feature level is held at 18");
  }

  async finalize() {
    expect(await this.field("cluster_feature_level")).toBe("18");
    expect(await this.run("restart", "--finalize")).toBe(
      `The cluster runs at feature level ${featureLevel}.\n`,
    );
    expect(await this.field("cluster_feature_level")).toBe(String(featureLevel));
  }
}

longest(fromRelease)("the hold outlasts a crash of all nodes, and ends with --finalize", async (place) => {
  const machines = new Machines(place, 1);
  await machines.start();
  expect(await machines.run("restart", "--finalize")).toContain("still run an older version");
  machines.install(vlotExecutable());
  machines.configure(`cluster-token ${newToken()}`);
  expect(await machines.run("restart", "--hold")).toMatch(/another cluster-token[^]*No node was restarted/);
  machines.configure();
  await machines.upgrade();
  await Promise.all(machines.hosts.map((host) => host.kill()));
  await machines.start();
  for (const command of ["status", "doctor"])
    await until(`the hold in ${command}`, async () =>
      /level is held[^]*--finalize/.test(await machines.run(command)),
    );
  machines.configure("processes 2");
  expect(await machines.run("restart")).toContain("would add a shard above the held feature level");
  await machines.hosts[2].ask("CONFIG", "SET", "max-feature-level", "18");
  expect(await machines.run("restart", "--finalize")).toContain("CONFIG SET max-feature-level 0");
  await machines.hosts[2].ask("CONFIG", "SET", "max-feature-level", "0");
  await machines.finalize();
});

longest(fromRelease)(
  "two shards go back to 0.18 after a replaced machine and a plain restart",
  async (place) => {
    const machines = new Machines(place, 2);
    await machines.start();
    await machines.upgrade();
    expect(await machines.run("cli", "MSET", "a", "1", "b", "2")).toBe("OK\n");
    const lost = machines.hosts.pop();
    for (const shard of [0, 1]) {
      const client = await place.connect(lost.port + shard);
      const [, id] = /raft_node_id:(\d+)/.exec(await client.ask("INFO", "raft"));
      const removal = ["cli", `127.0.0.1:${machines.hosts[1].port + shard}`, "RAFT.NODE", "REMOVE", id];
      expect((await runVlot(place, removal)).output).toBe("OK\n");
    }
    await lost.exited;
    machines.hosts.push(machines.spare);
    await machines.start();
    expect(await machines.run("restart")).toMatch(/Restarted 6 nodes.*\nThe feature level is held at 18/);

    const old = machines.install(executableOf(releasedCommits.level18));
    expect(await machines.run("restart")).toMatch(/copied from the cluster.*: election-timeout\n/);
    machines.configure("election-timeout 1200");
    const back = [old, "restart", machines.hosts[1].address, "--token", machines.token, "--timeout", "1h"];
    expect(await place.adopt(Bun.spawn(back)).stdout.text()).toContain("Restarted 6 nodes, with vlot 0.18.0");
    expect(await machines.run("cli", "MGET", "a", "b")).toBe("1\n2\n");
    await machines.upgrade();
    await machines.finalize();
  },
);
