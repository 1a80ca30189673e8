// All links of one node: to every other member three of its own (`hello.ts` says why), and those that others opened. It
// routes messages to links and frames to the listener, and knows nothing of Raft's rules.
//
// A request goes out on our own link, its response comes back on the same one:
//
//   our control link   RequestVote, TimeoutNow, AppendEntries without entries (heartbeats)    ◄── their responses
//   our bulk link      AppendEntries with entries, snapshots in pieces                         ◄── their responses
//   our proxy link     clients' commands, questions for a read index                           ◄── replies, answers
//
// So a node that has just joined, and knows no member yet, can answer a leader that knows it. Whatever cannot be sent
// now is dropped, which Raft expects and `send` reports; only the clients' traffic is never dropped without a word.
//
// Everything that comes in is checked before anything is done with it; a frame that is not what belongs on its link
// closes that link, and the node that sent it has to start again with a hello.
//
// Between two processes over loopback (2 cores, busy): 30,000-134,000 heartbeats with their answers a second, entries at
// 350-1,200 MB/s in messages of 16 kB to 2 MB, snapshots at 220-760 MB/s, 250,000-640,000 proxied SETs a second
// (`test/peer/throughput.ts`).

import { assert } from "../base/assert.ts";
import type { Timer } from "../base/clock.ts";
import type { LogIndex, Member, Message, NodeId } from "../raft/types.ts";
import type { Standing } from "./heartbeats/busy-messages.ts";
import { BusyMembers } from "./busy-members.ts";
import type { Connection, ConnectionHandlers, LinkJudge } from "./connection.ts";
import { frameType } from "./frame.ts";
import type { Frame } from "./frame.ts";
import { FieldReader, type HeaderField } from "./header-codec.ts";
import { claimedAddress, claimedTlsPort, levelOfVersion } from "./hello.ts";
import type { Channel, Hello, PeerAddress } from "./hello.ts";
import { IncomingLinks } from "./incoming-link.ts";
import type { IncomingLink, ProxySession } from "./incoming-link.ts";
import { EntrySender, type EntrySource } from "./entry-sender.ts";
import { hasOtherName, helloRefusal } from "./link-admission.ts";
import { LinkSilence } from "./link-silence.ts";
import { Link } from "./link.ts";
import { decodeMessage, encodeMessage, frameTypeOf } from "./message-codec.ts";
import type { FramedMessage } from "./message-codec.ts";
import { OutgoingPeer } from "./outgoing-peer.ts";
import type { PeerOwner, PeerStatistics } from "./outgoing-peer.ts";
import { decodeRequests, decodeResponses } from "./proxy-decoder.ts";
import type { FrameItems, ProxyRequestItem, ProxyResponse } from "./proxy-codec.ts";
import type { ProxySender } from "./proxy-sender.ts";
import { decodeAnswer, decodeQuestion, encodeAnswer, encodeQuestion } from "./read-index-codec.ts";
import type { ReadIndexAnswer, ReadIndexQuestion } from "./read-index-codec.ts";
import { ReportChannel, reportFrames, type ReportListener } from "./report-channel.ts";
import { noSnapshots } from "./snapshots/snapshot-file.ts";
import type { SnapshotHost } from "./snapshots/snapshot-file.ts";
import { SnapshotReceiver } from "./snapshots/snapshot-receiver.ts";
import { SnapshotSender } from "./snapshots/snapshot-sender.ts";
import type { LinkEnvironment } from "./transport-options.ts";

export type Direction = "outgoing" | "incoming";

/** What the node hears from its transport. Nothing is called from inside a call into the transport, save `accept`. */
export interface TransportListener {
  /**
   * An AppendEntries has empty `entries`: `records` holds their bytes, which the listener may use and change until it returns;
   * else it is null.
   */
  message(message: Message, records: Uint8Array | null): void;
  /** Our own link of `channel` to `id` is open: what was lost before may be sent again. */
  peerConnected(id: NodeId, channel: Channel): void;
  /** A link has ended: our own to `id`, or the one that `id` had opened to us. Not called for links closed from here. */
  peerDisconnected(id: NodeId, channel: Channel, direction: Direction): void;
  /** Commands of clients of `session.from`, in the order in which it sent them. */
  proxyRequests(session: ProxySession, items: FrameItems<ProxyRequestItem>): void;
  /** Nobody waits for answers to this session's requests any more. */
  proxySessionClosed(session: ProxySession): void;
  /** Answers to our own requests; the bytes of a reply are valid during the call. */
  proxyResponses(from: NodeId, responses: FrameItems<ProxyResponse>): void;
  /** The follower `session.from` has reads to answer. */
  readIndexAsked(session: ProxySession, question: ReadIndexQuestion): void;
  readIndexAnswered(from: NodeId, answer: ReadIndexAnswer): void;
  /** Our own proxy link to `id` has ended: no answer will come to the requests and questions outstanding there. */
  proxyLinkDown(id: NodeId): void;
  /** `by` says that this node was removed from the cluster, by the entry at `index` (0: it did not say which). May come again. */
  removedFromCluster(by: NodeId, index: LogIndex): void;
  /** A member says that another process with this node's id answers at `address`. May come again. */
  duplicateFound?(address: string): void;
  readonly reports?: ReportListener;
}

