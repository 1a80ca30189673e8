// A service that cannot start, on the built executable: whether systemd restarts it, and what its status shows.

import { expect } from "bun:test";
import { readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePortRow, freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { NotifySocket } from "../../support/notify-socket.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const deployed = (name: string): string =>
  readFileSync(join(import.meta.dir, "../../../docs/deploy", name), "utf8");

type Case = readonly [lines: string, outcome: "fails" | "restarts", shown: string];

/** Starts with each case's lines as the configuration file, as the units do. */
async function expectOutcomes(place: Place, cases: readonly Case[]): Promise<void> {
  const notified = new NotifySocket(place, `@${place.folder}`);
  const env = { NOTIFY_SOCKET: `@${place.folder}` };
  const lists = ["vlot.service", "vlot@.service", "vlot-gateway.service"].map((name) =>
    /^RestartPreventExitStatus=(.*)$/m.exec(deployed(name))![1]!.split(" ").map(Number),
  );
  for (const [lines, outcome, shown] of cases) {
    writeFileSync(join(place.folder, "v.conf"), `bind 127.0.0.1\nport ${freePortRow(2)}\n${lines}\n`);
    const before = notified.lines.length;
    const { status } = await runVlot(place, ["v.conf", "--supervised", "systemd"], env);
    const outcomes = new Set(lists.map((list) => (list.includes(status!) ? "fails" : "restarts")));
    const said = notified.lines.slice(before);
    expect([lines, status === 0, ...outcomes, said.at(-1)]).toEqual([
      lines,
      false,
      outcome,
      expect.stringContaining(shown),
    ]);
    expect(said.join()).not.toMatch(/READY|hunter2/);
  }
}

scenario("systemd restarts a failed start only if that may help, and shows why it failed", async (place) => {
  await expectOutcomes(place, [
    ["maxmemroy 100mb", "fails", "STATUS=v.conf, line 3: unknown option 'maxmemroy'"],
    ["user ann on hunter2\narchive-url s3://ann:hunter2@bucket", "fails", "line 3: user 'ann'"],
    ["requirepass-file volume/password", "restarts", "volume/password"],
    ["bind 192.0.2.1", "restarts", "192.0.2.1"],
    ["processes 2\ntls-cluster yes", "fails", "tls-cluster needs a certificate"],
  ]);
  writeFileSync(join(place.folder, "v.conf"), "maxmemroy 100mb\n");
  expect((await runVlot(place, ["v.conf", "--supervised", "systemd"], { NOTIFY_SOCKET: "" })).status).toBe(1);
});

long(scenario)(
  "the same holds for all files that options name, for gateways, and with processes",
  async (place) => {
    writeFileSync(join(place.folder, "empty"), "");
    symlinkSync("volume/vlot.log", join(place.folder, "linked.log"));
    const gateway = "role gateway\njoin 127.0.0.1:1";
    await expectOutcomes(place, [
      ["include volume/more.conf", "restarts", "volume/more.conf"],
      ["aclfile volume/users.acl", "restarts", "volume/users.acl"],
      ["logfile linked.log", "restarts", "linked.log"],
      ["tls-cluster yes\ntls-cert-file volume/a.crt\ntls-key-file volume/a.key", "restarts", "volume/a."],
      [`archive-url file://${place.folder}/archive\narchive-key-file volume/key`, "restarts", "volume/key"],
      ["tls-cluster yes\ntls-cert-file empty\ntls-key-file empty", "fails", "no certificate in empty"],
      ["requirepass-file empty", "fails", "is empty"],
      ["requirepass-file volume/password\nmaxmemroy 1", "fails", "maxmemroy"],
      ["dir empty", "fails", "empty"],
      [`${gateway}\nmaxclient 5`, "fails", "maxclient"],
      [`${gateway}\ngateway-password-file volume/password`, "restarts", "volume/password"],
      ["processes 2\nbind 192.0.2.1", "restarts", "192.0.2.1"],
    ]);
  },
);

scenario(
  "the packaged file gives a working node, which does not stay alone in silence once it gets join",
  async (place) => {
    const [port = 0, other = 0] = freePorts(2);
    const configFile = join(place.folder, "vlot.conf");
    writeFileSync(configFile, deployed("vlot.conf").replace(/^logfile .*/m, ""));
    const node = new VlotProcess(place, { name: "n1", port, configFile });
    await node.start();
    await until("a write", async () => (await node.ask("SET", "key", "value")) === "OK");
    expect((await runVlot(place, ["doctor", node.address])).output).not.toMatch(/standalone|no cluster/);
    await node.stop();

    const flags = ["--join", `127.0.0.1:${other}`];
    node.launch(flags);
    expect(await node.exited).toBe(3);
    expect(node.log).toContain("auto-init has made it a cluster of its own");
    await node.start([...flags, "--auto-init", "no"]);
    await until("the data", async () => (await node.ask("GET", "key")) === "value");
    await node.stop();

    rmSync(node.directory, { recursive: true });
    await node.start(["--cluster-password", "another"]);
    expect((await runVlot(place, ["doctor", node.address])).output).toContain("auto-init has no effect");
  },
);

long(scenario)("a node that others have joined starts with auto-init and join", async (place) => {
  const [port = 0, other = 0] = freePorts(2);
  const flags = ["--auto-init", "yes"];
  const first = new VlotProcess(place, { name: "n1", port, flags });
  const second = new VlotProcess(place, { name: "n2", port: other, flags });
  await first.start();
  await second.start(["--join", first.address]);
  await until("two voters", async () => (await first.field("num_voting_nodes")) === "2");
  await first.stop();
  await first.start(["--join", second.address]);
  await until("the cluster", async () => (await first.field("num_nodes")) === "2");
});
