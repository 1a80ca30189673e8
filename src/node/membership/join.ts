// How a node without files becomes a member: it asks any node of the cluster for a place under an id of its own choosing,
// following redirections to the leader. Asking again with the same id is harmless, so a lost answer is asked for again.
// Whether it asks for a new place or for that of a damaged node (replacement.ts) is said by the command that it sends.

import { redirectionOf } from "../../calls/refusals.ts";
import type { Clock } from "../../base/clock.ts";
import { ruleLevels } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import { memberRolesLevel } from "../../base/version.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { callTimeoutMsOf, changeTimeoutMsOf, closeNoticeMsOf } from "./call-timeouts.ts";
import { addressesOf, findSharedNames } from "./join-addresses.ts";
import type { Network } from "../../peer/connection.ts";
import type { NodeId } from "../../raft/types.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { refusalForNode } from "../../resp/link-errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { callRemote } from "../../calls/remote-call.ts";
import type { RemoteAnswer } from "../../calls/resp-client.ts";
import type { Credentials } from "../../peer/hello.ts";

export interface JoinOptions {
  readonly config: Config;
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly credentials: Credentials | null;
  /** Asks for a place for `nodeId`; answered with the id and the cluster's id. The feature level is put behind it. */
  readonly request: readonly string[];
  /** Null for a member that asks for something else: nothing is put behind it. */
  readonly featureLevel: number | null;
  /** Is put behind the feature level. */
  readonly clusterName?: string;
  readonly nodeId: NodeId;
  /** Nodes to ask, in order; none may be this one. */
  readonly addresses: readonly Address[];
  /** How long to go on asking. */
  readonly timeoutMs: number;
  /** Where the node that asks was reached before: who redirects there has not heard yet that nobody is there. */
  readonly formerAddress?: Address;
  /** Hears of each redirection. */
  readonly redirected?: (leader: Address) => void;
}

export type JoinResult =
  | { readonly kind: "added"; readonly clusterId: string }
  | {
      readonly kind: "failed";
      /** What each node said when they were last asked. */
      readonly reason: string;
      /** The error replies among that. */
      readonly refusals: readonly string[];
    };

const retryMs = 100;
const redirectsMax = 5;
/** The answer to a feature level from a node of level 1, and to a cluster name behind it from a node below level 20. */
const tooManyArguments = errorFor.wrongArity("raft.node");

/** What an operator, or the start, wants of a node without cluster. */
export interface JoinRequest {
  readonly addresses: readonly Address[];
  /** Whose place this node is to take; `noNode` for a place of its own. */
  readonly replacedId: NodeId;
  /** Of the cluster whose member has called this node, which then does not use the option `id`: it has been used. */
  readonly clusterId?: string;
  /** This directory's former member in that cluster. The node gets a place only if that member has timed out. */
  readonly formerId?: NodeId;
  readonly failed: (failure: JoinFailure) => void;
}

export type JoinFailure = Extract<JoinResult, { readonly kind: "failed" }>;

/** Asks until it is added or must give up; `done` is called once. `cancel` ends it without a call. */
export class Joiner {
  readonly #options: JoinOptions;
  readonly #done: (result: JoinResult) => void;
  readonly #deadlineMs: number;
  #cancelled = false;
  #next = 0;
  /** The further addresses of names, which are asked after the given ones; null until they are needed in this pass. */
  #further: readonly Address[] | null = null;
  #redirects = 0;
  /** Whether some node of this pass answered in a way that makes another pass worthwhile. */
  #promising = false;
  /** Of this pass. */
  #reasons: string[] = [];
  /** Of the pass before, and the last one that was logged. */
  #lastReason = "";
  #toldReason = "";
  #refusals: string[] = [];
  /** When the leader first said that a running member has this node's address. */
  #addressInUseSinceMs: number | null = null;

  constructor(options: JoinOptions, done: (result: JoinResult) => void) {
    this.#options = options;
    this.#done = done;
    this.#deadlineMs = options.clock.monotonicMs() + options.timeoutMs;
    this.#askNext();
  }

  /** What the nodes have answered in the last whole pass; "" before. */
  get reason(): string {
    return this.#lastReason;
  }

  cancel(): void {
    this.#cancelled = true;
  }

  #askNext(): void {
    if (this.#cancelled) return;
    const { addresses, clock, config, network } = this.#options;
    if (this.#next === addresses.length && this.#further === null)
      return findSharedNames(network, addresses, callTimeoutMsOf(config), (names) => {
        this.#further = addressesOf(names);
        this.#askNext();
      });
    const address = addresses[this.#next] ?? this.#further?.[this.#next - addresses.length];
    if (address !== undefined) {
      this.#next++;
      this.#redirects = 0;
      this.#ask(address);
      return;
    }
    if (!this.#promising || clock.monotonicMs() >= this.#deadlineMs) {
      const reason = this.#reasons.length === 0 ? "no address given" : this.#reasons.join("; ");
      return this.#done({ kind: "failed", reason, refusals: this.#refusals });
    }
    this.#tellWhatLasts(this.#reasons.join("; "));
    this.#next = 0;
    this.#further = null;
    this.#promising = false;
    this.#reasons = [];
    this.#refusals = [];
    clock.after(retryMs, () => this.#askNext());
  }

  /** An older build is asked again without the last of the `optional` arguments. */
  #ask(address: Address, optional = this.#optionalArguments): void {
    this.#call(address, [...this.#options.request, ...optional], (answer) => {
      const isOlder =
        answer.kind === "reply" && answer.value.kind === "error" && answer.value.text === tooManyArguments;
      if (isOlder && optional.length > 0) this.#ask(address, optional.slice(0, -1));
      else this.#answered(address, answer);
    });
  }

