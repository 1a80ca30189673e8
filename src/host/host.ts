// The supervisor process of `--processes`. It runs several nodes on this machine, each in its own process, and makes them appear
// as one process in their log, their signals and their exit. It takes no part in their work.

import type { Logger } from "../base/logger.ts";
import type { Clock, Timer } from "../base/clock.ts";
import { saysServing } from "../server/supervised-status.ts";
import { statusLine, type Supervisor } from "../server/supervision.ts";
import { runningMessage } from "./host-link.ts";
import type { HostOrder } from "./host-restart.ts";
import { HostedNode, type HostedNodeOptions } from "./hosted-node.ts";
import type { PlannedNode } from "./plan.ts";

export interface HostOptions extends Pick<HostedNodeOptions, "command" | "requested"> {
  readonly nodes: readonly PlannedNode[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** Writes a line to the log as it is. */
  readonly writeLine: (line: string) => void;
  readonly supervisor: Supervisor | null;
  /** Sends lines to systemd; false when they were not taken. */
  readonly notify: (text: string) => boolean;
  /** Stops this process until upstart continues it. */
  readonly pause: () => void;
  /** Called once all nodes listen; null if no process waits for that. */
  readonly listening: (() => void) | null;
  /** All nodes have exited and will not be restarted. */
  readonly ended: (status: number, lastWords: string, needsOperator: boolean) => void;
}

const retryMs = 100;
/** How long systemd is asked to wait for the next notification, and how often it is asked. */
const timeoutMs = 60_000;

export class Host {
  readonly #options: HostOptions;
  readonly #nodes: readonly HostedNode[];
  #hasListened = false;
  #isReady = false;
  #told = "";
  #toldRunning = "";
  /** The node whose failure to start has made the host stop all nodes. */
  #failure: HostedNode | null = null;
  #timer: Timer | null = null;

  constructor(options: HostOptions) {
    this.#options = options;
    this.#nodes = options.nodes.map(
      (node) =>
        new HostedNode({
          ...options,
          node,
          print: (line) => options.writeLine(`[${node.port}] ${line}\n`),
          changed: () => this.#changed(),
        }),
    );
  }

  start(): void {
    for (const node of this.#nodes) node.start();
    this.#tell();
  }

  /** Passes a signal on to all nodes. */
  signal(name: "SIGHUP" | "SIGINT" | "SIGTERM"): void {
    for (const node of this.#nodes) node.signal(name);
  }

  /** Passes a step of a restart on to all nodes. */
  order(order: HostOrder): void {
    for (const node of this.#nodes) node.order(order);
  }

  /** `textOf` gives the new value of `join` for the node with an index. */
  setJoin(textOf: (at: number) => string): void {
    for (const [at, node] of this.#nodes.entries()) node.setJoin(textOf(at));
  }

  #changed(): void {
    const { ended, listening } = this.#options;
    const fallen = this.#failure ?? this.#nodes.find(({ endStatus }) => (endStatus ?? 0) !== 0);
    if (this.#nodes.every(({ endStatus }) => endStatus !== null))
      return ended(fallen?.lastStatus ?? 0, fallen?.lastLine ?? "", fallen?.needsOperator === true);
    this.#tellRunning();
    const isListening = this.#nodes.every((node) => node.isListening || node.endStatus !== null);
    if (!this.#hasListened && listening !== null) this.#checkForFailure();
    if (!this.#isReady && this.#options.supervisor === "systemd") this.#checkForFailureOfAll();
    if (!this.#hasListened && isListening && this.#failure === null) {
      this.#hasListened = true;
      listening?.();
    }
    this.#tell();
  }

  /** If one node cannot start listening, the waiting parent is told at once and the other nodes are stopped. */
  #checkForFailure(): void {
    if (this.#failure !== null) return;
    this.#failure = this.#nodes.find(({ lastStatus }) => lastStatus !== 0) ?? null;
    if (this.#failure !== null) this.signal("SIGTERM");
  }

  /** If no node can start, the unit's start fails as that of a single node does, and systemd repeats it. */
  #checkForFailureOfAll(): void {
    if (this.#failure !== null || !this.#nodes.every(isDown)) return;
    this.#failure = this.#nodes.find(({ endStatus }) => endStatus === null) ?? null;
    this.signal("SIGTERM");
  }

  /** Tells the first node which other nodes run on this machine. */
  #tellRunning(): void {
    const [first] = this.#nodes;
    const message = runningMessage(this.#nodes.flatMap(({ isListening }, at) => (isListening ? at : [])));
    if (message === this.#toldRunning) return;
    // A restarted node has to be told again which nodes run.
    this.#toldRunning = first?.isListening === true ? message : "";
    first?.tell(message);
  }

  /** Sends the current state to the service manager, and retries until that has accepted it. */
  #tell(): void {
    const { clock, logger, notify, pause, supervisor } = this.#options;
    if (supervisor === null) return;
    const running = this.#nodes.filter(({ endStatus }) => endStatus === null);
    // The machine's boot must not wait for a node that keeps failing.
    const isStarted =
      running.some(({ isReady }) => isReady) && running.every((node) => node.isReady || isDown(node));
    const becomesReady = !this.#isReady && isStarted && this.#failure === null;
    const state = describe(this.#nodes.filter(({ endStatus }) => endStatus !== 0));
    this.#timer?.cancel();
    if (supervisor === "systemd" && (becomesReady || !this.#isReady || state !== this.#told)) {
      const fields = becomesReady
        ? ["READY=1"]
        : this.#isReady
          ? []
          : [`EXTEND_TIMEOUT_USEC=${timeoutMs * 1000}`];
      const isTaken = notify([...fields, statusLine(state)].join("\n"));
      const isWaiting = isTaken && !this.#isReady && !becomesReady;
      if (!isTaken || isWaiting)
        this.#timer = clock.after(isTaken ? timeoutMs / 2 : retryMs, () => this.#tell());
      if (!isTaken) return;
      this.#told = state;
    }
    if (!becomesReady) return;
    this.#isReady = true;
    logger.notice(`Notified ${supervisor} that the server is ready`);
    if (supervisor === "upstart") pause();
  }
}

function isDown({ isListening, lastStatus }: HostedNode): boolean {
  return lastStatus !== 0 && !isListening;
}

/** For `systemctl status`: the first node that has failed, else the first that does not serve. */
function describe(nodes: readonly HostedNode[]): string {
  const first = nodes.find(isDown) ?? nodes.find(({ state }) => !saysServing(state));
  if (first === undefined) return `Ready to accept connections; ${nodes.length} nodes`;
  return `${first.port}: ${first.state || "Starting"}${first.startFailure === "" ? "" : `: ${first.startFailure}`}`;
}
