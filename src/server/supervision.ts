// Notifies the process's supervisor. systemd (Type=notify) gets the process's status and its readiness; upstart (`expect stop`) gets
// only the readiness. supervised-status.ts says when a node is ready.
//
// That can take long if the data are large. systemd would stop the service after its timeout, so the node keeps extending the timeout.
// But the machine's boot waits too. So a node that has waited for other nodes in vain reports its readiness, and its status says the rest.

import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import { restartState } from "../config/restart-state.ts";
import { platform } from "../platform/platform.ts";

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

/** As `supervisorOf`, when the options cannot be loaded: by the flag `--supervised` alone, which the units give. */
export function supervisorByFlag(argv: readonly string[], env: Environment): Supervisor | null {
  return /(?:^| )--supervised[ =](?:systemd|auto)(?: |$)/.test(argv.join(" "))
    ? supervisorOf("systemd", env)
    : null;
}

/** systemd ignores a notification of more than 4096 bytes, and a character has up to three. */
const statusLengthMax = 1000;
const pollIntervalMs = 100;
/** The extension of systemd's timeout that is requested each time. */
const timeoutMs = 60_000;

/** Whether the process counts as started, and a line for `systemctl status`. */
export interface SupervisedStatus {
  readonly serves: boolean;
  readonly text: string;
  /** The text may change without a call of `changed`. That is assumed while the process does not serve. */
  readonly isChanging?: boolean;
  /** Set while the process waits for other nodes. It counts as started once `progress` has stayed the same for `limitMs`. */
  readonly wait?: { readonly progress: number; readonly limitMs: number };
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
  #hasBegun = false;
  #isReady = false;
  /** The last `wait.progress`, and since when it has had that value. */
  #stall: { readonly progress: number; readonly sinceMs: number } | null = null;
  #told = "";
  #timeoutAtMs = 0;

  constructor(options: SupervisionOptions) {
    this.#options = options;
  }

  /** To be called when the node listens. Further calls do nothing. */
  begin(): void {
    if (this.#options.supervisor === null || this.#hasBegun) return;
    this.#hasBegun = true;
    this.#poll();
  }

  /** To be called when the node's place in the cluster may have changed. */
  changed(): void {
    if (this.#isIdle) this.#poll();
  }

  /** To be called before the process ends. `failure` says why it has to, and stays in `systemctl status`; null for a normal exit. */
  end(failure: string | null): void {
    if (this.#options.supervisor !== "systemd") return;
    this.#options.notify(failure === null ? "STOPPING=1\n" : statusLine(failure));
  }

  /** Polls until the node is ready, because not every step towards that raises an event. */
  #poll(): void {
    const { clock, logger, supervisor, pause } = this.#options;
    const status = this.#options.status();
    const isStarted = status.serves || this.#hasWaitedInVain(status);
    const isTold = supervisor === "upstart" || this.#tell(status.text, isStarted);
    this.#isIdle = status.serves && status.isChanging !== true && isTold;
    if (!this.#isIdle) clock.after(pollIntervalMs, () => this.#poll());
    if (this.#isReady || !isStarted || !isTold) return;
    this.#isReady = true;
    const what = status.serves ? "is ready" : `has started, although it does not serve yet. ${status.text}`;
    if (supervisor !== "host") logger.notice(`Notified ${supervisor} that the server ${what}`);
    if (supervisor === "upstart") pause();
  }

  #hasWaitedInVain({ wait }: SupervisedStatus): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (wait === undefined) this.#stall = null;
    else if (wait.progress === this.#stall?.progress) return nowMs - this.#stall.sinceMs >= wait.limitMs;
    else this.#stall = { progress: wait.progress, sinceMs: nowMs };
    return false;
  }

  /** Sends systemd any change of status; false if sending failed. */
  #tell(state: string, isStarted: boolean): boolean {
    const fields = this.#isReady ? [] : isStarted ? ["READY=1"] : this.#extension();
    if (fields.length === 0 && state === this.#told) return true;
    const isTaken = this.#options.notify([...fields, statusLine(state)].join("\n"));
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

/** Stops this process until upstart continues it. Upstart does that only once, so not after a restart. */
export function pauseForUpstart(): void {
  if (restartState() === null) process.kill(process.pid, "SIGSTOP");
}

/** Sends lines to systemd; false when they were not taken. */
export function notifySystemd(text: string): boolean {
  return platform.sendDatagram(process.env[supervisorVariables.systemd] ?? "", text);
}

/**
 * The notification that makes `systemctl status` show `text`. All users of the machine can read that, so the parts of a refused option that
 * may be a password are left out: an ACL rule, and the login in a URL.
 */
export function statusLine(text: string): string {
  const line = text
    .replace(/ modifier '.*':/g, " modifier:")
    .replace(/:\/\/\S*@/g, "://")
    .replaceAll("\n", "; ");
  return `STATUS=${line.slice(0, statusLengthMax).toWellFormed()}\n`;
}
