// Polls one node of every other shard for one kind of changes (change-buffer.ts), while clients of this node want them.

import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { ChangeBatch, ChangeCursor, ChangeKind } from "../../engine/ports/changes-port.ts";
import type { FollowerMode } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import { batchIn, changesArgs, pollWaitMs, usersWord } from "../../commands/raft/changes.ts";
import type { Config } from "../../config/config.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { hasReached } from "./change-buffer.ts";
import { markedKeysOfPlain } from "./key-changes.ts";

export interface ChangePollersOptions {
  readonly kind: ChangeKind;
  readonly clock: Clock;
  readonly config: Config;
  readonly cluster: Pick<
    ClusterPort,
    "afterOwnParts" | "catchUp" | "hasShards" | "keyspace" | "leading" | "nodeId" | "shards"
  >;
  readonly followerMode: () => FollowerMode;
  readonly isWanted: () => boolean;
  /** This node has a leader, and what it applies is new. */
  readonly isCurrent: () => boolean;
  /** How long `afterStart` waits for a shard that fails to answer; with 0, until the first failure. */
  readonly patienceMs: () => number;
  /** Keys come as pairs (key-changes.ts). */
  readonly heard: (texts: readonly string[]) => void;
  /** Changes may have been missed, or will be. */
  readonly missed: () => void;
  /** That shard has dropped changes that this node had not read, or may have had some before its first answer, for which no client has waited. */
  readonly incomplete?: (shardId: string, isFirst: boolean) => void;
  /** `hearsAll` has become true. */
  readonly began: () => void;
}

interface Reader {
  readonly shardId: string;
  /** This node has learned of the shard when its clients were listening already, so they have not waited for the first answer. */
  readonly isLate: boolean;
  state: "starting" | "hearing" | "failing";
  cursor: ChangeCursor;
  /** Of the node that has answered last. */
  address: string;
  /** The arguments of the poll whose reply is awaited. */
  openPoll: readonly string[] | null;
  /** In a row. */
  failureCount: number;
  /** On the monotonic clock. */
  readonly startedMs: number;
  /** Is called when the cursor has moved. */
  advanced: (() => void) | null;
}

const retryMs = { step: 20, max: 1000 } as const;
const firstCursor: ChangeCursor = { bufferId: "", count: 0, revision: 0 };

/** One for each kind of changes. */
export class ChangePollers {
  /** Whether every future change of another shard's keys will be received, or else `missed` will be called. */
  hearsAll = false;
  readonly #options: ChangePollersOptions;
  readonly #readers = new Map<string, Reader>();
  readonly #waiting: (() => void)[] = [];
  /** The callers of `afterCommitted`, those of the current round first. */
  readonly #catchingUp: (() => void)[] = [];
  /** The slot table's revision at the last poll; null if no client wanted changes then. */
  #tableRevision: number | null = null;
  /** At the last poll clients wanted the changes of all shards, or this node did not know yet whether they would. */
  #wasWanted = false;
  #isStopped = false;

  constructor(options: ChangePollersOptions) {
    this.#options = options;
  }

