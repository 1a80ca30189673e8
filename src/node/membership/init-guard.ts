// What a node with `init` does about the calls of another cluster's members (foreign-calls.ts):
//
//   it is empty when they call                it takes the place of the member that they expect, and bootstraps no cluster
//   it has bootstrapped one, without keys     it gives that cluster up, and does the same
//   it has left a cluster, and has none       it takes that place too, whenever they call
//   it has keys                               it reports two clusters, until the operator ends one of them

import { Backoff } from "../../base/backoff.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Hello } from "../../peer/hello.ts";
import { errors } from "../../resp/errors.ts";
import type { Done } from "../../engine/requests/request.ts";
import { callWaitMs, type ForeignCall, ForeignCalls } from "./foreign-calls.ts";
import type { JoinFailure } from "./join.ts";

/** The node's state and lifecycle operations, as this module needs them. */
export interface PlaceTaker {
  /** `alone` is the only member that its cluster has ever had, in the only shard; `unused` also has no keys. `former` is empty, and may not bootstrap. */
  standing(): "empty" | "former" | "unused" | "alone" | "other";
  /** "" until it is a member. */
  readonly clusterId: () => string;
  /** A `former` node looks for its cluster instead. */
  bootstrap(): void;
  /** Asks for the place of the member that `call` is meant for. */
  join(call: ForeignCall, failed: (failure: JoinFailure) => void): void;
  /** Stops the only member at once and puts its files aside. The node is empty when `done` is called. */
  leave(done: Done): void;
}

export interface InitGuardOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly node: PlaceTaker;
}

/** One for each node. */
export class InitGuard {
  readonly #backoff = new Backoff("call");
  readonly calls: ForeignCalls;

  readonly #options: InitGuardOptions;
  #timer: Timer | null = null;
  #lastWarning = "";

  constructor(options: InitGuardOptions) {
    this.#options = options;
    this.calls = new ForeignCalls(options.clock, options.config, options.node.clusterId);
  }

  /** This node has bootstrapped a cluster by `init`, at the address of a member of the cluster that it was probably meant for. */
  get isSecondCluster(): boolean {
    const { config, node } = this.#options;
    return config.get("init") && this.calls.fromOwnCluster !== null && node.standing() === "alone";
  }

  /** An empty node with `init` has waited for a call. */
  begin(): void {
    const { node } = this.#options;
    const call = this.calls.fromOwnCluster;
    if (!this.#isEmpty) return;
    if (call === null) node.bootstrap();
    else this.#join(call);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** To be called for every hello. */
  called(hello: Hello): void {
    const { clock, config, node } = this.#options;
    const call = this.calls.record(hello) ? this.calls.fromOwnCluster : null;
    if (call === null || !config.get("init")) return;
    if (this.isSecondCluster)
      this.#warn(
        `WARNING: there are two clusters. ${callText(call)}, but this node has bootstrapped a cluster of its own, which has keys. See vlot doctor`,
      );
    // Deferred, so that it does not run within the caller's command. The keys are counted in the same turn in which the member stops.
    clock.endOfTurn(() => {
      if (node.standing() === "unused") this.#giveUp(call, () => undefined);
      else if (node.standing() === "former") this.#join(call);
    });
  }

  /** The operator has chosen the other cluster. */
  rejoin(done: Done): void {
    const call = this.calls.fromOwnCluster;
    const standing = this.#options.node.standing();
    if (call === null || (standing !== "alone" && standing !== "unused")) done(errors.nothingToRejoin);
    else this.#giveUp(call, done);
  }

  #giveUp(call: ForeignCall, done: Done): void {
    this.#options.node.leave((error) => {
      done(error);
      if (error === null) this.#join(call);
    });
  }

  /** Continues for ever while the cluster cannot answer, because it may have lost its majority. */
  #join(call: ForeignCall): void {
    const { clock, node } = this.#options;
    if (!this.#isEmpty) return;
    this.#timer?.cancel();
    if (!this.#lastWarning.startsWith("Not joined"))
      this.#warn(`${callText(call)}. This node takes that place, instead of bootstrapping a second cluster`);
    node.join(call, ({ reason, refusals }) => {
      this.#warn(`Not joined yet: ${reason}`);
      this.#timer = this.calls.dismisses(call, refusals)
        ? clock.after(callWaitMs, () => this.begin())
        : clock.after(this.#backoff.failed(), () => this.#join(this.calls.fromOwnCluster ?? call));
    });
  }

  get #isEmpty(): boolean {
    return ["empty", "former"].includes(this.#options.node.standing());
  }

  #warn(text: string): void {
    if (text !== this.#lastWarning) this.#options.logger.warning(text);
    this.#lastWarning = text;
  }
}

function callText({ clusterId, nodeId }: ForeignCall): string {
  return `Cluster ${clusterId} expects its node ${nodeId} at this address`;
}
