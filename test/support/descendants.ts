// A node with --processes starts processes of its own. These outlive a killed parent for a moment, and go on changing files in
// the test's folder.

import { existsSync, readdirSync, readFileSync } from "node:fs";

const pollMs = 5;

/** Kills the processes that `parents` have started, and waits until they have exited. Does nothing on a system without /proc. */
export async function killDescendants(parents: readonly Bun.Subprocess[]): Promise<void> {
  if (parents.length === 0 || !existsSync("/proc/self/stat")) return;
  // Stopped, they neither start others nor reap these, whose pids therefore stay theirs.
  for (const parent of parents) parent.kill("SIGSTOP");
  const all = readdirSync("/proc").flatMap((name) =>
    /^\d+$/.test(name) ? (statusOf(Number(name)) ?? []) : [],
  );
  const pids = new Set(parents.map(({ pid }) => pid));
  for (const parentPid of pids) for (const each of all) if (each.parentPid === parentPid) pids.add(each.pid);
  const descendants = [...pids].slice(parents.length);
  for (const pid of descendants.toReversed()) kill(pid);
  while (descendants.some(isRunning)) await Bun.sleep(pollMs);
}

function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch (error) {
    // It has exited by itself.
    if (error.code !== "ESRCH") throw error;
  }
}

function isRunning(pid: number): boolean {
  return (statusOf(pid)?.state ?? "Z") !== "Z";
}

/** Null if the process has gone. */
function statusOf(pid: number) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    const [state, parentPid] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return { pid, state, parentPid: Number(parentPid) };
  } catch {
    return null;
  }
}
