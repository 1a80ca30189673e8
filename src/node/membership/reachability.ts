// A member that others do not reach where it is listed moves to the address that leads to them (relocation.ts), once one of them has reached it
// there. It gives up only an address that is of no use: a loopback address, one that its machine no longer has, or one at which no member
// has called it since its start.
//
// It checks when a node is about to join (join-check.ts), when a member that it reaches has never called it, and while its address has
// vanished. A new member that has not been reached knows no members, and all members may have new addresses, so it also asks the nodes in `join`.
//
// A copy of a running machine loses its address too. It does not move, because the other node still reaches its process at that address.

import { isIpAddress, isIpv4, isLoopbackHost } from "../../base/ip-address.ts";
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
  /** Since when the announced host has been missing from the machine's addresses. */
  #vanishedSinceMs = Infinity;
  /** The machine's addresses before that. */
  #formerHosts: readonly string[] = [];
  #pollDueMs = 0;
  /** The addresses that are being asked because of that. */
  readonly #asked = new Set<string>();

  constructor(options: ReachabilityOptions) {
    this.#options = options;
  }

  /** The address that this node announces, if its machine no longer has it; otherwise null. */
  get vanishedAddress(): Address | null {
    const own = this.#options.member.relocation.address;
    return own !== null && hasVanished(own, this.#hosts) ? own : null;
  }

  /** To be called periodically. O(members). */
  tick(): void {
    const { clock, config, logger } = this.#options;
    this.#pollOwnAddress();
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

  #pollOwnAddress(): void {
    const { clock, config, member } = this.#options;
    const [nowMs, timeoutMs] = [clock.monotonicMs(), config.get("election-timeout")];
    if (nowMs < this.#pollDueMs) return;
    this.#pollDueMs = nowMs + timeoutMs;
    const [own, hosts] = [member.relocation.address, this.#hosts];
    if (own === null || !hasVanished(own, hosts)) {
      if (hosts.length > 0) this.#formerHosts = hosts;
      this.#vanishedSinceMs = Infinity;
      return;
    }
    this.#vanishedSinceMs = Math.min(this.#vanishedSinceMs, nowMs);
    // Meanwhile the address may come back, or the members may refuse this node because a copy has taken its place.
    if (nowMs - this.#vanishedSinceMs < patienceTimeouts * timeoutMs) return;
    if (member.members.length === 1) return this.#moveAlone(own, hosts);
    const others = member.members.filter(({ id }) => id !== member.id);
    for (const peer of [...others, ...namedOthers(config, own)]) {
      const name = formatAddress(peer);
      if (this.#asked.has(name)) continue;
      this.#asked.add(name);
      this.check(peer, () => this.#asked.delete(name));
    }
  }

  /** No other member can confirm an address, so it has to be a new one: the machine's other cards may lead nowhere. */
  #moveAlone(own: Address, hosts: readonly string[]): void {
    const host = hosts.find((each) => !this.#formerHosts.includes(each) && isIpv4(each) === isIpv4(own.host));
    if (host !== undefined) this.#options.member.relocation.moveTo(host);
  }

  get #hosts(): readonly string[] {
    return this.#options.announceableHosts?.() ?? [];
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
    const { member } = this.#options;
    const hosts = this.#hosts;
    if (host === own.host || !hosts.includes(host)) return false;
    this.#noticeCallers();
    if (isLoopbackHost(own.host) || hasVanished(own, hosts)) return true;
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

/** `hosts` are those that the node may announce. */
function hasVanished({ host }: Address, hosts: readonly string[]): boolean {
  return isIpAddress(host) && !isLoopbackHost(host) && hosts.length > 0 && !hosts.includes(host);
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