/** What the transport asks the node. */
export interface TransportSource extends EntrySource {
  /**
   * `removed` only if the removal is committed: a membership that may yet be rolled back must not make a node give up.
   * A node that is merely unknown is let in, for it may belong to a membership that this node has yet to hear of: who
   * knows the cluster's id and password and this node's id was told them by the cluster.
   */
  isKnown(id: NodeId): "member" | "unknown" | "removed";
}

/** How long a former member is still connected to, so that it can be told. */
const lingerMs = 5000;

/** Which frames may come in on which link. Nobody listens where the heartbeat thread speaks; links of other shards are in remote-shard-links.ts. */
const allowedFrames: Readonly<Record<Direction, Readonly<Record<Channel, readonly number[]>>>> = {
  incoming: {
    control: [frameType.appendEntries, frameType.requestVote, frameType.timeoutNow, frameType.removed],
    bulk: [frameType.appendEntries, frameType.snapshotChunk],
    proxy: [frameType.proxyRequests, frameType.readIndexQuestion],
    heartbeats: [frameType.appendEntries, frameType.appendEntriesResponse],
    neighbour: [],
    gateway: [],
  },
  outgoing: {
    control: [frameType.appendEntriesResponse, frameType.requestVoteResponse],
    bulk: [frameType.appendEntriesResponse, frameType.requestVoteResponse, frameType.snapshotProgress],
    proxy: [frameType.proxyResponses, frameType.readIndexAnswer],
    heartbeats: [],
    neighbour: [],
    gateway: [],
  },
};

export class Transport {
  /** Delivers snapshots to followers. */
  readonly snapshotSender: SnapshotSender;
  /** Takes the snapshot that a leader delivers. */
  readonly snapshotReceiver: SnapshotReceiver;
  readonly reports: ReportChannel;
  readonly busy: BusyMembers;
  readonly #environment: LinkEnvironment;
  readonly #listener: TransportListener;
  readonly #source: TransportSource;
  readonly #members = new Map<NodeId, OutgoingPeer>();
  /** Former members, until `lingerMs` after they ceased to be. */
  readonly #leaving = new Map<NodeId, { readonly peer: OutgoingPeer; readonly timer: Timer }>();
  readonly #incoming: IncomingLinks;
  readonly #peerOwner: PeerOwner;
  readonly #entries: EntrySender;
  /** As each node has said last. */
  readonly #tlsPorts = new Map<NodeId, number>();
  readonly #silence: LinkSilence;

