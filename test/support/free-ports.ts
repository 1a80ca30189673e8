// Loopback ports that nobody uses. They are below those that the kernel picks, so a node that is down for a while finds its port free again.

import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { webPortOffset } from "../../src/cli/demo-node.ts";
import { holdPort } from "./hold-port.ts";

// Test files run side by side, and the port of a node that is down must not go to another file's nodes: which
// would then be one cluster with it. So each port given leaves a mark, and is not given again for longer than a run lasts.
const marks = join(tmpdir(), "vlot-test-ports");
const markLifeMs = 900_000;

/** Rows are in every second band of `webPortOffset` ports, and their consoles in the bands between. Single ports come after them. */
const firstRowPort = 10_000;
const bandCount = 6;
const rowLengthMax = 20;
const firstSinglePort = firstRowPort + 2 * bandCount * webPortOffset;
const singleCount = 32_768 - firstSinglePort;
const attemptsMax = 2000;

/** `count` different ports, not given to any other test. */
export function freePorts(count: number): number[] {
  return Array.from({ length: count }, () =>
    findPort("a free port", () => firstSinglePort + randomBelow(singleCount), canListen),
  );
}

/** The first of `count` free ports in a row. All are held, and so are the ports that a demo would take for its consoles. */
export function freePortRow(count: number): number {
  if (count > rowLengthMax) throw new Error(`a row has at most ${rowLengthMax} ports`);
  const pick = (): number =>
    firstRowPort +
    2 * webPortOffset * randomBelow(bandCount) +
    rowLengthMax * randomBelow(webPortOffset / rowLengthMax);
  return findPort(`${count} free ports in a row`, pick, (first) =>
    Array.from({ length: count }, (_, at) => first + at).every(
      (port) => holdPort(port) && holdPort(port + webPortOffset),
    ),
  );
}

function findPort(wanted: string, pick: () => number, isFree: (port: number) => boolean): number {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const port = pick();
    if (mark(port) && isFree(port)) return port;
  }
  throw new Error(`cannot find ${wanted}`);
}

function randomBelow(limit: number): number {
  return Math.floor(Math.random() * limit);
}

function canListen(port: number): boolean {
  try {
    Bun.listen({ hostname: "127.0.0.1", port, socket: { data: () => undefined } }).stop(true);
    return true;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "EADDRINUSE") return false;
    throw error;
  }
}

/** Marks a port as given; false when it has been given already. */
function mark(port: number): boolean {
  mkdirSync(marks, { recursive: true });
  const path = join(marks, String(port));
  const givenAtMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs;
  if (givenAtMs !== undefined && Date.now() - givenAtMs < markLifeMs) return false;
  try {
    writeFileSync(path, "", { flag: givenAtMs === undefined ? "wx" : "w" });
    return true;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "EEXIST") return false;
    throw error;
  }
}
