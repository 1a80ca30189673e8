// A member that comes back after a long time may have been removed, and all members that it knows may be gone too. Then nobody tells it.
// So while it has no leader, it asks the addresses in `join` now and then whether it is still a member.

import { formatAddress } from "../../config/parse-value.ts";
import type { Logger } from "../../base/logger.ts";
import type { MovedMember, Relocation } from "./relocation.ts";
import { noNode } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import { namedOthers } from "../configured.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import type { CallingNode } from "../../calls/node-call.ts";
import { Joiner } from "./join.ts";

export interface RemovalCheckOptions extends CallingNode {
  readonly logger: Logger;
  readonly files: { readonly identity: { readonly clusterId: string } };
  readonly member: MovedMember & { readonly relocation: Pick<Relocation, "address"> };
  readonly removed: () => void;
}

/** In election timeouts. */
const intervalTimeouts = 5;

/** One for each member. */
export class RemovalCheck {
  readonly #options: RemovalCheckOptions;
  #dueMs = Infinity;
  #joiner: Joiner | null = null;

  constructor(options: RemovalCheckOptions) {
    this.#options = options;
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, config, member } = this.#options;
    const nextMs = clock.monotonicMs() + intervalTimeouts * config.get("election-timeout");
    this.#dueMs = member.raft.leaderId === noNode ? Math.min(this.#dueMs, nextMs) : Infinity;
    if (clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = nextMs;
    this.#ask();
  }

  stop(): void {
    this.#joiner?.cancel();
  }

  /** A MOVE to the address that the node has changes nothing for a member. */
  #ask(): void {
    const { config, files, logger, member, removed } = this.#options;
    const self = member.relocation.address;
    const listed = new Set(member.members.map(formatAddress));
    const addresses =
      self === null ? [] : namedOthers(config, self).filter((each) => !listed.has(formatAddress(each)));
    if (self === null || addresses.length === 0 || this.#joiner !== null) return;
    const request = ["RAFT.NODE", "MOVE", String(member.id), formatAddress(self), files.identity.clusterId];
    const options = {
      credentials: credentialsOf(config),
      request,
      featureLevel: null,
      nodeId: member.id,
      addresses,
      timeoutMs: 0,
    };
    this.#joiner = new Joiner({ ...this.#options, ...options }, (result) => {
      this.#joiner = null;
      if (result.kind === "added" || !result.refusals.includes(errors.nodeIdRemoved)) return;
      logger.notice("The cluster's leader says that this node was removed while it was away");
      removed();
    });
  }
}
