// What the steps of one client's cross-shard command share: the client, and the calls to the shards.

import { type LevelRules, rulesAt } from "../../base/level-rules.ts";
import { callback, type Task } from "../../base/task.ts";
import type { ReportedCall } from "../../engine/call-report.ts";
import type { CallOutcome } from "../../engine/slots/call-outcome.ts";
import { textsIn } from "../../engine/slots/encoded-replies.ts";
import type { Layout } from "../../engine/slots/splits.ts";
import { TextReader } from "../../engine/slots/text-lists.ts";
import type { ShardCall } from "../../forwarding/forwarded-calls.ts";
import type { ReplyLimits } from "../../forwarding/reply-limits.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { finishArgs } from "../../shard-entries/cross-shard/messages.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import type { SlotRange } from "../../shard-state/slots.ts";
import type { Requester } from "../../engine/requests/request.ts";
import type { ShardEnvironment } from "../member.ts";
import type { ConflictQueue } from "./conflict-queue.ts";
import type { ScriptPlaces } from "./scripts.ts";
import { askEach, type ShardCalls } from "../shard-calls.ts";
import type { CrossShardCounts } from "./status.ts";
import type { SliceScheduler } from "../../base/slice-scheduler.ts";

/** What a session needs to know of the client. */
export interface SessionClient extends Pick<
  Requester,
  "author" | "hasGone" | "isClosed" | "keep" | "noTouch" | "unblocking" | "userId"
> {
  readonly reply: { readonly protocol: 2 | 3 };
}

export interface Session extends Pick<ShardEnvironment, "clock" | "commands" | "config" | "random"> {
  readonly calls: Pick<ShardCalls, "ask">;
  readonly proxy: { waitsForBusyLeader(shardIds: readonly ShardId[]): boolean };
  readonly slices: SliceScheduler;
  readonly requester: SessionClient;
  /** The client's command. */
  readonly reported: ReportedCall;
  readonly counts: CrossShardCounts;
  /** As this node has applied it. */
  keyspace(): Keyspace;
  /** The node is about to exit. It finishes the attempts that are under way and begins no other, which the exit could interrupt. */
  isClosing(): boolean;
  /** As this node knows it now. */
  layout(): Layout;
  /** All shards that this node knows, its own first, and the slots that have an owner. */
  shards(): { readonly ids: readonly ShardId[]; readonly ownedSlots: readonly SlotRange[] };
  readonly scripts: ScriptPlaces;
  /** The shards' time as far as this node can tell, which new transactions begin at. */
  readonly time: { offsetMs: number };
  /** Until when this node's transactions lock shards one after another, on the monotonic clock. */
  readonly locking: { orderedUntilMs: number };
  readonly conflicts: ConflictQueue;
  readonly replyLimits: ReplyLimits;
  /** The most that the replies of all shards to the running transaction may have together. */
  readonly replyBytesMax: number | undefined;
  /** Set if the transaction is a blocking pop that takes its element, which must not be lost with a reply. */
  readonly pop?: Requester["pop"];
  /** The shards that have not answered a transaction of this node in time, nor any since. */
  readonly silentShards: Set<ShardId>;
  /** The shards for whose feature level this node has waited (gossip-waits.ts). */
  readonly awaitedShards: Set<ShardId>;
  /** All participants have finished a transaction. */
  finished(home: ShardId, id: string, clockMs: number): void;
}

const electionsAwaited = 2;

/** A coordinator needs five times the size of a reply (forwarding/large-replies.ts). The rest is for the requests that are open beside it. */
export const replyCopyCount = 5.5;

/** The calls of the session's client. */
export function callsOf({
  calls,
  reported,
  requester: { author = null, userId, noTouch },
}: Session): Pick<ShardCalls, "ask"> {
  return { ask: (call, done) => calls.ask({ author, user: userId, noTouch, reported, ...call }, done) };
}

/** Sends a call as the session's client, and waits for its outcome. */
export function ask(session: Session, call: ShardCall): Task<CallOutcome> {
  return callback((done) => callsOf(session).ask(call, done));
}

/** Sends the calls at once; their outcomes in the same order. */
export function askAll(session: Session, all: readonly ShardCall[]): Task<readonly CallOutcome[]> {
  return callback((done) =>
    all.length === 0
      ? done([])
      : askEach(callsOf(session), all, (outcomes, isLast) => isLast && done(outcomes)),
  );
}

/** Sends a repeatable call to all shards, for an answer that can do without some: they get the time that an election takes. */
export function askEveryShard(
  session: Session,
  { args, user = session.requester.userId }: Pick<ShardCall, "args" | "user">,
): Task<readonly CallOutcome[]> {
  const untilMs = session.clock.monotonicMs() + electionsAwaited * session.config.get("election-timeout");
  return askAll(
    session,
    session.shards().ids.map((shardId) => ({ args, user, shardId, untilMs, isRepeatable: true })),
  );
}

/** Only while no COMMIT of the id can take effect. The abort is not awaited: a shard that misses it asks the home. */
export function abortOn(session: Session, shardIds: Iterable<ShardId>, id: string, clockMs: number): void {
  const call = { args: finishArgs(clockMs, id, null), isRepeatable: true };
  for (const shardId of shardIds) session.calls.ask({ ...call, shardId }, () => undefined);
}

/** The rules that all shards are known to have. */
export function rulesOfAllShards({ keyspace }: Pick<Session, "keyspace">): LevelRules {
  return rulesAt(levelOfAllShards(keyspace()));
}

/** Waits for `delayMs`. */
export function pause({ clock }: Session, delayMs: number): Task<null> {
  return callback((done) => clock.after(delayMs, () => done(null)));
}

/** When a step that begins now is given up, on the monotonic clock. */
export function timeoutAtOf({ clock, config }: Pick<Session, "clock" | "config">): number {
  return clock.monotonicMs() + config.get("leader-wait-timeout");
}

/** What `read` makes of a reply that is an array of texts; null for any other reply. */
export function decoded<Message>(
  { reply }: CallOutcome,
  read: (reader: TextReader) => Message,
): Message | null {
  if (!reply.startsWith("*")) return null;
  const reader = new TextReader(textsIn(reply));
  const message = read(reader);
  return reader.isValid ? message : null;
}
