// Traces where the time of writes goes: when each of the last few thousand entries reached each stage, on the leader and on followers. It is
// off until RAFT.DEBUG TRACE turns it on, and costs only a check of `isOn` while it is off.
//
//   leader     read ─► parsed ─► proposed ─► written ─► sent ─► answered ─► committed ─► applied ─► replied
//                                                         └─► syncing ─► synced ─┘
//   follower   received ─► written ─► syncing ─► synced ─► answered
//
// An entry begins with the first command of its batch: when bytes of that client were read, or when the frame had come in.

import type { Clock, ProcessorTime } from "../../base/clock.ts";
import type { LogIndex, Message } from "../../raft/types.ts";
import { LongWaits, type LongWaitsOptions } from "./long-waits.ts";

const leaderStages = [
  "parsed",
  "proposed",
  "written",
  "sent",
  "answered",
  "syncing",
  "synced",
  "committed",
  "applied",
  "replied",
] as const;
const followerStages = ["written", "syncing", "synced", "answered"] as const;

export type WriteStage = (typeof leaderStages)[number];

export interface WriteTraceOptions extends LongWaitsOptions {
  readonly clock: Clock;
}

/** One for each member. Marks may be made only while it `isOn`. */
export class WriteTrace {
  isOn = false;
  /** Is always on. */
  readonly longWaits: LongWaits;
  readonly #options: WriteTraceOptions;
  #capacity = 0;
  /** A ring, like the following arrays: the index of the entry in each slot, 0 for none. */
  #indexes = new Float64Array();
  #began = new Float64Array();
  #isOwn = new Uint8Array();
  #times = emptyTimes(0);
  /** Of the batch that is being gathered; 0 while it is empty. */
  #readMs = 0;
  #parsedMs = 0;
  #entryCount = 0;
  #cpuBefore: ProcessorTime | null = null;

  constructor(options: WriteTraceOptions) {
    this.#options = options;
    this.longWaits = new LongWaits(options);
  }

  /** Keeps the last `entries` from now on; 0 ends it, and forgets all. */
  keep(entries: number): void {
    this.isOn = entries > 0;
    this.#capacity = entries;
    this.#indexes = new Float64Array(entries);
    this.#began = new Float64Array(entries);
    this.#isOwn = new Uint8Array(entries);
    this.#times = emptyTimes(entries);
    this.#readMs = 0;
    this.#parsedMs = 0;
    this.#entryCount = 0;
    this.#cpuBefore = this.#options.clock.processorTime?.() ?? null;
  }

  /** A write joins the batch; its client's socket was last read at `readMs`. */
  gathered(readMs: number | undefined): void {
    if (this.#parsedMs !== 0) return;
    this.#parsedMs = this.#options.clock.monotonicMs();
    this.#readMs = readMs ?? this.#parsedMs;
  }

  /** The batch has become the entry at `index`. */
  proposed(index: LogIndex): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#begin(index, this.#parsedMs === 0 ? nowMs : this.#readMs, true);
    this.#times.parsed[index % this.#capacity] = this.#parsedMs === 0 ? nowMs : this.#parsedMs;
    this.#parsedMs = 0;
    this.mark("proposed", index);
  }

  /** Marks the stage for all entries up to `index` that had not reached it. */
  mark(stage: WriteStage, index: LogIndex): void {
    const nowMs = this.#options.clock.monotonicMs();
    const times = this.#times[stage];
    for (let at = index; at > 0 && at > index - this.#capacity; at--) {
      const place = at % this.#capacity;
      if (this.#indexes[place] !== at || times[place] !== 0) return;
      times[place] = nowMs;
    }
  }

  /** What has happened may have committed entries. */
  markCommitted(): void {
    this.mark("committed", this.#options.commitIndex());
  }

  /** Wraps `send` to record when each entry was sent. */
  sending(send: (message: Message) => void): (message: Message) => void {
    return (plain) => {
      const message = this.longWaits.explain(plain);
      if (!this.isOn) return send(message);
      const isRequest = message.kind === "AppendEntries" && message.lastEntryIndex > message.prevLogIndex;
      if (isRequest) this.mark("written", message.lastEntryIndex);
      send(message);
      // Only the first send counts: a lagging follower gets its entries long after they were answered.
      if (isRequest) this.mark("sent", message.lastEntryIndex);
      else if (message.kind === "AppendEntriesResponse" && message.success)
        this.mark("answered", message.matchIndex);
    };
  }

  /** Wraps `hear` to record when each message arrived. */
  hearing<Rest extends unknown[]>(
    hear: (message: Message, ...rest: Rest) => void,
  ): (message: Message, ...rest: Rest) => void {
    return (message, ...rest) => {
      if (!this.isOn) {
        hear(message, ...rest);
        return this.longWaits.heard(message);
      }
      if (message.kind === "AppendEntriesResponse") this.mark("answered", message.matchIndex);
      else if (message.kind === "AppendEntries") this.#received(message.prevLogIndex, message.lastEntryIndex);
      hear(message, ...rest);
      this.longWaits.heard(message);
      if (message.kind === "AppendEntriesResponse") this.markCommitted();
      else if (message.kind === "AppendEntries") this.mark("written", message.lastEntryIndex);
    };
  }

  #received(from: LogIndex, to: LogIndex): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (let index = Math.max(from, to - this.#capacity) + 1; index <= to; index++) {
      // An entry that arrives again is ignored.
      if (!this.#has(index)) this.#begin(index, nowMs, false);
    }
  }

  #has(index: LogIndex): boolean {
    return this.#indexes[index % this.#capacity] === index;
  }

