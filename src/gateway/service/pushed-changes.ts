// Pushes messages, changes of keys and the counts of inner commands on the link of one gateway.

import type { ChangeCursor } from "../../engine/ports/changes-port.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { ChangeBuffer } from "../../server/messaging/change-buffer.ts";
import { markedKeysOf, plainBatchOf } from "../../server/messaging/key-changes.ts";
import { GatewayCalls } from "../../server/metrics/gateway-calls.ts";
import type { InnerCallLog } from "../../server/metrics/inner-call-log.ts";
import type { FollowedKinds } from "../protocol.ts";
import type { GatewaySubscriptions } from "./gateway-subscriptions.ts";
import type { MessageBacklog } from "./message-backlog.ts";

export interface PushedChangesOptions {
  readonly backlog: MessageBacklog;
  readonly keys: Pick<ChangeBuffer, "read">;
  readonly subscriptions: GatewaySubscriptions;
  /** Whether the gateway is to hear where the user with that id has lost channels. */
  readonly takesRestrictions: (userId: string) => boolean;
  readonly innerCalls: Pick<InnerCallLog, "collect">;
  /** Bytes that wait to be sent on the link. */
  readonly queuedBytes: () => number;
}

type Push = (texts: readonly string[]) => void;

/** The messages up to the entry at `index` have been pushed, and the gateway knows that up to `toldIndex`. */
interface Position {
  readonly kinds: FollowedKinds;
  readonly push: Push;
  index: LogIndex;
  toldIndex: LogIndex;
}

/** While more waits on the link, the messages stay in the backlog. */
const queuedBytesMax = 8 * 1024 * 1024;
/** A push ends with the entry that takes it beyond this. */
const pushBytes = 1024 * 1024;

/** One for each link. */
export class PushedChanges {
  readonly #options: PushedChangesOptions;
  /** Null while no messages are wanted. */
  #position: Position | null = null;
  /** Identifies the running series of reads of changed keys; null while there is none. */
  #tracking: object | null = null;
  #inner: { readonly calls: GatewayCalls; readonly push: Push; readonly stop: () => void } | null = null;

  constructor(options: PushedChangesOptions) {
    this.#options = options;
  }

  follow(index: LogIndex, kinds: FollowedKinds, push: Push): void {
    this.#position = { kinds, push, index, toldIndex: -1 };
  }

  unfollow(): void {
    this.#position = null;
  }

  /** Pushes the messages up to the entry at `appliedIndex`. With `tellsIndex`, it pushes that index even without a message. */
  pump(appliedIndex: LogIndex, tellsIndex: boolean): void {
    const { backlog, queuedBytes, subscriptions } = this.#options;
    const position = this.#position;
    if (tellsIndex) this.pushCounts();
    if (position === null) return;
    const { push } = position;
    if (subscriptions.isEmpty) position.index = Math.max(position.index, appliedIndex);
    else if (!backlog.isCompleteAfter(position.index, position.kinds)) {
      this.#position = null;
      return push(["gap"]);
    }
    while (position.index < appliedIndex && queuedBytes() <= queuedBytesMax) {
      const texts = backlog.lastIndex > position.index ? this.#take(position, appliedIndex) : [];
      if (texts.length === 0) position.index = appliedIndex;
      else push(["messages", String((position.toldIndex = position.index))].concat(texts));
    }
    if (position.toldIndex === -1 || (tellsIndex && position.toldIndex < position.index))
      push(["messages", String((position.toldIndex = position.index))]);
  }

  /** Returns the texts of one push, and advances the position behind it. */
  #take(position: Position, appliedIndex: LogIndex): string[] {
    const { backlog, subscriptions, takesRestrictions } = this.#options;
    const texts: string[] = [];
    let sizeBytes = 0;
    for (const { channel, index, kind, text } of backlog.after(position.index)) {
      if (index > appliedIndex) break;
      if (sizeBytes >= pushBytes && index > position.index) return texts;
      position.index = index;
      if (kind === "channel" && position.kinds === "local") continue;
      const isRestriction = kind === "restriction";
      if (!(isRestriction ? takesRestrictions(channel) : subscriptions.matches(channel, kind === "shard")))
        continue;
      texts.push(isRestriction ? "2" : kind === "shard" ? "1" : "0", channel, text);
      sizeBytes += channel.length + text.length;
    }
    position.index = appliedIndex;
    return texts;
  }

  /** Pushes a notification that is in no log entry, and so cannot be resumed. */
  pushUnlogged(channel: string, text: string): void {
    const { queuedBytes, subscriptions } = this.#options;
    if (this.#position !== null && queuedBytes() <= queuedBytesMax && subscriptions.matches(channel, false))
      this.#position.push(["messages", String(this.#position.index), "0", channel, text]);
  }

  /** The first push says that every later change of a key will be pushed. `gatewayId` is null for a gateway that takes only plain keys. */
  track(push: Push, gatewayId: number | null = null): void {
    const { keys, queuedBytes } = this.#options;
    const tracking = (this.#tracking = {});
    let hasDropped = false;
    const read = (after: ChangeCursor): void =>
      keys.read(after, (batch) => {
        if (this.#tracking !== tracking) return;
        const { cursor, isComplete, texts } =
          gatewayId === null
            ? plainBatchOf(batch)
            : { ...batch, texts: markedKeysOf(batch.changes, gatewayId) };
        const isMissing = !isComplete || after.bufferId === "";
        // One push that invalidates all keys stands for the changes that a slow link has no space for.
        if (queuedBytes() > queuedBytesMax) hasDropped = true;
        else if (isMissing || hasDropped || texts.length > 0) {
          push([gatewayId === null ? "keys" : "marked", isMissing || hasDropped ? "0" : "1"].concat(texts));
          hasDropped = false;
        }
        read(cursor);
      });
    read({ bufferId: "", count: 0, revision: 0 });
  }

  /** From now on, the commands within the scripts and transactions of the gateway's clients are counted for it. */
  count(gatewayId: number, isMonitored: boolean, push: Push): void {
    const earlier = this.#inner;
    const calls = new GatewayCalls(isMonitored);
    const texts = earlier?.calls.takeTexts() ?? [];
    this.#inner = { calls, push, stop: this.#options.innerCalls.collect(gatewayId, calls) };
    if (texts.length > 0) push(texts);
  }

  pushCounts(): void {
    const texts = this.#inner?.calls.takeTexts() ?? [];
    if (texts.length > 0) this.#inner!.push(texts);
  }

  /** The link has ended. */
  stop(): void {
    this.stopTracking();
    this.#inner?.stop();
  }

  stopTracking(): void {
    this.#tracking = null;
  }
}
