// A leader whose main thread hangs serves nobody, whatever holds it up: its second thread must not keep it leader. Here it opens a
// named pipe at whose other end is nobody yet.

import { closeSync, openSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "bun:test";
import { Cluster, leaderAmong } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";

const flags = ["--election-timeout", "250", "--request-timeout", "50", "--response-timeout", "100"];

scenario("a leader that hangs outside the disk is replaced", async (place) => {
  const configFile = join(place.folder, "vlot.conf");
  writeFileSync(configFile, "");
  const cluster = await Cluster.form(place, 3, { flags, configFile });
  const leader = await cluster.leader();
  const client = await leader.connect();
  rmSync(configFile);
  Bun.spawnSync(["mkfifo", configFile]);
  const rewritten = client.call("CONFIG", "REWRITE").then(({ text }) => text, String);

  const successor = await leaderAmong(cluster.others(leader));
  expect(await successor.ask("SET", "k", "v")).toBe("OK");

  closeSync(openSync(configFile, "w"));
  expect(await rewritten).toBe("OK");
  expect(await cluster.settled()).toBe(successor);
});
