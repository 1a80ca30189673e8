// A cluster of one node that leads, or whatever a test makes of it; it records what it is asked to do.

import { sharedSettingsLevel } from "../../src/base/version.ts";
import type { PeerHello } from "../../src/engine/ports/client-port.ts";
import type { ClusterPort } from "../../src/engine/ports/cluster-port.ts";
import type { Keyspace } from "../../src/keyspace/keyspace.ts";
import type { KeyspaceStatus, RaftStatus, StatusSource } from "../../src/node/status/status.ts";
import type { Reply } from "../../src/resp/reply.ts";
import { formatSlots, type SlotRange } from "../../src/shard-state/slots.ts";
import type { ReplyValue } from "../../src/resp/reply-parser.ts";
import { nothingAnnounced } from "../../src/shard-state/client-address.ts";
import type { ExportedSnapshot } from "../../src/engine/ports/snapshots-port.ts";
import type { SentElsewhere } from "../../src/engine/ports/calls-port.ts";
import type { ClusterNodeView } from "../../src/shard-state/views/node-view.ts";

export class FakeCluster implements ClusterPort, StatusSource {
  readonly life = this;
  readonly membership = this;
  readonly snapshots = this;
  readonly calls = this;
  readonly diagnostics = this;
  readonly administration = this;
  clusterId = "0123456789abcdef0123456789abcdef";
  nodeId = 7;
  currentTerm = 3;
  leading = true;
  lastLeaderId = 0;
  isLeaving = false;
  isBehind = false;
  isLoading = false;
  stateErrorText: string | null = null;
  leaderErrorText: string | null = null;
  peerErrorText: string | null = null;
  members: ClusterNodeView[] = [];
  level = 1;
  readonly asked: string[] = [];
  lastSaveSeconds: number | null = null;
  keyspaceResets = 0;
  keyspace: Keyspace | null = null;
  readonly shards = null;
  longestSyncMs = 0;
  /** Answers JOIN, NODE and TRANSFER_LEADER; null lets them wait. */
  outcome: { error: string | null } | null = { error: null };
  waiting: ((error: string | null) => void)[] = [];

  get hasNewestState(): boolean {
    return this.leading;
  }

  stateError(): string | null {
    return this.stateErrorText;
  }

  leaderError(): string | null {
    return this.leaderErrorText;
  }

  init(
    clusterId: string | undefined,
    slots: readonly SlotRange[] | null = null,
  ): { readonly clusterId: string } | { readonly error: string } {
    this.asked.push(`init ${clusterId ?? "random"}${slots === null ? "" : ` ${formatSlots(slots)}`}`);
    if (this.outcome?.error != null) return { error: this.outcome.error };
    return { clusterId: clusterId ?? this.clusterId };
  }

  initShard(slots: readonly SlotRange[]) {
    return this.init(undefined, slots);
  }

  reset(): boolean {
    return this.isLeaving || this.prospect !== null;
  }

  join(
    addresses: readonly { host: string; port: number }[],
    replacedId: number,
    done: (error: string | null) => void,
  ): void {
    const place = replacedId === 0 ? "" : ` for ${replacedId}`;
    this.#take(`join ${addresses.map(({ host, port }) => `${host} ${port}`).join(", ")}${place}`, done);
  }

  leave(done: (error: string | null) => void): void {
    this.#take("leave", done);
  }

  levelError(level: number): string | null {
    return level < this.level ? `ERR level ${this.level} needed` : null;
  }

  admitNode(_address: unknown, done: (error: string | null) => void): void {
    done(null);
  }

  addNode(
    { id, host, port }: { readonly id: number; readonly host: string; readonly port: number },
    done: (result: { readonly id: number; readonly clusterId: string } | { readonly error: string }) => void,
  ): void {
    const { clusterId } = this;
    this.#take(`add ${id} ${host} ${port}`, (error) => done(error === null ? { id, clusterId } : { error }));
  }

  removeNode(id: number, done: (error: string | null) => void): void {
    this.#take(`remove ${id}`, done);
  }

