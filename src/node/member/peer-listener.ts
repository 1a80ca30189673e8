// Routes what the transport reports (messages, proxied requests, links that open and close) to the parts of a cluster member.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Channel } from "../../peer/hello.ts";
import type { Direction, TransportListener } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import type { NodeId } from "../../raft/types.ts";
import type { ClusterMember } from "./cluster-member.ts";
import type { MemberEvents } from "./member-options.ts";

export interface PeerListenerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly events: Pick<MemberEvents, "changed" | "duplicateFound" | "removed" | "repliesWritten">;
  /** Only `reports` and `trace` have to exist when the listener is made. */
  readonly member: Pick<
    ClusterMember,
    | "catchUp"
    | "followerReads"
    | "isStopped"
    | "proxyOrigin"
    | "proxyTarget"
    | "raft"
    | "readIndexService"
    | "replica"
    | "reports"
    | "staleReads"
    | "ticks"
    | "trace"
    | "transport"
    | "wake"
  >;
}

/** The listener for the transport of `options.member`. */
export function peerListenerOf(options: PeerListenerOptions): TransportListener {
  const { events, logger, member } = options;
  let isRemovalLogged = false;
  return {
    message: member.trace.hearing((message, records: Uint8Array | null) => {
      if (!member.reports.history.allows(message, message.from)) return;
      if (records !== null) member.wake();
      member.replica.receive(message, records);
      if (!member.ticks.isCatchingUp) member.staleReads.heard(message);
      member.ticks.heard();
    }),
    peerConnected: (id, channel) => linkOpened(options, id, channel),
    peerDisconnected: (id, channel, direction) => linkLost(options, id, channel, direction),
    proxyRequests: (session, items) => {
      member.wake();
      member.proxyTarget.receive(session, items);
    },
    proxySessionClosed: (session) => member.proxyTarget.sessionClosed(session),
    proxyResponses: (from, responses) => {
      member.proxyOrigin.responses.receive(from, responses);
      events.repliesWritten();
    },
    readIndexAsked: (session, question) => {
      member.wake();
      member.readIndexService.receive(session, question);
    },
    readIndexAnswered: (from, answer) => {
      member.followerReads.receive(from, answer);
      member.catchUp.receive(from, answer);
      events.repliesWritten();
    },
    proxyLinkDown: (id) => {
      member.followerReads.linkLost(id);
      member.catchUp.linkLost(id);
      member.proxyOrigin.outcomes.linkLost(id);
      events.repliesWritten();
    },
    reports: member.reports,
    duplicateFound: events.duplicateFound,
    removedFromCluster: (by, index) => {
      // Every other member repeats this notice.
      if (!isRemovalLogged)
        logger.notice(`Node ${by} says that this node was removed from the cluster (index ${index})`);
      isRemovalLogged = true;
      events.removed();
    },
  };
}

/** What `raft` knows of node `id`; `removed` only once the removal is committed. */
export function membershipStateOf(raft: Raft, id: NodeId): "member" | "unknown" | "removed" {
  if (raft.membership.members.some((member) => member.id === id)) return "member";
  const committed = raft.committedMembership;
  const gone = committed.usedIds.includes(id) && !committed.members.some((member) => member.id === id);
  return gone ? "removed" : "unknown";
}

function linkOpened({ events, member }: PeerListenerOptions, id: NodeId, channel: Channel): void {
  const { raft, replica, transport } = member;
  member.wake();
  if (channel === "bulk") raft.peerReachable(id);
  // The peer was unreachable when it was removed, so it may not know.
  if (channel === "control" && membershipStateOf(raft, id) === "removed")
    transport.sendRemovedNotice(id, raft.commitIndex);
  replica.settle();
  // Commands that could not be forwarded wait for this link.
  if (channel === "proxy") events.changed();
}

function linkLost(options: PeerListenerOptions, id: NodeId, channel: Channel, direction: Direction): void {
  const { clock, logger, member } = options;
  const { raft, replica, ticks } = member;
  if (member.isStopped) return;
  member.wake();
  if (direction === "outgoing") {
    raft.peerUnreachable(id);
  } else if (channel === "control" && id === raft.leaderId) {
    logger.notice(`Lost the connection from the leader, node ${id}`);
    raft.leaderUnreachable(clock.monotonicMs());
    ticks.hurry();
  }
  replica.settle();
}
