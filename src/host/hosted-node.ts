// One of the nodes that a host runs. Its process is restarted when it dies, after a pause that grows while it keeps dying before it serves.

import type { Clock, Timer } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";
import {
  damagedExitStatus,
  foreignExitStatus,
  startExitStatus,
  usageExitStatus,
} from "../config/config-error.ts";
import { startFiles } from "../config/start-files.ts";
import { lastingOffset } from "../server/start-failure.ts";
import { joinMessage, tellNode } from "./host-link.ts";
import type { HostOrder, NodeRequest } from "./host-restart.ts";
import { type PlannedNode, withJoin } from "./plan.ts";

export interface HostedNodeOptions {
  readonly node: PlannedNode;
  readonly clock: Pick<Clock, "after">;
  readonly logger: Logger;
  /** What `Bun.spawn` takes to run this program with `args`. */
  readonly command: (args: readonly string[]) => { cmd: string[]; argv0: string };
  /** Gets each line of its output, without the line end. */
  readonly print: (line: string) => void;
  /** Called when the node has reported its state, or has exited. */
  readonly changed: () => void;
  /** Gets the node's requests about a restart. */
  readonly requested: (request: NodeRequest, answer: (order: HostOrder) => void) => void;
}

const pauseMinMs = 1000;
const pauseMaxMs = 30_000;
/** Exit statuses after which an operator must fix the node's options or files; `vlot.service` has the same list. */
const lastingStatuses: readonly number[] = [usageExitStatus, foreignExitStatus, damagedExitStatus];

export class HostedNode {
  readonly #options: HostedNodeOptions;
  #child: Bun.Subprocess | null = null;
  #restart: Timer | null = null;
  #pauseMs = pauseMinMs;
  #isStopping = false;
  /** Null while it is as planned. */
  #join: string | null = null;
  /** The final exit status; null while the node runs or will be restarted. */
  endStatus: number | null = null;
  /** Its last exit was a lasting failure, as in server/start-failure.ts. */
  needsOperator = false;
  /** The status of its last exit, even if it was restarted since. */
  lastStatus = 0;
  /** The last line of a process that has exited with an error before it listened; "" once a later one listens. */
  startFailure = "";
  /** Whether the node listens on its ports. */
  isListening = false;
  /** It has served once. */
  isReady = false;
  /** The state that it has reported last; "" before it listens. */
  state = "";
  lastLine = "";
  /** SIGHUP would end a node that has no handler yet, so it is sent when the node listens. */
  #owesHangUp = false;

  constructor(options: HostedNodeOptions) {
    this.#options = options;
  }

  get port(): number {
    return this.#options.node.port;
  }

  start(): void {
    const { command, node } = this.#options;
    this.#restart = null;
    try {
      const child = Bun.spawn({
        ...command(this.#join === null ? node.args : withJoin(node.args, this.#join)),
        // Ctrl-C in a terminal would reach it beside the host's signal, and the second one ends a node at once.
        detached: true,
        ...startFiles.forChild(),
        stdout: "pipe",
        stderr: "pipe",
        ipc: (message: string | NodeRequest, sender) =>
          typeof message === "string"
            ? this.#hear(message)
            : this.#options.requested(message, (order) => void tellNode(sender, order)),
      });
      this.#child = child;
      void this.#follow(child);
    } catch (error) {
      this.#ended(startExitStatus, messageOf(error));
    }
  }

  /** Forwards a signal. After one that stops the node, it is not restarted. */
  signal(name: "SIGHUP" | "SIGINT" | "SIGTERM"): void {
    this.#owesHangUp = name === "SIGHUP" && !this.isListening;
    if (!this.#owesHangUp) this.#child?.kill(name);
    if (name !== "SIGHUP") this.#stayStopped();
  }

  /** Passes on a step of a restart, also to a node that does not listen yet. */
  order(order: HostOrder): void {
    if (this.#child !== null) tellNode(this.#child, order);
    if (order.kind === "stop") this.#stayStopped();
  }

  #stayStopped(): void {
    this.#isStopping = true;
    if (this.#restart === null) return;
    this.#restart.cancel();
    this.#restart = null;
    this.#endWith(0);
  }

  async #follow(child: Bun.Subprocess<Buffer, "pipe", "pipe">): Promise<void> {
    await Promise.all([this.#relay(child.stdout), this.#relay(child.stderr)]);
    const code = await child.exited;
    this.#child = null;
    // A node that is starting has no handler for the signal yet.
    const wasSignalled = child.signalCode === "SIGTERM" || child.signalCode === "SIGINT";
    if (wasSignalled && this.#isStopping && !this.isListening) return this.#endWith(0);
    this.needsOperator = code > lastingOffset && code < 2 * lastingOffset;
    const status = this.needsOperator ? code - lastingOffset : code;
    if (!this.isListening && status !== 0) this.startFailure = this.lastLine;
    this.isListening = false;
    this.#ended(status, child.signalCode === null ? `status ${status}` : String(child.signalCode));
  }

  async #relay(output: ReadableStream<Uint8Array>): Promise<void> {
    const decoder = new TextDecoder();
    let rest = "";
    for await (const chunk of output) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) this.#print(line);
    }
    if (rest !== "") this.#print(rest);
  }

  #print(line: string): void {
    this.lastLine = line;
    this.#options.print(line);
  }

  /** Gives the node another value of `join`, also for its restarts. */
  setJoin(text: string): void {
    this.#join = text;
    if (this.#child !== null) tellNode(this.#child, joinMessage(text));
  }

  /** Sends a message to the node, if it runs. */
  tell(text: string): void {
    if (this.isListening && this.#child !== null) tellNode(this.#child, text);
  }

  #hear(text: string): void {
    this.isListening = true;
    if (this.#owesHangUp) this.signal("SIGHUP");
    this.startFailure = "";
    for (const line of text.split("\n")) {
      if (line === "READY=1") {
        this.isReady = true;
        this.#pauseMs = pauseMinMs;
      }
      if (line.startsWith("STATUS=")) this.state = line.slice("STATUS=".length);
    }
    this.#options.changed();
  }

  #ended(status: number, how: string): void {
    const { clock, logger } = this.#options;
    this.lastStatus = status;
    if (this.#isStopping || status === 0) return this.#endWith(status);
    const what = `The node on port ${this.port} exited with ${how}`;
    if (this.needsOperator || lastingStatuses.includes(status)) {
      this.state = `Exited with ${how}, and will not be restarted`;
      logger.warning(`${what} and will not be restarted; see its last log lines`);
      return this.#endWith(status);
    }
    logger.warning(`${what}; restarting it in ${this.#pauseMs / 1000} s`);
    this.state = "Waiting to be restarted";
    this.#restart = clock.after(this.#pauseMs, () => this.start());
    this.#pauseMs = Math.min(pauseMaxMs, this.#pauseMs * 2);
    this.#options.changed();
  }

  #endWith(status: number): void {
    this.endStatus = status;
    this.#options.changed();
  }
}
