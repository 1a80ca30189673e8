// The members of all shards as their leaders list them, for `vlot remove`.

import type { Address } from "../../config/option.ts";
import { type MemberKind, membersIn } from "../../health/member-roles.ts";
import type { NodeView } from "../../health/node-view.ts";
import { addressesOf } from "../../health/phrases.ts";
import type { Credentials } from "../../peer/hello.ts";
import { reportOf } from "../ask-node.ts";
import { commandNetwork, isEncrypting } from "../encryption.ts";
import { addressArgument } from "../flags.ts";
import { hostsOf } from "../member-address.ts";
import { clusterPoller } from "../polled-cluster.ts";
import { ShardError, type ShardSession } from "../shard/shard-session.ts";

export interface Member extends Pick<MemberKind, "isVoter" | "isWitness" | "isSpare"> {
  readonly id: number;
  /** As the other members list it. */
  readonly address: Address;
  /** Where this process asks it. */
  readonly askedAt: Address;
  /** The IP addresses of its host. */
  readonly hosts: readonly string[];
  /** It answers, and its leader has a link to it. */
  readonly isUp: boolean;
  /** No other data voter keeps up with the log. */
  readonly hasOnlyCopy: boolean;
}

export interface ShardMembers {
  /** The leader first. */
  readonly members: readonly Member[];
  /** With `processes`, how far its ports are above those of the first shard; null without. */
  readonly portOffset: number | null;
}

/** Throws ShardError, a transient one while a shard has no leader. */
export async function membersOfShards(
  session: ShardSession,
  start: Address,
  login: Credentials | null,
): Promise<readonly ShardMembers[]> {
  const { shards } = await clusterPoller(start, login, true).poll();
  const found = await Promise.all(shards.map(({ nodes }) => membersOf(nodes, login)));
  const { members, portOffset } = found[0]!;
  // The poller sees only one shard if the first node cannot list the others.
  if (portOffset !== null && (await session.placesAt(members[0]!.askedAt)).length > found.length)
    throw new ShardError("the node does not list all shards yet", true);
  return found;
}

async function membersOf(nodes: readonly NodeView[], login: Credentials | null): Promise<ShardMembers> {
  const answering = nodes.filter(({ problem }) => problem === null);
  const reports = await Promise.all(
    answering.map(({ address }) => reportOf(addressArgument(address), login)),
  );
  const at = answering.findIndex(({ role }) => role === "leader");
  const [leader, report] = [answering[at], reports[at]];
  if (leader === undefined || report?.fields.get("raft_role") !== "leader")
    throw new ShardError(
      `${addressesOf(nodes)} have no leader, which a removal needs: see vlot doctor`,
      true,
    );
  const listed = reports.flatMap(({ fields }) => membersIn(fields, isEncrypting()));
  const own = {
    id: leader.id!,
    address: listed.find(({ id }) => id === leader.id)?.address ?? report.address,
    kind: leader,
    isLinked: true,
  };
  const members = [own, ...membersIn(report.fields, isEncrypting())].map(
    async ({ id, address, kind: { isVoter, isWitness, isSpare }, isLinked }): Promise<Member> => {
      const askedAt = reports.find(({ fields }) => fields.get("raft_node_id") === String(id))?.address;
      return {
        id,
        address,
        isVoter,
        isWitness,
        isSpare,
        askedAt: askedAt ?? address,
        hosts: await hostsOf(address, commandNetwork),
        isUp: isLinked && askedAt !== undefined,
        hasOnlyCopy: id === leader.id && leader.currentCopies === 1,
      };
    },
  );
  return {
    members: await Promise.all(members),
    portOffset: (leader.processes ?? 1) > 1 ? leader.processOffset : null,
  };
}