  #begin(index: LogIndex, sinceMs: number, isOwn: boolean): void {
    const place = index % this.#capacity;
    this.#indexes[place] = index;
    this.#began[place] = sinceMs;
    this.#isOwn[place] = isOwn ? 1 : 0;
    for (const stage of leaderStages) this.#times[stage][place] = 0;
    this.#entryCount++;
  }

  // ── The answer ──────────────────────────────────────────────────────────────────────────────────────────────────

  /** The results so far, as lines for people. */
  report(): readonly string[] {
    if (!this.isOn) return ["off"];
    return [
      ...this.#table("leader: microseconds since a client's bytes were read", true, leaderStages),
      ...this.#table("follower: microseconds since the entry was received", false, followerStages),
      ...this.#cpuLines(),
    ];
  }

  #table(title: string, isOwn: boolean, stages: readonly WriteStage[]): readonly string[] {
    const last = stages.at(-1) as WriteStage;
    const places: number[] = [];
    for (let place = 0; place < this.#capacity; place++) {
      const isDone = this.#indexes[place] !== 0 && this.#times[last][place] !== 0;
      if (isDone && this.#isOwn[place] === Number(isOwn)) places.push(place);
    }
    if (places.length === 0) return [];
    const rows = stages.map((stage) => rowOf(stage, this.#spans(places, this.#began, this.#times[stage])));
    const { answered, syncing, synced, written } = this.#times;
    const waits = [rowOf("waited for the disk", this.#spans(places, syncing, synced))];
    if (isOwn) waits.push(rowOf("waited for the first follower", this.#spans(places, written, answered)));
    return [`${title}; ${places.length} entries`, headings, ...rows, ...waits];
  }

  /** The sorted durations between two stages in microseconds, for the entries that have reached both. */
  #spans(places: readonly number[], from: Float64Array, to: Float64Array): Float64Array {
    const both = places.filter((place) => from[place] !== 0 && to[place] !== 0);
    return Float64Array.from(both, (place) => (to[place]! - from[place]!) * 1000).sort();
  }

  #cpuLines(): readonly string[] {
    const before = this.#cpuBefore;
    const now = this.#options.clock.processorTime?.() ?? null;
    if (before === null || now === null || this.#entryCount === 0) return [];
    const perEntry = (ms: number): number => Math.round((ms * 1000) / this.#entryCount);
    const used = perEntry(now.usedMs - before.usedMs);
    const waited = perEntry(now.waitedMs - before.waitedMs);
    return [`CPU time, microseconds per entry: used ${used}, waited for ${waited}`];
  }
}

const nameWidth = 36;
const figureWidth = 9;
/** The first is what it takes when nothing is in the way. */
const headings = lineOf("", "1 %", "median", "99 %");

function rowOf(name: string, spans: Float64Array): string {
  const at = (part: number): string =>
    spans.length === 0 ? "-" : String(Math.round(spans[Math.ceil(part * spans.length) - 1]!));
  return lineOf(name, at(0.01), at(0.5), at(0.99));
}

function lineOf(name: string, ...figures: readonly string[]): string {
  return name.padEnd(nameWidth) + figures.map((figure) => figure.padStart(figureWidth)).join("");
}

function emptyTimes(entries: number): Record<WriteStage, Float64Array> {
  const pairs = leaderStages.map((stage) => [stage, new Float64Array(entries)]);
  return Object.fromEntries(pairs) as Record<WriteStage, Float64Array>;
}
