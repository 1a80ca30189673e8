// The three links that this node keeps open to one other member, and which process that member is.

import type { Member, NodeId } from "../raft/types.ts";
import { frameType } from "./frame.ts";
import type { Frame } from "./frame.ts";
import { addressText, claimedAddress, isSameAddress, refusals } from "./hello.ts";
import type { Channel, Hello, PeerAddress } from "./hello.ts";
import type { Link } from "./link.ts";
import { OutgoingLink } from "./outgoing-link.ts";
import type { LinkState, OutgoingOwner } from "./outgoing-link.ts";
import { PeerTrace } from "./peer-trace.ts";
import type { ReplyPart } from "./proxy-codec.ts";
import { ProxySender } from "./proxy-sender.ts";
import type { LinkEnvironment } from "./transport-options.ts";
import { MemberAddresses } from "./member-addresses.ts";

/** How the control link to a member fares, for INFO. */
export interface PeerStatistics {
  readonly state: LinkState;
  /** When it was last opened, on the monotonic clock; null for never. */
  readonly lastConnectedMs: number | null;
  /** The same for when it was last lost. */
  readonly lastLostMs: number | null;
  /** Attempts to open it that failed, and that succeeded. */
  readonly connectErrors: number;
  readonly connectOks: number;
  /** How often the bulk link has been lost, or could not be opened. */
  readonly bulkFailures: number;
  /** Bytes that wait on all three links. */
  readonly queuedBytes: number;
  /** Why the last attempt to open it has failed; "" while it is open. */
  readonly failure: string;
}

export interface PeerOwner {
  opened(id: NodeId, channel: Channel, process: string): void;
  lost(id: NodeId, channel: Channel): void;
  frame(id: NodeId, channel: Channel, frame: Frame): string | null;
  /** Requests that were accepted and, the link having ended, never were sent. */
  unsent(id: NodeId, requestIds: readonly number[]): void;
  replyPart(id: NodeId, part: ReplyPart): void;
  proxyLinkDown(id: NodeId): void;
  refusedAsRemoved(id: NodeId): void;
  refusedAsDuplicate(address: string): void;
}

const rivalsMax = 8;

export class OutgoingPeer implements OutgoingOwner {
  readonly control: OutgoingLink;
  readonly bulk: OutgoingLink;
  readonly trace: PeerTrace;
  readonly #proxy: OutgoingLink;
  readonly #environment: LinkEnvironment;
  readonly #addresses: MemberAddresses;
  readonly #owner: PeerOwner;
  #proxySender: ProxySender | null = null;
  /** Other processes with this member's id, and when each was first refused. */
  readonly #rivals = new Map<string, number>();
  /** The member has answered a question that was sent then, on the monotonic clock. */
  #provenAliveMs = -Infinity;
  #bulkLosses = 0;

