// A node that joins with only the token and one address.

import { expect } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { passwordHash } from "../../../src/engine/permissions/password.ts";
import { executableOf } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { releasedCommits } from "../../support/history.ts";
import { longest } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { gatewayFlags, newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const env = { VLOT_CLUSTER_TOKEN: newToken() };

function launch(place, name, flags, more = {}) {
  const node = new VlotProcess(place, {
    name,
    port: freePorts(1)[0],
    flags,
    env,
    password: "hunter2",
    ...more,
  });
  node.launch();
  return node;
}

const votes = (node) => until(`${node.name} votes`, async () => (await node.field("is_voting")) === "yes");

scenario(
  "it copies the password, the name and the archive, and a mistyped password changes nothing for a gateway",
  async (place) => {
    const [store, keyFile, key] = [join(place.folder, "store"), join(place.folder, "key"), "5f".repeat(32)];
    mkdirSync(store);
    writeFileSync(keyFile, key);
    const archive = ["--archive-url", `file://${store}`, "--archive-key-file", keyFile];
    const first = launch(place, "n1", [
      "--init",
      "--requirepass",
      "hunter2",
      "--cluster-name",
      "shop",
      "--standalone",
      ...archive,
    ]);
    const second = launch(place, "n2", ["--join", first.address]);
    await votes(second);
    const odd = launch(place, "n3", ["--join", second.address, "--requirepass", "hunert2"], {
      password: "hunert2",
    });
    await votes(odd);
    expect(odd.log).toContain("requirepass differs from that of most voters");
    expect(String(await first.ask("RAFT.OPTIONS"))).toContain("NOPERM");

    const gateway = await startGateway(
      place,
      [first],
      await gatewayFlags(place, first, env.VLOT_CLUSTER_TOKEN),
    );
    await until("n3 leads", async () => {
      for (const node of [first, second]) await node.ask("RAFT.TRANSFER_LEADER", await odd.field("node_id"));
      return (await odd.field("role")) === "leader";
    });
    const client = await gateway.connect();
    const replies = [
      await client.ask("GET", "k"),
      await client.ask("AUTH", "hunert2"),
      await client.ask("AUTH", "hunter2"),
      await client.ask("SET", "k", "v"),
    ];
    expect(replies.join()).toMatch(/NOAUTH.*WRONGPASS.*,OK,OK$/);
    await until("the write is archived", async () =>
      (await runVlot(place, ["log", `file://${store}`, "--archive-key-file", keyFile])).output.includes(
        "SET k v",
      ),
    );
    const { output } = await runVlot(place, ["doctor", first.address], env);
    expect(output).toContain(`requirepass differs: ${odd.address} has another password`);
    expect(output).not.toMatch(/hun(ter|ert)2|cluster-password|different keys|on most nodes/);

    await second.kill();
    await second.start();
    expect(await second.ask("CONFIG", "GET", "cluster-name")).toEqual(["cluster-name", "shop"]);
    expect((await runVlot(place, ["backup", first.address, "backup.vlot"], env)).status).toBe(0);
    const secrets = ["hunter2", passwordHash("hunter2"), key].flatMap((text) => ["-e", text]);
    const found = Bun.spawnSync(["grep", "-rlF", ...secrets, "."], { cwd: place.folder }).stdout.toString();
    expect(found.trim().split("\n").toSorted()).toEqual([
      "./key",
      "./n2/.copied-options",
      "./n3/.copied-options",
    ]);
  },
);

longest(scenarioFrom(releasedCommits.level18))(
  "it copies the password from a node of 0.18, also after RAFT.CLUSTER JOIN",
  async (place) => {
    const first = launch(place, "n1", ["--init", "--requirepass", "hunter2"], {
      executable: executableOf(releasedCommits.level18),
    });
    await votes(launch(place, "n2", ["--join", first.address]));
    const third = launch(place, "n3", []);
    const client = await until("a connection", () => place.connect(third.port));
    await until("the reply", async () => (await client.ask("RAFT.CLUSTER", "JOIN", first.address)) === "OK");
    expect(String(await (await place.connect(third.port)).ask("PING"))).toContain("NOAUTH");
  },
);
