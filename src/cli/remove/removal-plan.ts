// Which members `vlot remove` means, and whether their shards can do without them. The leaders check each removal again.

import { formatAddress } from "../../config/parse-value.ts";
import { ShardError } from "../shard/shard-session.ts";
import type { Member, ShardMembers } from "./members.ts";

/** A machine as the operator has named it. `hosts` are the IP addresses of `host`. */
export type MachineName =
  | { readonly kind: "id"; readonly id: number }
  | {
      readonly kind: "host";
      readonly host: string;
      readonly hosts: readonly string[];
      readonly port: number | null;
    };

export interface Removal {
  readonly shard: ShardMembers;
  readonly member: Member;
}

/**
 * The machine's members, in the order of their removal. The node that was named, or else the first one, comes last, so that the same command
 * continues after an interruption. Throws ShardError if the name fits several members of one shard.
 */
export function removalsOf(shards: readonly ShardMembers[], name: MachineName): readonly Removal[] {
  const all = allOf(shards).toReversed();
  const named = name.kind === "id" ? all.filter(({ member }) => member.id === name.id) : atHost(all, name);
  const removals = [
    ...all.filter((one) => !named.includes(one) && named.some((other) => areSiblings(one, other))),
    ...named,
  ];
  const isOneMachine =
    name.kind === "host" || named.every((one) => one === named[0] || areSiblings(one, named[0]!));
  if (!isOneMachine || new Set(removals.map(({ shard }) => shard)).size < removals.length)
    throw new ShardError(`that fits several members: name one of ${addressesIn(named)}`);
  return removals;
}

/** A member that is listed under the name goes before one at the address to which the name leads now. */
function atHost(
  all: readonly Removal[],
  { host, hosts, port }: MachineName & { readonly kind: "host" },
): readonly Removal[] {
  const atPort = all.filter(({ member }) => port === null || member.address.port === port);
  const listed = atPort.filter(({ member }) => member.address.host === host);
  return listed.length > 0
    ? listed
    : atPort.filter(({ member }) => member.hosts.some((each) => hosts.includes(each)));
}

/** Whether one `processes` runs both. */
function areSiblings(one: Removal, other: Removal): boolean {
  const [own, its] = [one.member, other.member];
  if (one.shard === other.shard || one.shard.portOffset === null || other.shard.portOffset === null)
    return false;
  return (
    own.address.port - one.shard.portOffset === its.address.port - other.shard.portOffset &&
    (own.address.host === its.address.host || own.hosts.some((host) => its.hosts.includes(host)))
  );
}

/** For each machine with members that are down, the first of them. */
export function machinesDown(shards: readonly ShardMembers[]): readonly Removal[] {
  const down = allOf(shards).filter(({ member }) => !member.isUp);
  return down.filter((one, at) => !down.slice(0, at).some((other) => areSiblings(one, other)));
}

/** Why the member has to stay; null if it may go. */
export function refusalOf({ shard, member }: Removal): string | null {
  if (!member.isVoter) return null;
  const name = formatAddress(member.address);
  const voters = shard.members.filter((other) => other.isVoter && other !== member);
  const down = voters.filter(({ isUp }) => !isUp);
  const dataCount = voters.filter(({ isWitness }) => !isWitness).length;
  if (dataCount === 0) return `${name} is the only voter with the data of its shard. Add a machine first`;
  if (2 * down.length >= voters.length)
    return `without ${name}, its shard would have no majority. First start or remove ${down.map(({ address }) => formatAddress(address)).join(", ")}`;
  if (2 * dataCount < voters.length)
    return `without ${name}, most voters would be witnesses. Remove a witness first`;
  return member.hasOnlyCopy
    ? `${name} has the only current copy of its data. Wait until another node has caught up`
    : null;
}

/** Whether the member works, and its shard cannot survive a failure without it. */
export function endsFaultTolerance({ shard, member }: Removal): boolean {
  const voters = shard.members.filter(
    (other) => other !== member && (other.isVoter || (other.isSpare && other.isUp)),
  );
  return member.isUp && member.isVoter && 2 * (voters.filter(({ isUp }) => isUp).length - 1) <= voters.length;
}

/** For messages. */
export function addressesIn(removals: readonly Removal[]): string {
  return removals
    .map(({ member }) => formatAddress(member.address))
    .sort()
    .join(", ");
}

function allOf(shards: readonly ShardMembers[]): readonly Removal[] {
  return shards.flatMap((shard) => shard.members.map((member) => ({ shard, member })));
}
