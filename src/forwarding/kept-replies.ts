// The replies to the latest writes that gateways and nodes of other shards have forwarded to this shard. Every replica keeps them as it applies the log,
// so that the forwarding node can ask any of them when the leader is lost (forwarding/lost-writes.ts). They are no replicated state:
// a replica that has not kept them all says so.

import { asBytes, type ByteRange, startsWith } from "../base/byte-range.ts";
import { bytesOf, byteStringOf } from "../base/byte-strings.ts";
import { returnedId } from "../engine/call.ts";
import type { PassedFrom } from "../engine/requests/request.ts";
import type { Waiter } from "../keyspace/waiters.ts";
import type { LogIndex, NodeId } from "../raft/types.ts";
import { ReplyBuffer } from "../resp/reply-buffer.ts";
import type { Reply } from "../resp/reply.ts";
import { errorOfSingleRedis } from "../resp/unavailability.ts";
import { type Chunk, idsPerSender, LastOutcomes } from "./last-outcomes.ts";
import { waitingCallBytes } from "./waiting-call.ts";

/** The question on a link between shards: `raft.outcomes { request-id term index } …`. It is no command of clients. */
export const outcomesWord = "raft.outcomes";

/** The first byte of an outcome. An encoded reply, or the rest of a command that has waited, follows it. */
export const outcomeMarks = {
  unknown: "?",
  notExecuted: "n",
  executed: "x",
  dropped: "d",
  executedInResp3: "3",
} as const;

/** Follows the outcomes while the node that tells them has no leader: it may learn more later. */
export const leaderlessMark = "l";

/** A forwarded write, and where the shard's log stood before it was sent. It can be logged only in `term`, after `index`. */
export interface SentWrite {
  readonly requestId: number;
  readonly term: number;
  readonly index: LogIndex;
  /** Its number as a waiter, if the sender knows that it has blocked. */
  readonly waiterId?: number;
}

/** A blocked command that came with a snapshot, which does not say who has sent it. */
interface RestoredWaiter {
  readonly user: string;
  outcome: string;
}

/** Only writes that were under way when a link was lost are asked for, and those are the latest of their sender. */
const sizeBytesMax = 8 * 1024 * 1024;
/** No larger reply is kept. */
export const keptBytesMax: number = sizeBytesMax;
const chunkBytesMax = 128 * 1024;
const chunkOverheadBytes = 256;
const idBytes = 24;
const sendersMax = 10_000;
/** Above all node ids: the lowest origin of a logged write that came from another shard. */
const otherShardOrigin = 2 ** 31;
const senderCount = 2 ** 30;

/** What the log names as the origin of a write from node `from` of another shard: the low bits of that id, and the reply's protocol. */
export function originInOtherShard(from: NodeId, protocol: 2 | 3): NodeId {
  return otherShardOrigin + 2 * (from % senderCount) + protocol - 2;
}

function senderOf(origin: NodeId): number {
  return Math.floor((origin - otherShardOrigin) / 2);
}

/** Whether a logged write with this origin came from the gateway, or the node of another shard, that has the id `from`. */
export function isFromSender(origin: NodeId, from: NodeId): boolean {
  return isOfOtherShard(origin) && senderOf(origin) === from % senderCount;
}

/** Whether one process has given out both request ids. */
export function areOfOneSender(id: number, otherId: number): boolean {
  return Math.abs(id - otherId) < idsPerSender;
}

/** Whether `originInOtherShard` has made it. */
export function isOfOtherShard(origin: NodeId): boolean {
  return origin >= otherShardOrigin;
}

/** Whether the reply leaves open what became of a write. */
export function isUnknownOutcome(reply: ByteRange): boolean {
  return (
    startsWith(reply, "-TIMEOUT ") && errorOfSingleRedis(byteStringOf(asBytes(reply)).slice(1, -2)) === null
  );
}

