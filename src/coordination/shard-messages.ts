// Relays the messages that clients publish on this shard to all other shards, in their order and never twice. The leader sends them.
// From feature level 15 on they are numbered and every replica keeps the newest, so the next leader sends those again and none is lost.

import { Backoff } from "../base/backoff.ts";
import { rulesAt } from "../base/level-rules.ts";
import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { messagesCommand, spreadCommand } from "../shard-entries/spreading.ts";
import { levelOfAllShards, levelOfShard } from "../shard-state/remote-levels.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { Request } from "../engine/requests/request.ts";
import { ConnectionPool } from "../calls/connection-pool.ts";
import type { DefinitionGossip } from "./definition-gossip.ts";
import type { CoordinationOptions } from "./member.ts";

export interface ShardMessagesOptions extends CoordinationOptions<"clock" | "config", "raft" | "replica"> {
  /** Offers all commands that are held again. */
  readonly offerHeld: () => void;
  readonly definitions: Pick<DefinitionGossip, "lacksChanges">;
}

interface Position {
  readonly index: number;
  readonly ordinal: number;
}

interface Message extends Position {
  readonly channel: string;
  readonly text: string;
  readonly targets: readonly ShardId[];
  readonly isNumbered: boolean;
  readonly users: UsersVersion;
}

/** The users at the time of some messages. */
interface UsersVersion {
  readonly digest: number;
  /** A `DefinitionVersions.revision` that includes them. */
  readonly revision: number;
  /** The shards that are known to have got them. */
  readonly informed: Set<ShardId>;
}

/** What a leader has yet to send to one shard. */
interface Outbox {
  readonly messages: MessageQueue;
  /** The newest message that was dropped before this node could post it, when its term began. */
  readonly droppedBefore: Position | undefined;
  /** When the call under way began, on the monotonic clock; null while none is. */
  calledMs: number | null;
  /** The last call has failed. */
  isSilent: boolean;
  readonly backoff: Backoff;
}

/** Limits for one entry in a remote shard's log. */
const entryLimits = { count: 1000, bytes: 1024 * 1024 } as const;
/** When more messages wait for a shard, the oldest are dropped. */
const outboxLimits = { count: 500_000, bytes: 64 * 1024 * 1024 } as const;
/** What every replica keeps for the next leader. */
const recentLimits = { count: 10_000, bytes: 4 * 1024 * 1024 } as const;

export class ShardMessages {
  readonly #options: ShardMessagesOptions;
  readonly #pool = new ConnectionPool();
  readonly #recent = new MessageQueue(recentLimits);
  #outboxes = new Map<ShardId, Outbox>();
  /** The shards whose next messages wait for a change of the users. */
  readonly #awaitingUsers = new Set<ShardId>();
  /** The term for which this node has filled the outboxes; 0 while it does not lead. */
  #term = 0;
  #last: Position = { index: 0, ordinal: 0 };
  #isHolding = false;
  /** That of the newest message. */
  #users: UsersVersion = { digest: 0, revision: 0, informed: new Set() };

  constructor(options: ShardMessagesOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#outboxes = new Map();
    this.#pool.close();
  }

