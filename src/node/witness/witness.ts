// A witness is a member that stores the log and runs none of its commands. It votes and acknowledges like any voter, so a committed entry
// is on a majority of the disks, and at least one of those has the data (raft/membership.ts). What differs from a data node:
//
//   applying     it only moves its applied index (replica/applier.ts), and its snapshots have no keys
//   compaction   it keeps the entries that some data voter lacks, up to `witness-log-size`; and all of them while no data node leads
//   leading      it is elected only for entries that the others lack, replicates them, and hands over (raft/transfer.ts)
//   clients      it redirects them. For that and for logins it fetches a small part of the leader's state (witness-state.ts)

import type { Logger } from "../../base/logger.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { Definitions } from "../../keyspace/definitions.ts";
import { isDataVoter } from "../membership/copies.ts";
import { type LogIndex, type NodeId } from "../../raft/types.ts";
import { errors } from "../../resp/errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { SharedSettings } from "../replica/shared-settings.ts";
import { ConnectionPool } from "../../calls/connection-pool.ts";
import { type CallingNode, callNode, replyOf } from "../../calls/node-call.ts";
import { takeWitnessState } from "./witness-state.ts";

export interface WitnessOptions extends CallingNode {
  readonly logger: Logger;
  readonly files: Pick<NodeFiles, "identity" | "log">;
  /** Not used during construction. */
  readonly member: Pick<
    ClusterMember,
    "leader" | "members" | "raft" | "replica" | "reports" | "transport" | "wake"
  >;
  /** `appliedIndex` has risen. */
  readonly fetched: () => void;
}

/** Between two fetches while the log grows. A login does not wait for it. */
const fetchIntervalMs = 500;
/** Members report what they have once a second, so a node that keeps up can seem behind for that long after a snapshot. */
const reportDelayMs = 2500;
const residentLogBytesMax = 1024 * 1024;

/** One for each member that is a witness. */
export class Witness {
  /** The users after the entry at `appliedIndex`, which is 0 until the first fetch since the start. */
  readonly definitions = new Definitions();
  appliedIndex: LogIndex = 0;
  /** The data voters that are known to lack entries which this witness does not have either. */
  droppedForIds: readonly NodeId[] = [];

  readonly #options: WitnessOptions;
  readonly #settings: SharedSettings;
  readonly #pool = new ConnectionPool();
  #text = "";
  #digest = "";
  #lastRefusal = "";
  /** A client waits for the state after this entry. */
  #wantedIndex: LogIndex = 0;
  #askedId = 0;
  #nextFetchMs = 0;
  /** Where the log began when a data voter was first seen to lack entries before that, and since when. */
  #behind: { readonly firstIndex: LogIndex; readonly sinceMs: number } | null = null;
  #isFetching = false;
  #isStopped = false;

  constructor(options: WitnessOptions) {
    this.#options = options;
    this.#settings = new SharedSettings(options.config, options.logger);
    options.files.log.row.limitPages(residentLogBytesMax);
  }

  /** The first entry that some data voter may lack. */
  get neededIndex(): LogIndex {
    const { members, raft, reports } = this.#options.member;
    const voters = [...members, ...raft.committedMembership.members].filter(isDataVoter);
    return Math.min(...voters.map(({ id }) => reports.history.securedIndexOf(id))) + 1;
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    this.#noticeDrops();
    if (member.leader === undefined || this.appliedIndex >= member.raft.commitIndex) return;
    member.wake();
    if (clock.monotonicMs() >= this.#nextFetchMs) this.#fetch();
  }

  /** Fetches the state now, unless it covers the entry at `index`. */
  want(index: LogIndex): void {
    this.#wantedIndex = Math.max(this.#wantedIndex, index);
    if (this.appliedIndex < index) this.#fetch();
  }

  /** The member has a new keyspace, from a snapshot. */
  restored(): void {
    if (this.#text !== "") this.#take();
  }

  stop(): void {
    this.#isStopped = true;
    this.#pool.close();
  }

  #noticeDrops(): void {
    const { clock, files, logger, member } = this.#options;
    // A witness that skips entries is always ahead of the last reports, so they are compared with an earlier start of its log.
    const firstIndex = Math.min(this.#behind?.firstIndex ?? Infinity, files.log.firstIndex);
    const behind = member.members.filter((each) => {
      const index = member.reports.history.securedIndexOf(each.id);
      return isDataVoter(each) && index > 0 && index + 1 < firstIndex;
    });
    const nowMs = clock.monotonicMs();
    this.#behind = behind.length === 0 ? null : (this.#behind ?? { firstIndex, sinceMs: nowMs });
    const known = this.#behind !== null && nowMs - this.#behind.sinceMs >= reportDelayMs ? behind : [];
    for (const node of known.filter(({ id }) => !this.droppedForIds.includes(id)))
      logger.warning(
        `This witness no longer has all entries that node ${node.id} at ${formatAddress(node)} lacks, because of witness-log-size or its disk space. ` +
          "Until that node has caught up, the older of those writes are only on the other data nodes",
      );
    this.droppedForIds = known.map(({ id }) => id);
  }

  #fetch(): void {
    const { clock, config, member } = this.#options;
    const { leader } = member;
    if (this.#isFetching || this.#isStopped || leader === undefined) return;
    if (leader.id !== this.#askedId) this.#pool.close();
    this.#askedId = leader.id;
    this.#isFetching = true;
    const address = member.transport.addressOf(leader.id) ?? leader;
    const args = ["RAFT.WITNESS", this.#options.files.identity.clusterId, this.#digest];
    callNode(
      this.#options,
      { address, args, pool: this.#pool, timeoutMs: config.get("election-timeout") },
      (answer) => {
        this.#isFetching = false;
        this.#nextFetchMs = clock.monotonicMs() + fetchIntervalMs;
        if (!this.#isStopped) this.#answered(replyOf(answer));
      },
    );
  }

  #answered(reply: ReplyValue | null): void {
    const refusal = reply?.kind === "error" && reply.text !== errors.notLeader ? reply.text : "";
    if (refusal !== "" && refusal !== this.#lastRefusal)
      this.#options.logger.warning(
        `This witness cannot fetch the users and settings from the leader, and keeps the old ones: ${refusal}`,
      );
    this.#lastRefusal = refusal;
    const [index, digest, text] = reply?.kind === "array" ? reply.items : [];
    if (index?.kind !== "integer" || digest?.kind !== "bulk" || text?.kind !== "bulk") return;
    // A leader that has been replaced may still answer.
    if (Number(index.value) <= this.appliedIndex) return;
    this.appliedIndex = Number(index.value);
    if (digest.text !== this.#digest) {
      this.#digest = digest.text;
      this.#text = text.text;
      this.#take();
    }
    this.#options.fetched();
    this.want(this.#wantedIndex);
  }

  #take(): void {
    const { keyspace } = this.#options.member.replica.stateMachine;
    takeWitnessState(this.#text, keyspace, this.definitions);
    this.#settings.follow(keyspace.settings);
  }
}
