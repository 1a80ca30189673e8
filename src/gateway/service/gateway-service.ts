// What a node does for gateways: it accepts their links, and pushes its view and its messages to them. It costs nothing while it has
// none. Nothing here waits for a gateway, and all that is kept for one ends soon after its last link.

import type { GatewayActivity } from "../../base/activity.ts";
import { flatCopyOf } from "../../base/byte-strings.ts";
import type { Timer } from "../../base/clock.ts";
import { gatewaysLevel } from "../../base/version.ts";
import { subscribersCommand } from "../../commands/pubsub/reporting.ts";
import { gatewayCommand } from "../../commands/raft/gateway.ts";
import { type LinkSecurity, onLinkRulesChanged } from "../../config/link-security.ts";
import { gatewayIdMin } from "../../keyspace/subscriber-counts.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import { transportOptionsOf } from "../../node/configured.ts";
import { acceptBusyLink } from "../../peer/busy-link.ts";
import type { Connection, ConnectionHandlers, Network } from "../../peer/connection.ts";
import { type Hello, peerVersionOf, refusals } from "../../peer/hello.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { gatewayErrors } from "../../resp/gateway-errors.ts";
import type { MessageKind } from "../../server/messaging/applied-changes.ts";
import type { Field } from "../../server/metrics/info-section.ts";
import { hasRemoteShards } from "../../shard-state/sharded-cluster.ts";
import { gatewayAddressOf, GatewaySession, type SessionEnvironment } from "./gateway-session.ts";
import { GatewayUsers } from "./gateway-users.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { MemberViews } from "./member-view.ts";
import { MessageBacklog } from "./message-backlog.ts";
import { RelayedLink } from "./relayed-link.ts";
import { Tickets } from "./tickets.ts";

export interface GatewayServiceOptions extends Pick<
  SessionEnvironment,
  "clock" | "commands" | "config" | "heartbeats" | "keys" | "logger" | "node" | "server"
> {
  readonly network: Network;
  readonly memoryBudget: MemoryBudget;
  readonly featureLevel: number;
  /** As in `ServerOptions`. */
  readonly clientsPossible: number;
}

/** For so long after the last link has ended, messages are kept for a gateway that may come back. */
const retentionMs = 60_000;
const tickMsMax = 250;
/** Of a response timeout: the least pause between keepalives. */
const signShare = 0.7;
/** A link is dropped after this many response timeouts of silence. */
const silenceFactor = 2;
/** Of all links and relayed links, unless `maxclients` is higher. */
const linkCountMax = 10_000;
/** The heartbeat thread speaks on so many links of gateways. Its other places are kept for the links of nodes. */
const heartbeatLinksMax = linkCountMax;
/** What a gateway's own user must be allowed to run. */
const linkArgs = [gatewayCommand.name, ...Array.from({ length: -gatewayCommand.arity - 1 }, () => "")];

/** How a link was admitted. */
interface Admission {
  readonly user: string;
  /** `User.creation` of that user. */
  readonly creation: string;
  readonly connection: LinkSecurity;
  readonly close: (reason: string) => void;
}

/** One for each node. */
export class GatewayService {
  readonly #options: GatewayServiceOptions;
  readonly #sessions = new Set<GatewaySession>();
  readonly #relays = new Set<RelayedLink>();
  readonly #admissions = new Map<GatewaySession | RelayedLink, Admission>();
  readonly #withHeartbeats = new Set<GatewaySession>();
  readonly #withBusyLinks = new Set<GatewaySession>();
  readonly #views: MemberViews;
  readonly #tickets: Tickets;
  readonly #users: GatewayUsers;
  /** The one that the sessions have followed. */
  #ticketsRevision = 0;
  #backlog: MessageBacklog;
  /** The member that the sessions and the backlog belong to. */
  #member: ClusterMember | null = null;
  /** Until then messages are kept, on the monotonic clock. */
  #recordsUntilMs = 0;
  #relayGapCount = 0;
  /** Since when this leader has had subscriber counts of a gateway without a link. */
  #missingSinceMs = new Map<number, number>();
  #timer: Timer | null = null;
  #dueMs = 0;
  #isPumpScheduled = false;
  #hasPublished = false;
  #wasAlone = false;
  #isStopped = false;

  constructor(options: GatewayServiceOptions) {
    this.#options = options;
    this.#backlog = new MessageBacklog(options.memoryBudget);
    this.#views = new MemberViews(options.config);
    this.#tickets = new Tickets(options.config, options.clock);
    this.#users = new GatewayUsers(options.server.access);
    options.config.onChange("requirepass", () => this.usersChanged());
    onLinkRulesChanged(options.config, (problemOf) =>
      this.#closeWhere(
        "the rules for links have changed",
        ({ connection }) => problemOf(connection) !== null,
      ),
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#closeAll();
  }

