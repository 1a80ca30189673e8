// What logrotate does to the log of a node that runs, on the built executable.

import { expect } from "bun:test";
import { copyFileSync, existsSync, readFileSync, renameSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

scenario("a log goes on where logrotate wants it, with and without a signal", async (place) => {
  const path = join(place.folder, "vlot.log");
  const cluster = await Cluster.start(place, 1, { flags: ["--logfile", path, "--loglevel", "verbose"] });
  const [node] = cluster.nodes;
  // Each connection makes a line.
  const isWrittenTo = async (): Promise<boolean> => {
    await node.ask("PING");
    return existsSync(path) && readFileSync(path, "latin1").startsWith(`${node.pid}:`);
  };
  expect(await isWrittenTo()).toBeTrue();

  renameSync(path, `${path}.1`);
  await until("a new file", isWrittenTo);
  renameSync(path, `${path}.2`);
  writeFileSync(path, "");
  await until("the file that logrotate has made", isWrittenTo);
  copyFileSync(path, `${path}.3`);
  truncateSync(path);
  await until("the file that was cut off", isWrittenTo);
  renameSync(path, `${path}.4`);
  process.kill(node.pid, "SIGHUP");
  await until("the file that the signal makes", () => existsSync(path));
});
