// The restart of a host. Its nodes run the executable that it runs, so they are restarted together: one node passes the steps of
// RAFT.RESTART to the host, which stops all nodes and then replaces itself. Both ends of these messages are here.

import { randomHex } from "../base/random.ts";
import { forgetHeldLevel } from "../config/restart-state.ts";
import { systemRandom } from "../platform/system-random.ts";
import type { RestartedProcess } from "../server/restart/node-restart.ts";
import type { Checked, OwnExecutable } from "../server/restart/own-executable.ts";

export type NodeRequest =
  { readonly kind: "check" | "finish" } | { readonly kind: "begin"; readonly run: string };

export type HostOrder =
  { readonly kind: "checked"; readonly checked: Checked } | { readonly kind: "stop" | "release-level" };

/** Gives the nodes `RestartedProcess.id`. */
const idVariable = "_VLOT_HOST_ID";

export interface HostRestartOptions {
  readonly executable: OwnExecutable;
  readonly orderAll: (order: HostOrder) => void;
}

/** The host's side. To be made before its nodes are started. */
export class HostRestart {
  readonly #options: HostRestartOptions;
  /** All nodes are asked at about the same time, and share one check. */
  #check: Promise<Checked> | null = null;
  #run: string | null = null;
  #isForbidden = false;

  constructor(options: HostRestartOptions) {
    this.#options = options;
    process.env[idVariable] = randomHex(systemRandom(), 16);
  }

  handle(request: NodeRequest, answer: (order: HostOrder) => void): void {
    const { executable, orderAll } = this.#options;
    if (request.kind === "begin") {
      this.#run = request.run;
      orderAll({ kind: "stop" });
    } else if (request.kind === "finish") {
      forgetHeldLevel();
      orderAll({ kind: "release-level" });
    } else {
      this.#check ??= executable.check().finally(() => (this.#check = null));
      void this.#check.then((checked) => answer({ kind: "checked", checked }));
    }
  }

  /** The host has been told to exit. */
  forbid(): void {
    this.#isForbidden = true;
  }

  /** To be called when all nodes have exited. Does not return if that was for a restart. */
  replaceIfBegun(flushLog: () => void): void {
    if (this.#run !== null && !this.#isForbidden)
      this.#options.executable.replaceProcess(this.#run, flushLog);
  }
}

/** The host, as its node sees it. */
export function restartedHost(): RestartedProcess {
  const waiting: ((checked: Checked) => void)[] = [];
  onOrder((order) => {
    if (order.kind === "checked") waiting.shift()?.(order.checked);
  });
  const id = process.env[idVariable];
  return {
    id: id ?? String(process.pid),
    check: () =>
      new Promise((resolve) => {
        if (id === undefined) return resolve({ problem: "this node belongs to vlot demo --shards" });
        waiting.push(resolve);
        send({ kind: "check" });
      }),
    begin: (run) => send({ kind: "begin", run }),
    finish: () => send({ kind: "finish" }),
  };
}

function send(request: NodeRequest): void {
  if (process.connected) process.send?.(request);
}

/** What a node does for its host's restart. */
export interface RestartedNode {
  readonly stop: () => void;
  readonly releaseLevel: () => void;
}

/** Follows the host's orders from now on. */
export function obeyHost({ stop, releaseLevel }: RestartedNode): void {
  onOrder(({ kind }) => {
    if (kind === "stop") stop();
    if (kind === "release-level") releaseLevel();
  });
}

function onOrder(callback: (order: HostOrder) => void): void {
  process.on("message", (message: string | HostOrder) => {
    if (typeof message !== "string") callback(message);
  });
}
