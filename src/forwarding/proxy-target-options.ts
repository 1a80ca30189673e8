// What the leader's side of the proxy (proxy-target.ts) needs of its node, and of a link.

import type { ByteRange } from "../base/byte-range.ts";
import type { Users } from "../engine/permissions/users.ts";
import type { Unblocking } from "../commands/waiting/unblock.ts";
import type { FoundCall } from "../engine/slots/named-keys.ts";
import type { CommandTable, FoundCommand } from "../engine/table.ts";
import type { ProxyRequest, ProxyResponse } from "../peer/proxy-codec.ts";
import type { ProxySession } from "../peer/incoming-link.ts";
import type { NodeId, Term } from "../raft/types.ts";
import type { AdmittingLeader } from "../engine/requests/leader-admission.ts";
import type { SentWrite } from "./kept-replies.ts";
import type { PassedFrom, Request, Requester } from "../engine/requests/request.ts";

/** What the stand-ins need of the node. */
export interface ProxyTargetOptions extends AdmittingLeader {
  readonly commands: CommandTable;
  /** What becomes of commands now: `wait` while this node leads but cannot serve, `refuse` while it does not lead. */
  readonly standing: () => "serve" | "wait" | "refuse";
  /** If this node serves and has locked keys, for which it hands reads back: calls `offer` at the end of the turn, and returns true. */
  readonly offersAgain?: (offer: () => void) => boolean;
  /** The error reply to a command that was held too long. */
  readonly waitRefusal: () => string | null;
  /**
   * The redirect for a node of another shard, to a third shard or to the leader of this one. Null if the command belongs here, or its place
   * is unknown. For a follower it is given only from the feature level at which followers can route a returned command again.
   */
  readonly redirection: (
    call: Pick<Request, "command" | "args" | "dbIndex">,
    isOfOtherShard: boolean,
  ) => string | null;
  /** As `Sharding.isMisrouted`. */
  readonly isMisrouted: (request: Request) => boolean;
  /** The users in the applied state. */
  readonly users: () => Users;
  /** The current term. */
  readonly term: () => Term;
  readonly monotonicMs: () => number;
  /** The arguments with which the blocked command of that id would be resent. */
  readonly argsOfWaiter: (waiterId: number) => readonly string[];
  /** As `KeptReplies.keep`. */
  readonly keep: (origin: PassedFrom, encoded: ByteRange | null) => void;
  /** As `KeptReplies.keepDropped`. */
  readonly keepDropped?: (origin: PassedFrom, rest: readonly string[]) => void;
  /** `done` gets this node's term, or 0 if its cluster keeps no replies yet; its applied index; and the outcome of each of the writes. */
  readonly findOutcomes: (
    session: ProxySession,
    writes: readonly SentWrite[],
    done: (texts: readonly string[]) => void,
  ) => void;
  /** A request that came through node `from` has been executed. */
  readonly executed?: (from: NodeId, request: Request) => void;
  /** Takes the link calls that are questions for the leader. */
  readonly answers?: {
    take(asker: object, item: ProxyRequest, respond: (response: ProxyResponse) => void): boolean;
  };
  /** As `Raft.announceCommit`. */
  readonly announceCommit: () => void;
  /** The requester is gone: it waits for nothing any more. */
  readonly forget: (requester: Requester) => void;
  /** As `DeferredPops.logAsReturned`. */
  readonly logAsReturned: (origin: PassedFrom) => void;
  /** Ends the waiting of its command; `done` is told whether it has waited. */
  readonly unblock: (requester: Requester, how: Unblocking, done: (hasWaited: boolean) => void) => void;
}

/** The link of another node, or of a gateway. */
export interface TargetSession extends ProxySession {
  readonly gateway?: {
    /** The request as it is to run, or the error reply if the gateway may not make it. */
    admit(item: ProxyRequest, found: FoundCommand): ProxyRequest | string;
    /** Whether the gateway's own confirmation will do for this read. */
    confirms(item: ProxyRequest): boolean;
    /** Whether this node can log the read now. */
    mayLog(read: FoundCall): boolean;
    /** Ends the link if the gateway has missed a sign of life. */
    dropIfSilent(): void;
  };
}
