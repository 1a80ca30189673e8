// What the server keeps of its slow moments, as SLOWLOG and LATENCY see it.

import type { Reply } from "../../resp/reply.ts";

/** One command that took long. */
export interface SlowCall {
  /** Grows by one with each; never used again, not even after a reset. */
  readonly id: number;
  /** When it was executed, in seconds since 1970. */
  readonly atSeconds: number;
  /** Time spent in executing it, without waiting for other nodes and for the disk; if it is kept for that, time spent in waiting.
   * In the logs of large requests and replies, their size in bytes. */
  readonly micros: number;
  /** As far as they are kept: long ones are cut, passwords are left out. */
  readonly args: readonly string[];
  /** `ip:port` of the client. */
  readonly address: string;
  /** Of the client; "" when it has none. */
  readonly name: string;
}

export interface SlowLogPort {
  readonly length: number;
  /** Up to `count` calls, the newest first. */
  newest(count: number): readonly SlowCall[];
  clear(): void;
}

/** What the commands of this node's clients have cost, by slot. */
export interface SlotTraffic {
  readonly cpuMicros: Float64Array;
  readonly bytesIn: Float64Array;
  readonly bytesOut: Float64Array;
}

/** What is known of the sizes of requests and replies. */
export interface TrafficPort {
  readonly largeRequests: SlowLogPort;
  readonly largeReplies: SlowLogPort;
  /** Null until cluster-slot-stats-enabled has been on. */
  readonly bySlot: SlotTraffic | null;
  readonly hotKeys: HotKeysPort;
}

/** The arguments of HOTKEYS START. */
export interface HotKeysRequest {
  readonly tracksCpu: boolean;
  readonly tracksNet: boolean;
  /** Of the keys that are reported for each metric. */
  readonly count: number;
  /** 0 for no limit. */
  readonly durationMs: number;
  /** One in so many commands counts for its keys. */
  readonly sampleRatio: number;
  /** Null for all. */
  readonly slots: ReadonlySet<number> | null;
}

/** The execution time of some commands with keys, and the size of their requests and replies. */
export interface KeyCosts {
  micros: number;
  bytes: number;
}

export type HotKey = readonly [key: string, amount: number];

/** What has been tracked since HOTKEYS START. */
export interface HotKeysReport {
  readonly request: HotKeysRequest;
  /** Of all commands, of those in the selected slots, and of the sampled ones among these. */
  readonly all: KeyCosts;
  readonly selected: KeyCosts;
  readonly sampled: KeyCosts;
  readonly startWallMs: number;
  readonly durationMs: number;
  /** The CPU time of the process. */
  readonly userMs: number;
  readonly systemMs: number;
  /** The highest first. */
  readonly byMicros: readonly HotKey[];
  readonly byBytes: readonly HotKey[];
}

export interface HotKeysPort {
  readonly isActive: boolean;
  /** Must not be called while it is active. */
  start(request: HotKeysRequest): void;
  /** False if it was not active. */
  stop(): boolean;
  reset(): void;
  /** Null before the first start, and after a reset. */
  report(): HotKeysReport | null;
}

/** The worst that an event has cost within one second. */
export interface LatencySample {
  /** Seconds since 1970. */
  readonly atSeconds: number;
  readonly ms: number;
}

/** Something that may hold up this node, and when it did so for long. */
export interface LatencyEvent {
  readonly name: string;
  /** Oldest first; at least one. */
  readonly samples: readonly LatencySample[];
  /** The most that it has ever cost. */
  readonly maxMs: number;
  /** The node that it was due to last, as `host:port`; "" or missing for this one. */
  readonly culprit?: string;
}

export interface LatencyPort {
  /** In the order in which they first happened. */
  readonly events: readonly LatencyEvent[];
  find(name: string): LatencyEvent | undefined;
  /** Forgets the events of these names, or all without any; returns how many that were. */
  reset(names: readonly string[]): number;
}

/** How the durations of one command are distributed. */
export interface CommandDurations {
  /** `get`, `client|kill`. */
  readonly name: string;
  readonly calls: number;
  /** Microseconds, each about twice the one before, and how many calls took no longer. */
  readonly cumulative: readonly (readonly [micros: number, calls: number])[];
}

/** What an operator can inspect in one node's replica. */
export interface DiagnosticsPort {
  /** Runs a data command on this node's own keyspace, past the log; for diagnosis only. */
  executeLocally(args: readonly string[], reply: Reply): void;
  /** [index of the last applied entry, digest of the keyspace there]; equal indexes must give equal digests. */
  digest(): { readonly appliedIndex: number; readonly digest: string };
  /** Starts to record the times at which each of the last `entries` log entries passed each stage; 0 stops that. */
  traceWrites(entries: number): void;
  /** The recorded trace, as readable lines. */
  writeTrace(): readonly string[];
}
