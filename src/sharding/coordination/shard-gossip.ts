// Tells the other shards where this one is and which slots it owns, and what it has heard of the rest, whenever that changes and this
// node leads. They send clients by it, and moves. Who has not heard sends a client to an old owner, which sends it on.

import { rulesAt } from "../../base/level-rules.ts";
import { settingsArgs } from "../../commands/server/settings.ts";
import { gossipArgs, shardCommand } from "../entries/shard-entries.ts";
import { shardedClusterCommand } from "../entries/sharded-cluster-entries.ts";
import { declareLostArgs } from "../entries/takeover-entries.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { announcementPrefix } from "../state/client-address.ts";
import { levelSettingOf } from "../state/remote-levels.ts";
import type { ShardGossip } from "../state/remote-shard.ts";
import type { Shard } from "../state/shard.ts";
import { noShardedCluster } from "../state/sharded-cluster.ts";
import type { ShardId } from "../state/slot-table.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { ShardCalls } from "./shard-calls.ts";

/** The member that tells. */
export type DescribedMember = Pick<
  ShardMember,
  "id" | "lastLeaderId" | "members" | "raft" | "replica" | "tlsPortOf"
>;

export interface ShardGossipOptions extends Pick<ShardEnvironment, "clock"> {
  readonly calls: ShardCalls;
  readonly member: DescribedMember & Pick<ShardMember, "disposition">;
}

/** Whoever has yet to enter the sharded cluster, or to get up again, is told later: soon at first. */
const retryMsMin = 20;
const retryMsMax = 500;

/** Something that another shard is to write into its log. */
interface Word {
  readonly about: ShardId;
  /** All but its age, which moves with every entry. */
  readonly content: string;
  readonly args: readonly string[];
}

/** What another shard has been told. */
interface Told {
  /** The whole up to which it knows everything; "" while it does not. */
  state: string;
  /** The content of the last word about each shard. */
  readonly gossip: Map<ShardId, string>;
  isBusy: boolean;
  retryMs: number;
}

/** Keeps the other shards informed, as long as this node leads. */
export class ShardGossiper {
  readonly #options: ShardGossipOptions;
  /** Of this term alone, as another leader may have told them something since. */
  readonly #told = new Map<ShardId, Told>();
  #term = 0;

  constructor(options: ShardGossipOptions) {
    this.#options = options;
  }

  /** To be called when entries have been applied, and now and then. */
  look(): void {
    const { member } = this.#options;
    const { level, shard } = member.replica.stateMachine.keyspace;
    if (shard === null || shard.remoteShards.size === 0 || shard.shardedClusterId === noShardedCluster)
      return;
    const { currentTerm, membershipIndex } = member.raft;
    if (member.disposition !== "serve" || currentTerm !== this.#term) this.#told.clear();
    this.#term = currentTerm;
    if (member.disposition !== "serve" || member.replica.stateMachine.isWithinEntry) return;
    const announced = announcementsOf(shard.id, member.replica.stateMachine.keyspace.settings);
    const tlsPorts = member.members.map(({ id }) => member.tlsPortOf(id));
    const state = `${level} ${membershipIndex} ${shard.revision} ${shard.table.revision} ${tlsPorts.join()} ${announced.join()}`;
    for (const id of shard.remoteShards.keys()) {
      const told = this.#told.get(id) ?? { state: "", gossip: new Map(), isBusy: false, retryMs: retryMsMin };
      this.#told.set(id, told);
      if (told.state === state || told.isBusy) continue;
      told.isBusy = true;
      const gossip = [gossipOfMember(shard, member), ...gossipOfOthers(shard, id)].map((one) =>
        wordOf(shard, one),
      );
      for (const departed of shard.departed)
        gossip.push({
          about: departed,
          content: "",
          args: [shardedClusterCommand.name, "part", id, departed],
        });
      // Last, as a shard of an older build refuses it.
      if (announced.length > 0)
        gossip.push({
          about: announcementPrefix(shard.id),
          content: announced.join(" "),
          args: settingsArgs(announced),
        });
      for (const [other, lost] of shard.lost)
        gossip.push({
          about: `lost ${other}`,
          content: lost.successor,
          args: declareLostArgs(shard.shardedClusterId, other, lost),
        });
      // After all else, which a build before level 14 has to get although it refuses this.
      if (rulesAt(level).gossipsLevel)
        gossip.push({
          about: levelSettingOf(shard.id),
          content: String(level),
          args: settingsArgs([levelSettingOf(shard.id), String(level)]),
        });
      const unheard = gossip.filter(({ about, content }) => told.gossip.get(about) !== content);
      this.#tell(id, told, unheard, (isTold) => {
        told.state = isTold ? state : "";
        told.retryMs = isTold ? retryMsMin : Math.min(2 * told.retryMs, retryMsMax);
        this.#options.clock.after(isTold ? 0 : told.retryMs, () => {
          told.isBusy = false;
          this.look();
        });
      });
    }
  }

  /** One after the other. */
  #tell(id: ShardId, told: Told, [first, ...rest]: readonly Word[], done: (isTold: boolean) => void): void {
    if (first === undefined) return done(true);
    this.#options.calls.relay({ shardId: id, args: first.args }, (answer) => {
      if (answer === null) return done(false);
      told.gossip.set(first.about, first.content);
      this.#tell(id, told, rest, done);
    });
  }
}

/** Names and texts of the settings in which the shard's nodes announce addresses to clients. */
function announcementsOf(id: ShardId, settings: ReadonlyMap<string, string>): readonly string[] {
  if (settings.size === 0) return [];
  const prefix = announcementPrefix(id);
  return [...settings].filter(([name]) => name.startsWith(prefix)).flat();
}

function wordOf({ shardedClusterId }: Shard, gossip: ShardGossip): Word {
  return {
    about: gossip.id,
    content: gossipArgs({ ...gossip, asOf: 0 }).join(" "),
    args: [shardCommand.name, "hear", ...gossipArgs(gossip), shardedClusterId],
  };
}

/** What a member knows of its own shard. */
export function gossipOfMember(shard: Shard, member: DescribedMember): ShardGossip {
  const { members, lastLeaderId } = member;
  // Not the commit index: the slots are those of the applied state, and a second gossip with the same index would be ignored.
  const { appliedIndex } = member.replica.stateMachine;
  // Other shards take half of these nodes for the copies that a write surely has (WAIT), and should not forward to a distant replica.
  const leaderFirst = members
    .filter(({ id, staysLearner }) => staysLearner !== true || id === lastLeaderId)
    .sort((a, b) => Number(b.id === lastLeaderId) - Number(a.id === lastLeaderId));
  return {
    id: shard.id,
    asOf: appliedIndex,
    nodes: leaderFirst.map(({ id, host, port }) => ({
      id,
      address: formatAddress({ host, port }),
      tlsPort: member.tlsPortOf(id),
    })),
    slots: slotsOwnedBy(shard, shard.id),
  };
}

/** What a shard has heard of those other than `id`. */
function gossipOfOthers(shard: Shard, id: ShardId): readonly ShardGossip[] {
  const gossip: ShardGossip[] = [];
  for (const [other, { asOf, nodes }] of shard.remoteShards)
    if (other !== id) gossip.push({ id: other, asOf, nodes, slots: slotsOwnedBy(shard, other) });
  return gossip;
}

function slotsOwnedBy({ table }: Shard, id: ShardId): ShardGossip["slots"] {
  return table.runs().filter(({ owner }) => owner === id);
}
