// Who reads a node's log may stand still, or never come: the node serves all the same, and says later how much of it is missing.

import { closeSync, constants, openSync, readSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect } from "bun:test";
import { freePorts } from "../../support/free-ports.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const line = /^\d+:[XMS] \d\d \w{3} \d{4} \d\d:\d\d:\d\d\.\d{3} [.*#-] .+$/;

/** A named pipe that is full, and both its ends. */
function fullPipe(place: Place, path: string): number {
  expect(Bun.spawnSync(["mkfifo", path]).success).toBe(true);
  const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  place.atEnd(() => {
    closeSync(pipe);
    rmSync(path);
  });
  expect(() => {
    for (;;) writeSync(pipe, "\n");
  }).toThrow("EAGAIN");
  return pipe;
}

function linesFrom(pipe: number): string[] {
  const bytes = Buffer.alloc(1 << 20);
  const text = bytes.toString("utf8", 0, readSync(pipe, bytes, 0, bytes.length, null));
  return text.split("\n").filter((part) => part !== "");
}

async function servesUnread(node: VlotProcess, pipe: number): Promise<void> {
  await node.start();
  expect(await node.ask("SET", "k", "v")).toBe("OK");
  const lost = /lost_log_lines:(\d+)/.exec(String(await node.ask("INFO", "stats")))?.[1];
  expect(Number(lost)).toBeGreaterThan(1);

  expect(linesFrom(pipe)).toEqual([]);
  const [first = ""] = await until("word of them", () => linesFrom(pipe));
  expect(first).toMatch(line);
  expect(first).toEndWith(`Log lines dropped: ${lost} (the log's reader was too slow)`);
  expect(await node.stop()).toBe(0);
  expect(linesFrom(pipe).at(-1)).toEndWith("bye bye...");
}

scenario("a node goes on whose standard output nobody reads", async (place) => {
  const [port = 0] = freePorts(1);
  const node = new VlotProcess(place, { name: "n1", port, flags: ["--init"] });
  await servesUnread(node, fullPipe(place, node.logPath));
});

scenario("a node goes on whose log file is a named pipe that nobody reads", async (place) => {
  const [port = 0] = freePorts(1);
  const path = join(place.folder, "pipe");
  const node = new VlotProcess(place, { name: "n1", port, flags: ["--init", "--logfile", path] });
  await servesUnread(node, fullPipe(place, path));
});
