// While this node leads, sends the other shards this shard's addresses and slots, and its gossip about the remaining shards, whenever they
// change. Shards use gossip to redirect clients and to address migrations. A shard with stale gossip sends a client to an old owner, which
// redirects it again.

import { Backoff } from "../base/backoff.ts";
import { rulesAt } from "../base/level-rules.ts";
import { redirectionOf } from "../calls/refusals.ts";
import { settingsArgs } from "../commands/server/settings.ts";
import type { CallOutcome } from "../engine/slots/call-outcome.ts";
import { witnessCountOf } from "../raft/types.ts";
import { gossipArgs, shardCommand } from "../shard-entries/shard-entries.ts";
import { shardedClusterCommand } from "../shard-entries/sharded-cluster-entries.ts";
import { declareLostArgs } from "../shard-entries/takeover-entries.ts";
import { formatAddress } from "../config/parse-value.ts";
import { announcementPrefix } from "../shard-state/client-address.ts";
import { levelOfShard, levelSettingOf } from "../shard-state/remote-levels.ts";
import type { ShardGossip } from "../shard-state/remote-shard.ts";
import type { Shard } from "../shard-state/shard.ts";
import { noShardedCluster } from "../shard-state/sharded-cluster.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { witnessAddressesOf, witnessAddressSettingOf, witnessSettingOf } from "../shard-state/witnesses.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { ShardCalls } from "./shard-calls.ts";

/** The member whose shard is described. */
export type DescribedMember = Pick<
  ShardMember,
  "id" | "lastLeaderId" | "members" | "raft" | "replica" | "tlsPortOf"
>;

export interface ShardGossipOptions extends Pick<ShardEnvironment, "clock"> {
  readonly calls: ShardCalls;
  readonly member: DescribedMember & Pick<ShardMember, "disposition">;
}

/** An entry for a remote shard's log. */
interface GossipEntry {
  readonly about: ShardId;
  /** The entry without its `asOf` index, which changes with every applied entry. */
  readonly content: string;
  readonly args: readonly string[];
}

/** What a remote shard has acknowledged. */
interface SentGossip {
  /** The last state that the shard has received completely; "" if there is none. */
  state: string;
  /** The content of the last entry about each shard. */
  readonly gossip: Map<ShardId, string>;
  /** The address that has answered after others had failed, or to which a witness has redirected. */
  contact?: string | undefined;
  isBusy: boolean;
  readonly backoff: Backoff;
}

/** Keeps the other shards informed, as long as this node leads. */
export class ShardGossiper {
  readonly #options: ShardGossipOptions;
  /** Valid for this term only, because another leader may have sent other gossip since. */
  readonly #sent = new Map<ShardId, SentGossip>();
  #term = 0;

  constructor(options: ShardGossipOptions) {
    this.#options = options;
  }

