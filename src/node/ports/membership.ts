// Passes requests for changes of membership and leadership to the member's administration, after the checks that any node can make.

import type { Address } from "../../config/option.ts";
import type { AddResult, AdministrationPort, MembershipPort } from "../../engine/ports/membership-port.ts";
import { isSameAddress, refusals } from "../../peer/hello.ts";
import type { Newcomer } from "../../raft/types.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { noMajority } from "../membership/majority.ts";
import type { NodeLife } from "../life/node-life.ts";
import { askLeader, type CallingNode } from "../../calls/node-call.ts";
import type { Done } from "../../engine/requests/request.ts";
import type { MemberSource } from "./member-source.ts";

type Source = MemberSource<
  "administration" | "id" | "joinCheck" | "leader" | "level" | "members" | "raft" | "transport" | "voterCount"
> &
  Pick<NodeLife, "leave">;

/** Only `leave` and `usedNodeIds` may be called on a node without a cluster. */
export class NodeMembership implements MembershipPort {
  readonly #source: Source;
  readonly #caller: CallingNode;
  readonly #leaderError: () => string | null;

  /** `leaderError` is as `ClusterPort.leaderError`. */
  constructor(source: Source, caller: CallingNode, leaderError: () => string | null) {
    this.#source = source;
    this.#caller = caller;
    this.#leaderError = leaderError;
  }

  leave(done: Done): void {
    const remove = (removed: Done): void => {
      const { administration, id, leader, raft } = this.#source.wakeMember();
      if (raft.role === "leader") administration.removeNode(id, removed);
      else askLeader(this.#caller, leader, ["RAFT.NODE", "REMOVE", String(id)], removed);
    };
    this.#source.leave(remove, done);
  }

  handOverVote(id: number, done: Done): void {
    const { leader, raft, voterCount } = this.#source.wakeMember();
    if (raft.role !== "leader") askLeader(this.#caller, leader, ["RAFT.NODE", "HANDOVER", String(id)], done);
    else done(voterCount.handOver(id) ? null : errors.handoverPending);
  }

  levelError(level: number): string | null {
    const needed = this.#source.wakeMember().level;
    return level < needed ? refusals.level(level, needed) : null;
  }

  addNode(newcomer: Newcomer, done: (result: AddResult) => void): void {
    const member = this.#source.wakeMember();
    const error = this.#leaderError();
    if (error === null) return member.administration.addNode(newcomer, done);
    done({ error: error === errors.clusterDown ? (noMajority(member) ?? error) : error });
  }

  admitNode(address: Address, done: Done): void {
    const member = this.#source.wakeMember();
    if (this.#leaderError() !== null || member.members.some((each) => isSameAddress(each, address)))
      return done(null);
    member.joinCheck.admit(address, (error) =>
      done(this.#source.member === member ? (error ?? this.#leaderError()) : errors.clusterDown),
    );
  }

  checkNode(address: Address, done: Done): void {
    this.#source.wakeMember().joinCheck.checkOwn(address, done);
  }

  moveNode(
    id: number,
    address: Address,
    asker: "node" | "operator",
    done: (result: AddResult) => void,
  ): void {
    const { administration, members, transport } = this.#source.wakeMember();
    transport.tryAt(id, address);
    const linked = transport.addressOf(id);
    const isAccepted = linked !== null && isSameAddress(linked, address);
    // The links decide which process is the member.
    const isInDoubt = asker === "node" && !isAccepted && members.some((member) => member.id === id);
    const error = this.#leaderError() ?? (isInDoubt ? errorFor.moveInDoubt(id) : null);
    if (error === null) administration.moveNode(id, address, done);
    else done({ error });
  }

  claimError(id: number, address: Address, clusterName?: string): string | null {
    const member = this.#source.wakeMember();
    const hasOtherName = clusterName !== undefined && clusterName !== this.#caller.config.get("cluster-name");
    // At a member's address, the name may differ because the cluster is being given one.
    if (hasOtherName && !member.members.some((each) => isSameAddress(each, address)))
      return errors.otherClusterName;
    const listed = member.members.find((each) => each.id === id);
    if (listed === undefined || (id !== member.id && !member.transport.isWhereListed(id))) return null;
    return isSameAddress(listed, address) ? errorFor.addressInDoubt(id) : errorFor.nodeElsewhere(id);
  }

  rejoinError(id: number): string | null {
    const { members, timedOutIds, usedIds } = this.#source.wakeMember().raft.committedMembership;
    if (timedOutIds?.includes(id) === true) return null;
    // The node has heard of its removal before this one has seen it committed.
    if (members.some((member) => member.id === id)) return errors.votingChangeInProgress;
    return usedIds.includes(id) ? errors.nodeIdRemoved : errors.nodeIdUnknown;
  }

  get administration(): AdministrationPort {
    return this.#source.wakeMember().administration;
  }

  usedNodeIds(): readonly number[] {
    return this.#source.member?.raft.membership.usedIds ?? [];
  }
}
