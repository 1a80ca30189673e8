// Notices followers that answer heartbeats but get no entries, as on a path that drops large packets, and makes a leader step down that has no
// majority without them.
//
// A follower is stalled when its bulk link has failed twice, while its control link stayed open and it got no further. A link fails when no
// byte arrives for some time (peer/link-silence.ts). So a thin line stalls no follower, and neither does a slow or full disk, or a long command.
//
// The path to a stalled follower is then tested with a large message on a connection of its own, until that passes. The result is for INFO.

import { Backoff } from "../../base/backoff.ts";
import type { Logger } from "../../base/logger.ts";
import { handshakeTimeout } from "../../peer/connection.ts";
import { largeText } from "../../peer/large-packets.ts";
import type { Transport } from "../../peer/transport.ts";
import type { PeerStatus } from "../../raft/peers.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Member, NodeId } from "../../raft/types.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import type { CallingNode } from "../../calls/node-call.ts";
import { callRemote } from "../../calls/remote-call.ts";
import type { RemoteAnswer } from "../../calls/resp-client.ts";
import { callTimeoutMsOf } from "./call-timeouts.ts";

export interface StalledFollowersOptions extends CallingNode {
  readonly logger: Logger;
  readonly member: {
    readonly isStopped: boolean;
    readonly raft: Raft;
    readonly transport: Transport;
    memberOf(id: NodeId): Member | undefined;
    settle(): void;
  };
}

/** A follower that lacks entries, when it last got further. */
interface Mark {
  readonly matchIndex: LogIndex;
  readonly snapshotBytes: number;
  /** As in `PeerStatistics`. */
  readonly connectOks: number;
  readonly bulkFailures: number;
}

interface PathTest {
  readonly backoff: Backoff;
  /** Infinity while a call is under way. */
  dueMs: number;
  dropsLargePackets: boolean;
}

/** One failure may be that of a single connection, which the next one repairs. */
const failuresMin = 2;

/** One for each member. */
export class StalledFollowers {
  readonly #options: StalledFollowersOptions;
  readonly #marks = new Map<NodeId, Mark>();
  readonly #tests = new Map<NodeId, PathTest>();

  constructor(options: StalledFollowersOptions) {
    this.#options = options;
  }

  /** Whether small packets pass between this node and member `id`, and large ones did not in the last test. */
  dropsLargePackets(id: NodeId): boolean {
    return this.#tests.get(id)?.dropsLargePackets === true && this.#isLinked(id);
  }

  /** To be called periodically. O(members). */
  tick(): void {
    const { clock, logger, member } = this.#options;
    const { raft } = member;
    if (raft.role !== "leader") this.#marks.clear();
    const stalledIds = raft.peers().flatMap((peer) => (this.#isStalled(peer) ? peer.id : []));
    for (const id of stalledIds)
      if (!this.#tests.has(id))
        this.#tests.set(id, { backoff: new Backoff("pathTest"), dueMs: 0, dropsLargePackets: false });
    for (const [id, test] of this.#tests) this.#testPath(id, test, stalledIds.includes(id));
    if (stalledIds.length === 0 || !raft.stepAsideWithout(stalledIds, clock.monotonicMs())) return;
    logger.warning(
      `Heartbeats reach node ${stalledIds.join(" and node ")}, but entries do not, so no write can commit: stepping down; see vlot doctor`,
    );
    member.settle();
  }

  #isStalled({ full, id, matchIndex }: PeerStatus): boolean {
    const { raft, transport } = this.#options.member;
    const link = full || matchIndex >= raft.lastIndex ? null : transport.statistics(id);
    if (link?.state !== "connected") {
      this.#marks.delete(id);
      return false;
    }
    const { bulkFailures, connectOks } = link;
    const snapshotBytes =
      transport.snapshotSender.deliveries.find(({ to }) => to === id)?.deliveredBytes ?? 0;
    const mark = this.#marks.get(id);
    const hasNewBytes = snapshotBytes > 0 && snapshotBytes !== mark?.snapshotBytes;
    if (mark?.matchIndex === matchIndex && mark.connectOks === connectOks && !hasNewBytes)
      return bulkFailures - mark.bulkFailures >= failuresMin;
    this.#marks.set(id, { matchIndex, snapshotBytes, connectOks, bulkFailures });
    return false;
  }

  #testPath(id: NodeId, test: PathTest, isStalled: boolean): void {
    const { clock, config, logger, member, network } = this.#options;
    const peer = member.memberOf(id);
    if (peer === undefined) return void this.#tests.delete(id);
    if (clock.monotonicMs() < test.dueMs || !this.#isLinked(id)) return;
    const isFirst = test.backoff.failureCount === 0;
    if (!isFirst && !isStalled && !test.dropsLargePackets) return void this.#tests.delete(id);
    test.dueMs = Infinity;
    const call = { clock, network, credentials: credentialsOf(config), host: peer.host, port: peer.port };
    callRemote({ ...call, args: ["PING", largeText], timeoutMs: callTimeoutMsOf(config) }, (answer) => {
      if (member.isStopped) return;
      test.dueMs = clock.monotonicMs() + test.backoff.failed();
      // Any other outcome says nothing about sizes. An error reply has followed the whole request too.
      if (answer.kind === "reply") test.dropsLargePackets = false;
      if (!hasTimedOutConnected(answer) || test.dropsLargePackets) return;
      if (!this.#isLinked(id) || member.transport.busy.reportOf(id) !== null) return;
      test.dropsLargePackets = true;
      logger.warning(
        `Small packets pass between this node and node ${id}, but large ones do not: check the MTU`,
      );
    });
  }

  #isLinked(id: NodeId): boolean {
    return this.#options.member.transport.statistics(id)?.state === "connected";
  }
}

function hasTimedOutConnected(answer: RemoteAnswer): boolean {
  if (answer.kind === "reply") return false;
  return answer.kind === "lost" ? answer.cause === "timeout" : answer.reason === handshakeTimeout;
}
