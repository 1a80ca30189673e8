// Records slow commands. Every command passes here, and a fast one costs only a comparison with `thresholdMs`, the lower of the
// thresholds of SLOWLOG and LATENCY.

import { type Arguments, argumentsOf, givenIn } from "../../base/argument-views.ts";
import { isBetweenNodes, type RunnableCommand } from "../../engine/command.ts";
import type { Config } from "../../config/config.ts";
import type { LongWait, Request } from "../../engine/requests/request.ts";
import { LatencyMonitor } from "./latency-monitor.ts";
import { type Sender, SlowLog } from "./slow-log.ts";

const transactionsMax = 32;

export class SlowCommands {
  /** Faster commands need not be recorded. */
  thresholdMs = Infinity;
  readonly log: SlowLog;
  /** The slow EXECs of a gateway's clients. The node logs their commands, but does not know the clients. */
  readonly transactions = new SlowLog(transactionsMax);
  readonly latency: LatencyMonitor;
  readonly #wallMs: () => number;
  readonly #addressOf: (nodeId: LongWait["nodeId"]) => string;
  #loggedMs = Infinity;
  #loggedWaitMs = Infinity;
  /** When a write was last kept for its waiting, in seconds. */
  #waitLoggedAt = 0;

  /** `addressOf` gives `host:port` of a node, or "". */
  constructor(config: Config, wallMs: () => number, addressOf: (nodeId: LongWait["nodeId"]) => string) {
    this.#wallMs = wallMs;
    this.#addressOf = addressOf;
    this.log = new SlowLog(config.get("slowlog-max-len"));
    this.latency = new LatencyMonitor(wallMs);
    config.onChange("slowlog-max-len", (length) => {
      this.log.lengthMax = length;
    });
    const adopt = (): void => this.#adopt(config);
    config.onChange("slowlog-log-slower-than", adopt);
    config.onChange("latency-monitor-threshold", adopt);
    config.onChange("slowlog-log-waiting-longer-than", adopt);
    adopt();
  }

  /** A command has been executed that took `tookMs`, at least `thresholdMs`. */
  record(caller: Sender, command: RunnableCommand, args: Arguments, tookMs: number): void {
    if (tookMs >= this.#loggedMs && !command.flags.includes("skip_slowlog") && !isBetweenNodes(command)) {
      this.log.add({ caller, args, tookMs, atSeconds: Math.floor(this.#wallMs() / 1000) });
    }
    this.latency.note(command.flags.includes("fast") ? "fast-command" : "command", tookMs);
  }

  /** Another process has executed a transaction of `caller` in `tookMs`. */
  recordTransaction(caller: Sender, tookMs: number): void {
    if (tookMs === 0 || tookMs < this.#loggedMs) return;
    this.transactions.add({ caller, args: ["EXEC"], tookMs, atSeconds: Math.floor(this.#wallMs() / 1000) });
  }

  /** Records a write that had to wait for a long time before it was executed. */
  recordWait(caller: Sender, request: Request, wait: LongWait): void {
    const { command } = request;
    const node = this.#addressOf(wait.nodeId);
    this.latency.note("write-waits-disk", wait.diskMs, node);
    this.latency.note("write-waits-network", wait.networkMs, node);
    this.latency.note("write-waits-processor", wait.processorMs, node);
    const atSeconds = Math.floor(this.#wallMs() / 1000);
    // At most one a second, so that waiting writes do not displace the commands that are slow themselves.
    if (wait.totalMs < this.#loggedWaitMs || atSeconds === this.#waitLoggedAt) return;
    // Of the commands between nodes, only the one that stands for EXEC is a client's.
    if (isBetweenNodes(command) && command.runsOthers !== true) return;
    this.#waitLoggedAt = atSeconds;
    const shown = isBetweenNodes(command) ? ["EXEC"] : argumentsOf(givenIn(request));
    this.log.add({ caller, args: shown, tookMs: wait.totalMs, atSeconds, remark: waitInWords(wait, node) });
  }

  #adopt(config: Config): void {
    const slowerThanMicros = config.get("slowlog-log-slower-than");
    const latencyMs = config.get("latency-monitor-threshold");
    const waitMicros = config.get("slowlog-log-waiting-longer-than");
    this.#loggedMs = slowerThanMicros < 0 ? Infinity : slowerThanMicros / 1000;
    this.#loggedWaitMs = waitMicros < 0 ? Infinity : waitMicros / 1000;
    this.latency.thresholdMs = latencyMs === 0 ? Infinity : latencyMs;
    this.thresholdMs = Math.min(this.#loggedMs, this.latency.thresholdMs);
  }
}

/** `... (waited 212 ms for 10.0.0.2:6379: disk 198, network 12, CPU 2)`, in the form of Redis' notes about omitted arguments. */
function waitInWords({ totalMs, diskMs, networkMs, processorMs }: LongWait, node: string): string {
  const whom = node === "" ? "" : ` for ${node}`;
  const reasons = `disk ${Math.round(diskMs)}, network ${Math.round(networkMs)}, CPU ${Math.round(processorMs)}`;
  return `... (waited ${Math.round(totalMs)} ms${whom}: ${reasons})`;
}
