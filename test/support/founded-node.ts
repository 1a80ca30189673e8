// A node that serves the data with which a subcommand has founded its cluster.

import { expect } from "bun:test";
import { freePorts } from "./free-ports.ts";
import { runVlot } from "./run-vlot.ts";
import type { Place } from "./scenario.ts";
import { until } from "./until.ts";
import { VlotProcess } from "./vlot-process.ts";

/** `command` is `restore` or `import` with what belongs to it, but for the directory and the port. */
export async function foundedNode(
  place: Place,
  name: string,
  command: readonly string[],
): Promise<VlotProcess> {
  const [port = 0] = freePorts(1);
  const node = new VlotProcess(place, { name, port });
  const run = await runVlot(place, [...command, "--dir", node.directory, "--port", String(port)]);
  expect([run.status, run.errors]).toEqual([0, ""]);
  await node.start();
  await until("its data to be loaded", async () => (await node.field("state")) === "up");
  return node;
}
