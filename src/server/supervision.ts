// Notifies the process's supervisor. systemd (Type=notify) gets the node's status and its readiness; upstart (`expect stop`) gets
// only the readiness. A node is ready when it has loaded its data and knows its leader, or when it belongs to no cluster yet, so
// that clients can bootstrap one or make it join.
//
// That can take long, if other nodes are down or the data are large. systemd would stop the service after its timeout, so the node
// keeps extending the timeout.

import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import type { RaftStatus } from "../node/status.ts";

/** `host`: the process that runs this node beside others (host/host.ts), which gets the same notifications as systemd. */
export type Supervisor = "systemd" | "upstart" | "host";

type ServiceManager = Exclude<Supervisor, "host">;

type Environment = Readonly<Record<string, string | undefined>>;

/** What a supervisor leaves in the environment. */
export const supervisorVariables = { systemd: "NOTIFY_SOCKET", upstart: "UPSTART_JOB" } as const;

/** The supervisor allowed by `supervised` that has started this process, judging by the environment; null for none. */
export function supervisorOf(
  supervised: ServiceManager | "auto" | "no",
  env: Environment,
): Supervisor | null {
  const isThere = (supervisor: ServiceManager): boolean =>
    (env[supervisorVariables[supervisor]] ?? "") !== "";
  const named = (["upstart", "systemd"] as const).filter((name) => [name, "auto"].includes(supervised));
  return named.find(isThere) ?? null;
}

const pollIntervalMs = 100;
/** The extension of systemd's timeout that is requested each time. */
const timeoutMs = 60_000;

/** Whether the process counts as started, and a line for `systemctl status`. */
export interface SupervisedStatus {
  readonly serves: boolean;
  readonly text: string;
}

export interface SupervisionOptions {
  readonly supervisor: Supervisor | null;
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  readonly logger: Logger;
  readonly status: () => SupervisedStatus;
  /** Sends lines to systemd; false when they were not taken. */
  readonly notify: (text: string) => boolean;
  /** Stops this process until upstart continues it. */
  readonly pause: () => void;
}

/** Sends the notifications of one process, from when it listens until it exits. */
export class Supervision {
  readonly #options: SupervisionOptions;
  /** The node is ready and the supervisor knows it, so polling has stopped. */
  #isIdle = false;
  #isReady = false;
  #told = "";
  #timeoutAtMs = 0;

  constructor(options: SupervisionOptions) {
    this.#options = options;
  }

  /** To be called when the node listens. */
  begin(): void {
    if (this.#options.supervisor !== null) this.#poll();
  }

  /** To be called when the node's place in the cluster may have changed. */
  changed(): void {
    if (this.#isIdle) this.#poll();
  }

  /** To be called before the process ends. */
  end(): void {
    if (this.#options.supervisor === "systemd") this.#options.notify("STOPPING=1\n");
  }

  /** Polls until the node is ready, because not every step towards that raises an event. */
  #poll(): void {
    const { clock, logger, supervisor, pause } = this.#options;
    const status = this.#options.status();
    const { serves } = status;
    const isTold = supervisor === "upstart" || this.#tell(status);
    this.#isIdle = serves && isTold;
    if (!this.#isIdle) clock.after(pollIntervalMs, () => this.#poll());
    if (this.#isReady || !this.#isIdle) return;
    this.#isReady = true;
    if (supervisor !== "host") logger.notice(`Notified ${supervisor} that the server is ready`);
    if (supervisor === "upstart") pause();
  }

  /** Sends systemd any change of status; false if sending failed. */
  #tell({ serves, text: state }: SupervisedStatus): boolean {
    const fields = this.#isReady ? [] : serves ? ["READY=1"] : this.#extension();
    if (fields.length === 0 && state === this.#told) return true;
    const isTaken = this.#options.notify([...fields, `STATUS=${state}`, ""].join("\n"));
    if (isTaken) this.#told = state;
    return isTaken;
  }

  #extension(): readonly string[] {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs < this.#timeoutAtMs - timeoutMs / 2) return [];
    this.#timeoutAtMs = nowMs + timeoutMs;
    return [`EXTEND_TIMEOUT_USEC=${timeoutMs * 1000}`];
  }
}

/** Of a node. */
export function supervisedStatusOf(status: RaftStatus): SupervisedStatus {
  return { serves: isServing(status), text: describe(status) };
}

function isServing({ state, leaderId, loading, halt }: RaftStatus): boolean {
  // A halted node counts as started: `systemctl start` must return, so that the operator can go on.
  if (halt !== null || state === "uninitialized" || state === "joining" || state === "diverged") return true;
  return state === "up" && leaderId !== 0 && loading === null;
}

/** For `systemctl status`. */
function describe({ state, role, leaderId, loading, halt }: RaftStatus): string {
  if (halt !== null)
    return `Halted at a command that crashed it twice (log index ${halt.index}): see vlot doctor`;
  if (state === "uninitialized") return "Ready to accept connections; not in a cluster yet";
  if (state === "joining") return "Joining a cluster";
  if (state === "diverged") return "Stopped with writes that the cluster has lost: see vlot doctor";
  if (state === "replacing") return "Files are corrupt: waiting to be replaced";
  if (loading !== null && loading.loadedBytes < loading.totalBytes)
    return `Loading data: ${Math.floor((100 * loading.loadedBytes) / loading.totalBytes)} %`;
  if (leaderId === 0) return "Waiting for a leader";
  if (loading !== null) return "Catching up with the leader";
  return `Ready to accept connections; ${role === "leader" ? "leader" : `follower of node ${leaderId}`}`;
}