  constructor(environment: LinkEnvironment, member: Member, owner: PeerOwner) {
    this.#environment = environment;
    this.#addresses = new MemberAddresses(environment, member);
    this.#owner = owner;
    this.trace = new PeerTrace(environment.logger, member.id);
    this.control = new OutgoingLink(environment, this.#addresses, "control", this);
    this.bulk = new OutgoingLink(environment, this.#addresses, "bulk", this);
    this.#proxy = new OutgoingLink(environment, this.#addresses, "proxy", this);
  }

  /** As the cluster has it. */
  get member(): Member {
    return this.#addresses.listed;
  }

  /** The cluster has listed the node anew, perhaps at another address. */
  listedAs(member: Member): void {
    if (this.#addresses.list(member)) this.#addressesChanged();
  }

  /** Why the sender of `hello` is not taken for this member; null if it is. The rules are in link-admission.ts. */
  refusalOf(hello: Hello): string | null {
    const { process = "" } = hello;
    const open = [this.control, this.bulk, this.#proxy].find(({ link }) => link !== null);
    if (open?.process === process) return null;
    if (open === undefined) {
      if (isSameAddress(claimedAddress(hello) ?? this.member, this.member)) return null;
      if (this.#addresses.isListedSilent) return null;
      this.heardFrom();
      return refusals.inDoubt(addressText(this.member));
    }
    const refusedMs = this.#rivals.get(process) ?? this.#environment.clock.monotonicMs();
    if (this.#provenAliveMs > refusedMs) return refusals.duplicate(addressText(open.address));
    if (this.#rivals.size >= rivalsMax) this.#rivals.clear();
    this.#rivals.set(process, refusedMs);
    // If the member's machine has rebooted, it answers with a reset.
    this.forEachLink((link) => {
      link.wake();
      link.showLife();
    });
    return refusals.inDoubt(addressText(open.address));
  }

  /** Another process claims to be this member, and the member has not answered a question since. */
  get isContested(): boolean {
    return this.#rivals.values().some((refusedMs) => refusedMs >= this.#provenAliveMs);
  }

  /** The member has answered a question that was sent at `askedMs`. */
  answeredQuestionOf(askedMs: number): void {
    this.#provenAliveMs = Math.max(this.#provenAliveMs, askedMs);
  }

  /** The node itself says that it is reached at `address`. */
  claims(address: PeerAddress): void {
    const known = this.#addresses.claimed ?? this.member;
    this.#addresses.claimed = address;
    if (known.host !== address.host || known.port !== address.port) this.#addressesChanged();
  }

  /** Another member has a link from this node, which has announced `address` there. That may be outdated, so it must end no open link. */
  reportedAt(address: PeerAddress): void {
    const isLinkedElsewhere = this.control.link !== null && !this.control.isWhereListed;
    if (!isLinkedElsewhere && !isSameAddress(address, this.member)) this.claims(address);
  }

  /** The node has opened its control link to this one. A leader without a control link to it would soon step down. */
  heardFrom(): void {
    for (const link of [this.control, this.bulk, this.#proxy]) link.shortenPause();
  }

  /** Sends clients' commands; null while the proxy link is not open. */
  get proxySender(): ProxySender | null {
    return this.#proxySender;
  }

  /** Where the clients' traffic goes; null while it is not open. */
  get proxyLink(): Link | null {
    return this.#proxySender === null ? null : this.#proxy.link;
  }

  statistics(): PeerStatistics {
    const { state, lastConnectedMs, lastLostMs, connectErrors, connectOks } = this.control;
    let queuedBytes = 0;
    for (const { link } of [this.control, this.bulk, this.#proxy]) queuedBytes += link?.queuedBytes ?? 0;
    return {
      state,
      lastConnectedMs,
      lastLostMs,
      connectErrors,
      connectOks,
      bulkFailures: this.#bulkLosses + this.bulk.connectErrors,
      queuedBytes,
      failure: this.control.lastFailure,
    };
  }

  /** For each link that is open. */
  forEachLink(visit: (link: Link) => void): void {
    if (this.control.link !== null) visit(this.control.link);
    if (this.bulk.link !== null) visit(this.bulk.link);
    if (this.#proxy.link !== null) visit(this.#proxy.link);
  }

  /** As `OutgoingLink.reopen`, for all three. */
  reopenLinks(reason: string): void {
    for (const link of [this.control, this.bulk, this.#proxy]) link.reopen(reason);
  }

  /** Keeps the control link alone. The owner hears at the end of the turn what becomes of requests under way. */
  leave(): void {
    this.bulk.stop();
    this.#proxy.stop();
    this.#endRequestsSoon();
  }

  /** Closes all links without a word. */
  stop(): void {
    this.control.stop();
    this.bulk.stop();
    this.#proxy.stop();
    this.#proxySender = null;
  }

  opened(link: OutgoingLink): void {
    this.#rivals.delete(link.process);
    for (const other of [this.control, this.bulk, this.#proxy])
      if (other.process !== link.process) other.link?.breakSoon("another process answers as that node");
    if (link.channel === "proxy" && link.link !== null) {
      this.#proxySender = new ProxySender(
        link.link,
        frameType.proxyRequests,
        this.#environment,
        link.version,
      );
    }
    this.#owner.opened(this.member.id, link.channel, link.process);
  }

  lost(link: OutgoingLink): void {
    if (link === this.bulk) this.#bulkLosses++;
    const sender = this.#proxySender;
    if (link.channel === "proxy" && sender !== null) {
      this.#proxySender = null;
      this.#endRequests(sender);
    }
    this.#owner.lost(this.member.id, link.channel);
  }

  frame(link: OutgoingLink, frame: Frame): string | null {
    if (link === this.#proxy && this.#proxySender !== null)
      return this.#proxySender.receive(frame, this.#proxyFrame, this.#replyPart);
    return this.#owner.frame(this.member.id, link.channel, frame);
  }

  readonly #proxyFrame = (frame: Frame): string | null => this.#owner.frame(this.member.id, "proxy", frame);

  readonly #replyPart = (part: ReplyPart): void => this.#owner.replyPart(this.member.id, part);

  refusedAsRemoved(): void {
    this.#owner.refusedAsRemoved(this.member.id);
  }

  refusedAsDuplicate(address: string): void {
    this.#owner.refusedAsDuplicate(address);
  }

  #addressesChanged(): void {
    for (const link of [this.control, this.bulk, this.#proxy]) link.addressesChanged();
    if (this.#proxy.link === null) this.#endRequestsSoon();
  }

  #endRequestsSoon(): void {
    const sender = this.#proxySender;
    this.#proxySender = null;
    if (sender !== null) this.#environment.clock.endOfTurn(() => this.#endRequests(sender));
  }

  #endRequests(sender: ProxySender): void {
    const unsent = sender.takeUnsentRequestIds();
    if (unsent.length > 0) this.#owner.unsent(this.member.id, unsent);
    this.#owner.proxyLinkDown(this.member.id);
  }
}
