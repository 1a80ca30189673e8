// The data directory of one process:
//
//   LOCK              held as long as the process lives; the process id inside
//   apply-marker      which command the process is applying; never synced (apply-marker.ts)
//   reserve           space for the next snapshot and the log, without contents; it may be deleted (disk/disk-reserve.ts)
//   node/             the files of this node, once it belongs to a cluster
//     identity          who it is (identity.ts)
//     hard-state        term and vote (hard-state.ts)
//     log/              the Raft log (log.ts)
//     users             who might log in here last, once there are users of ACL (users-note.ts)
//     terms             where the last terms begin; never synced (terms-note.ts)
//     snapshots/        the state up to where the log begins, once it has been compacted (snapshot-store.ts)
//     tier/             the values that are not in memory, and the manifests of checkpoints (tier/tier-directory.ts)
//     indexes/          a cache of the search indexes; it may be deleted (search/index-file.ts)
//   node.new/         the same, being made: never used, removed at the next start
//   promise           before that: which node it has promised to join (founder-promise.ts)
//   replacement       the files in `node/` are damaged: by which new node this one is to be replaced (replacement-note.ts)
//   former-member     the last node that has left this directory, which bootstraps no cluster by itself (former-member.ts)
//   removed-<id>/     what `node/` was before node <id> was removed from its cluster
//   damaged-<id>/     the same of a node that was replaced because its files were damaged
//   diverged-<id>/    the same of one that has writes which its cluster has lost
//   recovered-<id>/   the same of one whose data a new cluster was founded with
//   discarded/        one of those four, while it is being deleted (node/life/kept-folders.ts); removed at the next start
//   successor-<id>/   the files of a new cluster's founder, complete: they take the place of node <id>'s, and a start that
//                     finds them here finishes that
//
// Whether the node belongs to a cluster is one question to the directory, "is there a `node`", and each change of the
// answer is one rename followed by a sync: a crash leaves the node either as it was or as it was to become. This
// file deletes nothing but `node.new`, `discarded` and notes that have served.
//
// A replacement takes four such changes, and each state between two of them says what comes next:
//
//   replacement   node/             the process
//   -             old, damaged      draws the new id and notes it
//   old → new     old, damaged      asks the cluster to replace `old` by `new`, until it has; then puts `node/` aside
//   old → new     none              asks the same again, and gets the same answer; then makes the new node's files
//   old → new     new               removes the note and serves
//
// As long as the note is there, the files of `old` are not opened, whether or not they can be read again.

import { assert } from "../base/assert.ts";
import { completed, type Sliced } from "../base/slices.ts";
import { type LogIndex, type Membership, type NodeId, noNode } from "../raft/types.ts";
import { type Disk, DiskError, type DiskLock, failureOf, type SyncEnded } from "./disk/disk.ts";
import { DiskReserve } from "./disk/disk-reserve.ts";
import { hardStateOutdated, isDamage, StorageError } from "./errors.ts";
import { type FormerMember, unknownMember, writeFormerMember } from "./notes/former-member.ts";
import { founderPromisePath, readFounderPromise, writeFounderPromise } from "./notes/founder-promise.ts";
import { discardedName, formerMemberIn, type SetAsideKind } from "./set-aside.ts";
import { type FoundingState, writeFoundingState } from "./snapshots/founding-state.ts";
import { HardStateFile } from "./notes/hard-state.ts";
import { type Identity, identityPath, readIdentity, writeIdentity } from "./notes/identity.ts";
import { Log } from "./log/log.ts";
import { readableMembership } from "./readable-membership.ts";
import type { ChainPoint } from "./log/record.ts";
import type { RecoveryReport } from "./log/recovery.ts";
import {
  readReplacementNote,
  replacementNotePath,
  type ReplacementNote,
  replacementPending,
  writeReplacementNote,
} from "./notes/replacement-note.ts";
import type { SnapshotSize } from "./snapshots/snapshot-file.ts";
import {
  installationProblem,
  junctionProblem,
  SnapshotStore,
  type StoredSnapshot,
} from "./snapshots/snapshot-store.ts";
import { TermsFile } from "./notes/terms-note.ts";
import { UsersFile } from "./notes/users-note.ts";