/** One for each state machine. Keeping is O(1); a question takes time by what is kept. */
export class KeptReplies {
  /** Oldest first. */
  readonly #chunks: Chunk[] = [];
  #sizeBytes = 0;
  readonly #last = new LastOutcomes();
  #senders: number[] = [];
  #ids: number[] = [];
  #ends: number[] = [];
  #open = unheardBuffer();
  #isRunning = false;
  /** By their numbers as waiters. */
  readonly #waiting = new Map<number, { readonly origin: PassedFrom; readonly protocol: 2 | 3 }>();
  #waiterReply = unheardBuffer();
  /** By their numbers as waiters. */
  readonly #restoredWaiters = new Map<number, RestoredWaiter>();
  #restoredBytes = 0;
  /** Entries up to this one may have had writes that are not known here. */
  #sinceIndex: LogIndex = 0;
  /** The index of the newest snapshot that this node has loaded. */
  restoredIndex: LogIndex = 0;
  /** The index of the entry that is being applied, or a later one. */
  currentIndex = (): LogIndex => Infinity;
  /** No write of a later entry was dropped for lack of space. */
  #droppedIndex: LogIndex = 0;
  /** By sender, the highest id that was dropped for lack of space. */
  readonly #droppedIds = new Map<number, number>();

  /** A write from the log is about to run: where its reply goes. */
  begin(origin: NodeId): Reply {
    this.#isRunning = true;
    this.#open.protocol = origin % 2 === 0 ? 2 : 3;
    return this.#open;
  }

  /** It has run, with the result of `StateMachine.run`. One that was returned counts as never logged. */
  end(origin: PassedFrom, waiterId: number): void {
    this.#isRunning = false;
    if (waiterId === 0) this.#append(origin);
    else if (waiterId !== returnedId) this.#waiting.set(waiterId, { origin, protocol: this.#open.protocol });
  }

