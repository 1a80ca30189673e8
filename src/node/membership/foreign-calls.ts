// The calls of another cluster's members, which expect one of theirs at this node's address. If this node was started with `init` on an empty
// directory, its disk has been wiped, and it must take that member's place instead of bootstrapping a second cluster.

import type { Clock } from "../../base/clock.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { claimedAddress, type Hello } from "../../peer/hello.ts";
import { refusedPauseMsMax } from "../../peer/outgoing-link.ts";
import type { NodeId } from "../../raft/types.ts";
import { errorFor, errors } from "../../resp/errors.ts";

export interface ForeignCall {
  readonly clusterId: string;
  /** The member that the caller expects here. */
  readonly nodeId: NodeId;
  /** Of the caller. */
  readonly address: Address;
  /** Null if the caller is a build below feature level 17, which does not tell its cluster-name. */
  readonly hasSameName: boolean | null;
}

/** How long an empty node with `init` waits for a call. */
export const callWaitMs: number = refusedPauseMsMax + 150;
/** Members call at least once a second. */
const callLifeMs = 5000;

/** One for each node. */
export class ForeignCalls {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #config: Config;
  readonly #ownClusterId: () => string;
  #last: ForeignCall | null = null;
  #lastMs = 0;
  /** The cluster and the member of the call that has turned out to be a mistake. */
  #dismissed = "";

  /** `ownClusterId` is "" until the node is a member, so calls of its own cluster can be recorded before. */
  constructor(clock: Pick<Clock, "monotonicMs">, config: Config, ownClusterId: () => string) {
    this.#ownClusterId = ownClusterId;
    this.#clock = clock;
    this.#config = config;
  }

  /** The last call, unless the callers have stopped. */
  get recent(): ForeignCall | null {
    const isRecent = this.#clock.monotonicMs() - this.#lastMs < callLifeMs;
    return isRecent && this.#last?.clusterId !== this.#ownClusterId() ? this.#last : null;
  }

  /** The same, if it may be from the cluster that this node is meant for. */
  get fromOwnCluster(): ForeignCall | null {
    const call = this.recent;
    return call === null || call.hasSameName === false || keyOf(call) === this.#dismissed ? null : call;
  }

  /** False for a hello that is no such call. */
  record(hello: Hello): boolean {
    const address = claimedAddress(hello);
    // A member that has been removed is still called on the control link for a while.
    if (address === null || hello.channel !== "bulk" || hello.clusterId === this.#ownClusterId())
      return false;
    const hasSameName =
      hello.clusterName === undefined ? null : hello.clusterName === this.#config.get("cluster-name");
    // Copies of the cluster's disks, which run under another name, call too.
    if (hasSameName === false && this.fromOwnCluster !== null) return true;
    this.#last = { clusterId: hello.clusterId, nodeId: hello.to, address, hasSameName };
    this.#lastMs = this.#clock.monotonicMs();
    return true;
  }

  /** Whether these replies to a request for the place of `call` mean that there is none. If so, the call is ignored from now on. */
  dismisses(call: ForeignCall, refusals: readonly string[]): boolean {
    const final = [errors.nodeIdRemoved, errors.nodeIdUnknown, errors.otherClusterName];
    const isFinal = refusals.some((text) => [...final, errorFor.nodeElsewhere(call.nodeId)].includes(text));
    if (isFinal) this.#dismissed = keyOf(call);
    return isFinal;
  }
}

function keyOf({ clusterId, nodeId }: ForeignCall): string {
  return `${clusterId} ${nodeId}`;
}
