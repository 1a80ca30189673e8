// Deletes the folders with the files of earlier nodes (storage/set-aside.ts) that cannot be the last copy of anything, and reports the others.
//
//   removed-<id>, damaged-<id>      deleted once this node has caught up, and has all that node <id> had committed (agreement/former-history.ts).
//                                   It asks the leader instead if it is a witness, if it cannot tell, or if it lacks the space to catch up.
//   diverged-<id>, recovered-<id>   they have writes that the cluster lacks, so only an operator deletes them

import type { Timer } from "../../base/clock.ts";
import { isKeptReason, type KeptReason, keptReasons } from "../../base/kept-reasons.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { humanBytes } from "../../base/numbers/human-bytes.ts";
import { orNull } from "../../base/or-null.ts";
import type { Sliced } from "../../base/slices.ts";
import { unknownCrc } from "../../peer/report-codec.ts";
import type { DataDirectory } from "../../storage/data-directory.ts";
import { DiskError } from "../../storage/disk/disk.ts";
import { formerMemberName, unknownMember } from "../../storage/notes/former-member.ts";
import {
  deleteFolder,
  type FormerHistory,
  measureFolder,
  readFormerHistory,
} from "../../storage/set-aside-files.ts";
import { discardedName, setAsideAmong, type SetAsideFolder } from "../../storage/set-aside.ts";
import { type HistoryVerdict, judgeHistory } from "../agreement/former-history.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import type { ClusterNodeOptions } from "../node-options.ts";
import { callNode, replyOf } from "../../calls/node-call.ts";

export interface KeptFolder {
  readonly path: string;
  readonly sizeBytes: number;
  readonly reason: KeptReason;
}

export interface KeptFoldersOptions extends ClusterNodeOptions {
  readonly life: {
    readonly clusterId: string;
    readonly member: ClusterMember | null;
  };
  /** Null while it is not open. */
  readonly opened: () => DataDirectory | null;
}

interface Folder extends SetAsideFolder {
  readonly path: string;
  readonly sizeBytes: number;
  /** Null for a folder that is kept in any case. */
  readonly history: FormerHistory | null;
  verdict: HistoryVerdict;
  /** When the leader may be asked about it next, on the monotonic clock. */
  askMs: number;
}

const stepMs = 1;
const pollMs = 500;
const askPauseMs = 5000;

/** One for each process. It uses no timer while there is nothing to decide. */
export class KeptFolders {
  readonly #options: KeptFoldersOptions;
  #folders: Folder[] = [];
  /** The reading or deletion that is under way. */
  #work: Sliced | null = null;
  #timer: Timer | null = null;

  constructor(options: KeptFoldersOptions) {
    this.#options = options;
  }