  /** Starts and ends readers as clients and shards come and go. Cheap. */
  poll(): void {
    const { cluster, followerMode, isCurrent, isWanted, missed } = this.#options;
    const isLate = this.#wasWanted;
    this.#wasWanted = isWanted() && (followerMode() === "standalone" || !cluster.hasShards || !isCurrent());
    const own = isWanted() && !this.#isStopped && cluster.shards !== null ? cluster.keyspace!.shard : null;
    const revision = own?.table.revision ?? null;
    // A key of this shard may have migrated to a shard whose changes are not being received.
    if (this.#tableRevision !== null && revision !== this.#tableRevision && !this.hearsAll) missed();
    this.#tableRevision = revision;
    const shard = own !== null && followerMode() === "standalone" ? own : null;
    if (shard === null && this.#readers.size === 0) return;
    for (const id of this.#readers.keys()) {
      if (shard?.remoteShards.has(id) === true) continue;
      this.#readers.delete(id);
      cluster.shards?.closeConnections();
      missed();
    }
    for (const id of shard?.remoteShards.keys() ?? []) if (!this.#readers.has(id)) this.#start(id, isLate);
    this.#update();
  }

  /** Calls `done` later, once each shard has answered or failed. False, without a call, if there is nothing to wait for. */
  afterStart(done: () => void): boolean {
    this.poll();
    if (!this.#some("starting")) return false;
    this.#waiting.push(done);
    return true;
  }

  /**
   * Calls `done` later, when the changes that the other shards have committed by now have been received, or all nodes of a shard have been
   * tried. False, without a call, if no shard is polled.
   */
  afterCommitted(done: () => void): boolean {
    if (this.#readers.size === 0) return false;
    if (this.#catchingUp.push(done) === 1) this.#options.clock.endOfTurn(() => this.#catchUp());
    return true;
  }

  /** Each question takes a connection, so the callers share one round, and later ones wait for the next. */
  #catchUp(): void {
    const { clock } = this.#options;
    const callerCount = this.#catchingUp.length;
    let openCount = this.#readers.size + 1;
    const ended = (): void => {
      if (--openCount > 0) return;
      for (const done of this.#catchingUp.splice(0, callerCount)) clock.endOfTurn(done);
      if (this.#catchingUp.length > 0) clock.endOfTurn(() => this.#catchUp());
    };
    for (const reader of this.#readers.values())
      this.#catchUpWith(reader, this.#nodesOf(reader).length, ended);
    ended();
  }

  /** Each of `nodeCount` nodes gets half of `election-timeout`. */
  #catchUpWith(reader: Reader, nodeCount: number, ended: () => void): void {
    const { clock, cluster, config, kind } = this.#options;
    const { address, shardId } = reader;
    const waitMs = config.get("election-timeout") / 2;
    let due: ChangeCursor | undefined;
    const advanced = (): void => {
      if (reader.advanced !== advanced || due === undefined || !hasReached(reader.cursor, due)) return;
      timer.cancel();
      reader.advanced = null;
      ended();
    };
    const timer = clock.after(waitMs, () => {
      reader.advanced = null;
      if (nodeCount <= 1 || this.#readers.get(shardId) !== reader) return ended();
      // A node that has answered the question is only behind a slow line.
      if (due === undefined && reader.address === address) this.#tryNextNode(reader);
      this.#catchUpWith(reader, nodeCount - 1, ended);
    });
    reader.advanced = advanced;
    // A first poll is answered with the position of a node that has caught up with its leader.
    cluster.shards?.poll(address, changesArgs(shardId, kind, firstCursor, null), waitMs, (answer) => {
      due = batchOf(answer)?.cursor;
      advanced();
    });
  }

  /** The open poll would time out only after seconds. A first poll is kept, because its node may just be slow. */
  #tryNextNode(reader: Reader): void {
    if (reader.state === "starting" || reader.openPoll === null) return;
    const nodes = this.#nodesOf(reader);
    const next = nodes[(nodes.findIndex(({ address }) => address === reader.address) + 1) % nodes.length];
    this.#request(reader, next?.address);
  }

  stop(): void {
    this.#isStopped = true;
    this.#readers.clear();
  }

  #start(shardId: string, isLate: boolean): void {
    const reader: Reader = {
      shardId,
      isLate,
      state: "starting",
      cursor: firstCursor,
      address: "",
      failureCount: 0,
      startedMs: this.#options.clock.monotonicMs(),
      advanced: null,
      openPoll: null,
    };
    this.#readers.set(shardId, reader);
    this.#options.clock.endOfTurn(() => this.#request(reader));
  }

  /** The reply to an earlier poll that is still open is ignored. */
  #request(reader: Reader, chosen?: string): void {
    const { cluster, config, kind } = this.#options;
    const { shardId, cursor, failureCount } = reader;
    if (this.#readers.get(shardId) !== reader) return;
    const nodes = this.#nodesOf(reader);
    const address =
      chosen ?? (reader.state === "hearing" ? reader.address : nodes[failureCount % nodes.length]?.address);
    if (address === undefined || cluster.shards === null) return this.#answered(reader, null);
    reader.address = address;
    // A first poll is answered at once, and clients wait for it. If it takes long all the same, the link or the shard may be slow.
    const electionMs = config.get("election-timeout");
    const timeoutMs =
      reader.state === "starting" && (failureCount === 0 || !this.#isPatient(reader))
        ? electionMs
        : pollWaitMs + 2 * electionMs;
    const { marksChanges, tellsUsersDigest } = rulesAt(cluster.shards.levelOf(shardId));
    const plainArgs = changesArgs(shardId, kind, cursor, marksChanges ? cluster.nodeId : null);
    const args = tellsUsersDigest ? [...plainArgs, usersWord] : plainArgs;
    reader.openPoll = args;
    const end = (batch: ChangeBatch | null): void => {
      if (this.#readers.get(shardId) === reader && reader.openPoll === args)
        this.#answered(reader, batch, marksChanges);
    };
    cluster.shards.poll(address, args, timeoutMs, (answer) => {
      const batch = batchOf(answer);
      if (batch === null || !tellsUsersDigest) return end(batch);
      const texts = batch.texts.slice(0, -1);
      if (texts.length === 0) return end({ ...batch, texts });
      this.#afterUsers(Number(batch.texts.at(-1)), (isCurrent) =>
        end(isCurrent ? { ...batch, texts } : null),
      );
    });
  }

  /** Changes must not reach a client whose user was changed before them. A node that has other users than their shard may be behind. */
  #afterUsers(digest: number, done: (isCurrent: boolean) => void): void {
    const { cluster } = this.#options;
    if (digest === cluster.keyspace?.editions?.usersDigest) return done(true);
    const catchUp = (): void => void (cluster.catchUp(done) || done(cluster.leading));
    // This shard may have yet to run its part of the transaction that has changed the users.
    if (!cluster.afterOwnParts((haveRun) => (haveRun ? catchUp() : done(false)))) catchUp();
  }

  #isPatient({ startedMs }: Reader): boolean {
    const { clock, patienceMs } = this.#options;
    return clock.monotonicMs() - startedMs < patienceMs();
  }

  #nodesOf({ shardId }: Reader): readonly { readonly address: string }[] {
    return this.#options.cluster.keyspace?.shard?.remoteShards.get(shardId)?.nodes ?? [];
  }

  #answered(reader: Reader, batch: ChangeBatch | null, isMarked = false): void {
    const { clock, heard, incomplete, kind, missed, patienceMs } = this.#options;
    reader.openPoll = null;
    if (batch !== null) {
      const hasGap = !batch.isComplete && reader.state !== "starting";
      if (hasGap) missed();
      const isFirst = reader.cursor.bufferId === "";
      const hasMissedFirst = reader.state === "failing" || (reader.isLate && batch.cursor.revision > 0);
      if (isFirst ? hasMissedFirst : !batch.isComplete) incomplete?.(reader.shardId, isFirst);
      Object.assign(reader, { state: "hearing", cursor: batch.cursor, failureCount: 0 });
      const texts = kind === "keys" && !isMarked ? markedKeysOfPlain(batch.texts, !hasGap) : batch.texts;
      if (texts.length > 0) heard(texts);
      reader.advanced?.();
      clock.endOfTurn(() => this.#request(reader));
    } else {
      const hasUntried = patienceMs() > 0 && reader.failureCount + 1 < this.#nodesOf(reader).length;
      if (reader.state !== "starting" || !(hasUntried || this.#isPatient(reader))) reader.state = "failing";
      clock.after(Math.min(retryMs.max, retryMs.step * reader.failureCount++), () => this.#request(reader));
    }
    this.#update();
  }

  #update(): void {
    const { began, clock, missed } = this.#options;
    const isStarting = this.#some("starting");
    const hearsAll = this.#readers.size > 0 && !isStarting && !this.#some("failing");
    if (hearsAll !== this.hearsAll) {
      this.hearsAll = hearsAll;
      if (hearsAll) began();
      else missed();
    }
    if (!isStarting) for (const done of this.#waiting.splice(0)) clock.endOfTurn(done);
  }

  #some(state: Reader["state"]): boolean {
    for (const reader of this.#readers.values()) if (reader.state === state) return true;
    return false;
  }
}

/** Null for an error, or without an answer. */
function batchOf(answer: ReplyValue | null): ChangeBatch | null {
  if (answer?.kind !== "array") return null;
  return batchIn(answer.items.map((item) => (item.kind === "bulk" ? item.text : "")));
}
