// Before the leader gives a node its place, the members and that node must reach each other at the addresses that they announce:
//
//   new node ── RAFT.NODE ADD ──► leader ── RAFT.BOOTSTRAP CHECK ──► other members
//   new node ◄── RAFT.BOOTSTRAP STATE, then REACH with the member's address ── each member, which may move (reachability.ts)
//
// It must work with the leader and with most of the voters to which the leader has a link. Between a loopback address and another one it
// must work with every such member. A member that does not answer, or has a build below feature level 18, does not object.

import { isLoopbackHost } from "../../base/ip-address.ts";
import type { Logger } from "../../base/logger.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { Done } from "../../engine/requests/request.ts";
import type { Member } from "../../raft/types.ts";
import { addressErrors } from "../../resp/address-errors.ts";
import { errors } from "../../resp/errors.ts";
import { callBootstrap, findNodeAt, otherNodeText, type ProbingNode } from "./address-probe.ts";
import { callTimeoutMsOf } from "./call-timeouts.ts";
import type { MemberWithLinks } from "./majority.ts";
import type { Reachability } from "./reachability.ts";
import type { Relocation } from "./relocation.ts";

export interface JoinCheckOptions extends ProbingNode {
  readonly logger: Logger;
  readonly member: MemberWithLinks & { readonly reachability: Reachability; readonly relocation: Relocation };
}

/** The checks of one address. */
interface Candidate {
  /** The result of the last one: an error reply, or null. Undefined before. */
  error: string | null | undefined;
  /** Those who wait for the check that is under way; null while there is none. */
  waiting: Done[] | null;
  /** When it was last asked for, or a check has ended. */
  activeMs: number;
}

/** One for each member. */
export class JoinCheck {
  readonly #options: JoinCheckOptions;
  readonly #candidates = new Map<string, Candidate>();

  constructor(options: JoinCheckOptions) {
    this.#options = options;
  }

  /** The error reply to a node that keeps asking for a place; null if there is none. */
  get refusal(): string | null {
    this.#forgetOld();
    const results = [...this.#candidates.values()].map(({ error }) => error);
    return results.find((error) => typeof error === "string" && error !== addressErrors.memberMoving) ?? null;
  }

  /**
   * On the leader: `done` gets null if the node at `address` may join, and otherwise the error reply. A check may take longer than the node
   * waits for a reply, so a repeated request gets the last result at once, and a refusal is checked again meanwhile.
   */
  admit(address: Address, done: Done): void {
    const { clock, logger } = this.#options;
    const name = formatAddress(address);
    this.#forgetOld();
    const candidate = this.#candidates.get(name) ?? { error: undefined, waiting: null, activeMs: 0 };
    if (candidate.error === null) return done(null);
    this.#candidates.set(name, candidate);
    candidate.activeMs = clock.monotonicMs();
    const isUnderWay = candidate.waiting !== null;
    const waiting = (candidate.waiting ??= []);
    if (candidate.error === undefined) waiting.push(done);
    else done(candidate.error);
    if (isUnderWay) return;
    this.#checkAll(address, (error) => {
      if (error !== null && error !== candidate.error && error !== addressErrors.memberMoving)
        logger.warning(`A node cannot join: ${error.replace(/^\w+ /, "")}`);
      candidate.error = error;
      candidate.waiting = null;
      candidate.activeMs = clock.monotonicMs();
      for (const each of waiting) each(error);
    });
  }

  /** RAFT.BOOTSTRAP CHECK: `done` gets null if this member and the new node at `address` reach each other, and otherwise the error reply. */
  checkOwn(address: Address, done: Done): void {
    const { member } = this.#options;
    const name = formatAddress(address);
    const own = { id: member.id, address: formatAddress(member.relocation.address ?? address) };
    findNodeAt(this.#options, address, (found) => {
      if (typeof found === "string") return done(addressErrors.newNodeUnreached(own, name, found));
      if (found.state.member || found.state.address !== name)
        return done(addressErrors.newNodeUnreached(own, name, otherNodeText(this.#options, found)));
      member.reachability.check(address, (outcome) => {
        if (outcome.kind === "unreached") done(addressErrors.memberUnreached(own, name, outcome.reason));
        else if (outcome.kind === "unknown")
          done(addressErrors.newNodeUnreached(own, name, "it has stopped answering"));
        else done(outcome.kind === "moving" ? addressErrors.memberMoving : null);
      });
    });
  }

  /** Calls `done` as soon as the result is certain. */
  #checkAll(address: Address, done: Done): void {
    const { id, members, transport } = this.#options.member;
    const isLocal = isLoopbackHost(address.host);
    const linked = members.filter((each) => each.id === id || transport.addressOf(each.id) !== null);
    const needed = linked.filter((each) => each.id === id || isLoopbackHost(each.host) !== isLocal);
    // Nodes on one machine all reach the same addresses.
    const voters = isLocal ? [] : linked.filter(({ voting }) => voting);
    const results = new Map<Member, string | null>();
    let isOver = false;
    const record = (member: Member, error: string | null): void => {
      results.set(member, error);
      const agrees = (each: Member): boolean => results.get(each) === null;
      const objectorCount = voters.filter((each) => results.has(each) && !agrees(each)).length;
      const isRefused = error !== null && (needed.includes(member) || 2 * objectorCount >= voters.length);
      const isAdmitted =
        needed.every(agrees) && (isLocal || 2 * voters.filter(agrees).length > voters.length);
      if (isOver || !(isRefused || isAdmitted)) return;
      isOver = true;
      done(isRefused ? error : null);
    };
    if (needed.length === 0) return done(errors.clusterDown);
    for (const member of new Set([...needed, ...voters]))
      if (member.id === id) this.checkOwn(address, (error) => record(member, error));
      else this.#askMember(member, address, (error) => record(member, error));
  }

  #askMember(member: Member, address: Address, done: Done): void {
    const args = ["CHECK", formatAddress(address)];
    const at = this.#options.member.transport.addressOf(member.id) ?? member;
    callBootstrap(this.#options, { address: at, args, callCount: 4 }, (answer) => {
      const error = answer.kind === "reply" && answer.value.kind === "error" ? answer.value.text : "";
      done(error.startsWith("TRYAGAIN ") ? error : null);
    });
  }

  #forgetOld(): void {
    const { clock, config } = this.#options;
    const oldMs = clock.monotonicMs() - callTimeoutMsOf(config);
    for (const [name, { activeMs, waiting }] of this.#candidates)
      if (waiting === null && activeMs < oldMs) this.#candidates.delete(name);
  }
}
