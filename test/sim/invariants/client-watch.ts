// What clients ask a node and what it answers, seen on the wire: that a write is acknowledged only when it is in a
// committed entry (7), and that a read is answered from a state that is new enough, by a leader that could know so (11).
//
// A command that a follower passes on is seen twice: its write is judged where the client is told, its read where the
// leader answers the follower.

import { usesAllShards } from "../../../src/engine/shard-facts.ts";
import { isScript } from "../../../src/engine/slots/named-keys.ts";
import type { CommandTable } from "../../../src/engine/table.ts";
import { callsNoWritesScript } from "../../../src/commands/scripting/no-writes.ts";
import { slotOfCall } from "../../../src/engine/slots/ownership.ts";
import type { LogIndex, Membership, Term } from "../../../src/raft/types.ts";
import { ReplyParser, type ReplyValue } from "../../../src/resp/reply-parser.ts";
import { StringRequestParser } from "../../support/string-parser.ts";
import { noPins } from "../../../src/shard-state/pins.ts";
import { textOf } from "../world/virtual-client.ts";
import type { ClientTap } from "../world/virtual-network.ts";
import type { VirtualEnd } from "../world/virtual-stream.ts";
import type { ReferenceState } from "./reference-state.ts";
import { Violation } from "./violation.ts";
import type { WatchedNode } from "./watched-node.ts";

/** A command under way, and how things stood when it came. */
interface Asked {
  readonly args: readonly string[];
  readonly kind: "read" | "write" | "other";
  /** The node that it came to; null when there was none. */
  readonly node: WatchedNode | null;
  readonly committedIndex: LogIndex;
  /** The term that the node led, 0 when none. */
  readonly ledTerm: Term;
  readonly lastIndex: LogIndex;
  readonly roundSent: number;
  readonly hadLease: boolean;
  /** By the node's clock. */
  readonly clockMs: number;
  readonly membership: Membership | null;
  /** Its keys are another shard's, by what the node knew. */
  readonly isElsewhere: boolean;
}

interface Conversation {
  readonly requests: StringRequestParser;
  readonly replies: ReplyParser;
  readonly open: Asked[];
  isFollowed: boolean;
  /** READONLY was sent: its reads need not be answered from the newest state (stale-reads.test.ts looks at them). */
  takesOldData: boolean;
}

const limits = { maxBulkBytes: 1 << 30 };

export interface ClientWatchOptions {
  readonly commands: CommandTable;
  /** Looks at the node on a machine, and gives it; null when there is none. */
  readonly nodeOn: (host: string) => WatchedNode | null;
  /** Of the other shards beside a node's cluster. */
  readonly referencesBeside: (node: WatchedNode) => readonly ReferenceState[];
  /** Somebody asks the node on a machine to hold an election. */
  readonly electionAsked: (host: string) => void;
  /** It has answered: the election, if it holds one, has begun. */
  readonly electionAnswered: (host: string) => void;
}

export class ClientWatch implements ClientTap {
  readonly #options: ClientWatchOptions;
  readonly #conversations = new WeakMap<VirtualEnd, Conversation>();
  /** Commands that one machine has passed on to another, by both and the id of the request. */
  readonly #passedOn = new Map<string, Map<number, Asked>>();
  /** By machine: how many nil replies CLIENT UNBLOCK has asked for and not got. */
  readonly #unblocks = new Map<string, number>();
  /** Answers that were judged. */
  reads = 0;
  writes = 0;

  constructor(options: ClientWatchOptions) {
    this.#options = options;
  }