  /** This node has answered a write as the leader; null if its outcome is open. The reply is copied. */
  keep(origin: PassedFrom, encoded: ByteRange | null): void {
    if (this.#isRunning)
      return this.#addOne(origin, new Uint8Array(encoded ? asBytes(encoded) : []), outcomeMarks.executed);
    if (encoded !== null) this.#open.appendCopy(encoded);
    this.#append(origin);
  }

  /** Where the answer to a waiter goes; undefined if it is no write of another shard. */
  replyToWaiter(waiterId: number): Reply | undefined {
    const waiter = this.#waiting.get(waiterId);
    if (waiter === undefined && !this.#restoredWaiters.has(waiterId)) return undefined;
    this.#waiterReply.protocol = waiter?.protocol ?? 3;
    return this.#waiterReply;
  }

  /** A blocked command was answered; or it was dropped, and can be resent as `rest`. */
  waiterEnded(waiterId: number, rest: readonly string[] | null): void {
    const waiter = this.#waiting.get(waiterId);
    if (waiter === undefined) return this.#restoredWaiterEnded(waiterId, rest);
    this.#waiting.delete(waiterId);
    if (rest === null) this.#addOne(waiter.origin, this.#takeWaiterReply(), outcomeMarks.executed);
    else this.keepDropped(waiter.origin, rest);
  }

  /** A blocking command has ended without an effect, and can be resent as `rest`. */
  keepDropped(origin: PassedFrom, rest: readonly string[]): void {
    this.#addOne(origin, waitingCallBytes({ waiterId: -1, args: rest }), outcomeMarks.dropped);
  }

  #restoredWaiterEnded(waiterId: number, rest: readonly string[] | null): void {
    const waiter = this.#restoredWaiters.get(waiterId);
    if (waiter === undefined) return;
    const bytes = rest === null ? this.#takeWaiterReply() : waitingCallBytes({ waiterId: -1, args: rest });
    if (bytes.length === 0 || this.#restoredBytes + bytes.length > sizeBytesMax) return;
    this.#restoredBytes += bytes.length;
    waiter.outcome =
      (rest === null ? outcomeMarks.executedInResp3 : outcomeMarks.dropped) + byteStringOf(bytes);
  }

  /** Empty if it is too large to be kept. */
  #takeWaiterReply(): Uint8Array {
    if (exceedsLimit(this.#waiterReply)) this.#waiterReply = unheardBuffer();
    return this.#waiterReply.takeAll();
  }

  /** Undefined unless that command was blocked in the snapshot that this node has loaded. */
  restoredWaiter(waiterId: number): Readonly<RestoredWaiter> | undefined {
    return this.#restoredWaiters.get(waiterId);
  }

  /** A snapshot has taken the place of the entries up to `index`. */
  restored(index: LogIndex, waiters: Iterable<Waiter> = []): void {
    this.#sinceIndex = this.restoredIndex = index;
    this.#waiting.clear();
    this.#restoredWaiters.clear();
    this.#restoredBytes = 0;
    for (const { caller, id } of waiters)
      this.#restoredWaiters.set(id, { user: caller.user, outcome: outcomeMarks.unknown });
  }

  /** The outcome of each write of node `from` as a byte string, by what this node has applied; the newest applied entry is of `appliedTerm`. */
  outcomesOf(from: NodeId, writes: readonly SentWrite[], appliedTerm: number): string[] {
    if (writes.length === 0) return [];
    this.#seal();
    const sender = from % senderCount;
    const found = new Map(writes.map(({ requestId }) => [requestId, this.#last.get(sender, requestId)]));
    for (const { origin } of this.#waiting.values())
      if (senderOf(origin.node) === sender && found.has(origin.requestId))
        found.set(origin.requestId, outcomeMarks.unknown);
    for (const { senders, ids, ends, bytes, mark } of this.#chunks) {
      for (let at = 0; at < ids.length; at++) {
        if (senders[at] !== sender || !found.has(ids[at]!)) continue;
        const text = byteStringOf(bytes.subarray(ends[at - 1] ?? 0, ends[at]));
        found.set(ids[at]!, text === "" ? (found.get(ids[at]!) ?? outcomeMarks.unknown) : mark + text);
      }
    }
    return writes.map(({ requestId, term, index }) => {
      const isAllKept =
        index >= this.#sinceIndex &&
        (index >= this.#droppedIndex || requestId > this.#highestDropped(requestId));
      return (
        found.get(requestId) ??
        (isAllKept && appliedTerm > term ? outcomeMarks.notExecuted : outcomeMarks.unknown)
      );
    });
  }

  #highestDropped(requestId: number): number {
    return this.#droppedIds.get(Math.floor(requestId / idsPerSender)) ?? -1;
  }

  #append({ node, requestId }: PassedFrom): void {
    const { sizeBytes } = this.#open;
    this.#senders.push(senderOf(node));
    this.#ids.push(requestId);
    this.#ends.push(sizeBytes);
    if (sizeBytes + idBytes * this.#ids.length >= chunkBytesMax || this.#open.isTooLarge) this.#seal();
  }

  #seal(): void {
    if (this.#ids.length === 0) return;
    if (exceedsLimit(this.#open)) this.#open = unheardBuffer();
    const bytes = this.#open.takeAll();
    // Without bytes, all outcomes of the chunk are unknown.
    const isWhole = bytes.length === this.#ends.at(-1);
    this.#add({
      senders: this.#senders,
      ids: this.#ids,
      ends: this.#ends,
      bytes: isWhole ? bytes : bytesOf(""),
      mark: outcomeMarks.executed,
    });
    this.#senders = [];
    this.#ids = [];
    this.#ends = [];
  }

  #addOne({ node, requestId }: PassedFrom, bytes: Uint8Array, mark: string): void {
    this.#add({ senders: [senderOf(node)], ids: [requestId], ends: [bytes.length], bytes, mark });
  }

  #add(content: Omit<Chunk, "index">): void {
    const chunk = { ...content, index: this.currentIndex() };
    this.#chunks.push(chunk);
    this.#sizeBytes += sizeOf(chunk);
    this.#last.added(chunk);
    while (this.#sizeBytes > sizeBytesMax) {
      const oldest = this.#chunks.shift()!;
      this.#sizeBytes -= sizeOf(oldest);
      this.#droppedIndex = oldest.index;
      this.#last.dropped(oldest);
      // Senders come and go, and their ids must not be kept forever.
      if (this.#droppedIds.size >= sendersMax) {
        this.#droppedIds.clear();
        this.#sinceIndex = Math.max(this.#sinceIndex, oldest.index);
      }
      for (const id of oldest.ids)
        if (id > this.#highestDropped(id)) this.#droppedIds.set(Math.floor(id / idsPerSender), id);
    }
  }
}

function sizeOf({ ids, bytes }: Chunk): number {
  return chunkOverheadBytes + idBytes * ids.length + bytes.length;
}

function exceedsLimit({ isTooLarge, sizeBytes }: ReplyBuffer): boolean {
  return isTooLarge || sizeBytes > sizeBytesMax;
}

function unheardBuffer(): ReplyBuffer {
  const buffer = new ReplyBuffer(sizeBytesMax, 0);
  buffer.isUnheard = true;
  return buffer;
}