  /** As `ServerPort.gatewayRefusal`. */
  refusal({ clusterId, to, user = "", version }: Hello): string | null {
    const { clientsPossible, config, featureLevel, node, server } = this.#options;
    const { member } = node;
    if (version < peerVersionOf(gatewaysLevel) || version > peerVersionOf(featureLevel))
      return refusals.version(peerVersionOf(featureLevel));
    if (member === null || this.#isStopped) return errors.noCluster;
    // A relayed link has the version that the gateway names here.
    const wantedLevel =
      to === 0 || to === member.id ? featureLevel : (member.transport.levelOf(to) ?? member.level);
    if (version > peerVersionOf(Math.max(gatewaysLevel, wantedLevel)))
      return refusals.version(peerVersionOf(Math.max(gatewaysLevel, wantedLevel)));
    if (member.members.length === 0) return errors.noClusterJoining;
    if (clusterId !== "" && clusterId !== node.clusterId) return refusals.cluster;
    if (to !== 0 && to !== member.id && member.memberOf(to) === undefined) return refusals.target;
    if (!member.rules.servesGateways) return gatewayErrors.levelTooLow(gatewaysLevel, member.level);
    // The connection may have logged in before its user was switched off.
    if (!server.access.allows(user, linkArgs))
      return errorFor.noPermissionForCommand(user, gatewayCommand.name);
    const isFull =
      this.#admissions.size >= Math.max(linkCountMax, config.get("maxclients")) ||
      server.clientCount + this.socketCount > clientsPossible;
    return isFull ? gatewayErrors.tooManyLinks : null;
  }

  /** The file descriptors that gateways may use: a link has a second one for the heartbeat thread, a relayed link has two ends, and a busy link adds one. */
  get socketCount(): number {
    return 2 * this.#admissions.size + this.#withBusyLinks.size;
  }

  /** Takes over a connection whose RAFT.GATEWAY was answered; null when it is refused after all. */
  accept(connection: Connection, hello: Hello): ConnectionHandlers | null {
    const member = this.#currentMember();
    if (member === null || this.refusal(hello) !== null) return null;
    const options = transportOptionsOf(this.#options.config, null);
    const { user = "" } = hello;
    const creation = this.#options.server.access.user(user)!.creation;
    const admitted = { user, creation, connection };
    const wanted = hello.to === member.id ? undefined : member.memberOf(hello.to);
    if (wanted !== undefined) {
      if (hello.from !== 0) return null;
      const address = gatewayAddressOf(hello.address ?? "", connection.remoteAddress);
      const ended = (): void => void (this.#relays.delete(relay) && this.#admissions.delete(relay));
      const relay = new RelayedLink(
        connection,
        { ...hello, from: member.id, address },
        { ...this.#options, options, address: wanted, ended },
      );
      this.#relays.add(relay);
      this.#admissions.set(relay, { ...admitted, close: () => relay.closed() });
      return relay;
    }
    if (hello.isBusyLink === true) return this.#acceptBusyLink(connection, hello);
    const heartbeats = this.#withHeartbeats.size < heartbeatLinksMax ? this.#options.heartbeats : undefined;
    const session = new GatewaySession(connection, hello, {
      ...this.#options,
      heartbeats,
      users: this.#users,
      ...{ member, options, views: this.#views, tickets: this.#tickets, backlog: this.#backlog },
      closeOthers: (kept) => {
        for (const other of [...this.#sessions])
          if (other !== kept && other.hello.process === kept.hello.process)
            other.link.close("the gateway has given up this link");
      },
      closed: (ended) => {
        for (const each of [this.#sessions, this.#admissions, this.#withHeartbeats, this.#withBusyLinks])
          each.delete(ended);
      },
    });
    this.#sessions.add(session);
    if (heartbeats !== undefined) this.#withHeartbeats.add(session);
    this.#admissions.set(session, { ...admitted, close: (reason) => session.breakLink(reason) });
    this.#keepRecording();
    this.poll();
    return session.link;
  }

  #acceptBusyLink(connection: Connection, { from, process }: Hello): ConnectionHandlers | null {
    const session = [...this.#sessions].findLast(
      ({ hello }) => hello.process === process && hello.from === from,
    );
    if (session === undefined) return null;
    this.#withBusyLinks.add(session);
    const heartbeats = this.#withHeartbeats.has(session) ? this.#options.heartbeats : undefined;
    return acceptBusyLink(connection, session.link, heartbeats);
  }

  /** To be called after entries have been applied, and when the member's role may have changed. Cheap. */
  poll(): void {
    const member = this.#currentMember();
    if (this.#users.follow(member)) this.#followUsers();
    if (member !== null) this.#followSharding(member);
    if (member !== null) this.#followLevels(member);
    if (this.#timer === null && member !== null && hasGatewaySubscribers(member)) this.#keepRecording();
    if (this.#sessions.size === 0 || this.#isPumpScheduled) return;
    this.#isPumpScheduled = true;
    this.#options.clock.endOfTurn(this.#pumpScheduled);
  }

  /** As `poll`, and the messages that the commands have published leave together with their replies. */
  repliesWritten(): void {
    if (this.#hasPublished) this.#pump(false);
    this.#hasPublished = false;
    const state = this.#member?.replica.stateMachine;
    const isPlain = state?.keyspace.shard === null && state.keyspace.subscribers.isEmpty && this.#wasAlone;
    if (isPlain && this.#sessions.size === 0 && this.#tickets.areBound)
      this.#backlog.aloneIndex = state.appliedIndex;
    else this.poll();
  }

  /** As `AppliedChangesOptions.eventsMissed`. */
  eventsMissed(): void {
    this.#backlog.miss(this.#currentMember()?.replica.stateMachine.appliedIndex ?? 0, "event");
  }

  /** As `AppliedChangesOptions.published`. */
  published(channel: string, text: string, kind: MessageKind): void {
    const member = this.#currentMember();
    if (member === null) return;
    if (kind === "local-event") {
      for (const { changes } of this.#sessions) changes.pushUnlogged(channel, text);
      return;
    }
    const index = member.replica.stateMachine.appliedIndex;
    if (this.#timer === null && hasGatewaySubscribers(member)) this.#keepRecording();
    if (this.#timer === null) return this.#backlog.miss(index, kind);
    this.#hasPublished = true;
    // Both may be slices of a far larger text.
    this.#backlog.add({ index, kind, channel: flatCopyOf(channel), text: flatCopyOf(text) });
    if (this.#backlog.isOverLimit) {
      this.#recordGaps(member);
      // The entry at `index` is still running.
      for (const { changes } of this.#sessions) changes.pump(index - 1, false);
      this.#backlog.trim(index - 1);
    }
    this.poll();
  }

  /** Ends the links of gateways whose own user may no longer open one. */
  usersChanged(): void {
    const { access } = this.#options.server;
    this.#closeWhere(
      "its user has been revoked",
      ({ creation, user }) => !access.allows(user, linkArgs) || access.user(user)?.creation !== creation,
    );
    this.poll();
  }

  #followUsers(): void {
    for (const session of this.#sessions) {
      session.users.followUsers();
      session.checkTracking();
    }
  }

  /** The fields of INFO gateways. */
  get fields(): readonly Field[] {
    const nowMs = this.#options.clock.monotonicMs();
    // A gateway that has a relayed link only tests its direct one.
    const ordered = [...this.#sessions].toSorted((one, other) => one.hello.from - other.hello.from);
    const sessions = new Map(ordered.map((session) => [session.from, session]));
    const reporting = this.#reporting;
    const lines = Array.from(sessions.values(), (session, at): Field => {
      const { address, hello, id, openedMs, status } = session;
      const tokenId = this.#admissions.get(session)?.connection.tokenId;
      const user = (hello.user ?? "").replace(/[^\w.@-]/g, "?");
      const seconds = Math.floor((nowMs - openedMs) / 1000);
      const figures = reporting.get(session.from)?.reports.text;
      return [
        `gateway${at}`,
        `id=${id},addr=${address},version=${status.version},user=${user},clients=${status.clientCount},via=${hello.from},connected_seconds=${seconds}${tokenId === undefined ? "" : `,token=${tokenId}`}${figures === undefined ? "" : `,${figures}`}`,
      ];
    });
    return [["connected_gateways", lines.length], ...lines];
  }

  /** As `NodeServices.sampleGateways`. */
  sample(done: (samples: readonly GatewayActivity[]) => void): void {
    const sessions = [...this.#reporting.values()];
    const samples: GatewayActivity[] = [];
    if (sessions.length === 0) done(samples);
    for (const { address, id, reports } of sessions)
      reports.sample((activity) => {
        if (samples.push({ id, address, activity }) === sessions.length) done(samples);
      });
  }

  /** By the id of each gateway that reports to this node, the newest link on which it does. */
  get #reporting(): ReadonlyMap<number, GatewaySession> {
    return new Map(
      [...this.#sessions].flatMap((session) => (session.reports.isOn ? [[session.from, session]] : [])),
    );
  }

  /** As `NodeServices.addressOfGateway`. */
  addressOf(id: number): string {
    return this.#sessions.values().find(({ from }) => from === id)?.address ?? "";
  }

  #currentMember(): ClusterMember | null {
    const { member } = this.#options.node;
    if (member !== this.#member) {
      this.#member = member;
      this.#backlog = new MessageBacklog(this.#options.memoryBudget);
      this.#closeAll();
    }
    return member;
  }

  /** The gateways of a cluster that this shard has just joined need its first messages, before they have a link to it. */
  #followSharding({ replica }: ClusterMember): void {
    const { appliedIndex, keyspace } = replica.stateMachine;
    const isAlone = !hasRemoteShards(keyspace.shard);
    if (isAlone) this.#backlog.aloneIndex = appliedIndex;
    else if (this.#wasAlone) this.#keepRecording();
    this.#wasAlone = isAlone;
  }

  #followLevels(member: ClusterMember): void {
    this.#tickets.follow(member);
    if (this.#ticketsRevision === this.#tickets.revision) return;
    this.#ticketsRevision = this.#tickets.revision;
    for (const { users } of this.#sessions) users.followTickets();
  }

  #closeWhere(reason: string, isUnwanted: (admission: Admission) => boolean): void {
    for (const admission of [...this.#admissions.values()])
      if (isUnwanted(admission)) admission.close(reason);
  }

  #closeAll(): void {
    for (const { link } of [...this.#sessions]) link.close("this node has stopped");
    for (const relay of [...this.#relays]) relay.closed();
  }

  readonly #pumpScheduled = (): void => {
    this.#isPumpScheduled = false;
    this.#pump(false);
  };

  #pump(tellsIndex: boolean): void {
    const member = this.#currentMember();
    if (member === null) return;
    this.#views.update(member);
    this.#recordGaps(member);
    for (const session of this.#sessions) session.pump(tellsIndex);
    this.#backlog.trim(member.replica.stateMachine.appliedIndex);
  }

  /** This node lacks the messages that a snapshot has replaced, and those that another shard has dropped. */
  #recordGaps({ blocked, replica }: ClusterMember): void {
    const { appliedIndex, keyspace } = replica.stateMachine;
    const relayGapCount = keyspace.shard?.messageGapCount ?? 0;
    this.#backlog.miss(blocked.kept.restoredIndex, "event");
    if (relayGapCount > this.#relayGapCount) this.#backlog.miss(appliedIndex, "channel");
    this.#relayGapCount = relayGapCount;
  }

  #keepRecording(): void {
    const { clock } = this.#options;
    this.#recordsUntilMs = clock.monotonicMs() + retentionMs;
    if (this.#timer === null && !this.#isStopped) this.#schedule();
  }

  #schedule(): void {
    const { clock, config } = this.#options;
    const waitMs = Math.max(1, Math.min(tickMsMax, config.get("response-timeout") / 2));
    this.#dueMs = clock.monotonicMs() + waitMs;
    this.#timer = clock.after(waitMs, () => this.#tick());
  }

  #tick(): void {
    const { clock, config } = this.#options;
    const member = this.#currentMember();
    const nowMs = clock.monotonicMs();
    // If this process has stalled, what the gateways have sent meanwhile is still unread.
    const hasStalled = nowMs - this.#dueMs >= config.get("response-timeout") / 2;
    if (member !== null) this.#followLevels(member);
    for (const session of [...this.#sessions]) {
      const { link, users } = session;
      users.poll();
      session.checkTracking();
      if (hasStalled) link.excuseSilence();
      else link.checkSilence(silenceFactor * config.get("response-timeout"));
      // Blocked clients and caches rely on the link to the leader.
      if (member?.raft.role === "leader") link.wake();
      link.showLife(signShare * config.get("response-timeout"));
    }
    this.#pump(true);
    if (member !== null) this.#clearLostSubscribers(member, nowMs);
    if (this.#sessions.size > 0 || (member !== null && hasGatewaySubscribers(member))) this.#keepRecording();
    if (nowMs < this.#recordsUntilMs) return this.#schedule();
    this.#timer = null;
    this.#backlog.trim(Infinity, 0);
  }

  /** A gateway that comes back tells its counts again. */
  #clearLostSubscribers(member: ClusterMember, nowMs: number): void {
    const { config, node } = this.#options;
    const connected = new Set(Array.from(this.#sessions, ({ from }) => from));
    const ids =
      member.disposition === "serve" ? [...member.replica.stateMachine.keyspace.subscribers.nodeIds] : [];
    const missing = ids.filter((id) => id >= gatewayIdMin && !connected.has(id));
    this.#missingSinceMs = new Map(missing.map((id) => [id, this.#missingSinceMs.get(id) ?? nowMs]));
    for (const [id, sinceMs] of this.#missingSinceMs) {
      if (nowMs - sinceMs < config.get("election-timeout")) continue;
      this.#missingSinceMs.set(id, nowMs);
      node.calls.write([subscribersCommand.name, String(id)], () => undefined);
    }
  }
}

function hasGatewaySubscribers({ replica }: ClusterMember): boolean {
  const { subscribers } = replica.stateMachine.keyspace;
  if (subscribers.isEmpty) return false;
  for (const id of subscribers.nodeIds) if (id >= gatewayIdMin) return true;
  return false;
}