  received(end: VirtualEnd, bytes: Uint8Array): void {
    let conversation = this.#conversations.get(end);
    if (conversation === undefined) this.#conversations.set(end, (conversation = newConversation()));
    if (!conversation.isFollowed) return;
    conversation.requests.push(bytes);
    for (let args = conversation.requests.next(); args !== null; args = conversation.requests.next()) {
      // From here on replies may be left out, or come without a request.
      if (/^(client reply|monitor)$/i.test(args.slice(0, 2).join(" "))) conversation.isFollowed = false;
      if (/^client unblock \d+( timeout)?$/i.test(args.length <= 4 ? args.join(" ") : ""))
        this.#unblocks.set(end.host, (this.#unblocks.get(end.host) ?? 0) + 1);
      if (asksElection(args)) this.#options.electionAsked(end.host);
      if (/^(readonly|readwrite|reset)$/i.test(args[0] ?? ""))
        conversation.takesOldData = /^readonly$/i.test(args[0] ?? "");
      const asked = this.#ask(end.host, args);
      const isFree = conversation.takesOldData && (asked.kind === "read" || this.#callsNoWritesScript(asked));
      conversation.open.push(isFree ? { ...asked, kind: "other" } : asked);
    }
    if (conversation.requests.error !== null) conversation.isFollowed = false;
  }

  answered(end: VirtualEnd, bytes: Uint8Array): void {
    const conversation = this.#conversations.get(end);
    if (conversation === undefined || !conversation.isFollowed) return;
    const { replies, open } = conversation;
    replies.push(bytes);
    for (let reply = replies.next(); reply !== null; reply = replies.next()) {
      if (reply.kind === "push") continue;
      const asked = open.shift();
      if (asked === undefined) continue;
      if (asksElection(asked.args)) {
        this.#options.nodeOn(end.host);
        this.#options.electionAnswered(end.host);
      }
      if (isResult(reply) && !this.#isUnblocked(asked, reply, end.host))
        this.#judge(this.#asAnswered(asked, reply), end.host);
    }
  }

  /** A pop that has found nothing need not be in the log. It is a read, which is judged here if the client's own node leads. */
  #asAnswered(asked: Asked, reply: ReplyValue): Asked {
    const found = asked.kind === "write" && isEmpty(reply) ? this.#options.commands.lookup(asked.args) : null;
    if (
      found?.kind !== "command" ||
      found.command.scope !== "data" ||
      found.command.findsNothing === undefined
    )
      return asked;
    const raft = asked.node?.member.raft;
    return {
      ...asked,
      kind: raft?.role === "leader" && raft.currentTerm === asked.ledTerm ? "read" : "other",
    };
  }

  /** The nil of a blocking command that CLIENT UNBLOCK has ended does not say that the command has run. */
  #isUnblocked({ args }: Asked, reply: ReplyValue, host: string): boolean {
    const count = this.#unblocks.get(host) ?? 0;
    const found = count > 0 && reply.kind === "nil" ? this.#options.commands.lookup(args) : null;
    if (found?.kind !== "command" || found.command.scope !== "data") return false;
    if (found.command.waits?.(args) !== true) return false;
    this.#unblocks.set(host, count - 1);
    return true;
  }

  /** The process on `host` is gone, and who had asked it anything. */
  stopped(host: string): void {
    for (const key of this.#passedOn.keys())
      if (key.startsWith(`${host} `) || key.endsWith(` ${host}`)) this.#passedOn.delete(key);
  }

  /** The follower on `from` passes a command on to the leader on `to`. */
  passedOn(from: string, to: string, requestId: number, args: readonly string[]): void {
    const key = `${from} ${to}`;
    let open = this.#passedOn.get(key);
    if (open === undefined) this.#passedOn.set(key, (open = new Map()));
    open.set(requestId, this.#ask(to, args));
  }

  /** The node on `from` answers a command that `to` had passed on; `isError`: not with a result. */
  passedBack(from: string, to: string, requestId: number, isError: boolean): void {
    const open = this.#passedOn.get(`${to} ${from}`);
    const asked = open?.get(requestId);
    open?.delete(requestId);
    if (asked === undefined || isError || asked.kind !== "read") return;
    const node = this.#options.nodeOn(from);
    if (node !== null && node === asked.node) this.#judgeRead(asked, node);
  }

  #ask(host: string, args: readonly string[]): Asked {
    const found = this.#options.commands.lookup(args);
    const isData = found.kind === "command" && found.command.scope === "data";
    const kind = !isData ? "other" : found.isWrite ? "write" : "read";
    const node = kind === "other" ? null : this.#options.nodeOn(host);
    const raft = node?.member.raft ?? null;
    return {
      args: (isData ? found.beforeLogging?.(args) : null) ?? args,
      kind,
      node,
      committedIndex: node?.cluster.invariants.committedIndex ?? 0,
      ledTerm: raft?.role === "leader" ? raft.currentTerm : 0,
      lastIndex: raft?.lastIndex ?? 0,
      roundSent: node?.cluster.confirmations.roundSent(node.id) ?? 0,
      hadLease: node?.hasLease === true,
      clockMs: node?.clockMs ?? 0,
      membership: raft?.membership ?? null,
      isElsewhere: this.#isElsewhere(node, args),
    };
  }

  /** A follower may have the leader answer this read, or name a read index: then the leader is judged. */
  #mayForward(node: WatchedNode, args: readonly string[]): boolean {
    const { commands } = this.#options;
    const found = commands.lookup(args);
    if (node.isProxying || found.kind !== "command" || found.command.scope !== "data") return node.isProxying;
    return slotOfCall(commands, { command: found.command, args, dbIndex: 0 }, noPins) === "none";
  }

