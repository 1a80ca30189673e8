// Describes a member to gateways, and tells when that description has changed.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { Config } from "../../config/config.ts";
import { options } from "../../config/options.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { indexKinds } from "../../keyspace/definitions.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import { type Member, noNode, witnessCountOf } from "../../raft/types.ts";
import { levelOfAllShards, levelOfShard } from "../../shard-state/remote-levels.ts";
import type { ShardNode } from "../../shard-state/remote-shard.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { MemberView, ShardState } from "../protocol.ts";
import { votersFor } from "./leader-confirmations.ts";

const sharedOptions = options.filter(({ scope }) => scope === "cluster");

/** Whether the member has what a gateway names in the words of `history`. */
export function hasHistory({ raft, reports }: ClusterMember, words: readonly string[]): boolean {
  const [term = 0, index = 0, crc = -1] = words.map((word) => parseSafeInteger(word) ?? 0);
  return term <= raft.currentTerm && index >= 0 && reports.history.hasCommitted(index, term, crc);
}

/** The words of `history` for the member's last applied entry. */
export function positionOf({ replica, reports }: ClusterMember): readonly string[] {
  const { appliedIndex, appliedTerm } = replica.stateMachine;
  return [appliedTerm, appliedIndex, reports.history.crcAt(appliedIndex)].map(String);
}

function shardNodeOf(member: Member): ShardNode {
  return { id: member.id, address: formatAddress(member), tlsPort: 0 };
}

/** One for each node. */
export class MemberViews {
  /** Rises when the view has changed. */
  revision = 0;
  readonly #config: Config;
  #signature: readonly unknown[] = [];
  #optionsRevision = 0;
  #view: MemberView | null = null;

  constructor(config: Config) {
    this.#config = config;
    for (const { name } of sharedOptions) config.onChange(name, () => void this.#optionsRevision++);
  }

  /** Raises `revision` if the view has changed. O(shards). */
  update(member: ClusterMember): void {
    const { disposition, members, raft, replica } = member;
    const { keyspace } = replica.stateMachine;
    const { definitions, shard } = keyspace;
    const signature = [
      ...[member, raft.currentTerm, raft.leaderId, disposition, members, this.#optionsRevision],
      ...[raft.membershipIndex, replica.reads.proof()],
      ...[this.#config.get("election-timeout"), this.#config.get("response-timeout")],
      ...[keyspace, keyspace.level, keyspace.limits, keyspace.pins, levelOfAllShards(keyspace)],
      ...[
        definitions.revision("index"),
        definitions.revision("alias"),
        definitions.clearCount,
        member.users.digest,
      ],
      ...[shard, shard?.revision, shard?.table.revision, shard?.departed.size, shard?.lost.size],
    ];
    if (signature.every((each, at) => each === this.#signature[at])) return;
    this.#signature = signature;
    this.#view = null;
    this.revision++;
  }

  /** The view at the last `update`, without users. */
  viewOf(member: ClusterMember, shardId: ShardId): MemberView {
    const { disposition, id, members, raft } = member;
    return (this.#view ??= {
      shardId,
      nodeId: id,
      term: raft.currentTerm,
      leaderId: member.isLedByWitness ? noNode : raft.leaderId,
      nodes: members
        .filter((each) => !each.isWitness && (each.staysLearner !== true || each.id === raft.leaderId))
        .map(shardNodeOf),
      witnesses: members.filter(({ isWitness }) => isWitness).map(shardNodeOf),
      clusterName: this.#config.get("cluster-name"),
      electionTimeoutMs: this.#config.get("election-timeout"),
      responseTimeoutMs: this.#config.get("response-timeout"),
      ...(disposition === "serve" && { state: this.#stateOf(member), voters: votersFor(member) }),
    });
  }

  #stateOf({ members, replica, reports, users }: ClusterMember): ShardState {
    const { appliedIndex, keyspace } = replica.stateMachine;
    const { definitions, level, limits, pins, shard } = keyspace;
    return {
      index: appliedIndex,
      crc: reports.history.crcAt(appliedIndex),
      level,
      witnessCount: witnessCountOf(members),
      limits,
      pins,
      options: sharedOptions.map(({ name }) => [name, this.#config.text(name)]),
      indexes: indexKinds.flatMap((kind) =>
        Array.from(definitions.entries(kind), ([name, text]) => [kind, name, text] as const),
      ),
      flushCount: definitions.clearCount,
      usersDigest: users.digest,
      sharding: shard && {
        slots: shard.table.runs(),
        others: Array.from(shard.remoteShards, ([id, { nodes }]) => ({
          id,
          level: levelOfShard(keyspace, id),
          nodes,
        })),
        gone: [...shard.departed, ...shard.lost.keys()],
      },
    };
  }
}