export const lockName: string = "LOCK";
export const nodeName: string = "node";
export const indexesName: string = "indexes";
export const tierName: string = "tier";
export const unfinishedName: string = "node.new";

export interface DataDirectoryOptions {
  readonly disk: Disk;
  readonly path: string;
  /** As in LogOptions. */
  readonly segmentSizeBytes?: number;
  /** Opens the directory of a damaged node too, as `damage` or `replacement`; without it such a node is an error. */
  readonly replacesDamaged?: boolean;
  /** Called before the first step of `opening` ends, if the directory belongs to a node. */
  readonly usersRead?: (users: UsersFile) => void;
}

/** A node that must not go on, because it cannot tell any more what it has vouched for or voted. */
export interface DamagedNode {
  readonly identity: Identity;
  readonly error: StorageError;
  /** The newest that can still be read in its files, committed or not; null when there is none. */
  readonly membership: Membership | null;
}

/** The open files of a node that belongs to a cluster. */
export interface NodeFiles {
  readonly identity: Identity;
  readonly hardState: HardStateFile;
  readonly log: Log;
  readonly snapshots: SnapshotStore;
  readonly users: UsersFile;
  readonly terms: TermsFile;
  readonly reserve: DiskReserve;
  /** The files beside the log and the snapshots without which the node cannot start. */
  readonly requiredPaths: readonly string[];
  /** These directories need not exist. */
  readonly indexesPath: string;
  readonly tierPath: string;
  /** What opening the log found and did. */
  readonly recovery: RecoveryReport;
}

/** What a node that leaves its cluster records for later starts. */
export type Leaving = Omit<FormerMember, "clusterId" | "nodeId">;

/** A data directory that this process has to itself; see the file's header. */
export class DataDirectory {
  readonly path: string;
  readonly #options: DataDirectoryOptions;
  readonly #lock: DiskLock;
  readonly #reserve: DiskReserve;
  #files: NodeFiles | null = null;
  #founderPromise = "";
  #formerMember: FormerMember | null = null;
  #damage: DamagedNode | null = null;
  #replacement: ReplacementNote | null = null;

  private constructor(options: DataDirectoryOptions, lock: DiskLock) {
    this.path = options.path;
    this.#reserve = new DiskReserve(options.disk, options.path);
    this.#options = { ...options, disk: this.#reserve.disk };
    this.#lock = lock;
  }

  /**
   * Takes the directory, making it if need be, and opens what is in it. Throws StorageError when another process has it
   * or the files cannot be used; DiskError when the disk refuses.
   */
  static open(options: DataDirectoryOptions): DataDirectory {
    return completed(DataDirectory.opening(options));
  }