  replaceNode(
    id: number,
    by: { readonly id: number; readonly host: string; readonly port: number },
    done: (result: { readonly id: number; readonly clusterId: string } | { readonly error: string }) => void,
  ): void {
    const { clusterId } = this;
    this.#take(`replace ${id} by ${by.id} ${by.host} ${by.port}`, (error) =>
      done(error === null ? { id: by.id, clusterId } : { error }),
    );
  }

  claimError(): null {
    return null;
  }

  moveNode(
    id: number,
    { host, port }: { readonly host: string; readonly port: number },
    _asker: string,
    done: (result: { readonly id: number; readonly clusterId: string } | { readonly error: string }) => void,
  ): void {
    const { clusterId } = this;
    this.#take(`move ${id} ${host} ${port}`, (error) => done(error === null ? { id, clusterId } : { error }));
  }

  transferLeadership(target: number, done: (error: string | null) => void): void {
    this.#take(`transfer ${target}`, done);
  }

  timeoutNow(): string | null {
    this.asked.push("timeout now");
    return this.outcome?.error ?? null;
  }

  nowMs(): number {
    return Date.now();
  }

  waitForCopies(_who: object, _wanted: number, _patienceMs: number, done: (count: number) => void): void {
    done(2);
  }

  /** Told null or an error; a snapshot is being made until then. */
  save(done: (error: string | null) => void): void {
    this.#take("save", done);
  }

  get isSaving(): boolean {
    return this.waiting.length > 0;
  }

  get isRequested(): boolean {
    return this.isSaving;
  }

  /** Lends "snapshot" or "rdb", under that id. */
  lendSnapshot(
    format: "snapshot" | "rdb",
    done: (result: ExportedSnapshot | { readonly error: string }) => void,
  ): void {
    const lent = { id: format, index: 42, sizeBytes: format.length, checksum: 99 };
    this.#take(`lend ${format}`, (error) => done(error === null ? lent : { error }));
  }

  isSnapshotReadable(): boolean {
    return true;
  }

  readSnapshot(id: string, offset: number, count: number): string | null {
    return id === "rdb" || id === "snapshot" ? id.slice(offset, offset + count) : null;
  }

  giveBackSnapshot(id: string): boolean {
    return id === "rdb" || id === "snapshot";
  }

  usedNodeIds(): readonly number[] {
    return [7, 8, 2_147_483_647];
  }

  bootstrapFields(): readonly string[] {
    return ["id", this.clusterId];
  }

  promiseFounder(address: string): boolean {
    this.asked.push(`promise ${address}`);
    return true;
  }

  peerError(hello: PeerHello): string | null {
    this.asked.push(
      `peer ${hello.from} ${hello.to} ${hello.channel} ${hello.version} ${hello.address ?? "-"}`,
    );
    return this.peerErrorText;
  }

  executeLocally(args: readonly string[], reply: Reply): void {
    reply.bulk(args.join(" "));
  }

  get sharesSettings(): boolean {
    return this.level >= sharedSettingsLevel;
  }

  write(args: readonly string[], done: (error: string | null) => void): void {
    this.#take(`write: ${args.join(" ")}`, done);
  }

  ask(
    { args, dbIndex }: { readonly args: readonly string[]; readonly dbIndex: number },
    done: (answer: ReplyValue) => void,
  ): void {
    this.#take(`ask ${dbIndex}: ${args.join(" ")}`, (error) =>
      done(error === null ? { kind: "nil" } : { kind: "error", text: error }),
    );
  }

  sendElsewhere(_sent: object, done: (result: SentElsewhere) => void): void {
    done({ answers: [], problem: "connecting" });
  }

  readonly shardGossip = null;
  prospect: { readonly clusterId: string; readonly nodeId: number } | null = null;

  askOther(
    { host, port }: { readonly host: string; readonly port: number },
    args: readonly string[],
    done: (answer: ReplyValue | null) => void,
  ): void {
    this.#take(`${host}:${port}: ${args.join(" ")}`, (error) =>
      done(error === null ? null : { kind: "error", text: error }),
    );
  }

  afterOwnParts(): boolean {
    return false;
  }

  afterPrepared(): boolean {
    return false;
  }

  afterRelay(): boolean {
    return false;
  }

  pushUsers(): boolean {
    return false;
  }

  afterEviction(): boolean {
    return false;
  }

  catchUp(): boolean {
    return false;
  }

  askLeader(args: readonly string[], done: (error: string | null) => void): void {
    this.#take(`leader: ${args.join(" ")}`, done);
  }

  traceWrites(entries: number): void {
    this.asked.push(`trace ${entries}`);
  }

  writeTrace(): readonly string[] {
    return ["a line", "another"];
  }

  digest(): { readonly appliedIndex: number; readonly digest: string } {
    return { appliedIndex: 42, digest: "abcd" };
  }

  slots(): readonly ClusterNodeView[] {
    return this.members.length > 0
      ? this.members
      : [viewOf(this.nodeId, 6379, { leader: true, myself: true })];
  }

  raftStatus(): RaftStatus {
    return statusOf(this);
  }

  keyspaceStatus(): KeyspaceStatus {
    return {
      databases: [
        { index: 0, keys: 3, expires: 1, averageTtlMs: 1500 },
        { index: 5, keys: 1, expires: 0, averageTtlMs: 0 },
      ],
      expiredKeys: 4,
      prefixes: [],
      hits: 9,
      misses: 2,
      search: null,
      tier: null,
      scripts: {
        scripts: 2,
        scriptBytes: 100,
        libraries: 1,
        libraryBytes: 50,
        functions: 3,
      },
    };
  }

  resetKeyspaceCounters(): void {
    this.keyspaceResets++;
  }

  takeLongestSyncMs(): number {
    const longestMs = this.longestSyncMs;
    this.longestSyncMs = 0;
    return longestMs;
  }

  #take(asked: string, done: (error: string | null) => void): void {
    this.asked.push(asked);
    if (this.outcome === null) this.waiting.push(done);
    else done(this.outcome.error);
  }
}