  /** To be called after entries have been applied, and periodically. */
  tick(): void {
    const { member } = this.#options;
    const { level, shard } = member.replica.stateMachine.keyspace;
    if (shard === null || shard.remoteShards.size === 0 || shard.shardedClusterId === noShardedCluster)
      return;
    const { currentTerm, membershipIndex } = member.raft;
    if (member.disposition !== "serve" || currentTerm !== this.#term) this.#sent.clear();
    this.#term = currentTerm;
    if (member.disposition !== "serve" || member.replica.stateMachine.isWithinEntry) return;
    const announced = announcementsOf(shard.id, member.replica.stateMachine.keyspace.settings);
    const tlsPorts = member.members.map(({ id }) => member.tlsPortOf(id));
    const ownState = `${level} ${membershipIndex} ${shard.revision} ${shard.table.revision} ${tlsPorts.join()} ${announced.join()}`;
    for (const id of shard.remoteShards.keys()) {
      const sent: SentGossip = this.#sent.get(id) ?? {
        state: "",
        gossip: new Map(),
        isBusy: false,
        backoff: new Backoff("call"),
      };
      this.#sent.set(id, sent);
      const witnesses = witnessWords(member, id);
      const state = `${ownState} ${witnesses.length}`;
      if (sent.state === state || sent.isBusy) continue;
      sent.isBusy = true;
      const gossip = [gossipOfMember(shard, member), ...gossipOfOthers(shard, id)].map((one) =>
        entryOf(shard, one),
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
          content: [level, ...witnesses].join(" "),
          args: settingsArgs([levelSettingOf(shard.id), String(level), ...witnesses]),
        });
      const unsent = gossip.filter(({ about, content }) => sent.gossip.get(about) !== content);
      this.#send(id, sent, unsent, (isDelivered) => {
        sent.state = isDelivered ? state : "";
        this.#options.clock.after(sent.backoff.pauseAfter(isDelivered), () => {
          sent.isBusy = false;
          this.tick();
        });
      });
    }
  }

  /** Sends the entries one after the other. */
  #send(
    id: ShardId,
    sent: SentGossip,
    [first, ...rest]: readonly GossipEntry[],
    done: (isDelivered: boolean) => void,
  ): void {
    if (first === undefined) return done(true);
    const addresses = this.#addressesOf(id, sent);
    const nodes = addresses.map((address) => ({ address }));
    this.#options.calls.relay({ shardId: id, args: first.args, nodes }, (answer, failures) => {
      if (failures.length > 0)
        sent.contact = answer === null ? redirectionIn(failures) : addresses[failures.length];
      if (answer === null) return done(false);
      sent.gossip.set(first.about, first.content);
      this.#send(id, sent, rest, done);
    });
  }

  /** In the order in which they are tried. If the data nodes of both shards have moved, only a witness can tell where they are. */
  #addressesOf(id: ShardId, { contact }: SentGossip): readonly string[] {
    const { settings, shard } = this.#options.member.replica.stateMachine.keyspace;
    const dataNodes = shard?.remoteShards.get(id)?.nodes.map(({ address }) => address) ?? [];
    return [
      ...new Set([
        ...(contact === undefined ? [] : [contact]),
        ...dataNodes,
        ...witnessAddressesOf(settings, id),
      ]),
    ];
  }
}

/** The address of the leader that a witness has named in its refusal. */
function redirectionIn(failures: readonly CallOutcome[]): string | undefined {
  const leader = failures
    .map(({ reply }) => redirectionOf(reply.slice(1, -2), { host: "" }))
    .find((address) => address !== null && address.host !== "");
  return leader == null ? undefined : formatAddress(leader);
}

/** The names and texts of the settings about this shard's witnesses, as far as shard `to` knows them. */
function witnessWords({ members, replica }: DescribedMember, to: ShardId): readonly string[] {
  const { keyspace } = replica.stateMachine;
  const rules = rulesAt(Math.min(keyspace.level, levelOfShard(keyspace, to)));
  const { id } = keyspace.shard!;
  const addresses = members.filter(({ isWitness }) => isWitness).map(formatAddress);
  return [
    ...(rules.hasWitnesses ? [witnessSettingOf(id), String(witnessCountOf(members))] : []),
    ...(rules.gossipsWitnessAddresses ? [witnessAddressSettingOf(id), addresses.join(",")] : []),
  ];
}

/** Names and texts of the settings in which the shard's nodes announce addresses to clients. */
function announcementsOf(id: ShardId, settings: ReadonlyMap<string, string>): readonly string[] {
  if (settings.size === 0) return [];
  const prefix = announcementPrefix(id);
  return [...settings].filter(([name]) => name.startsWith(prefix)).flat();
}

function entryOf({ shardedClusterId }: Shard, gossip: ShardGossip): GossipEntry {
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
    .filter(({ id, isWitness, staysLearner }) => !isWitness && (staysLearner !== true || id === lastLeaderId))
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

/** A shard's gossip about all remote shards except `id`. */
function gossipOfOthers(shard: Shard, id: ShardId): readonly ShardGossip[] {
  const gossip: ShardGossip[] = [];
  for (const [other, { asOf, nodes }] of shard.remoteShards)
    if (other !== id) gossip.push({ id: other, asOf, nodes, slots: slotsOwnedBy(shard, other) });
  return gossip;
}

function slotsOwnedBy({ table }: Shard, id: ShardId): ShardGossip["slots"] {
  return table.runs().filter(({ owner }) => owner === id);
}
