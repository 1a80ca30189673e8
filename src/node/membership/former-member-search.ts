// How a node finds a cluster when its directory has belonged to a member before. It bootstraps none, and asks two kinds of nodes:
//
//   those in `join`                 for a place, like any new node
//   the members that it last knew   for a place that it gets only if it was removed for `dead-member-timeout`
//
// So an operator's removal lasts, unless the node is started again with `join`.

import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { noNode } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import type { FormerMember } from "../../storage/notes/former-member.ts";
import type { JoinRequest } from "./join.ts";

/** `removal`: the node has just been removed, and continues in the same process. */
export type SearchCause = "start" | "removal";

/** One for each search. bootstrap.ts finds out which of `addresses` are members. */
export class FormerMemberSearch {
  readonly addresses: readonly Address[];
  readonly cause: SearchCause;
  readonly #former: FormerMember;
  /** The addresses that are not from `join`. */
  readonly #lastKnown: readonly Address[];
  /** The option `join` may add the node whatever it was removed for. */
  readonly #mayAdd: boolean;
  #mayRejoin: boolean;
  #isRefused = false;
  #isIdUsed = false;

  constructor(former: FormerMember, config: Config, cause: SearchCause) {
    const listed = config.get("join");
    const named = new Set(listed.map(formatAddress));
    // An operator who has changed `join` may mean another cluster.
    const others = listed.length === 0 || joinTextOf(config) === former.join ? former.others : [];
    this.cause = cause;
    this.#former = former;
    this.#lastKnown = others.filter((other) => !named.has(formatAddress(other)));
    this.addresses = [...listed, ...this.#lastKnown];
    this.#mayAdd = cause === "start" && listed.length > 0;
    this.#mayRejoin = former.others.length > 0 || cause === "removal";
  }

  /** Only an operator's command can make the node a member. */
  get isOver(): boolean {
    return this.addresses.length === 0 || (!this.#mayAdd && !this.#mayRejoin);
  }

  /** What to ask of `members`, which have answered at `addresses`; null for nothing. */
  requestFor(members: readonly Address[]): Omit<JoinRequest, "failed"> | null {
    const { clusterId, nodeId: formerId } = this.#former;
    const listed = this.#mayAdd ? members.filter((member) => !this.#lastKnown.includes(member)) : [];
    if (this.#mayRejoin && (listed.length === 0 || this.#isIdUsed))
      return { addresses: members, replacedId: noNode, clusterId, formerId };
    return listed.length === 0 ? null : { addresses: listed, replacedId: noNode };
  }

  /** Takes the error replies to a request. */
  refused(refusals: readonly string[]): void {
    this.#isIdUsed ||= refusals.includes(errors.nodeIdUsed);
    // Builds below feature level 18 do not know the request.
    this.#isRefused ||= refusals.includes(errors.nodeIdRemoved) || refusals.includes(errors.nodeSupports);
    this.#mayRejoin &&= !this.#isRefused;
  }

  /** As `RaftStatus.joinStatus`. `progress` says why the last attempt to join has failed. */
  status(progress: string): string {
    const { nodeId, others } = this.#former;
    const owner = nodeId === noNode ? "a member" : `node ${nodeId}`;
    const fact = `its directory belonged to ${owner} of a cluster, so it bootstraps no new one`;
    if (!this.isOver) return `${fact}, and asks ${this.addresses.map(formatAddress).join(", ")}: ${progress}`;
    const cause = this.#isRefused
      ? "; an operator has removed that node, or the cluster has not recorded why it was removed"
      : "";
    const member = others[0] === undefined ? "host:port" : formatAddress(others[0]);
    return `${fact}${cause}. Send it RAFT.CLUSTER JOIN ${member}, or RAFT.CLUSTER INIT for a new, empty cluster`;
  }
}

/** The option `join`, for `FormerMember.join`. */
export function joinTextOf(config: Config): string {
  return config.get("join").map(formatAddress).join();
}