/** One node of CLUSTER SLOTS. */
export function viewOf(
  id: number,
  port: number,
  how: {
    readonly leader?: boolean;
    readonly myself?: boolean;
    readonly connected?: boolean;
    readonly voting?: boolean;
  } = {},
): ClusterNodeView {
  const { leader = false, myself = false, connected = true, voting = true } = how;
  const link = { connected, connectedForMs: 500, queuedBytes: 0 };
  return {
    id,
    host: "127.0.0.1",
    port,
    tlsPort: 0,
    peerPort: port,
    announced: nothingAnnounced,
    leader,
    myself,
    voting,
    ...link,
    matchIndex: 10,
  };
}

function statusOf(cluster: FakeCluster): RaftStatus {
  return {
    clusterId: cluster.clusterId,
    nodeId: cluster.nodeId,
    state: "up",
    role: cluster.leading ? "leader" : "follower",
    voting: true,
    staysLearner: false,
    priority: 0,
    votedFor: cluster.nodeId,
    leaderId: cluster.leading ? cluster.nodeId : 8,
    currentTerm: cluster.currentTerm,
    clusterLevel: cluster.level,
    holdsLevel: false,
    agreement: {
      ...{ problems: [], stalledMs: 0, missingIndex: 0, clockSkewMs: 0, timeAheadMs: 0 },
      ...{ lostWrites: null, foreignCall: null, takenAddress: null, awaitedVoterCount: 0 },
      vanishedAddress: null,
      ...{ joinRefusal: null, unreachedAddress: null },
    },
    halt: null,
    loading: cluster.isLoading
      ? { startedAtSeconds: 1_700_000_000, totalBytes: 400, loadedBytes: 100 }
      : null,
    leaders: { changes: [], count: 0 },
    nodeCount: 2,
    votingNodeCount: 2,
    isWitness: false,
    isSpare: false,
    witnessCount: 0,
    currentCopies: null,
    awaitedIds: [],
    slowWitnessIds: [],
    droppedForIds: [],
    joinStatus: "",
    formerMember: null,
    keptFolders: () => [],
    peers: [
      {
        position: 1,
        id: 8,
        host: "127.0.0.1",
        port: 6381,
        tlsPort: 0,
        state: "connected",
        voting: true,
        staysLearner: false,
        priority: 0,
        lastConnectedSeconds: 3537,
        lostSeconds: -1,
        silentSeconds: 2,
        connectErrors: 0,
        connects: 1,
        matchIndex: 11,
        isFull: false,
        mismatch: null,
        dropsLargePackets: false,
        callingHost: "",
      },
    ],
    log: {
      entryCount: 12,
      currentIndex: 12,
      commitIndex: 12,
      lastAppliedIndex: 12,
      fileBytes: 1000,
      mappedBytes: 0,
      isFull: false,
      cacheBytes: 0,
      cacheEntries: 0,
      clientAttachedEntries: 0,
      syncCount: 5,
      slowSyncs: null,
      longWait: null,
      syncMaxMicros: 900.4,
      syncAverageMicros: 100.6,
      syncTotalMicros: 503,
    },
    disk: { isNearlyFull: false, refusesGrowth: false, missingBytes: 0, reserveBytes: 0 },
    memory: { isProtected: false, isNearlyFull: false, refusesGrowth: false, slackBytes: null },
    snapshot: {
      fileName: "",
      lastIndex: 0,
      lastTerm: 0,
      sizeBytes: 0,
      tookSeconds: -1,
      madeAtSeconds: null,
      changesSince: 3,
      isLastGood: true,
      created: 0,
      received: 0,
      mergedCount: 0,
      isReceiving: false,
      inProgress: null,
    },
    proxy: { requests: 1, answeredReads: 5, failedRequests: 2, failedResponses: 3, outstanding: 4 },
    counts: {
      appendEntriesReceived: 5,
      appendEntriesWithEntriesReceived: 6,
      installSnapshotReceived: 7,
      applyThrottled: 8,
    },
  };
}
