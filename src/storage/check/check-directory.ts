// The check of a data directory while no server uses it (`vlot check`): everything that a start would look at and more, and
// nothing is changed; the disk handed in should be one that cannot (read-only-disk.ts). Whatever bytes the files hold,
// the outcome is a report.
//
// What can be checked:  a data directory (data-directory.ts), with the node in it, if there is one; not the nodes in its shard-N folders
//                       a node's folder by itself: `node`, or one that was put aside (removed-<id>, damaged-<id>, …)

import { basename, dirname } from "node:path";
import type { Membership } from "../../raft/types.ts";
import { formerMemberName } from "../notes/former-member.ts";
import { discardedName, setAsideAmong } from "../set-aside.ts";
import { interruptedText, shardNumbersAmong, stagedName, stagingName } from "../shard-folders.ts";
import { Findings, type Finding } from "./check-finding.ts";
import { checkLog, type CheckedLog } from "./check-log.ts";
import {
  type CheckedSnapshot,
  checkSnapshots,
  namedSnapshotIndex,
  type SnapshotLoad,
  verifyChecksums,
} from "./check-snapshots.ts";
import {
  hardStatePath,
  indexesName,
  tierName,
  lockName,
  nodeName,
  snapshotsPath,
  succeededId,
  unfinishedName,
} from "../data-directory.ts";
import { reserveName } from "../disk/disk-reserve.ts";
import type { Disk, DiskLock } from "../disk/disk.ts";
import { hardStateOutdated, StorageError } from "../errors.ts";
import { applyMarkerName } from "../notes/apply-marker.ts";
import { founderPromisePath, readFounderPromise } from "../notes/founder-promise.ts";
import { readHardState, type StoredHardState } from "../notes/hard-state.ts";
import { foundingMembership, type Identity, identityPath, readIdentity } from "../notes/identity.ts";
import { junctionProblem } from "../snapshots/snapshot-store.ts";
import { readReplacementNote, replacementNotePath, replacementPending } from "../notes/replacement-note.ts";
import { readUsersNote, usersNotePath } from "../notes/users-note.ts";
import { isDroppedValuesName } from "../notes/dropped-values.ts";
import { indexMarkerName } from "../notes/index-marker.ts";
import { termsName } from "../notes/terms-note.ts";

export interface CheckedNode {
  readonly path: string;
  /** Null what is missing or cannot be read; the findings say why. */
  readonly identity: Identity | null;
  readonly hardState: StoredHardState | null;
  /** Null when the log holds everything. */
  readonly snapshot: CheckedSnapshot | null;
  readonly log: CheckedLog | null;
  /** The configuration in effect at the end of the log; `index` 0 when no entry has changed the founder's. */
  readonly membership: { readonly index: number; readonly membership: Membership } | null;
}

export interface CheckReport {
  readonly path: string;
  /** `nothing` when there is nothing of vlot's in it. */
  readonly kind: "data-directory" | "node" | "nothing";
  /** Null in a data directory without a node. */
  readonly node: CheckedNode | null;
  /** Whom a node without cluster has promised to join; "" when nobody. */
  readonly founderPromise: string;
  readonly findings: readonly Finding[];
}

/**
 * Checks what is at `path`. Throws StorageError (`DIRECTORY_LOCKED`) when a server is using it, and DiskError when the
 * directory itself cannot be read. Takes as long as reading all of it. Without `load`, the contents of the snapshot are not decoded.
 */
export function checkDirectory(disk: Disk, path: string, load: SnapshotLoad = verifyChecksums): CheckReport {
  const names = disk.list(path);
  const kind = kindOf(names);
  if (kind === "nothing") return { path, kind, node: null, founderPromise: "", findings: [] };
  const lock = lockOut(
    disk,
    kind === "node" ? dirname(path) : path,
    kind === "node" ? basename(path) : nodeName,
  );
  try {
    return new DirectoryCheck(disk, path, load).run(kind, names);
  } finally {
    lock?.release();
  }
}

