// Links between nodes of different shards, over which one node forwards clients' commands to the other. They carry the same frames
// as the proxy link within a cluster, and begin with the same hello, which names the target cluster.
//
//   our link, opened when a client first uses a key of that shard     clients' commands ──►     ◄── replies
//
// The target node is chosen for each command, because shards change their leaders. So a link is not tied to a member: it is opened
// on demand, and closed when it has been idle for a while.

import { remoteShardLinksLevel } from "../base/version.ts";
import { Backoff } from "../base/backoff.ts";
import type { Timer } from "../base/clock.ts";
import { rulesAt } from "../base/level-rules.ts";
import type { NodeId } from "../raft/types.ts";
import { acceptBusyLink, BusyLink } from "./busy-link.ts";
import type { Connection, ConnectionHandlers, LinkJudge } from "./connection.ts";
import { type Frame, frameType } from "./frame.ts";
import { Handshake, type HandshakeOwner } from "./handshake.ts";
import {
  type Hello,
  levelOfVersion,
  type PeerAddress,
  peerVersionOf,
  refusals,
  versionSpoken,
} from "./hello.ts";
import type { ProxySession } from "./incoming-link.ts";
import { Link, type LinkOwner } from "./link.ts";
import { PeerTrace } from "./peer-trace.ts";
import type { FrameItems, ProxyRequestItem, ProxyResponse, ReplyPart } from "./proxy-codec.ts";
import { decodeRequests, decodeResponses } from "./proxy-decoder.ts";
import { ProxySender } from "./proxy-sender.ts";
import { isRefusedLogin, isRefusedToken } from "./refused-logins.ts";
import type { LinkEnvironment } from "./transport-options.ts";

/** A node of another shard. */
export interface RemoteShardNode extends PeerAddress {
  /** The id of that shard's Raft group. */
  readonly clusterId: string;
  readonly id: NodeId;
}

/** Nothing is called from inside a call into the links. */
export interface RemoteShardListener {
  /** A link has opened, or may be retried, so requests that could not be sent may be sent now. */
  changed(): void;
  /** As `TransportListener.proxyResponses`, of the node behind link `from`. */
  responses(from: number, responses: FrameItems<ProxyResponse>): void;
  /** Link `from` has ended: no answer will come to what is outstanding there. `hasFailed` is false if it was no longer needed. */
  linkDown(from: number, hasFailed: boolean): void;
  /** As `TransportListener.proxyRequests`. */
  requests(session: ProxySession, items: FrameItems<ProxyRequestItem>): void;
  sessionClosed(session: ProxySession): void;
  /** Whether no answer is outstanding on any link. */
  isQuiet(): boolean;
}

/** A gateway has these links too, to the nodes of all shards. */
export interface RemoteLinkEnvironment extends LinkEnvironment {
  /** What a gateway says of itself in a hello. */
  readonly gatewayHello?: () => Pick<Hello, "address" | "process" | "user">;
}

/** The reason for closing a link that has not failed. */
export const unneeded = "it is no longer needed";

/** A link that is unused for this long is closed. */
const idleMsMax = 60_000;
/**
 * A link is dropped after this many response timeouts of silence. An encrypted link gets longer, because its busy link tells only
 * of the node that has accepted it, and older nodes have none.
 */
const silenceFactor = 2;
const encryptedSilenceFactor = 10;
const pollsPerTimeout = 2;
/** The delay before an unreachable node is tried again. */
const pauseMs = 100;
/** A relay to a dead leader ends at once, until the next election. Only the first loss of such a series is logged. */
const repeatedLossMs = 1000;

/** All links of one node to and from other shards. */
export class RemoteShardLinks {
  readonly #environment: RemoteLinkEnvironment;
  readonly #listener: RemoteShardListener;
  readonly #outgoing = new Map<string, OutgoingRemoteShard>();
  readonly #byNumber = new Map<number, OutgoingRemoteShard>();
  readonly #sessions = new Set<RemoteShardSession>();
  #nextNumber = 1;
  #pollTimer: Timer | null = null;
  #nextPollMs = 0;

  constructor(environment: RemoteLinkEnvironment, listener: RemoteShardListener) {
    this.#environment = environment;
    this.#listener = listener;
  }

