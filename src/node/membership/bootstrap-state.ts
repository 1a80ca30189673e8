// The answer to RAFT.BOOTSTRAP STATE.

import type { ReplyValue } from "../../resp/reply-parser.ts";

/** What a node says of itself to one that wants to found or join. */
export interface BootstrapState {
  readonly member: boolean;
  /** It has `voting no`: it neither bootstraps a cluster nor counts among the expected nodes. */
  readonly isNonVoting?: boolean;
  /** It was a member of a cluster, which may still run: it neither bootstraps another nor counts among the expected nodes. */
  readonly isFormerMember?: boolean;
  /** It counts among the expected nodes, but does not bootstrap the cluster itself. */
  readonly isWitness?: boolean;
  /** Where it is reached, `host:port`. */
  readonly address: string;
  /** Drawn at start: tells a node that it is talking to itself. */
  readonly nonce: string;
  /** Nodes of another name are not counted. */
  readonly clusterName: string;
  /** Address of the node that it has promised to join; "" when none. */
  readonly promisedTo: string;
}

/** The fields of the answer, in this order. */
export function bootstrapFields(state: BootstrapState): readonly string[] {
  const { member, address, nonce, clusterName, promisedTo } = state;
  const empty = state.isNonVoting === true ? "non-voting" : state.isWitness === true ? "witness" : "empty";
  const standing = member ? "member" : state.isFormerMember === true ? "former-member" : empty;
  return [standing, address, nonce, clusterName, promisedTo];
}

/** Null unless `fields` are such an answer. */
export function bootstrapStateOf(fields: readonly string[]): BootstrapState | null {
  if (fields.length !== 5) return null;
  const [standing = "", address = "", nonce = "", clusterName = "", promisedTo = ""] = fields;
  const roles = {
    member: standing === "member",
    isFormerMember: standing === "former-member",
    isNonVoting: standing === "non-voting",
    isWitness: standing === "witness",
  };
  return { ...roles, address, nonce, clusterName, promisedTo };
}

/** The elements of an array of bulk strings; none for any other reply. */
export function textsOf(value: ReplyValue | null): readonly string[] {
  return value?.kind === "array" ? value.items.map((item) => (item.kind === "bulk" ? item.text : "")) : [];
}
