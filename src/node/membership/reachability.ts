// A member that others do not reach where it is listed moves to the address that leads to them (relocation.ts), once one of them has reached it
// there. It gives up only an address that is of no use: a loopback address, or one at which no member has called it since its start.
//
// It checks when a node is about to join (join-check.ts), and when a member that it reaches has never called it. A new member that has not
// been reached knows no members, so it asks the nodes in `join`.

import { isLoopbackHost } from "../../base/ip-address.ts";
import type { Logger } from "../../base/logger.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { NodeId } from "../../raft/types.ts";
import { namedOthers } from "../configured.ts";
import { askToReach, type ProbingNode, type Verdict } from "./address-probe.ts";
import type { MemberWithLinks } from "./majority.ts";
import type { AnnounceableHosts, Relocation } from "./relocation.ts";

export interface ReachabilityOptions extends ProbingNode {
  readonly announceableHosts?: AnnounceableHosts | undefined;
  readonly logger: Logger;
  readonly member: MemberWithLinks & { readonly isStopped: boolean; readonly relocation: Relocation };
}

/** `moving`: the other node reaches this one at a new address, which the cluster does not list yet. */
export type Outcome =
  | { readonly kind: "reached" | "moving" | "unknown" }
  | { readonly kind: "unreached"; readonly reason: string };

/** In election timeouts: for how long a link may be missing before the first check, and the pause after a check. */
const patienceTimeouts = 3;

/** One for each member. */
export class Reachability {
  readonly #options: ReachabilityOptions;
  /** The members that have opened a link to this node since its start. */
  readonly #callerIds = new Set<NodeId>();
  /** When each address is due for a check; Infinity during one, and after one that has found nothing to do. */
  readonly #dueMs = new Map<string, number>();
  /** The addresses about which a warning has been logged. */
  readonly #warned = new Set<string>();

  constructor(options: ReachabilityOptions) {
    this.#options = options;
  }

  /** To be called periodically. O(members). */
  tick(): void {
    const { clock, config, logger } = this.#options;
    for (const peer of this.#silentPeers()) {
      const name = formatAddress(peer);
      const nextMs = (): number => clock.monotonicMs() + patienceTimeouts * config.get("election-timeout");
      const dueMs = this.#dueMs.get(name) ?? nextMs();
      const isDue = dueMs <= clock.monotonicMs();
      this.#dueMs.set(name, isDue ? Infinity : dueMs);
      if (!isDue) continue;
      this.check(peer, (outcome) => {
        if (outcome.kind !== "reached") this.#dueMs.set(name, nextMs());
        if (outcome.kind !== "unreached" || this.#warned.has(name)) return;
        this.#warned.add(name);
        logger.warning(
          `The node at ${name} does not reach this node at its address (${outcome.reason}); see vlot doctor`,
        );
      });
    }
  }

  /** Whether the node at `peer` reaches this one. If not, this node moves where it can. */
  check(peer: Address, done: (outcome: Outcome) => void): void {
    const { member } = this.#options;
    const own = member.relocation.address;
    if (own === null) return done({ kind: "unknown" });
    askToReach(this.#options, peer, own, (verdict) => {
      const reason = failureIn(verdict, own);
      if (member.isStopped || verdict.kind === "unknown") return done({ kind: "unknown" });
      if (reason === null) return done({ kind: member.relocation.isMoving ? "moving" : "reached" });
      const host = verdict.route?.localHost ?? own.host;
      if (!this.#mayMove(own, host)) return done({ kind: "unreached", reason });
      askToReach(this.#options, peer, { ...own, host }, ({ kind }) => {
        if (member.isStopped || kind === "unknown") return done({ kind: "unknown" });
        if (kind === "unreached") return done({ kind, reason });
        // Another check may have been quicker.
        if (member.relocation.address?.host === own.host && this.#mayMove(own, host))
          this.#move(host, peer, reason);
        done({ kind: "moving" });
      });
    });
  }

  #move(host: string, peer: Address, reason: string): void {
    const { logger, member } = this.#options;
    logger.warning(
      `The node at ${formatAddress(peer)} does not reach this node at its address (${reason}), so this node announces ${host} from now on`,
    );
    member.relocation.moveTo(host);
  }

  #mayMove(own: Address, host: string): boolean {
    const { announceableHosts, member } = this.#options;
    if (host === own.host || announceableHosts?.().includes(host) !== true) return false;
    this.#noticeCallers();
    if (isLoopbackHost(own.host)) return true;
    return !member.relocation.hasMoved && member.members.every(({ id }) => !this.#callerIds.has(id));
  }

  #noticeCallers(): void {
    const { members, transport } = this.#options.member;
    for (const { id } of members) if (transport.levelOf(id) !== undefined) this.#callerIds.add(id);
  }

  #silentPeers(): readonly Address[] {
    const { config, member } = this.#options;
    const { members, relocation, transport } = member;
    if (members.length === 0) return namedOthers(config, relocation.address!);
    this.#noticeCallers();
    return members.flatMap(({ id }) => (this.#callerIds.has(id) ? [] : (transport.addressOf(id) ?? [])));
  }
}

/** Why `own` is not reached; null if it is, as far as can be told. */
function failureIn({ kind, reason, route }: Verdict, own: Address): string | null {
  if (kind === "reached") return null;
  const isOtherMachine =
    route !== null && route.localHost !== route.remoteHost && !isLoopbackHost(route.remoteHost);
  if (isOtherMachine && isLoopbackHost(own.host))
    return "a loopback address is reached only from its own machine";
  return kind === "unreached" ? reason : null;
}