  stop(): void {
    this.#pollTimer?.cancel();
    this.#pollTimer = null;
    for (const outgoing of this.#byNumber.values()) outgoing.stop();
    for (const session of this.#sessions) session.link.discard();
    this.#byNumber.clear();
    this.#outgoing.clear();
    this.#sessions.clear();
  }

  /** Breaks the links that have a problem; new ones follow by themselves. */
  closeLinks(problemOf: LinkJudge): void {
    for (const { link } of [...this.#sessions, ...this.#byNumber.values()]) {
      const problem = link === null ? null : problemOf(link);
      if (problem !== null) link?.breakSoon(problem);
    }
    for (const outgoing of this.#byNumber.values()) outgoing.endRefusal();
  }

  /** The number of the link to `node`, which need not be open. */
  numberOf(node: RemoteShardNode): number {
    const key = `${node.clusterId} ${node.id} ${node.host}:${node.port}`;
    let outgoing = this.#outgoing.get(key);
    if (outgoing === undefined) {
      outgoing = new OutgoingRemoteShard(this.#nextNumber++, node, this.#environment, this.#listener);
      this.#outgoing.set(key, outgoing);
      this.#byNumber.set(outgoing.number, outgoing);
      this.#schedulePoll();
    }
    return outgoing.number;
  }

  /** Whether a link has that number; closed links lose theirs. */
  has(number: number): boolean {
    return this.#byNumber.has(number);
  }

  /** The node behind the link is of a build that takes no commands of other shards' clients. */
  isTooOld(to: number): boolean {
    return this.#byNumber.get(to)?.isTooOld === true;
  }

  /** The feature level that both ends of the link have, once it is open; 0 without such a link. */
  levelOf(to: number): number {
    return this.#byNumber.get(to)?.level ?? 0;
  }

  /** Opens the link if necessary, and keeps it from being closed as unused. */
  open(to: number): void {
    this.#byNumber.get(to)?.open();
  }

  /** The link is open, and a long command on it would still look like a stall. The listener hears when that has ended. */
  awaitsBusyLink(to: number): boolean {
    return this.#byNumber.get(to)?.busyLink?.isSettled === false;
  }

  /** The link while it is open. */
  linkOf(to: number): Link | null {
    return this.#byNumber.get(to)?.link ?? null;
  }

  /** Why the last attempt to open the link has failed; "" if it has not. */
  failureOf(to: number): string {
    return this.#byNumber.get(to)?.lastFailure ?? "";
  }

  /** Null while the link is not open; it is then opened. */
  senderTo(to: number): ProxySender | null {
    const outgoing = this.#byNumber.get(to);
    outgoing?.open();
    return outgoing?.sender ?? null;
  }

  /** As `Transport.refusal`, for a node of another shard. */
  refusal({ version, clusterId, to }: Hello): string | null {
    const { clusterId: ownId, nodeId, featureLevel } = this.#environment;
    const newest = peerVersionOf(featureLevel);
    if (version < peerVersionOf(remoteShardLinksLevel) || version > newest) return refusals.version(newest);
    if (clusterId !== ownId) return refusals.cluster;
    return to === nodeId ? null : refusals.target;
  }

  /** As `Transport.accept`. */
  accept(connection: Connection, hello: Hello): ConnectionHandlers | null {
    if (this.refusal(hello) !== null) return null;
    if (hello.isBusyLink === true) {
      const beside = [...this.#sessions].findLast(
        ({ address, from }) => from === hello.from && address === hello.address,
      );
      return beside === undefined
        ? null
        : acceptBusyLink(connection, beside.link, this.#environment.heartbeats);
    }
    const session = new RemoteShardSession(connection, hello, this.#environment, {
      requests: (items) => this.#listener.requests(session, items),
      closed: () => {
        this.#sessions.delete(session);
        this.#listener.sessionClosed(session);
      },
    });
    this.#sessions.add(session);
    this.#schedulePoll();
    return session.link;
  }

  /** Ends the other links from nodes with the id of the one behind `kept`, if `isChosen` is true for them. */
  closeOtherSessions(kept: ProxySession, isChosen: (other: ProxySession) => boolean): void {
    for (const other of [...this.#sessions])
      if (other !== kept && other.from === kept.from && isChosen(other))
        other.link.close("the other node has given up this link");
  }

  #schedulePoll(): void {
    if (this.#pollTimer !== null) return;
    const { clock, options } = this.#environment;
    const waitMs = Math.max(1, options.responseTimeoutMs / pollsPerTimeout);
    this.#nextPollMs = clock.monotonicMs() + waitMs;
    this.#pollTimer = clock.after(waitMs, () => this.#poll());
  }

  #poll(): void {
    const { clock, options } = this.#environment;
    const nowMs = clock.monotonicMs();
    // If this process has stalled, the peers' messages from that time are still unread.
    const hasStalled = nowMs - this.#nextPollMs >= options.responseTimeoutMs / pollsPerTimeout;
    this.#pollTimer = null;
    if (this.#listener.isQuiet()) this.#closeUnused(nowMs - idleMsMax);
    const links = [...this.#sessions, ...this.#byNumber.values()].flatMap(({ link }) => link ?? []);
    for (const link of links) {
      const factor = link.isEncrypted ? encryptedSilenceFactor : silenceFactor;
      if (hasStalled) link.excuseSilence();
      else link.checkSilence(options.responseTimeoutMs * factor);
      link.showLife();
    }
    for (const { busyLink } of this.#byNumber.values()) busyLink?.poll();
    if (this.#byNumber.size + this.#sessions.size > 0) this.#schedulePoll();
  }

  #closeUnused(sinceMs: number): void {
    for (const [key, outgoing] of this.#outgoing) {
      if (outgoing.usedMs > sinceMs) continue;
      outgoing.stop();
      this.#outgoing.delete(key);
      this.#byNumber.delete(outgoing.number);
    }
  }
}

/** Our link to one node, while it is in use. */
class OutgoingRemoteShard implements HandshakeOwner, LinkOwner {
  readonly number: number;
  sender: ProxySender | null = null;
  link: Link | null = null;
  busyLink: BusyLink | null = null;
  isTooOld = false;
  /** The time of the last attempt to send. */
  usedMs: number;
  readonly #node: RemoteShardNode;
  readonly #environment: RemoteLinkEnvironment;
  readonly #listener: RemoteShardListener;
  #handshake: Handshake | null = null;
  #version: number;
  #retry: Timer | null = null;
  /** For a gateway whose login is refused, and the login that it has tried last. */
  readonly #refusals = new Backoff("login");
  #refusedLogin = "";
  #lostMs = -Infinity;
  lastFailure = "";

  constructor(
    number: number,
    node: RemoteShardNode,
    environment: RemoteLinkEnvironment,
    listener: RemoteShardListener,
  ) {
    this.number = number;
    this.#node = node;
    this.#environment = environment;
    this.#listener = listener;
    this.#version = peerVersionOf(environment.featureLevel);
    this.usedMs = environment.clock.monotonicMs();
  }

  stop(): void {
    this.#retry?.cancel();
    this.#handshake?.abandon();
    this.link?.discard();
    this.link = null;
    this.sender = null;
  }

  get level(): number {
    return levelOfVersion(this.#version);
  }

  open(): void {
    this.usedMs = this.#environment.clock.monotonicMs();
    if (this.sender !== null) return;
    if (this.#refusals.failureCount > 0 && this.#login !== this.#refusedLogin) this.endRefusal();
    this.#connect();
  }

  /** The login may have changed, so the next attempt need not wait. */
  endRefusal(): void {
    if (this.#refusals.failureCount === 0) return;
    this.#refusals.reset();
    this.#retry?.cancel();
    this.#retry = null;
  }

  get #login(): string {
    return JSON.stringify(this.#environment.options.credentials);
  }

  #connect(): void {
    if (this.#handshake !== null || this.#retry !== null) return;
    this.#handshake = new Handshake(this.#environment, this.#node, this.#hello, this);
  }

  get #hello(): Hello {
    const { gatewayHello, nodeId, options } = this.#environment;
    const { clusterId, id } = this.#node;
    const address = options.advertisedAddress;
    return {
      version: this.#version,
      clusterId,
      from: nodeId,
      to: id,
      channel: "neighbour",
      ...(address === null ? {} : { address }),
      ...(gatewayHello && { ...gatewayHello(), channel: "gateway" }),
    };
  }

  resolved(): void {}

  succeeded(connection: Connection): ConnectionHandlers {
    const { clock, heartbeats, logger, options } = this.#environment;
    const { frameBytesMax } = options;
    const trace = new PeerTrace(logger, this.#node.id);
    this.#handshake = null;
    this.lastFailure = "";
    this.#refusals.reset();
    this.isTooOld = false;
    const link = new Link(
      connection,
      { clock, frameBytesMax, heartbeats, trace, version: this.#version },
      this,
    );
    this.link = link;
    this.sender = new ProxySender(link, frameType.proxyRequests, this.#environment, this.#version);
    logger.verbose(`${this.#name} connected`);
    const settled = (): void => clock.endOfTurn(() => this.#listener.changed());
    // A link to an unknown node only asks for its view.
    if (link.isEncrypted && rulesAt(this.level).reportsBusy && this.#node.id !== 0) {
      const [environment, address, hello] = [this.#environment, this.#node, this.#hello];
      this.busyLink = new BusyLink({ environment, address, hello, link, settled });
    }
    settled();
    return link;
  }

  failed(reason: string): void {
    const { clock, gatewayHello, logger } = this.#environment;
    this.#handshake = null;
    const spoken = versionSpoken(reason) ?? this.#version;
    this.isTooOld = spoken < peerVersionOf(remoteShardLinksLevel);
    this.#version = this.isTooOld ? peerVersionOf(this.#environment.featureLevel) : spoken;
    if (reason !== this.lastFailure) logger.notice(`${this.#name} cannot connect: ${reason}`);
    this.lastFailure = reason;
    const isRefused = gatewayHello !== undefined && (isRefusedLogin(reason) || isRefusedToken(reason));
    if (isRefused) this.#refusedLogin = this.#login;
    else this.#refusals.reset();
    this.#retry = clock.after(isRefused ? this.#refusals.failed() : pauseMs, () => {
      this.#retry = null;
      this.#listener.changed();
    });
  }

  frame(frame: Frame): string | null {
    return this.sender?.receive(frame, this.#deliver, this.#takePart) ?? null;
  }

  readonly #takePart = (part: ReplyPart): void => this.#listener.responses(this.number, [part]);

  readonly #deliver = (frame: Frame): string | null => {
    if (frame.type === frameType.alive) return null;
    if (frame.type !== frameType.proxyResponses) return `frame type ${frame.type} from another shard`;
    const responses = decodeResponses(frame.fields, frame.body);
    if (typeof responses === "string") return `malformed proxy responses: ${responses}`;
    this.#listener.responses(this.number, responses);
    return null;
  };

  closed(reason: string): void {
    // The node may come back as a newer build.
    this.#version = peerVersionOf(this.#environment.featureLevel);
    const { clock, logger } = this.#environment;
    const isRepeated = clock.monotonicMs() - this.#lostMs < repeatedLossMs;
    logger[reason === unneeded || isRepeated ? "verbose" : "notice"](`${this.#name} lost: ${reason}`);
    if (reason !== unneeded) this.#lostMs = clock.monotonicMs();
    const unsent = this.sender?.takeUnsentRequestIds() ?? [];
    this.link = this.sender = this.busyLink = null;
    if (unsent.length > 0)
      this.#listener.responses(
        this.number,
        unsent.map((requestId) => ({ kind: "notExecuted", requestId })),
      );
    this.#listener.linkDown(this.number, reason !== unneeded);
  }

  get #name(): string {
    const { id, host, port } = this.#node;
    const name = this.#environment.gatewayHello === undefined ? `node ${id} of another shard` : `node ${id}`;
    return id === 0 ? `Link to ${host}:${port}` : `Link to ${name} (${host}:${port})`;
  }
}

/** A link that a node of another shard or a gateway has opened. */
export class RemoteShardSession implements ProxySession, LinkOwner {
  readonly from: NodeId;
  /** As in the hello. */
  readonly address: string | undefined;
  readonly link: Link;
  readonly isOfOtherShard = true;
  readonly sender: ProxySender;
  readonly #owner: { requests(items: FrameItems<ProxyRequestItem>): void; closed(): void };

  constructor(
    connection: Connection,
    hello: Pick<Hello, "address" | "channel" | "from" | "version">,
    {
      clock,
      heartbeats,
      logger,
      memoryBudget,
      options,
    }: Pick<LinkEnvironment, "clock" | "heartbeats" | "logger" | "memoryBudget" | "options">,
    owner: { requests(items: FrameItems<ProxyRequestItem>): void; closed(): void },
  ) {
    this.from = hello.from;
    this.address = hello.address;
    this.#owner = owner;
    const { frameBytesMax } = options;
    const trace = new PeerTrace(logger, hello.from);
    // Blocked clients of another shard rely on their link, which is closed anyway when it is unused.
    const idling = hello.channel === "gateway" ? { version: hello.version } : {};
    this.link = new Link(connection, { clock, frameBytesMax, heartbeats, trace, ...idling }, this);
    this.sender = new ProxySender(
      this.link,
      frameType.proxyResponses,
      { clock, memoryBudget, options },
      hello.version,
    );
    if (this.sender.rules.reportsBusy) this.link.sayWhenBusy(frameType.busy, []);
  }

  get open(): boolean {
    return this.link.usable;
  }

  frame(frame: Frame): string | null {
    return this.sender.receive(frame, this.#deliver);
  }

  readonly #deliver = (frame: Frame): string | null => {
    if (frame.type === frameType.alive) return null;
    if (frame.type !== frameType.proxyRequests) return `frame type ${frame.type} from another shard`;
    const items = decodeRequests(frame.fields, frame.body);
    if (typeof items === "string") return `malformed proxy requests: ${items}`;
    this.#owner.requests(items);
    return null;
  };

  closed(): void {
    this.#owner.closed();
  }
}
