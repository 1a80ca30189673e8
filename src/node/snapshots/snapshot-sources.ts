// What a leader sends to a follower whose next entry has left its log. It asks the follower for its revision, and writes the difference between
// that and its own state (keyspace/snapshots/difference.ts). It sends the whole snapshot in force if the follower has no data, if the
// difference is nearly as large, or if the follower could not use the last one. A witness gets only a place in the log.

import { Backoff } from "../../base/backoff.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";
import { callback, type RunningTask, startTask, type Task } from "../../base/task.ts";
import { applyStateOf } from "../../commands/raft/halt.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { isSameAddress } from "../../config/parse-value.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { differenceChunks } from "../../keyspace/snapshots/difference.ts";
import type { Chunks } from "../../keyspace/snapshots/snapshot-writer.ts";
import { pausingChunks } from "../../keyspace/snapshots/snapshot.ts";
import type { SnapshotSource } from "../../peer/snapshots/snapshot-file.ts";
import type { Transport } from "../../peer/transport.ts";
import type { Raft } from "../../raft/raft.ts";
import { levelOf, type LogIndex, type NodeId, type Term } from "../../raft/types.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import { type Disk, DiskError, failureOf } from "../../storage/disk/disk.ts";
import { StorageError } from "../../storage/errors.ts";
import type { SnapshotHead } from "../../storage/snapshots/snapshot-file.ts";
import type { Replica } from "../replica/replica.ts";
import { isBeforeSkip } from "../../state-machine/skipped-commands.ts";
import { type CallingNode, callNode, replyOf } from "../../calls/node-call.ts";
import type { RemoteAnswer } from "../../calls/resp-client.ts";
import type { Tiering } from "../tier/tiering.ts";
import type { Compactor } from "./compactor.ts";
import {
  type ExportedFile,
  exportNewest,
  isSnapshotInDoubt,
  type SnapshotExport,
} from "./snapshot-export.ts";
import { headOfState } from "./snapshot-head.ts";
import { writeStateFile } from "./state-file.ts";

export interface SnapshotSourcesOptions extends CallingNode {
  readonly config: Config;
  readonly logger: Logger;
  readonly disk: Disk;
  readonly memoryBudget: MemoryBudget;
  readonly files: NodeFiles;
  readonly member: {
    readonly compactor: Compactor;
    readonly raft: Raft;
    readonly replica: Replica;
    readonly tiering: Tiering;
    readonly slowWitnesses: { readonly skippedIndex: LogIndex };
    readonly transport: Pick<Transport, "addressOf">;
  };
  /** The source for that follower is ready to be taken. */
  readonly prepared: (to: NodeId, term: Term) => void;
}

interface Preparation {
  readonly term: Term;
  task: RunningTask | null;
  /** The address at which the follower is being asked for its revision. */
  askedAt: Address | null;
  source: SnapshotSource | null;
  /** The entry that the source ends with, once that is known. */
  index: LogIndex;
  /** When the source was last asked for, on the monotonic clock. */
  askedMs: number;
}

/** A difference is given up beyond this share of the data, and about what the state beside the keys takes. */
const differenceShareMax = 0.5;
const otherStateBytes = 2 * 1024 * 1024;
const loadingPauseMs = 100;
const withinEntryPauseMs = 2;
/** A follower for which no snapshot has been asked so long has caught up otherwise, or is gone. */
const unaskedMsMax = 60_000;

/** One for each member. */
export class SnapshotSources {
  readonly #options: SnapshotSourcesOptions;
  readonly #backoff = new Backoff("transfer");
  readonly #preparations = new Map<NodeId, Preparation>();
  /** Followers that could not use their last difference. */
  readonly #needingWhole = new Set<NodeId>();
  #lastProblem = "";

  constructor(options: SnapshotSourcesOptions) {
    this.#options = options;
  }