const identityName = basename(identityPath(""));
const hardStateName = basename(hardStatePath(""));
const logName = "log";
const snapshotsName = basename(snapshotsPath(""));
const usersName = basename(usersNotePath(""));

function kindOf(names: readonly string[]): CheckReport["kind"] {
  const own = [lockName, nodeName, unfinishedName, promiseName, replacementName, formerMemberName];
  if (shardNumbersAmong(names).length > 0) return "data-directory";
  if (names.some((name) => own.includes(name) || isSetAside(name) || succeededId(name) !== null))
    return "data-directory";
  const ofNode = [identityName, hardStateName, logName];
  return names.some((name) => ofNode.includes(name)) ? "node" : "nothing";
}

function isSetAside(name: string): boolean {
  return setAsideAmong([name]).length > 0;
}

/** Files about the options, which the server reads before it opens the directory. */
const optionNames = [".copied-options", "auto-init"];
const promiseName = basename(founderPromisePath(""));
const replacementName = basename(replacementNotePath(""));

/** Keeps a server from starting meanwhile; null where none ever was. No server uses what was put aside. */
function lockOut(disk: Disk, directory: string, folder: string): DiskLock | null {
  if (folder !== nodeName || !disk.list(directory).includes(lockName)) return null;
  const lock = disk.lock(`${directory}/${lockName}`);
  if (lock !== null) return lock;
  throw new StorageError(
    "DIRECTORY_LOCKED",
    directory,
    `${directory} is in use by a running server: stop the server first, or check a copy that was ` +
      "made while the server was stopped.",
  );
}

class DirectoryCheck {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #load: SnapshotLoad;
  readonly #findings = new Findings();

  constructor(disk: Disk, path: string, load: SnapshotLoad) {
    this.#disk = disk;
    this.#path = path;
    this.#load = load;
  }

  run(kind: "data-directory" | "node", names: readonly string[]): CheckReport {
    // The node that the next start finds.
    const name = names.find((other) => succeededId(other) !== null) ?? nodeName;
    const hasNode = kind === "node" || names.includes(name);
    const node = hasNode ? this.#checkNode(kind === "node" ? this.#path : `${this.#path}/${name}`) : null;
    const founderPromise = kind === "node" ? "" : this.#checkAround(names, node);
    return { path: this.#path, kind, node, founderPromise, findings: this.#findings.all };
  }

  // ── The node ────────────────────────────────────────────────────────────────────────────────────────────────────

  #checkNode(path: string): CheckedNode {
    const disk = this.#disk;
    const findings = this.#findings;
    const names = findings.catching(() => disk.list(path)) ?? [];
    const identity = findings.catching(() => readIdentity(disk, path));
    const hardState = findings.catching(() => readHardState(disk, hardStatePath(path), identity));
    if (hardState !== null) this.#noteCopies(hardStatePath(path), hardState);
    findings.catching(() => readUsersNote(disk, path));
    const owner = identity ?? hardState?.owner ?? null;
    const clusterId = owner?.clusterId ?? null;
    const securedIndex = hardState?.requiredIndex ?? 0;
    const snapshot = checkSnapshots(
      { disk, directory: snapshotsPath(path), clusterId, securedIndex, load: this.#load },
      findings,
    );
    // The log before a corrupt snapshot is not missing.
    const coveredIndex = snapshot?.point.index ?? namedSnapshotIndex(disk, snapshotsPath(path));
    const logOptions = { disk, directory: `${path}/${logName}`, owner, securedIndex, coveredIndex };
    const uncheckedPaths = (): string[] =>
      findings.all.flatMap((finding) => (finding.severity === "unchecked" ? finding.path : []));
    // Without the names of the snapshots, it is unknown where the log has to begin.
    const skipsLog = snapshot?.isInstalling === true || uncheckedPaths().includes(snapshotsPath(path));
    const log = skipsLog ? null : checkLog(logOptions, findings);
    // The snapshot's last entry may be in a segment that this user cannot read.
    const isUnchecked = uncheckedPaths().some((each) => each.startsWith(logOptions.directory));
    if (log !== null && snapshot !== null && (log.covered !== null || !isUnchecked)) {
      const problem = junctionProblem(snapshot, log.covered);
      if (problem !== null) findings.addError(problem);
    }
    if (log !== null && hardState !== null && log.lastTerm > hardState.currentTerm) {
      findings.addError(hardStateOutdated(hardStatePath(path), hardState.currentTerm, log.lastTerm));
    }
    const known = [
      identityName,
      hardStateName,
      logName,
      snapshotsName,
      usersName,
      indexesName,
      tierName,
      termsName,
    ];
    for (const name of names) if (!known.includes(name)) this.#noteOther(`${path}/${name}`);
    const founding = identity === null ? null : foundingMembership(identity, hardState?.level ?? 1);
    const membership =
      log?.membership ??
      snapshot?.membership ??
      (founding === null ? null : { index: 0, membership: founding });
    return { path, identity, hardState, snapshot, log, membership };
  }

  #noteCopies(path: string, { copies }: StoredHardState): void {
    for (const { offset, state } of copies) {
      if (state === "newest") continue;
      const text =
        state === "bad"
          ? "this copy of term and vote is corrupt, the other copy is intact: will be rewritten"
          : "this copy of term and vote is older than the other copy, as after a power loss between the two writes: will be rewritten";
      this.#findings.add("repair", { path, offset }, text);
    }
  }