  /** Leaves out the folders that an operator has deleted. One system call, if there are any. */
  get kept(): readonly KeptFolder[] {
    const names = this.#folders.length === 0 ? [] : this.#list();
    return this.#folders.flatMap(({ name, path, sizeBytes, verdict: reason }) =>
      reason === "covered" || !names.includes(name) ? [] : [{ path, sizeBytes, reason }],
    );
  }

  /** To be called when the directory has been opened, has another folder, or has a new member. */
  changed(): void {
    this.stop();
    const { directory, disk } = this.#options;
    // An operator has moved the files behind a link elsewhere.
    const found = setAsideAmong(this.#list()).filter(
      ({ name }) => disk.isLink?.(`${directory}/${name}`) !== true,
    );
    if (found.length > 0) this.#begin(this.#read(found));
  }

  stop(): void {
    this.#timer?.cancel();
    this.#work?.return();
    this.#work = null;
    this.#folders = [];
  }

  #list(): readonly string[] {
    return orNull(() => this.#options.disk.list(this.#options.directory), DiskError) ?? [];
  }

  #begin(work: Sliced): void {
    this.#work = work;
    this.#stepAfter(stepMs);
  }

  #stepAfter(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => this.#step());
  }

  #step(): void {
    if (this.#work?.next().done === false) return this.#stepAfter(stepMs);
    this.#work = null;
    const { member } = this.#options.life;
    if (member === null) return;
    for (const folder of this.#folders.filter(isOpen)) this.#judge(folder, member);
    const covered = this.#folders.find(({ verdict }) => verdict === "covered");
    if (covered !== undefined) this.#begin(this.#delete(covered));
    else if (this.#folders.some(isOpen)) this.#stepAfter(pollMs);
  }

  *#read(found: readonly SetAsideFolder[]): Sliced {
    const { directory, disk } = this.#options;
    for (const folder of found) {
      const path = `${directory}/${folder.name}`;
      const fixed =
        folder.kind === "diverged" ? "lost-writes" : folder.kind === "recovered" ? "other-cluster" : null;
      const history = fixed === null ? yield* readFormerHistory(disk, path) : null;
      const verdict = fixed ?? (history === null ? "unknown" : "unchecked");
      const sizeBytes = yield* measureFolder(disk, path);
      this.#folders.push({ ...folder, path, sizeBytes, history, verdict, askMs: 0 });
    }
  }

  #judge(folder: Folder, member: ClusterMember): void {
    const verdict = judgeHistory(member, this.#options.life.clusterId, folder.history!);
    const lacksSpace = member.space.isNearlyFull || member.space.isStarved || member.raft.fullness !== null;
    const cannotCheck = verdict === "unchecked" && (member.witness !== null || lacksSpace);
    if (cannotCheck || verdict === "unknown") this.#askLeader(folder, member);
    else this.#decide(folder, verdict);
  }

  #askLeader(folder: Folder, member: ClusterMember): void {
    const { clock } = this.#options;
    // A node that has no entries yet knows no membership.
    const address = member.leader ?? member.transport.addressOf(member.raft.leaderId);
    if (address === null || clock.monotonicMs() < folder.askMs) return;
    folder.askMs = clock.monotonicMs() + askPauseMs;
    const { clusterId, nodeId, index, term, crc, terms } = folder.history!;
    // The checksum of the last term covers the earlier terms.
    const start = terms.find((each) => each[0] === term && each[2] !== unknownCrc);
    const { comparesTermCrcs } = rulesAt(member.transport.levelOf(member.raft.leaderId) ?? 0);
    const first = comparesTermCrcs ? (start?.slice(1) ?? []) : [];
    const args = [
      "RAFT.BOOTSTRAP",
      "COMPARE",
      clusterId,
      ...[nodeId, index, term, crc, ...first].map(String),
    ];
    callNode(this.#options, { address, args }, (answer) => {
      const reply = replyOf(answer);
      const word = reply?.kind === "simple" ? reply.text : "";
      const isAwaited = this.#folders.includes(folder) && isOpen(folder);
      if (isAwaited && (word === "covered" || isKeptReason(word))) this.#decide(folder, word);
    });
  }

  #decide(folder: Folder, verdict: HistoryVerdict): void {
    const isNew = verdict !== folder.verdict;
    folder.verdict = verdict;
    if (isNew && verdict !== "covered" && verdict !== "unchecked")
      this.#options.logger.warning(
        `Keeping ${folder.path}, because ${keptReasons[verdict]}; see vlot doctor`,
      );
  }

  *#delete(folder: Folder): Sliced {
    const { directory, disk, life, logger, opened } = this.#options;
    const { name, nodeId, path, sizeBytes } = folder;
    this.#folders = this.#folders.filter((each) => each !== folder);
    if (!this.#list().includes(name)) return;
    try {
      // The folder may be the only sign that this directory has had a member.
      if (!this.#list().includes(formerMemberName))
        opened()?.recordFormerMember({ ...unknownMember, clusterId: life.clusterId, nodeId });
      yield* deleteFolder(disk, directory, name);
      logger.notice(
        `Deleted ${path} (${humanBytes(sizeBytes)}): the cluster has everything that node ${nodeId} had committed`,
      );
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warning(`Could not delete ${path}, which is no longer needed: ${error.message}`);
      const left = this.#list().includes(name) ? name : discardedName;
      this.#folders.push({ ...folder, name: left, path: `${directory}/${left}`, verdict: "undeletable" });
    }
  }
}

/** Whether its verdict can change while the node is a member. */
function isOpen({ verdict }: Folder): boolean {
  return verdict === "unchecked" || verdict === "corrupt-values";
}
