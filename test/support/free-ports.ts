// Loopback ports that nobody uses. The kernel picks them; Linux gives those it picks for listening and those it picks for
// outgoing connections different parity, so a node that is down for a while finds its port free again.

import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { webPortOffset } from "../../src/cli/demo-node.ts";
import { holdPort } from "./hold-port.ts";

// Test files run side by side, and the kernel would give the port of a node that is down to another file's nodes: which
// would then be one cluster with it. So each port given leaves a mark, and is not given again for longer than a run lasts.
const marks = join(tmpdir(), "vlot-test-ports");
const markLifeMs = 900_000;

/** `count` different ports, not given to any other test. All are held until the last is found. */
export function freePorts(count: number): number[] {
  const listeners: { readonly port: number; stop(force?: boolean): void }[] = [];
  const ports: number[] = [];
  while (ports.length < count) {
    const listener = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data: () => undefined } });
    listeners.push(listener);
    if (mark(listener.port)) ports.push(listener.port);
  }
  for (const listener of listeners) listener.stop(true);
  return ports;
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

/**
 * The first of `count` free ports in a row. Every second one is of those for outgoing connections, so all are held; and so are the
 * ports that a demo would take for its consoles.
 */
export function freePortRow(count: number): number {
  for (let attempt = 0; attempt < 600; attempt++) {
    const [first = 0] = freePorts(1);
    const row = Array.from({ length: count }, (_, offset) => first + offset);
    const all = [...row, ...row.map((port) => port + webPortOffset).filter((port) => port <= 0xffff)];
    if (all.slice(1).every(mark) && all.every(holdPort)) return first;
  }
  throw new Error(`there are no ${count} free ports in a row`);
}
