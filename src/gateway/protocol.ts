// What a gateway and a node say to each other besides clients' commands. Their link begins with RAFT.GATEWAY, and then carries the frames of
// a link between shards (peer/proxy-codec.ts). The gateway's own requests have the client id 0, and begin with one of these words:
//
//   status clients version          no reply; for INFO gateways
//   report on                       with on = 1, this link gets the gateway's reports (client-reporter.ts): any number of `sample`
//   figures ms { figure name sum }  no reply; what the clients have done in the last milliseconds (server/metrics/gateway-totals.ts)
//   sampled json                    no reply; the `Activity` that the node has asked for with `sample`
//   login user password held        the ticket, or no text for a wrong password. Unless it is `held`, a view with that user comes first
//   ticket user ticket              no reply; proves an earlier login
//   logout user                     no reply; the gateway has dropped that user's ticket
//   sync                            1 once the gateway has all views, messages and changes of keys from before
//   leads term leader-id            1 from a node that follows that leader in that term, or from that leader once a majority has confirmed it
//   history term index crc          1 if the node has committed that entry; 0 from a confirmed leader that has not
//   echo text                       the text; tests whether large packets pass (route-trials.ts)
//   time                            the time by which keys expire, in milliseconds since 1970
//   count monitored                 any number of `{ figure name sum }`, for the calls within the gateway's scripts and
//                                   transactions. With monitored = 1, the report of each has the calls themselves
//   raft.headroom, raft.nowrites    see node/requests/leader-questions.ts
//   follow index kinds              any number of `messages index { sharded channel message }`, with all that the gateway subscribes to
//                                   up to that entry; or `gap` if the node lacks some. The index -1 asks for new messages only.
//                                   `2 user-id loss` among the messages says that a user has lost channels there
//   unfollow                        no reply
//   subscribe all kinds { kind name count }     1 once PUBLISH counts these subscribers. With all = 1 they replace the earlier ones
//   track on                        any number of `keys complete key …`. With complete = 0, as in the first, any key may have changed
//   track 1 marked                  the same, but `marked complete { mark key }` (server/messaging/key-changes.ts)
//   call command argument …         the reply of a local command that the node runs as the request's user
//   cancel request-id               no reply; ends such a call
//   push-users name …               1 once the other shards have these users
//   raft.outcomes { request-id term index waiter-id }     as between shards (forwarding/kept-replies.ts)
//
// `login` and `sync` may carry an `Assumption`, as reads do (read-confirmer.ts).
// Replies are arrays of texts. A request that only a leader can answer is returned by any other node. The node also sends a `MemberView` as
// JSON, with the request id `viewId`: at first, and whenever it changes. While its log grows, a leader sends `term index crc` of its last applied
// entry four times a second, with the id `positionId`.
// Both sides ignore words and fields that they do not know, so that a later version can add some.

import { bytesOf } from "../base/byte-strings.ts";
import { arrayReply, bulkReply } from "../engine/slots/encoded-replies.ts";
import { callIdsFrom } from "../forwarding/link-calls.ts";
import type { Limits } from "../keyspace/limits.ts";
import type { LogIndex, NodeId, Term } from "../raft/types.ts";
import type { Pins } from "../shard-state/pins.ts";
import type { ShardNode } from "../shard-state/remote-shard.ts";
import type { ShardId, SlotRun } from "../shard-state/slot-table.ts";

/** No request has these ids. */
export const viewId = callIdsFrom;
export const positionId = viewId - 1;

export const leadsWord = "leads";
export const echoWord = "echo";

/** `all` on the gateway's home shard. The other shards get every PUBLISH too, so `local` leaves those out. */
export type FollowedKinds = "all" | "local";

/** What a node tells its gateways. */
export interface MemberView {
  readonly shardId: ShardId;
  readonly nodeId: NodeId;
  readonly term: Term;
  /** 0 while none is known. */
  readonly leaderId: NodeId;
  readonly nodes: readonly ShardNode[];
  /** They can only relay, and name the leader. This and `clusterName` are missing below feature level 18. */
  readonly witnesses?: readonly ShardNode[];
  readonly clusterName?: string;
  readonly electionTimeoutMs: number;
  readonly responseTimeoutMs: number;
  /** Only from a leader that serves. */
  readonly state?: ShardState;
  /** With `state`, if the gateway is to confirm its reads itself. */
  readonly voters?: Voters | undefined;
  /** With `state`: of `default` and the users whose tickets this link has presented, those that have changed; in a new term, all. */
  readonly users?: readonly UserView[];
}

/** The newest membership in a leader's log. */
export interface Voters {
  /** Of its entry. */
  readonly index: LogIndex;
  /** With the leader and the witnesses. */
  readonly ids: readonly NodeId[];
}

/** The replicated state that a gateway needs to route and coordinate commands. */
export interface ShardState {
  readonly index: LogIndex;
  /** Of the entry at `index`; missing below feature level 18. */
  readonly crc?: number;
  readonly level: number;
  /** They are not among the nodes of a view. */
  readonly witnessCount: number;
  readonly limits: Limits;
  readonly pins: Pins;
  /** The cluster-wide options in effect, by name. */
  readonly options: readonly (readonly [name: string, text: string])[];
  /** The definitions and aliases of search indexes. */
  readonly indexes: readonly (readonly [kind: "index" | "alias", name: string, text: string])[];
  /** It changes with every SCRIPT FLUSH. */
  readonly flushCount: number;
  /** As in `DefinitionVersions`; missing from a node of version 0.19. */
  readonly usersDigest?: number;
  /** Null while the cluster is the only shard. */
  readonly sharding: {
    readonly slots: readonly Omit<SlotRun, "settledEpoch">[];
    readonly others: readonly {
      readonly id: ShardId;
      readonly level: number;
      readonly nodes: readonly ShardNode[];
    }[];
    /** Shards that have left, or were declared lost. */
    readonly gone: readonly ShardId[];
  } | null;
}

/** One user, without passwords. */
export interface UserView {
  readonly name: string;
  /** The ticket that this link has presented; "" for none. */
  readonly presented: string;
  /** The ticket to use from now on; "" if the presented one is not valid. */
  readonly ticket: string;
  /** As `User.keptText`; "" if the ticket is not valid, except for `default`. */
  readonly text: string;
  /** The password of the login is gone, or the user is off. The ticket is valid only on the links that have accepted it, and not for long. */
  readonly isStale?: true;
}

/** The encoded array of these texts. */
export function encodedTexts(texts: readonly string[]): Uint8Array {
  return bytesOf(arrayReply(texts.map(bulkReply)));
}

/** The names and values that alternate in `texts`. */
export function pairsOf(texts: readonly string[]): (readonly [string, string])[] {
  return texts.flatMap((text, at) => (at % 2 === 0 ? [[text, texts[at + 1] ?? ""] as const] : []));
}
