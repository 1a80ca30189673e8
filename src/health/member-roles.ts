// The roles of a shard's members: as each node reports its own in INFO, and as it lists those of its peers.

import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { type InfoFields, partsOf } from "./info-fields.ts";

/** For a node that does not answer, as the other nodes report it. */
export interface MemberKind {
  readonly isVoter: boolean;
  /** A non-voting replica or a spare. */
  readonly isNonVoting: boolean;
  /** It stores the log and has no data, whether it votes or not. */
  readonly isWitness: boolean;
  /** It waits to replace a voter. */
  readonly isSpare: boolean;
}

/** A member as another node lists it. */
export interface NamedMember {
  readonly address: Address;
  readonly id: number;
  readonly kind: MemberKind;
  /** The node that lists it has a link to it. */
  readonly isLinked: boolean;
  /** Since that node has lost its link; Infinity if it does not say. */
  readonly lostSeconds: number;
  /** That node has tried since its start, and has never had one. */
  readonly isNeverReached: boolean;
  /** Small packets pass between the two, and large ones do not. */
  readonly dropsLargePackets: boolean;
  /** The host from which it has a link to that node, while that has none to it; otherwise "". */
  readonly callingHost: string;
}

/** Returns "" for a missing field of INFO. */
type Field = (name: string) => string;

/** What is assumed of a node that does not answer, and that no other node lists. */
const dataVoter: MemberKind = { isVoter: true, isNonVoting: false, isWitness: false, isSpare: false };

/** A node's own kind. */
export function kindIn(field: Field): MemberKind {
  return {
    isVoter: field("raft_is_voting") !== "no" && field("raft_state") !== "uninitialized",
    isNonVoting: field("raft_is_promotable") === "no",
    isWitness: field("raft_is_witness") === "yes",
    isSpare: field("raft_is_spare") === "yes",
  };
}

/** The kind of a node that does not answer. */
export function listedKind(member: NamedMember | undefined): MemberKind {
  return member?.kind ?? dataVoter;
}

/** The role of a member as people are shown it; "" if it tells none. A witness is never `leader`, because it serves no clients. */
export function roleIn(field: Field): string {
  if (field("raft_is_spare") === "yes") return "spare";
  if (field("raft_is_promotable") === "no") return "non-voting";
  if (field("raft_is_voting") === "no") return "learner";
  return field("raft_is_witness") === "yes" ? "witness" : field("raft_role");
}

interface ShownMember extends Pick<MemberKind, "isWitness" | "isSpare"> {
  readonly role: string;
  readonly priority: number;
}

/** The role with the details that it does not imply, such as `unreachable (witness)` or `follower (priority 2)`. */
export function roleText({ role, priority, isWitness, isSpare }: ShownMember): string {
  const details = [
    ...(isSpare && role !== "spare" ? ["spare"] : []),
    ...(isWitness && role !== "witness" ? ["witness"] : []),
    ...(priority === 0 ? [] : [`priority ${priority}`]),
  ];
  return details.length === 0 ? role : `${role} (${details.join(", ")})`;
}

/** The other members that a node lists. With `isEncrypted`, their addresses have the ports for TLS. */
export function membersIn(fields: InfoFields, isEncrypted: boolean): readonly NamedMember[] {
  return [...fields].flatMap(([name, value]): readonly NamedMember[] => {
    if (!/^raft_node\d+$/.test(name)) return [];
    const parts = partsOf(value);
    const host = parts.get("addr");
    const port = (isEncrypted ? parts.get("tls_port") : undefined) ?? parts.get("port");
    if (host === undefined || port === undefined) return [];
    const kind = {
      isVoter: parts.get("voting") !== "no",
      isNonVoting: parts.get("promotable") === "no",
      isWitness: parts.get("witness") === "yes",
      isSpare: parts.get("spare") === "yes",
    };
    return [
      {
        address: { host, port: Number(port) },
        id: Number(parts.get("id")),
        kind,
        isLinked: parts.get("state") === "connected",
        lostSeconds: Number(parts.get("lost_secs") ?? Infinity),
        isNeverReached: parts.get("conn_oks") === "0" && Number(parts.get("conn_errors")) > 0,
        dropsLargePackets: parts.get("large_packets") === "lost",
        callingHost: parts.get("calls_from") ?? "",
      },
    ];
  });
}

/** The member at `address`, if any. */
export function memberAt(members: readonly NamedMember[], address: Address): NamedMember | undefined {
  return members.find((member) => formatAddress(member.address) === formatAddress(address));
}