  /** The first entry that a follower will need after a source that is being prepared; Infinity if there is none. */
  get neededIndex(): LogIndex {
    return Math.min(...Array.from(this.#preparations.values(), ({ index }) => index + 1));
  }

  /** Null while it is being prepared. The caller closes it. */
  take(to: NodeId, term: Term): SnapshotSource | null {
    const begun = this.#preparations.get(to);
    // A question that went to the follower's previous address would only time out.
    const [asked, address] = [begun?.askedAt, this.#options.member.transport.addressOf(to)];
    const hasMoved = asked != null && address !== null && !isSameAddress(asked, address);
    if (begun?.term !== term || hasMoved) this.#end(to);
    const preparation = this.#preparations.get(to) ?? this.#begin(to, term);
    preparation.askedMs = this.#options.clock.monotonicMs();
    if (preparation.source !== null) this.#preparations.delete(to);
    return preparation.source;
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    const { currentTerm, role } = member.raft;
    for (const [to, { askedMs, term }] of this.#preparations)
      if (role !== "leader" || term !== currentTerm || clock.monotonicMs() - askedMs > unaskedMsMax)
        this.#end(to);
  }

  /** Gives up all that is being prepared. */
  stop(): void {
    for (const to of this.#preparations.keys()) this.#end(to);
  }

  #begin(to: NodeId, term: Term): Preparation {
    const preparation: Preparation = {
      term,
      task: null,
      askedAt: null,
      source: null,
      index: Infinity,
      askedMs: 0,
    };
    this.#preparations.set(to, preparation);
    preparation.task = startTask(this.#prepare(to, preparation));
    return preparation;
  }

  #end(to: NodeId): void {
    const preparation = this.#preparations.get(to);
    this.#preparations.delete(to);
    preparation?.task?.cancel();
    preparation?.source?.close();
  }

  *#prepare(to: NodeId, preparation: Preparation): Task<void> {
    const isForWitness = this.#options.member.raft
      .peers()
      .some(({ id, isWitness }) => id === to && isWitness);
    preparation.source = yield* isForWitness
      ? this.#withoutData(preparation)
      : this.#withData(to, preparation);
    if (preparation.source === null) return void this.#preparations.delete(to);
    if (preparation.source.rejected === undefined) this.#needingWhole.delete(to);
    // Otherwise `take` is still running.
    if (preparation.task !== null) this.#options.prepared(to, preparation.term);
  }

  *#withData(to: NodeId, preparation: Preparation): Task<SnapshotSource | null> {
    const revision = this.#needingWhole.has(to) ? 0 : yield* this.#revisionOf(to, preparation);
    preparation.askedAt = null;
    return (
      (revision === 0 ? null : yield* this.#difference(to, revision, preparation)) ??
      (yield* this.#whole(preparation))
    );
  }

  *#withoutData(preparation: Preparation): Task<SnapshotSource | null> {
    const { files, member } = this.#options;
    const { newest } = files.snapshots;
    const { log } = member.replica;
    const appliedIndex = Math.min(member.slowWitnesses.skippedIndex, log.lastIndex);
    const isLater = appliedIndex >= log.firstIndex && appliedIndex > (newest?.point.index ?? 0);
    const head = isLater
      ? headOfState(member.replica, files, { appliedIndex, stampMs: log.row.pointAt(appliedIndex).stampMs })
      : newest;
    if (head === null) return null;
    const { membership, owner, point } = head;
    const keyspace = new Keyspace(databaseCount);
    preparation.index = point.index;
    const source = yield* this.#written(
      keyspace,
      { point, membership, owner, kind: "witness" },
      pausingChunks(keyspace),
    );
    const pauseMs = this.#backoff.pauseAfter(typeof source !== "string");
    if (typeof source !== "string") return { ...source, rejected: () => undefined };
    this.#options.logger.warning(`A witness cannot get a snapshot: ${source}`);
    yield* this.#pause(pauseMs);
    return null;
  }

  /** A source in a file without a name, or why it could not be written. */
  *#written(keyspace: Keyspace, head: SnapshotHead, chunks: Chunks): Task<SnapshotSource | string> {
    const { disk, files } = this.#options;
    let path = "";
    try {
      path = files.snapshots.newPath(head.kind!);
      const { size } = yield* writeStateFile({ ...this.#options, keyspace, path, head, chunks });
      return sourceOf({ point: head.point, size, file: disk.open(path) }, path);
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
      return error.message;
    } finally {
      if (path !== "") failureOf(() => disk.remove(path));
    }
  }

  /** Waits while the follower loads its own files. 0 if it cannot take a difference. */
  *#revisionOf(to: NodeId, preparation: Preparation): Task<number> {
    const { raft, transport } = this.#options.member;
    const { membership } = raft;
    // The membership has its old address until a majority has stored the new one, and that may need this follower.
    const address = transport.addressOf(to) ?? membership.members.find(({ id }) => id === to);
    if (address === undefined || !rulesAt(levelOf(membership)).writesCheckpoints) return 0;
    preparation.askedAt = address;
    for (; ; yield* this.#pause(loadingPauseMs)) {
      const call = { address, args: ["RAFT.HALT", "STATE"] };
      const reply = replyOf(yield* callback<RemoteAnswer>((done) => callNode(this.#options, call, done)));
      const state = applyStateOf(reply);
      if (state.nodeId !== to || state.haltIndex !== 0) return 0;
      if (state.revision >= 0) return state.revision;
    }
  }

  *#difference(to: NodeId, revision: number, preparation: Preparation): Task<SnapshotSource | null> {
    const { files, logger, member } = this.#options;
    const { guard, stateMachine } = member.replica;
    while (stateMachine.isWithinEntry) yield* this.#pause(withinEntryPauseMs);
    const { appliedIndex, isLoaded, keyspace } = stateMachine;
    const isUsable = isLoaded && guard.halt === null && !isBeforeSkip(guard.skips, appliedIndex);
    const head = isUsable ? headOfState(member.replica, files) : null;
    if (head === null) return null;
    preparation.index = appliedIndex;
    const chunks = upTo(
      keyspace.dataBytes * differenceShareMax + otherStateBytes,
      differenceChunks(keyspace, revision),
    );
    const source = yield* this.#written(keyspace, { ...head, kind: "difference" }, chunks);
    if (typeof source === "string") {
      logger.verbose(`Node ${to} gets no difference: ${source}`);
      return null;
    }
    logger.notice(
      `Node ${to} has the state of revision ${revision}, and gets only the keys that have changed since`,
    );
    return { ...source, rejected: () => this.#needingWhole.add(to) };
  }

  *#whole(preparation: Preparation): Task<SnapshotSource | null> {
    const { clock, files, logger, member } = this.#options;
    const { snapshots } = files;
    const { path = "", point } = snapshots.newest ?? {};
    preparation.index = point?.index ?? Infinity;
    try {
      const exported = yield* exportNewest({ clock, snapshots, tiering: member.tiering });
      this.#backoff.reset();
      return exported === null ? null : sourceOf(exported, path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.message !== this.#lastProblem)
        logger.warning(`A follower cannot get the data: ${error.message}`);
      this.#lastProblem = error.message;
      if (isSnapshotInDoubt(error)) member.compactor.renew();
      yield* this.#pause(this.#backoff.failed());
      return null;
    }
  }

  #pause(delayMs: number): Task<void> {
    return callback((done) => this.#options.clock.after(delayMs, done));
  }
}

/** Throws a DiskError once the chunks have more than `bytesMax`. */
function* upTo(bytesMax: number, chunks: Chunks): Chunks {
  let bytes = 0;
  for (const chunk of chunks) {
    if ((bytes += chunk.length) > bytesMax)
      throw new DiskError("limit the size of", "the difference", "EFBIG");
    yield chunk;
  }
}

function sourceOf(
  { file, point, size }: Omit<SnapshotExport, "file"> & { readonly file: ExportedFile },
  path: string,
): SnapshotSource {
  return {
    id: { index: point.index, term: point.term, ...size },
    isReadable: (offset, length, ready) => file.isReadable?.(offset, length, ready) ?? true,
    read: (into, offset) => {
      if (file.read(into, offset) < into.length) throw new DiskError("read", path, "EIO");
    },
    close: () => file.close(),
  };
}