  constructor(
    environment: LinkEnvironment,
    listener: TransportListener,
    source: TransportSource,
    snapshots: SnapshotHost = noSnapshots,
  ) {
    this.#environment = environment;
    this.#listener = listener;
    this.#source = source;
    this.#entries = new EntrySender(environment, source);
    this.#incoming = new IncomingLinks(environment, {
      frame: (incoming, frame) => this.#incomingFrame(incoming, frame),
      lost: (incoming, replaced) => {
        this.#wakeLinks();
        this.#incomingLost(incoming, replaced);
      },
    });
    this.busy = new BusyMembers(environment, this.#members, this.#incoming);
    this.#peerOwner = {
      opened: (id, channel, process) => {
        this.#closeLinksOfOthers(id, process);
        if (channel === "control") listener.reports?.linked(id);
        if (channel === "bulk") this.snapshotSender.linkOpened(id);
        if (channel === "control") this.busy.prepare(id);
        listener.peerConnected(id, channel);
      },
      lost: (id, channel) => {
        this.#wakeLinks();
        listener.peerDisconnected(id, channel, "outgoing");
      },
      frame: (id, channel, frame) => this.#outgoingFrame(id, channel, frame),
      replyPart: (id, part) => listener.proxyResponses(id, [part]),
      unsent: (id, requestIds) =>
        listener.proxyResponses(
          id,
          requestIds.map((requestId) => ({ kind: "notExecuted", requestId })),
        ),
      proxyLinkDown: (id) => listener.proxyLinkDown(id),
      refusedAsRemoved: (id) => listener.removedFromCluster(id, 0),
      refusedAsDuplicate: (address) => listener.duplicateFound?.(address),
    };
    this.snapshotSender = new SnapshotSender(
      environment,
      snapshots,
      (id) => this.#members.get(id)?.bulk.link ?? null,
    );
    this.snapshotReceiver = new SnapshotReceiver(
      environment,
      snapshots,
      (id) => this.#incoming.get(id, "bulk")?.link ?? null,
    );
    this.reports = new ReportChannel({
      listener: listener.reports,
      incoming: this.#incoming,
      peerOf: (id) => this.#peer(id),
      deliver: (incoming, frame) => this.#incomingFrame(incoming, frame),
    });
    this.#silence = new LinkSilence(environment, (check) => this.#checkLinks(check));
  }

  /** Closes every link and stops all timers; nothing is called any more. */
  stop(): void {
    this.#silence.stop();
    this.snapshotSender.stop();
    this.snapshotReceiver.stop();
    for (const peer of this.#members.values()) peer.stop();
    for (const { peer, timer } of this.#leaving.values()) {
      timer.cancel();
      peer.stop();
    }
    this.#members.clear();
    this.#leaving.clear();
    this.#incoming.discardAll();
  }

  // ── Members ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Opens links to members that are new, makes those anew that lead where a member is no longer, and closes those to
   * former ones. This node's own entry is passed over. Links that others opened stay: a leader that is on its way out still commits its own removal.
   */
  setMembers(members: readonly Member[]): void {
    const wanted = new Map<NodeId, Member>();
    for (const member of members) if (member.id !== this.#environment.nodeId) wanted.set(member.id, member);
    for (const [id, peer] of this.#members) {
      const member = wanted.get(id);
      if (member === undefined) this.#letGo(id, peer);
      else peer.listedAs(member);
    }
    for (const [id, member] of wanted) {
      if (this.#members.has(id)) continue;
      this.#endLeaving(id);
      this.#members.set(id, new OutgoingPeer(this.#environment, member, this.#peerOwner));
    }
  }

  /** Closes the links that have a problem; new ones follow by themselves. */
  closeLinks(problemOf: LinkJudge): void {
    const close = (link: Link): void => {
      const problem = problemOf(link);
      if (problem !== null) link.close(problem);
    };
    for (const peer of [...this.#members.values()]) peer.forEachLink(close);
    for (const { link } of this.#incoming.all()) close(link);
  }

  /** Closes this node's own links. The new ones follow by themselves, with a new hello. */
  reopenLinks(reason: string): void {
    for (const peer of this.#members.values()) peer.reopenLinks(reason);
  }

  /** Tells a former member, if it can be reached, that the entry at `index` removed it. False when it cannot. */
  sendRemovedNotice(id: NodeId, index: LogIndex): boolean {
    const link = this.#peer(id)?.control.link ?? null;
    if (link === null) return false;
    link.send(frameType.removed, [index]);
    return true;
  }

  /** Whether another node's process answers, as member `id`, at the address where that is listed. */
  isWhereListed(id: NodeId): boolean {
    return this.#members.get(id)?.control.isWhereListed === true;
  }

  /** Where the process that is accepted as node `id` is, by its own word or by our link to it; null without a control link. */
  addressOf(id: NodeId): PeerAddress | null {
    const control = this.#members.get(id)?.control;
    const claimed = claimedAddress(this.#incoming.get(id, "control")?.hello ?? {});
    return claimed ?? (control?.link == null ? null : control.address);
  }

  /** The host from which node `id` has opened its control link; "" without one. */
  callingHostOf(id: NodeId): string {
    return this.#incoming.get(id, "control")?.link.remoteAddress ?? "";
  }

  /** As `OutgoingPeer.isContested`. */
  isContested(id: NodeId): boolean {
    return this.#members.get(id)?.isContested === true;
  }

  /** Whether the control link from `id` has named another cluster-name than this node's. */
  hasOtherName(id: NodeId): boolean {
    const incoming = this.#incoming.get(id, "control");
    return incoming !== undefined && hasOtherName(this.#environment, incoming.hello);
  }

  /** How the links to `id` fare; null when it is not a member, or this node itself. */
  statistics(id: NodeId): PeerStatistics | null {
    return this.#members.get(id)?.statistics() ?? null;
  }

  /** Somebody says that node `id` is reached at `address`: while there is no link to it, it is tried there too. */
  tryAt(id: NodeId, address: PeerAddress): void {
    const peer = this.#members.get(id);
    if (peer !== undefined && peer.control.link === null) peer.claims(address);
  }

  /**
   * The feature level that node `id` and this one both have, as its own link to this node tells; undefined while there is
   * none, for whoever is away may come back as another build.
   */
  levelOf(id: NodeId): number | undefined {
    const incoming = this.#incoming.get(id, "control");
    return incoming === undefined ? undefined : levelOfVersion(incoming.version);
  }

  /** Opens those control links anew that have told another level than this node allows now. */
  renewOffers(): void {
    for (const { control } of this.#members.values()) control.renewOffer();
  }

  /** Where node `id` serves clients by TLS; 0 when it does not, or has not been heard of. */
  tlsPortOf(id: NodeId): number {
    return this.#tlsPorts.get(id) ?? 0;
  }

  #letGo(id: NodeId, peer: OutgoingPeer): void {
    this.#members.delete(id);
    this.#tlsPorts.delete(id);
    this.snapshotSender.memberGone(id);
    peer.leave();
    const timer = this.#environment.clock.after(lingerMs, () => this.#endLeaving(id));
    this.#leaving.set(id, { peer, timer });
  }

  #endLeaving(id: NodeId): void {
    const leaving = this.#leaving.get(id);
    if (leaving === undefined) return;
    this.#leaving.delete(id);
    leaving.timer.cancel();
    leaving.peer.stop();
  }

  #peer(id: NodeId): OutgoingPeer | undefined {
    return this.#members.get(id) ?? this.#leaving.get(id)?.peer;
  }

  // ── Sending ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Sends a message, or drops it and answers false. Heartbeats and votes push out older ones when they pile up. */
  send(message: Message): boolean {
    assert(
      message.from === this.#environment.nodeId && message.to !== message.from,
      "a message to another node",
    );
    switch (message.kind) {
      case "AppendEntriesResponse":
      case "RequestVoteResponse":
        return this.#sendSmall(this.#incoming.responseLink(message.to), message);
      case "AppendEntries":
        if (message.lastEntryIndex > message.prevLogIndex) {
          const link = this.#peer(message.to)?.bulk.link ?? null;
          return link !== null && this.#entries.send(link, message);
        }
        break;
      case "InstallSnapshot":
        // Too large for a frame.
        return false;
    }
    return this.#sendSmall(this.#peer(message.to)?.control.link ?? null, message);
  }

  /**
   * Forgets entries that wait to be sent. To be called before the log drops entries that it has handed out, for the
   * queues hold views of them.
   */
  dropQueuedEntries(): void {
    this.#entries.clear();
    for (const peer of this.#members.values())
      peer.bulk.link?.dropUnsent("the log changed under a half-sent message");
  }

  /** Gives up all entries that are on their way to node `id`. A new link follows by itself. */
  dropBulkLink(id: NodeId, reason: string): void {
    this.#members.get(id)?.bulk.link?.breakSoon(reason);
  }

  /** Tells who this node is in its cluster, which is what it goes on saying while it is busy. */
  setStanding(standing: Standing): void {
    this.busy.standing = standing;
    for (const id of this.#members.keys()) this.busy.prepare(id);
  }

  /** Null while the proxy link is not open. A request that it takes is followed by an answer or by `proxyLinkDown`. */
  proxySenderTo(to: NodeId): ProxySender | null {
    return this.#members.get(to)?.proxySender ?? null;
  }

  /** Asks a leader for a read index. False when the question cannot leave; else an answer or `proxyLinkDown` follows. */
  sendReadIndexQuestion(to: NodeId, question: ReadIndexQuestion): boolean {
    const link = this.#members.get(to)?.proxyLink ?? null;
    link?.send(frameType.readIndexQuestion, encodeQuestion(question));
    return link !== null;
  }

  /** Answers a follower; in vain when the session has ended, which the follower notices too. */
  sendReadIndexAnswer(session: ProxySession, answer: ReadIndexAnswer): void {
    const incoming = this.#incoming.get(session.from, "proxy");
    if (incoming === session) incoming.link.send(frameType.readIndexAnswer, encodeAnswer(answer));
  }

  #sendSmall(link: Link | null, message: FramedMessage): boolean {
    if (link === null) return false;
    link.dropOldest(this.#environment.options.controlQueueBytesMax);
    link.send(frameTypeOf(message), encodeMessage(message));
    this.#silence.checkIfAlmostDue();
    return true;
  }

  // ── Links that others open ──────────────────────────────────────────────────────────────────────────────────────

  /** Why a node that says `hello` is not let in, as an error reply without its dash; null when it is. */
  refusal(hello: Hello): string | null {
    const isRemoved = this.#source.isKnown(hello.from) === "removed";
    return helloRefusal(this.#environment, hello, { isRemoved, peer: this.#members.get(hello.from) });
  }

  /**
   * Takes over a connection whose hello was answered with `+OK`; that answer must have left. Gives the handlers for
   * everything that happens on the connection from then on, bytes behind the hello included; null when the hello is
   * refused after all, and the connection is to be closed.
   */
  accept(connection: Connection, hello: Hello): ConnectionHandlers | null {
    if (this.refusal(hello) !== null) return null;
    const where = hello.address ?? connection.remoteAddress;
    const claimed = claimedAddress(hello);
    if (claimed !== null) this.#members.get(hello.from)?.claims(claimed);
    this.#environment.logger.verbose(`Link from node ${hello.from} (${where}, ${hello.channel}) accepted`);
    const { link, process } = this.#incoming.add(connection, hello);
    this.#closeLinksOfOthers(hello.from, process);
    if (hello.channel === "control") {
      this.#tlsPorts.set(hello.from, claimedTlsPort(hello));
      this.#members.get(hello.from)?.heardFrom();
      this.busy.prepare(hello.from);
      this.#listener.reports?.linked(hello.from);
      this.reports.exchangeAddresses(hello, this.#members.keys());
    }
    return link;
  }

  /** Node `id` is `process`: no other may speak for it. */
  #closeLinksOfOthers(id: NodeId, process: string): void {
    for (const incoming of this.#incoming.all())
      if (incoming.from === id && incoming.process !== process)
        incoming.link.breakSoon("another process answers as that node");
  }

  #incomingLost(incoming: IncomingLink, replaced: boolean): void {
    if (incoming.channel === "heartbeats") return;
    if (incoming.channel === "proxy") this.#listener.proxySessionClosed(incoming);
    if (!replaced) this.#listener.peerDisconnected(incoming.from, incoming.channel, "incoming");
  }

  // ── Frames that come in ─────────────────────────────────────────────────────────────────────────────────────────

  #incomingFrame(incoming: IncomingLink, frame: Frame): string | null {
    const { from, channel } = incoming;
    if (channel === "heartbeats") this.#noteLifeOf(from);
    if (frame.type === frameType.alive) return checkAlive(frame);
    if (!incoming.open) return null;
    if (channel === "control" && reportFrames.includes(frame.type))
      return this.reports.frame(from, incoming.link, frame);
    if (!allowedFrames.incoming[channel].includes(frame.type)) return misplaced(frame, channel);
    if (frame.type === frameType.proxyRequests) return this.#proxyRequests(incoming, frame);
    if (frame.type === frameType.readIndexQuestion) return this.#readIndexAsked(incoming, frame);
    if (frame.type === frameType.removed) return this.#removed(from, frame);
    const term = leaderTermOf(frame);
    if (typeof term === "number" && this.reports.holds(incoming, frame, term)) return null;
    if (frame.type === frameType.snapshotChunk) return this.snapshotReceiver.frame(from, frame);
    return this.#message(from, frame, channel === "heartbeats" ? null : incoming);
  }

  /** The node is busy: its links are silent but for one. */
  /** A link has ended, so others may have too, and an election may need them. */
  #wakeLinks(): void {
    for (const peer of this.#members.values()) peer.forEachLink((link) => link.wake());
    for (const { link } of this.#incoming.all()) link.wake();
  }

  #noteLifeOf(id: NodeId): void {
    this.#peer(id)?.forEachLink((link) => link.noteLife());
    for (const { from, link } of this.#incoming.all()) if (from === id) link.noteLife();
  }

  #outgoingFrame(id: NodeId, channel: Channel, frame: Frame): string | null {
    if (frame.type === frameType.alive) return checkAlive(frame);
    if (channel === "control" && reportFrames.includes(frame.type)) {
      // A link that is closing still delivers frames until the end of the turn.
      const link = this.#peer(id)?.control.link ?? null;
      return link === null ? null : this.reports.frame(id, link, frame);
    }
    if (!allowedFrames.outgoing[channel].includes(frame.type)) return misplaced(frame, channel);
    if (frame.type === frameType.proxyResponses) return this.#proxyResponses(id, frame);
    if (frame.type === frameType.readIndexAnswer) return this.#readIndexAnswered(id, frame);
    if (frame.type === frameType.snapshotProgress) return this.snapshotSender.frame(id, frame);
    return this.#message(id, frame, null);
  }

  #message(from: NodeId, frame: Frame, incoming: IncomingLink | null): string | null {
    const message = decodeMessage(frame.type, frame.fields, frame.body.length);
    if (typeof message === "string") return `malformed message: ${message}`;
    if (message.from !== from) return `a message from node ${message.from} on a link of node ${from}`;
    if (message.to !== this.#environment.nodeId) return `a message to node ${message.to}`;
    if (incoming !== null) this.#incoming.noteRequest(incoming);
    if (message.kind === "AppendEntriesResponse") this.#entries.answered(message);
    this.#listener.message(message, frame.body.length > 0 ? frame.body : null);
    this.#silence.checkIfAlmostDue();
    return null;
  }

  #removed(from: NodeId, frame: Frame): string | null {
    const reader = new FieldReader(frame.fields);
    const index = reader.integer("index", 0, Number.MAX_SAFE_INTEGER);
    reader.end();
    if (reader.error !== null || frame.body.length > 0) return "malformed removal notice";
    this.#listener.removedFromCluster(from, index);
    return null;
  }

  #proxyRequests(incoming: IncomingLink, frame: Frame): string | null {
    const items = decodeRequests(frame.fields, frame.body);
    if (typeof items === "string") return `malformed proxy requests: ${items}`;
    this.#listener.proxyRequests(incoming, items);
    return null;
  }

  #proxyResponses(from: NodeId, frame: Frame): string | null {
    const responses = decodeResponses(frame.fields, frame.body);
    if (typeof responses === "string") return `malformed proxy responses: ${responses}`;
    this.#listener.proxyResponses(from, responses);
    return null;
  }

  #readIndexAsked(incoming: IncomingLink, frame: Frame): string | null {
    const question = decodeQuestion(frame.fields, frame.body.length);
    if (typeof question === "string") return `malformed read index request: ${question}`;
    this.#listener.readIndexAsked(incoming, question);
    return null;
  }

  #readIndexAnswered(from: NodeId, frame: Frame): string | null {
    const answer = decodeAnswer(frame.fields, frame.body.length);
    if (typeof answer === "string") return `malformed read index: ${answer}`;
    this.#listener.readIndexAnswered(from, answer);
    return null;
  }

  // ── Signs of life ───────────────────────────────────────────────────────────────────────────────────────────────

  #checkLinks(look: (link: Link) => void): void {
    this.snapshotSender.look();
    this.snapshotReceiver.look();
    for (const peer of [...this.#members.values()]) peer.forEachLink(look);
    for (const { peer } of [...this.#leaving.values()]) peer.forEachLink(look);
    for (const { from, channel, link } of this.#incoming.all()) {
      // It will connect again, and be told why it must not.
      if (this.#source.isKnown(from) === "removed") link.close("the node was removed");
      // Silent unless the node is busy. It ends with the control link.
      else if (channel !== "heartbeats") look(link);
    }
  }
}

/** The header field with the sender's term, in the frames that only a leader sends. */
function leaderTermOf({ type, fields }: Frame): HeaderField | undefined {
  if (type === frameType.appendEntries) return fields[2];
  return type === frameType.snapshotChunk ? fields[0] : undefined;
}

function checkAlive({ body, fields }: Frame): string | null {
  const isKnown = fields.length === 0 || (fields.length === 1 && (fields[0] === 0 || fields[0] === 1));
  return isKnown && body.length === 0 ? null : "malformed keepalive";
}

function misplaced(frame: Frame, channel: Channel): string {
  return `frame type ${frame.type} does not belong on a ${channel} link`;
}