  #callsNoWritesScript({ args, node }: Asked): boolean {
    const found = this.#options.commands.lookup(args);
    if (node === null || found.kind !== "command" || found.command.scope !== "data") return false;
    return callsNoWritesScript({ command: found.command, args }, node.member.replica.stateMachine.keyspace);
  }

  /** A command for several shards is no one entry or read. The leaders are judged for its parts, and the workload for the whole. */
  #mayBeCoordinated(node: WatchedNode, args: readonly string[]): boolean {
    if (node.member.replica.stateMachine.keyspace.shard === null) return false;
    const found = this.#options.commands.lookup(args);
    if (found.kind !== "command" || found.command.scope !== "data") return false;
    return (
      usesAllShards(found.command) ||
      found.command.changesDefinitions === true ||
      (found.command.split !== undefined && found.command.keySpecs.length === 0) ||
      found.command.needsOneShard?.(args, node.member.replica.stateMachine.keyspace.pins) === true ||
      (isScript({ command: found.command, args }) && args[2] === "0") ||
      slotOfCall(this.#options.commands, { command: found.command, args, dbIndex: 0 }, noPins) === "several"
    );
  }

  /** Whether the node passes the command on to another shard. */
  #isElsewhere(node: WatchedNode | null, args: readonly string[]): boolean {
    const shard = node?.member.replica.stateMachine.keyspace.shard ?? null;
    const found = shard === null ? null : this.#options.commands.lookup(args);
    if (shard === null || found?.kind !== "command" || found.command.scope !== "data") return false;
    const { pins } = node!.member.replica.stateMachine.keyspace;
    const slot = slotOfCall(this.#options.commands, { command: found.command, args, dbIndex: 0 }, pins);
    return typeof slot === "number" && shard.table.ownerOf(slot) !== shard.id;
  }

  #judge(asked: Asked, host: string): void {
    const { kind, args } = asked;
    if (kind === "other") return;
    const node = this.#options.nodeOn(host);
    if (node === null || this.#mayBeCoordinated(node, args)) return;
    if (kind === "write") {
      this.writes++;
      const { reference } = node.cluster;
      reference.claim(
        // A blocking command that was held or deferred is logged with the rest of its timeout.
        reference.withoutTimeout(args),
        host,
        this.#options.referencesBeside(node),
      );
    } else if (asked.isElsewhere || this.#isElsewhere(node, args)) {
      // The leader of the other shard is judged, when it answers this node.
    } else if (
      node === asked.node &&
      (!this.#mayForward(node, args) || node.member.raft.currentTerm === asked.ledTerm)
    ) {
      this.#judgeRead(asked, node);
    }
  }

  /** The node itself has answered a read. */
  #judgeRead(asked: Asked, node: WatchedNode): void {
    if (!node.confirmsReads) return;
    const { appliedIndex, cluster, id, name, member } = node;
    const { invariants, confirmations } = cluster;
    const text = asked.args.join(" ");
    this.reads++;
    if (appliedIndex < asked.committedIndex) {
      throw new Violation(
        11,
        `${name} answers ${text} from entry ${appliedIndex}; committed was ${asked.committedIndex} when it came`,
      );
    }
    const appliedTerm = invariants.committedTermAt(appliedIndex);
    const memberships = [asked.membership, member.raft.membership];
    const isConfirmed = memberships.some(
      (membership) => membership !== null && confirmations.isConfirmed(id, asked.roundSent, membership),
    );
    const wasLeased = asked.hadLease || node.hasHadLeaseAt(asked.clockMs);
    if (!isConfirmed && !wasLeased && !hasCommittedSince(asked, node))
      throw new Violation(
        11,
        `${name} answers ${text} without having made sure, since it came, that it leads`,
      );
    if (appliedTerm < asked.ledTerm)
      throw new Violation(
        11,
        `${name} answers ${text} in term ${asked.ledTerm} without having committed in it`,
      );
  }
}

/**
 * Whether an entry that the node proposed after the command came is committed and applied. It proves the leadership as a
 * confirmed round does, and a read behind a write of the same client is executed at its place in such an entry.
 */
function hasCommittedSince({ lastIndex }: Asked, { id, appliedIndex, cluster }: WatchedNode): boolean {
  const { invariants } = cluster;
  for (let index = lastIndex + 1; index <= appliedIndex; index++)
    if (invariants.leaderOf(invariants.committedTermAt(index)) === id) return true;
  return false;
}

function asksElection([name = ""]: readonly string[]): boolean {
  return /^raft\.timeout_now$/i.test(name);
}

function newConversation(): Conversation {
  return {
    requests: new StringRequestParser(limits, true),
    replies: new ReplyParser(),
    open: [],
    isFollowed: true,
    takesOldData: false,
  };
}

/** Whether the reply says that the command was executed. */
function isResult(reply: ReplyValue): boolean {
  return reply.kind !== "error" && !(reply.kind === "simple" && reply.text === "QUEUED");
}

function isEmpty(reply: ReplyValue): boolean {
  return ["(nil)", "[]", "0"].includes(textOf(reply)) && reply.kind !== "bulk";
}
