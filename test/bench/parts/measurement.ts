// One server under one load: what its clients see, and what it takes of the machine.

import { type Load, LoadFailed, type LoadReport } from "./load.ts";
import type { Server } from "./servers.ts";
import { cpuUsOf, diskBytesWritten, haveChildren } from "./usage.ts";
import { smallValues } from "./works.ts";

export interface Figure extends LoadReport {
  /** Processor time an operation, of each process; the one that takes the load comes first. */
  readonly cpuUs: readonly number[];
  /** What the disk wrote meanwhile, an operation. */
  readonly writtenBytes: number;
}

const attemptsMax = 3;
/** Pipelines and the requests that warm a server up with them: with one, other code matters. */
const warmUps = [
  { pipeline: 16, requests: 600_000 },
  { pipeline: 1, requests: 60_000 },
] as const;
/** What runs once for a whole batch has hardly run by then. */
const loneRequests = 30_000;
const trialSeconds = 0.3;
/** A server rests when its processes together use less than a fifth of a core, and have started no others. */
const restWindowMs = 50;
const restCpuUsMax = 10_000;
const restWindowsMax = 100;

/**
 * Writes what the loads will ask for, and keeps the server busy until its code is compiled: the first hundreds of
 * thousands of requests are served more slowly.
 */
export async function warmUp(server: Server, loads: readonly Load[]): Promise<void> {
  const [{ port } = { port: 0 }] = await server.processes();
  const contents = new Map(loads.filter(server.client.canRun).map((load) => [load.db ?? 0, load]));
  for (const load of contents.values()) await server.client.fill(port, load);
  for (const { pipeline, requests } of warmUps) {
    for (const test of ["set", "get"]) {
      const load = { test, clients: 50, pipeline, ...smallValues };
      if (server.client.canRun(load)) await measure(server, load, requests);
    }
  }
  for (const load of loads.filter(server.client.canRun))
    if (load.clients * load.pipeline === 1) await measure(server, load, loneRequests);
}

/** Requests a second, from a short look: how many a measurement needs. */
export async function trial(server: Server, load: Load): Promise<number> {
  const { clients, pipeline, valueBytes } = load;
  const guess = (Math.min(2000 * clients, 25_000) * Math.min(pipeline, 5)) / Math.max(1, valueBytes / 4096);
  return (await measure(server, load, guess * trialSeconds)).perSecond;
}

/** Puts about so many requests on the server, and waits until it rests again. */
export async function measure(server: Server, load: Load, requests: number): Promise<Figure> {
  // Each client sends whole pipelines.
  const step = load.clients * load.pipeline;
  const whole = Math.max(1, Math.round(requests / step)) * step;
  for (let attempt = 1; ; attempt++) {
    // Asked anew each time: another node may lead by now.
    const processes = await server.processes();
    const pids = processes.map(({ pid }) => pid);
    await server.client.prepare?.(processes[0]?.port ?? 0, load, whole);
    const cpuBefore = pids.map(cpuUsOf);
    const writtenBefore = diskBytesWritten();
    try {
      const report = await server.client.run(processes[0]?.port ?? 0, load, whole);
      const cpuUs = pids.map((pid, at) => (cpuUsOf(pid) - (cpuBefore[at] ?? 0)) / whole);
      const writtenBytes = (diskBytesWritten() - writtenBefore) / whole;
      await rest(pids);
      return { ...report, cpuUs, writtenBytes };
    } catch (error) {
      if (!(error instanceof LoadFailed) || attempt === attemptsMax) throw error;
      console.error(`${server.name}, again: ${error.message}`);
    }
  }
}

// When the load is over nodes collect garbage, followers catch up, and logs are compacted: three nodes took up to 130 ms in each 100 ms
// for half a second. That is not to slow down the server whose turn is next.
async function rest(pids: readonly number[]): Promise<void> {
  const usedUs = (): number => pids.reduce((sum, pid) => sum + cpuUsOf(pid), 0);
  let before = usedUs();
  for (let window = 0; window < restWindowsMax; window++) {
    await Bun.sleep(restWindowMs);
    const now = usedUs();
    if (!(now - before > restCpuUsMax) && !haveChildren(pids)) return;
    before = now;
  }
}