  /** As `open`, in small steps. */
  static *opening(options: DataDirectoryOptions): Sliced<DataDirectory> {
    const { disk, path } = options;
    disk.makeDirectory(path);
    const lock = disk.lock(`${path}/${lockName}`);
    if (lock === null) throw locked(disk, path);
    try {
      const directory = new DataDirectory(options, lock);
      // A process that was killed may have left renames that show and would not survive a power cut: nothing is to be built on
      // them before.
      disk.syncDirectory(path);
      directory.#finishSuccession();
      const names = disk.list(path);
      if (names.includes(unfinishedName)) disk.remove(`${path}/${unfinishedName}`);
      // The node can run with it.
      if (names.includes(discardedName)) failureOf(() => disk.remove(`${path}/${discardedName}`));
      directory.#formerMember = formerMemberIn(disk, path);
      // Kept, but not removed before a crash: it must not bind the node that comes after this one.
      if (names.includes(nodeName)) disk.remove(founderPromisePath(path));
      directory.#readReplacement();
      if (directory.#replacement === null) yield* directory.#openContents(names.includes(nodeName));
      return directory;
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  /** Null as long as the node belongs to no cluster. */
  get files(): NodeFiles | null {
    return this.#files;
  }

  /** What was found of a node whose files are damaged; null for any other. Only with `replacesDamaged`. */
  get damage(): DamagedNode | null {
    return this.#damage;
  }

  /** By which node this one is to be replaced; null when it is not. Only with `replacesDamaged`. */
  get replacement(): ReplacementNote | null {
    return this.#replacement;
  }

  /** The address of the node that this one, still without cluster, has promised to join; "" when none. */
  get founderPromise(): string {
    return this.#founderPromise;
  }

  /** The last node that has left this directory; null if none has. */
  get formerMember(): FormerMember | null {
    return this.#formerMember;
  }

  /** Durable on return. Throws DiskError. */
  recordFormerMember(member: FormerMember): void {
    writeFormerMember(this.#options.disk, this.path, member);
    this.#formerMember = member;
  }

  /** Promises, durably on return, to join the cluster that the node at `founder` founds. Throws DiskError. */
  promiseFounder(founder: string): void {
    writeFounderPromise(this.#options.disk, this.path, founder);
    this.#founderPromise = founder;
  }

  /**
   * Makes the files of a node that starts its life in a cluster, durably, and opens them. `level` is the feature level of a
   * founder's cluster, which may begin with a state: its chunks are taken while it is written.
   */
  create(identity: Identity, level = 1, state: FoundingState | null = null): NodeFiles {
    if (this.#files !== null) throw new Error("this directory already belongs to a node");
    const { disk } = this.#options;
    disk.rename(this.#makeNode(identity, level, state), this.#nodePath);
    disk.syncDirectory(this.path);
    // Kept by joining or founding; what a crash leaves goes at the next start.
    disk.remove(founderPromisePath(this.path));
    this.#founderPromise = "";
    return completed(this.#openNode());
  }

  /** Makes the files of a node, all durable, under a name that a start removes; returns their path. */
  #makeNode(identity: Identity, level: number, state: FoundingState | null): string {
    const { disk } = this.#options;
    const unfinished = `${this.path}/${unfinishedName}`;
    disk.remove(unfinished);
    disk.makeDirectory(unfinished);
    Log.create(this.#logOptions(unfinished, identity), state?.point);
    HardStateFile.create(disk, hardStatePath(unfinished), identity, level);
    if (state !== null) {
      writeFoundingState(disk, snapshotsPath(unfinished), { identity, level }, state);
      const hardState = HardStateFile.open(disk, hardStatePath(unfinished), identity);
      hardState.save({ currentTerm: state.point.term, votedFor: noNode });
      hardState.close();
      const { users = [], point } = state;
      if (users.length > 0) new UsersFile(disk, unfinished).save({ index: point.index, users });
    }
    // Last, because it syncs the names of all.
    writeIdentity(disk, unfinished, identity);
    return unfinished;
  }

  /**
   * Closes the node's files and puts them aside as `removed-<id>`, durably: the next start finds a node without cluster.
   * Nothing is deleted. Returns the new path. For a node that was removed from its cluster.
   */
  archive(leaving: Leaving = unknownMember): string {
    const files = this.#files;
    if (files === null) throw new Error("there is no node here to archive");
    this.#closeNode();
    this.#reserve.remove();
    const { clusterId, nodeId } = files.identity;
    this.recordFormerMember({ ...leaving, clusterId, nodeId });
    return this.#putAside("removed", nodeId);
  }

  /**
   * Puts the founder of a new cluster, which begins with `state`, in the place of the node here, whose files are in `keptAt`
   * then. A crash leaves the old node, or the next start finishes it. For what is left of a cluster that has lost its majority.
   */
  supersede(
    identity: Identity,
    level: number,
    state: FoundingState,
  ): { readonly files: NodeFiles; readonly keptAt: string } {
    const files = this.#files;
    if (files === null) throw new Error("there is no node here to go on from");
    const { disk } = this.#options;
    const successor = `${this.path}/${successorPrefix}${files.identity.nodeId}`;
    disk.rename(this.#makeNode(identity, level, state), successor);
    disk.syncDirectory(this.path);
    this.#closeNode();
    const keptAt = this.#finishSuccession();
    assert(keptAt !== null, "a node with a successor");
    return { files: completed(this.#openNode()), keptAt };
  }

  /**
   * Moves the complete node at `path` here, durably, and does not open it. The node that was here is kept as `recovered-<id>`. After a crash
   * there may be neither: see shard-folders.ts.
   */
  adopt(path: string): void {
    const { disk } = this.#options;
    const before = this.#files?.identity;
    this.#closeNode();
    if (before !== undefined) this.#putAside("recovered", before.nodeId);
    disk.rename(path, this.#nodePath);
    disk.syncDirectory(this.path);
  }

  /** Puts a successor in its place, if there is one; where the files of the node before are, if that was done now. */
  #finishSuccession(): string | null {
    const { disk } = this.#options;
    const names = disk.list(this.path);
    const successor = names.find((name) => succeededId(name) !== null);
    if (successor === undefined) return null;
    const keptAt = names.includes(nodeName)
      ? this.#putAside("recovered", succeededId(successor) ?? noNode)
      : null;
    disk.rename(`${this.path}/${successor}`, this.#nodePath);
    disk.syncDirectory(this.path);
    return keptAt;
  }

  // ── A damaged node ──────────────────────────────────────────────────────────────────────────────────────────────

  /** Notes by which node the damaged one here is to be replaced, durably on return. Throws DiskError. */
  noteReplacement(note: ReplacementNote): void {
    writeReplacementNote(this.#options.disk, this.path, note);
    this.#replacement = note;
  }

  /**
   * The cluster has replaced this node as noted: puts the damaged files aside, which are in `keptAt` then unless that was
   * done before (null), and makes and opens those of the new node. Throws DiskError; done again at the next start then.
   */
  replaceNode(): { readonly files: NodeFiles; readonly keptAt: string | null } {
    const note = this.#noted();
    const keptAt = this.#putDamagedAside(note);
    const { clusterId, newId: nodeId, address } = note;
    const files = this.create({ clusterId, nodeId, founder: null, address });
    this.#removeReplacement();
    return { files, keptAt };
  }

  /** The damaged node is no member any more and nobody takes its place: the next start finds a node without cluster. */
  giveUpReplacement(join = ""): string | null {
    const note = this.#noted();
    const { clusterId, oldId: nodeId, others } = note;
    this.#reserve.remove();
    this.recordFormerMember({ clusterId, nodeId, others, join, mayBootstrap: "no" });
    const keptAt = this.#putDamagedAside(note);
    this.#removeReplacement();
    return keptAt;
  }

  /** Where the files are of a node that has writes which its cluster has lost; null for any other. */
  get divergedPath(): string | null {
    const note = this.#replacement;
    if (note?.lost === undefined) return null;
    const name = `diverged-${note.oldId}`;
    const copy = this.#options.disk.list(this.path).findLast((each) => each.startsWith(`${name}-`));
    return `${this.path}/${copy ?? name}`;
  }

  #noted(): ReplacementNote {
    if (this.#replacement === null) throw new Error("there is no node here to replace");
    return this.#replacement;
  }

  #putDamagedAside(note: ReplacementNote): string | null {
    this.#damage = null;
    return this.#options.disk.list(this.path).includes(nodeName)
      ? this.#putAside("damaged", note.oldId)
      : null;
  }

  #removeReplacement(): void {
    const { disk } = this.#options;
    disk.remove(replacementNotePath(this.path));
    disk.syncDirectory(this.path);
    this.#replacement = null;
  }

  #putAside(what: SetAsideKind, id: NodeId): string {
    const { disk } = this.#options;
    const taken = disk.list(this.path);
    let name = `${what}-${id}`;
    for (let copy = 2; taken.includes(name); copy++) name = `${what}-${id}-${copy}`;
    disk.rename(this.#nodePath, `${this.path}/${name}`);
    disk.syncDirectory(this.path);
    return `${this.path}/${name}`;
  }

  // ── The end ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Notes on disk how far the log is safe, so that recovery can tell a torn end from damage there. One small write and
   * one sync, and only if something changed: for an orderly stop, and with `done` in the background for an idle node. `commitIndex` is the
   * core's.
   */
  checkpoint(commitIndex: LogIndex, done?: SyncEnded): void {
    const files = this.#files;
    if (files === null) return;
    files.hardState.noteSecured(Math.min(commitIndex, files.log.durableIndex));
    if (done === undefined) files.hardState.saveSecured();
    else files.hardState.saveSecuredInBackground(done);
  }

  /**
   * Puts the leader's snapshot, which is whole and durable at `path`, in the place of this node's log and snapshot; durable
   * on return, and after a crash in the middle the next start finishes it. Throws DiskError.
   */
  install(path: string, size: SnapshotSize): StoredSnapshot {
    const files = this.#files;
    if (files === null) throw new Error("there is no node here to install a snapshot");
    const { log, snapshots } = files;
    log.restartAfter(snapshots.beginInstallation(path, size).point);
    return snapshots.finishInstallation();
  }

  /** The log was found damaged at work: notes on disk that it must not be used without the entries up to `index`. */
  claim(index: LogIndex): void {
    this.#files?.hardState.claim(index);
  }

  /** Closes all files and lets another process have the directory. Syncs nothing. */
  close(): void {
    this.#closeNode();
    this.#lock.release();
  }

  get #nodePath(): string {
    return `${this.path}/${nodeName}`;
  }

  /** Reads the note, and removes it if the node that it speaks of has made way already. */
  #readReplacement(): void {
    const { disk, replacesDamaged } = this.#options;
    const note = readReplacementNote(disk, this.path);
    if (note === null) return;
    const nodeId = this.#idOfNode();
    if (nodeId !== null && nodeId !== note.oldId) return this.#removeReplacement();
    // At once, so that `vlot log` can read them while this process has the lock.
    if (note.lost !== undefined && disk.list(this.path).includes(nodeName))
      this.#putAside("diverged", note.oldId);
    if (replacesDamaged !== true && note.lost === undefined) throw replacementPending(this.path, note);
    this.#replacement = note;
    if (note.lost !== undefined) this.#options.usersRead?.(new UsersFile(disk, this.divergedPath!));
  }

  /** Null when there is no node, or nobody can tell whose files those are. */
  #idOfNode(): NodeId | null {
    try {
      return readIdentity(this.#options.disk, this.#nodePath).nodeId;
    } catch (error) {
      if (error instanceof StorageError && error.code !== "NEWER_FORMAT") return null;
      if (error instanceof DiskError && !error.leavesOpen) return null;
      throw error;
    }
  }

  *#openContents(hasNode: boolean): Sliced {
    const { disk, replacesDamaged } = this.#options;
    if (!hasNode) {
      this.#founderPromise = readFounderPromise(disk, this.path);
      return;
    }
    disk.syncDirectory(this.#nodePath);
    try {
      yield* this.#openNode();
    } catch (error) {
      if (replacesDamaged !== true || !isDamage(error)) throw error;
      const identity = readIdentity(disk, this.#nodePath);
      const readable = readableMembership(disk, `${this.#nodePath}/log`, snapshotsPath(this.#nodePath));
      this.#damage = { identity, error, membership: readable?.membership ?? null };
    }
  }

  *#openNode(): Sliced<NodeFiles> {
    const { disk } = this.#options;
    const identity = readIdentity(disk, this.#nodePath);
    const users = new UsersFile(disk, this.#nodePath);
    this.#options.usersRead?.(users);
    const hardState = HardStateFile.open(disk, hardStatePath(this.#nodePath), identity);
    try {
      const logOptions = this.#logOptions(this.#nodePath, identity);
      const snapshots = SnapshotStore.open(
        this.#reserve.snapshotDisk,
        snapshotsPath(this.#nodePath),
        identity.clusterId,
        this.#reserve,
      );
      if (snapshots.installing !== null) {
        const problem = installationProblem(snapshots.installing, hardState.requiredIndex);
        if (problem !== null) throw problem;
        disk.remove(logOptions.directory);
        Log.create(logOptions, snapshots.installing.point);
        snapshots.finishInstallation();
      }
      const securedIndex = hardState.requiredIndex;
      const coveredIndex = snapshots.newest?.point.index ?? 0;
      const { log, recovery } = yield* Log.opening({ ...logOptions, securedIndex, coveredIndex });
      const problem =
        snapshots.newest === null ? null : junctionProblem(snapshots.newest, pointIn(log, coveredIndex));
      if (problem !== null) {
        log.close();
        throw problem;
      }
      // A term is on disk before any entry of it, so an older one was put back and has forgotten votes since.
      if (log.termAt(log.lastIndex) > hardState.currentTerm) {
        log.close();
        throw hardStateOutdated(
          hardStatePath(this.#nodePath),
          hardState.currentTerm,
          log.termAt(log.lastIndex),
        );
      }
      this.#files = {
        identity,
        hardState,
        log,
        snapshots,
        users,
        terms: new TermsFile(disk, this.#nodePath),
        reserve: this.#reserve,
        requiredPaths: [identityPath(this.#nodePath), hardStatePath(this.#nodePath)],
        indexesPath: `${this.#nodePath}/${indexesName}`,
        tierPath: `${this.#nodePath}/${tierName}`,
        recovery,
      };
      // All that was claimed is there.
      hardState.claim(0);
      return this.#files;
    } catch (error) {
      this.#closeNode();
      hardState.close();
      throw error;
    }
  }

  #closeNode(): void {
    this.#files?.log.close();
    this.#files?.snapshots.close();
    this.#files?.hardState.close();
    this.#files = null;
  }

  #logOptions(nodePath: string, identity: Identity) {
    const { disk, segmentSizeBytes } = this.#options;
    const { clusterId, nodeId } = identity;
    const options = { disk, directory: `${nodePath}/log`, clusterId, nodeId, reserve: this.#reserve };
    return segmentSizeBytes === undefined ? options : { ...options, segmentSizeBytes };
  }
}

const successorPrefix = "successor-";

/** The node whose place the files under this name are to take; null for any other name. */
export function succeededId(name: string): NodeId | null {
  const digits = name.startsWith(successorPrefix) ? name.slice(successorPrefix.length) : "";
  return /^\d+$/.test(digits) ? Number(digits) : null;
}

/** Where term and vote are kept in a node's folder. */
export function hardStatePath(nodePath: string): string {
  return `${nodePath}/hard-state`;
}

/** Where snapshots are kept in a node's folder. */
export function snapshotsPath(nodePath: string): string {
  return `${nodePath}/snapshots`;
}

function pointIn(log: Log, index: LogIndex): Pick<ChainPoint, "term" | "crc"> | null {
  return index > log.lastIndex ? null : { term: log.termAt(index), crc: log.crcAt(index) };
}

function locked(disk: Disk, path: string): StorageError {
  const holder = new TextDecoder().decode(disk.read(`${path}/${lockName}`) ?? new Uint8Array()).trim();
  return new StorageError(
    "DIRECTORY_LOCKED",
    path,
    `${path} is in use by ${/^\d+$/.test(holder) ? `process ${holder}` : "another process"}. Stop that process, or start this node with a different --dir.`,
  );
}