  /** To be called after entries have been applied, when another shard has got definitions, and periodically. */
  tick(): void {
    this.#followLeadership();
    if (this.#awaitingUsers.size > 0) this.#resumeAwaiting();
    if (!this.#isHolding) return;
    this.#isHolding = false;
    this.#options.offerHeld();
  }

  /** A client has published a message, in the entry that is being applied. */
  published(channel: string, text: string): void {
    const { appliedIndex: index, keyspace } = this.#options.member.replica.stateMachine;
    if (keyspace.shard === null) return;
    this.#followLeadership();
    this.#last = { index, ordinal: index === this.#last.index ? this.#last.ordinal + 1 : 1 };
    const isNumbered = rulesAt(levelOfAllShards(keyspace)).numbersMessages;
    const { editions } = keyspace;
    if (editions !== null && editions.usersDigest !== this.#users.digest)
      this.#users = { digest: editions.usersDigest, revision: editions.revision, informed: new Set() };
    const message = {
      ...this.#last,
      channel,
      text,
      targets: [...keyspace.shard.remoteShards.keys()],
      isNumbered,
      users: this.#users,
    };
    if (isNumbered) this.#recent.push(message);
    if (this.#term !== 0) this.#post(message, this.#recent.dropped);
  }

  /** Whether a RAFT.RELAYED has to wait. It does not wait for a shard that has stopped answering. */
  holds({ args }: Request): boolean {
    const { clock, config } = this.#options;
    const index = parseSafeInteger(args[1]!) ?? 0;
    const silentBeforeMs = clock.monotonicMs() - config.get("election-timeout");
    this.#followLeadership();
    const isAwaited = ({ messages, calledMs, isSilent }: Outbox): boolean =>
      !isSilent && (calledMs ?? Infinity) > silentBeforeMs && (messages.all[0]?.index ?? Infinity) <= index;
    const isHeld = this.#term === 0 || [...this.#outboxes.values()].some(isAwaited);
    this.#isHolding ||= isHeld;
    return isHeld;
  }

  /** Whether any shard has yet to get a message that a RAFT.RELAYED asks for. */
  isUnrelayed({ args }: Request): boolean {
    const index = parseSafeInteger(args[1]!) ?? 0;
    return this.#outboxes.values().some(({ messages }) => (messages.all[0]?.index ?? Infinity) <= index);
  }

  /** A leader begins once it has applied the entries of earlier terms. */
  #followLeadership(): void {
    const { raft, replica } = this.#options.member;
    this.#dropSkipped();
    const isLeading = raft.role === "leader" && replica.stateMachine.appliedTerm === raft.currentTerm;
    const term = isLeading ? raft.currentTerm : 0;
    if (term === this.#term) return;
    this.#term = term;
    // A former leader's calls continue: nobody else sends unnumbered messages, and numbered ones are delivered only once.
    if (isLeading) for (const message of this.#recent.all) this.#post(message, this.#recent.dropped);
  }

  /** This node does not have the messages of the entries that a snapshot has replaced. */
  #dropSkipped(): void {
    const { shard } = this.#options.member.replica.stateMachine.keyspace;
    const newest = shard?.lastMessages.get(shard.id);
    if (newest === undefined || newest.index <= this.#last.index) return;
    this.#last = newest;
    this.#recent.dropUpTo(newest, shard!.remoteShards.keys());
  }

  #post(message: Message, dropped?: ReadonlyMap<ShardId, Position>): void {
    for (const id of message.targets) {
      let outbox = this.#outboxes.get(id);
      if (outbox === undefined) {
        outbox = {
          messages: new MessageQueue(outboxLimits),
          droppedBefore: dropped?.get(id),
          calledMs: null,
          isSilent: false,
          backoff: new Backoff("awaited"),
        };
        this.#outboxes.set(id, outbox);
        this.#options.clock.endOfTurn(() => this.#send(id));
      }
      outbox.messages.push(message);
    }
  }

  #resumeAwaiting(): void {
    const shardIds = [...this.#awaitingUsers];
    this.#awaitingUsers.clear();
    for (const id of shardIds) this.#send(id);
  }

  #send(id: ShardId): void {
    const { calls, clock, definitions, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const { shard } = keyspace;
    const outbox = this.#outboxes.get(id);
    const nodes = shard?.remoteShards.get(id)?.nodes;
    if (outbox === undefined || outbox.messages.all.length === 0 || shard === null || nodes === undefined)
      return void this.#outboxes.delete(id);
    const sent = outbox.messages.oldest(entryLimits);
    // The other shard may have yet to run its part of the transaction that has changed the users.
    const { users } = sent.at(-1)!;
    if (!definitions.lacksChanges(id, users.revision)) users.informed.add(id);
    if (!users.informed.has(id) && rulesAt(levelOfShard(keyspace, id)).pushesRestrictions) {
      outbox.calledMs ??= clock.monotonicMs();
      // A former leader does not hear when the users have arrived. The next one sends the messages again.
      return void (this.#term === 0 ? this.#outboxes.delete(id) : this.#awaitingUsers.add(id));
    }
    const { isNumbered } = sent[0]!;
    const { index, ordinal } = outbox.messages.dropped.get(id) ??
      outbox.droppedBefore ?? { index: 0, ordinal: 0 };
    const args = isNumbered
      ? [messagesCommand.name, shard.id, String(index), String(ordinal), ...sent.flatMap(numberedWords)]
      : [spreadCommand.name, ...sent.flatMap(({ channel, text }) => [channel, text])];
    outbox.calledMs = clock.monotonicMs();
    calls.relay(
      { shardId: id, nodes, args, isAtMostOnce: !isNumbered, isUrgent: isNumbered, pool: this.#pool },
      (answer) => {
        outbox.calledMs = null;
        outbox.isSilent = answer === null;
        if (answer !== null || !isNumbered) outbox.messages.remove(sent);
        const pauseMs = outbox.backoff.pauseAfter(!outbox.isSilent);
        if (pauseMs > 0) clock.after(pauseMs, () => this.#send(id));
        else this.#send(id);
        this.tick();
      },
    );
  }
}

function numberedWords({ index, ordinal, channel, text }: Message): readonly string[] {
  return [String(index), String(ordinal), channel, text];
}

interface Limits {
  readonly count: number;
  readonly bytes: number;
}

/** Drops its oldest messages beyond its limits, but never the newest. */
class MessageQueue {
  readonly all: Message[] = [];
  /** For each shard, the newest numbered message for it that was dropped. */
  readonly dropped = new Map<ShardId, Position>();
  readonly #limits: Limits;
  #bytes = 0;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  push(message: Message): void {
    this.all.push(message);
    this.#bytes += bytesOf(message);
    while (
      this.all.length > 1 &&
      (this.all.length > this.#limits.count || this.#bytes > this.#limits.bytes)
    ) {
      const oldest = this.all.shift()!;
      this.#bytes -= bytesOf(oldest);
      if (oldest.isNumbered) for (const id of oldest.targets) this.dropped.set(id, oldest);
    }
  }

  /** Drops all messages, and counts those up to `position` as dropped for the targets. */
  dropUpTo(position: Position, targets: Iterable<ShardId>): void {
    this.all.length = this.#bytes = 0;
    for (const id of targets) this.dropped.set(id, position);
  }

  /** The oldest and those behind it that are sent in the same form, within `limits`. The queue is not empty. */
  oldest(limits: Limits): readonly Message[] {
    let bytes = 0;
    const end = this.all.findIndex((message, at) => {
      bytes += bytesOf(message);
      return at === limits.count || bytes > limits.bytes || message.isNumbered !== this.all[0]!.isNumbered;
    });
    return this.all.slice(0, end < 0 ? undefined : Math.max(1, end));
  }

  /** Removes those of `oldest` that have not been dropped meanwhile. */
  remove(sent: readonly Message[]): void {
    for (const message of sent) if (this.all[0] === message) this.#bytes -= bytesOf(this.all.shift()!);
  }
}

function bytesOf({ channel, text }: Message): number {
  return channel.length + text.length;
}
