// What LATENCY DOCTOR says: the events that held up this node in figures, and for each what usually helps.

import type { LatencyEvent } from "../../engine/ports/diagnosis-ports.ts";

export interface LatencySettings {
  /** latency-monitor-threshold. */
  readonly thresholdMs: number;
  /** slowlog-log-slower-than. */
  readonly loggedMicros: number;
}

const commandAdvice =
  "SLOWLOG GET shows which commands were slow and which clients sent them. Split their work into smaller steps: SCAN instead of KEYS, ranges instead of whole collections.";

const adviceFor: Readonly<Record<string, string>> = {
  command: commandAdvice,
  "fast-command":
    "O(1) commands were slow: this node was waiting for a CPU or for garbage collection. Check whether other processes compete for CPU time.",
  "aof-fsync-always":
    "Log syncs were slow, and every write waits for one. Give the node a dedicated disk with fast fsync.",
  "write-waits-disk":
    "Writes waited for a disk. If it is always the same node, give that node a faster disk, or move leadership with RAFT.TRANSFER_LEADER.",
  "write-waits-network":
    "Writes waited for the network. Check for packet loss, saturated links and high round-trip times between nodes.",
  "write-waits-processor":
    "Writes waited for a node that was busy or got no CPU time. Run SLOWLOG GET on that node; if it shows no slow commands, other processes are competing for the CPU.",
  "event-loop":
    "The event loop stalled. Possible causes: a slow command, garbage collection, swapping, or a suspended machine.",
};

/** Lines of text. */
export function latencyFindings(events: readonly LatencyEvent[], settings: LatencySettings): string[] {
  if (events.length === 0) {
    return [
      settings.thresholdMs === 0
        ? "Latency monitoring is disabled. Enable it with CONFIG SET latency-monitor-threshold <milliseconds>."
        : `No latency spike of ${settings.thresholdMs} ms or more was recorded.`,
    ];
  }
  const advice = new Set(events.flatMap(({ name }) => adviceFor[name] ?? []));
  if (advice.has(commandAdvice) && missesSlowCommands(settings)) {
    advice.add(
      `SLOWLOG does not record all of these commands. To record them, run CONFIG SET slowlog-log-slower-than ${settings.thresholdMs * 1000}.`,
    );
  }
  return [...events.map(figuresOf), "", ...advice];
}

function missesSlowCommands({ thresholdMs, loggedMicros }: LatencySettings): boolean {
  return thresholdMs > 0 && (loggedMicros < 0 || loggedMicros > thresholdMs * 1000);
}

function figuresOf({ name, samples, maxMs, culprit = "" }: LatencyEvent): string {
  const sumMs = samples.reduce((sum, { ms }) => sum + ms, 0);
  const averageMs = Math.round(sumMs / samples.length);
  return `${name}: ${samples.length} times, ${averageMs} ms on average, ${maxMs} ms at worst${culprit === "" ? "" : `, the last due to ${culprit}`}.`;
}
