// Whether the voters that a member reaches are a majority, now or without one of them: what can only be done with one is
// refused with the numbers. And whether the voters are as many as `voter-count` asks for.

import { rulesAt } from "../../base/level-rules.ts";
import { type Config } from "../../config/config.ts";
import { levelOf, type Member, type Membership, type NodeId } from "../../raft/types.ts";
import { noNode } from "../../raft/types.ts";
import { errorFor } from "../../resp/errors.ts";
import type { Transport } from "../../peer/transport.ts";

/** A member, as far as it sees the others. */
export interface MemberWithLinks {
  readonly id: NodeId;
  readonly members: readonly Member[];
  readonly transport: Transport;
}

/** How many voters `member` reaches, as an error reply, if those are no majority; else null. */
export function noMajority(member: MemberWithLinks): string | null {
  const { here, voters } = votersBut(noNode, member);
  return here * 2 > voters ? null : errorFor.noMajority(here, voters);
}

/** Why node `id` must stay for now, as an error reply: of the voters without it no majority is reached; else null. */
export function needOf(id: NodeId, member: MemberWithLinks): string | null {
  if (member.members.find((other) => other.id === id)?.voting !== true) return null;
  const { here, voters } = votersBut(id, member);
  return voters === 0 || here * 2 > voters ? null : errorFor.nodeNeeded(id, here, voters);
}

/** How many voters there are without node `id`, and how many of them `member` reaches, itself included. */
function votersBut(id: NodeId, member: MemberWithLinks): { readonly here: number; readonly voters: number } {
  const voters = member.members.filter((other) => other.voting && other.id !== id);
  const here = voters.filter(
    (voter) => voter.id === member.id || member.transport.statistics(voter.id)?.state === "connected",
  );
  return { here: here.length, voters: voters.length };
}

/** How many more members may vote. Learners count as voters. Infinity without `voter-count`, and below its feature level. */
export function vacancyCount(membership: Membership, config: Config): number {
  const count = config.get("voter-count");
  if (count === 0 || !rulesAt(levelOf(membership)).hasWitnesses) return Infinity;
  return count - membership.members.filter(({ staysLearner }) => !staysLearner).length;
}
