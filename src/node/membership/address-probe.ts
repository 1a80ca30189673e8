// Finds out who answers at an address, as seen from this node or from another one.

import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { addressErrors } from "../../resp/address-errors.ts";
import { errorFor } from "../../resp/errors.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import type { CallingNode } from "../../calls/node-call.ts";
import { callRemote } from "../../calls/remote-call.ts";
import type { RemoteAnswer, Route } from "../../calls/resp-client.ts";
import { type BootstrapState, bootstrapStateOf, textsOf } from "./bootstrap-state.ts";
import { callTimeoutMsOf } from "./call-timeouts.ts";

export interface ProbingNode extends CallingNode {
  /** As in this node's `BootstrapState`. */
  readonly nonce: string;
}

/** A node that has answered. */
export interface FoundNode {
  readonly state: BootstrapState;
  /** Null where the network does not tell. */
  readonly route: Route | null;
}

/** What another node says about an address of this one. */
export interface Verdict {
  /** `unknown`: the other node has not answered. `unsupported`: its build is below feature level 18. */
  readonly kind: "reached" | "unreached" | "unknown" | "unsupported";
  /** Why the address was not reached. */
  readonly reason: string;
  /** Of the question. */
  readonly route: Route | null;
}

/** `done` gets the node at `address`, or why none has answered. */
export function findNodeAt(
  node: CallingNode,
  address: Address,
  done: (found: FoundNode | string) => void,
): void {
  callBootstrap(node, { address, args: ["STATE"], callCount: 1 }, (answer, route) => {
    if (answer.kind !== "reply") return done(answer.reason);
    const state = bootstrapStateOf(textsOf(answer.value));
    if (state !== null) done({ state, route });
    else done(answer.value.kind === "error" ? answer.value.text : "the server there is no vlot node");
  });
}

/** RAFT.BOOTSTRAP REACH: `done` gets null if the process with this nonce answers at `address`, and otherwise the error reply. */
export function reachNode(
  node: ProbingNode,
  address: Address,
  nonce: string,
  done: (error: string | null) => void,
): void {
  findNodeAt(node, address, (found) => {
    if (typeof found === "string") done(addressErrors.notReached(found));
    else if (found.state.nonce === nonce) done(null);
    else done(addressErrors.notReached(otherNodeText(node, found)));
  });
}

/** Why `found` is not the node that was expected. */
export function otherNodeText({ nonce }: ProbingNode, { state }: FoundNode): string {
  return state.nonce === nonce ? "it reaches itself there" : "another node answers there";
}

/** Asks the node at `peer` whether it reaches this process at `own`. */
export function askToReach(
  node: ProbingNode,
  peer: Address,
  own: Address,
  done: (verdict: Verdict) => void,
): void {
  const args = ["REACH", formatAddress(own), node.nonce];
  callBootstrap(node, { address: peer, args, callCount: 2 }, (answer, route) => {
    const value = answer.kind === "reply" ? answer.value : null;
    const error = value?.kind === "error" ? value.text : "";
    const prefix = addressErrors.notReached("");
    if (value?.kind === "simple") done({ kind: "reached", reason: "", route });
    else if (error.startsWith(prefix)) done({ kind: "unreached", reason: error.slice(prefix.length), route });
    else
      done({
        kind: error === errorFor.wrongArity("raft.bootstrap") ? "unsupported" : "unknown",
        reason: "",
        route,
      });
  });
}

export interface BootstrapCall {
  readonly address: Address;
  /** Those after RAFT.BOOTSTRAP. */
  readonly args: readonly string[];
  /** This call, and those that the other node may make one after the other before it answers. */
  readonly callCount: number;
}

/** Sends RAFT.BOOTSTRAP on a connection of its own. */
export function callBootstrap(
  { clock, config, network }: CallingNode,
  { address: { host, port }, args, callCount }: BootstrapCall,
  done: (answer: RemoteAnswer, route: Route | null) => void,
): void {
  const means = { clock, network, credentials: credentialsOf(config), host, port };
  const connectTimeoutMs = callTimeoutMsOf(config);
  callRemote(
    {
      ...means,
      args: ["RAFT.BOOTSTRAP", ...args],
      connectTimeoutMs,
      timeoutMs: callCount * connectTimeoutMs,
    },
    done,
  );
}