  get #optionalArguments(): readonly string[] {
    const { clusterName, featureLevel } = this.#options;
    if (featureLevel === null) return [];
    return clusterName === undefined ? [String(featureLevel)] : [String(featureLevel), clusterName];
  }

  #call({ host, port }: Address, args: readonly string[], done: (answer: RemoteAnswer) => void): void {
    const { network, clock, config, credentials } = this.#options;
    // A redirection may name an address that the leader has left, where nobody refuses the connection.
    const timeouts = { timeoutMs: changeTimeoutMsOf(config), connectTimeoutMs: callTimeoutMsOf(config) };
    callRemote({ network, clock, credentials, args, host, port, ...timeouts }, (answer) => {
      if (!this.#cancelled) done(answer);
    });
  }

  #answered(address: Address, answer: RemoteAnswer): void {
    if (answer.kind !== "reply") {
      this.#note(address, answer.reason);
      // After a lost answer this node may have been added: asking again under the same id tells.
      if (answer.kind === "lost") this.#promising = true;
      return this.#askNext();
    }
    const value = answer.value;
    const clusterId = clusterIdOf(value, this.#options.nodeId);
    if (clusterId !== null) return this.#done({ kind: "added", clusterId });
    const text = value.kind === "error" ? value.text : "an unexpected reply";
    const leader = text.startsWith("MOVED ") ? redirectionOf(text, address) : null;
    if (leader !== null && this.#redirects < redirectsMax && !this.#isFormer(leader)) {
      this.#redirects++;
      this.#options.redirected?.(leader);
      return this.#ask(leader);
    }
    const unknownRole = text.startsWith("ERR RAFT.NODE supports")
      ? this.#options.request[1]?.split("-")[1]
      : undefined;
    this.#note(address, unknownRole === undefined ? withAddressAdvice(text) : unsupported(unknownRole));
    this.#refusals.push(text);
    if (isPassing(text) || this.#mayHaveJustEnded(text)) this.#promising = true;
    this.#askNext();
  }

  /** A node that is restarted on an empty disk can ask before the leader has seen its previous process end. */
  #mayHaveJustEnded(error: string): boolean {
    if (!addressInUseForm.test(error)) return false;
    const nowMs = this.#options.clock.monotonicMs();
    this.#addressInUseSinceMs ??= nowMs;
    return nowMs - this.#addressInUseSinceMs < closeNoticeMsOf(this.#options.config);
  }

  /** Elections and other changes are over by the next pass: what is not is worth a line. */
  #tellWhatLasts(reason: string): void {
    if (reason === this.#lastReason && reason !== this.#toldReason) {
      this.#options.logger.notice(`Waiting to join: ${reason}`);
      this.#toldReason = reason;
    }
    this.#lastReason = reason;
  }

  #isFormer({ host, port }: Address): boolean {
    const { formerAddress } = this.#options;
    return host === formerAddress?.host && port === formerAddress.port;
  }

  #note(address: Address, reason: string): void {
    this.#reasons.push(`${formatAddress(address)}: ${reason}`);
  }
}

/** `role` is as in the request. */
function unsupported(role: string): string {
  const [what, level] =
    role === "WITNESS" ? ["witnesses", ruleLevels.hasWitnesses] : ["non-voting replicas", memberRolesLevel];
  return `this cluster does not support ${what} yet: upgrade all its nodes, so that it reaches feature level ${level}`;
}

const addressInUseForm = /^ERR node (\d+) has this address/;

/** The reply says to remove the member, which is wrong if the new node announces that member's address by mistake. */
function withAddressAdvice(error: string): string {
  if (/^(WRONGPASS|DENIED) /.test(error))
    return `${refusalForNode(error).replace(/\.$/, "")}. If that cluster has a cluster-token, this node needs it too`;
  const id = addressInUseForm.exec(error)?.[1];
  if (id === undefined) return error;
  return `this node announces the address of node ${id}, which is running: restart this node with its own address in --addr host:port. To replace node ${id} instead, stop it first`;
}

/** The cluster's id out of the answer `[id, cluster id]`; null when it is none. */
function clusterIdOf(value: ReplyValue, nodeId: NodeId): string | null {
  if (value.kind !== "array") return null;
  const [id, clusterId] = value.items;
  if (id?.kind !== "integer" || Number(id.value) !== nodeId) return null;
  if (clusterId?.kind !== "simple" && clusterId?.kind !== "bulk") return null;
  return clusterIdForm.test(clusterId.text) ? clusterId.text : null;
}

/** As INIT takes it: what breaks no line of INFO. */
const clusterIdForm = /^[!-~]{32}$/;

/** Errors that go away by themselves: an election, another change under way, a node that starts or has just ended. */
function isPassing(error: string): boolean {
  if (error === errors.votingChangeInProgress || error === errors.transferInProgress) return true;
  return /^(CLUSTERDOWN|LOADING|TIMEOUT|NOCLUSTER|TRYAGAIN)/.test(error);
}