  // ── What lies around it ─────────────────────────────────────────────────────────────────────────────────────────

  /** Returns the founder's promise. */
  #checkAround(names: readonly string[], node: CheckedNode | null): string {
    const disk = this.#disk;
    const findings = this.#findings;
    let promise = "";
    for (const name of names) {
      const path = `${this.#path}/${name}`;
      if ([lockName, nodeName, applyMarkerName, indexMarkerName, reserveName].includes(name)) continue;
      if (isDroppedValuesName(name) || optionNames.includes(name) || shardNumbersAmong([name]).length > 0)
        continue;
      if (name === stagedName) {
        findings.add("foreign", { path }, interruptedText);
      } else if (name === stagingName) {
        findings.add("note", { path }, "incomplete shards that were never used: may be deleted");
      } else if (name === unfinishedName) {
        findings.add("repair", { path }, "incomplete node files that were never used: will be removed");
      } else if (name === promiseName) {
        if (node !== null)
          findings.add(
            "repair",
            { path },
            "an obsolete bootstrap vote, since the node is already a member: will be removed",
          );
        else promise = findings.catching(() => readFounderPromise(disk, this.#path)) ?? "";
      } else if (name === replacementName) {
        this.#checkReplacement(node);
      } else if (succeededId(name) !== null) {
        findings.add(
          "repair",
          { path },
          `a new node that continues with the data of node ${succeededId(name)}: will replace that node`,
        );
      } else if (name === discardedName) {
        findings.add("repair", { path }, "files of a former node that were being deleted: will be removed");
      } else if (name === formerMemberName) {
        if (node === null)
          findings.add(
            "note",
            { path },
            "a node has left this directory, so it bootstraps no cluster by itself",
          );
      } else if (isSetAside(name)) {
        findings.add("note", { path }, "archived files of a former node: not used; check them separately");
      } else {
        this.#noteOther(path);
      }
    }
    return promise;
  }

  #checkReplacement(node: CheckedNode | null): void {
    const note = this.#findings.catching(() => readReplacementNote(this.#disk, this.#path));
    if (note === null) return;
    const nodeId = node?.identity?.nodeId ?? note.oldId;
    if (nodeId === note.oldId) this.#findings.addError(replacementPending(this.#path, note));
    else
      this.#findings.add(
        "repair",
        { path: replacementNotePath(this.#path) },
        "no longer needed: will be removed",
      );
  }

  #noteOther(path: string): void {
    const text = path.endsWith(".new")
      ? "a file left incomplete when the process exited: not used"
      : "not a vlot file";
    this.#findings.add("note", { path }, text);
  }
}
