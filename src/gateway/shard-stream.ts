// Receives the messages and the changed keys of one shard. They come from its leader. The gateway remembers the index of the last entry
// whose messages it has, and continues there after a failover. If the new leader lacks some, the other members are asked.

import type { SubscriptionKind } from "../engine/ports/client-port.ts";
import type { LinkCalls } from "../forwarding/link-calls.ts";
import { subscriptionKinds } from "../keyspace/subscriber-counts.ts";
import type { LogIndex, Term } from "../raft/types.ts";
import { markedKeysOfPlain } from "../server/messaging/key-changes.ts";
import type { Messaging } from "../server/messaging/messaging.ts";
import { mayMatchEvents } from "../server/messaging/shard-changes.ts";
import { HeldPushes, type HeldPushesOptions } from "./held-pushes.ts";
import type { FollowedKinds } from "./protocol.ts";
import type { ShardWatch } from "./shard-watch.ts";

export interface ShardStreamOptions extends Omit<HeldPushesOptions, "dropped"> {
  readonly requests: LinkCalls;
  readonly messaging: Pick<Messaging, "monitors" | "restrict" | "send" | "subscriptions" | "tracking">;
  /** Disconnects the clients with a subscription that `isAffected` names. */
  readonly disconnect: (isAffected: (kind: SubscriptionKind, name: string) => boolean) => void;
  /** The node behind `link` has applied the entry at `index`. */
  readonly advanced: (link: number, index: LogIndex) => void;
  /** The leader has run inner commands for this gateway (`GatewayCalls.takeTexts`). */
  readonly counted: (texts: readonly string[]) => void;
  /** `hearsKeys` has become true. */
  readonly began: () => void;
}

/** A request with many replies. */
interface Listening {
  readonly link: number;
  readonly cancel: () => void;
}

/** One for each shard, as long as it is or is not the gateway's home. */
export class ShardStream {
  readonly watch: ShardWatch;
  readonly kinds: FollowedKinds;
  /** Every future change of the shard's keys will be received, or all keys invalidated. */
  hearsKeys = false;
  /** The messages up to this entry have been delivered; null before the first answer. */
  index: LogIndex | null = null;
  readonly pushes: HeldPushes;
  readonly #options: ShardStreamOptions;
  #messages: Listening | null = null;
  #keys: Listening | null = null;
  #counts: (Listening & { readonly isMonitored: boolean }) | null = null;
  /** The links whose nodes lack the next messages. */
  readonly #lacking = new Set<number>();
  /** Since when all members that can be reached have lacked the next messages. */
  #gapSinceMs = Infinity;
  /** A follower has filled a gap, so the leader may be tried again. */
  #hasAdvanced = false;
  /** The links that know all subscriptions, each with the term in which it was told. */
  readonly #told = new Map<number, Term>();

  constructor(watch: ShardWatch, kinds: FollowedKinds, options: ShardStreamOptions) {
    this.watch = watch;
    this.kinds = kinds;
    this.#options = options;
    const dropped = (): void => {
      options.disconnect(this.#concerns);
      options.messaging.tracking.changesMissed();
      options.messaging.send();
    };
    this.pushes = new HeldPushes({ ...options, dropped });
  }

  /** The leader lacks the next messages, and they are sought on the other members. */
  get hasGap(): boolean {
    return this.#lacking.has(this.watch.link);
  }

  /** Ends the stream. The subscribers of a home cannot continue at another shard. The held pushes of a removed shard are still delivered. */
  stop(isRemoved: boolean): void {
    this.#stopMessages();
    this.#stopKeys();
    this.#counts?.cancel();
    if (!isRemoved) this.pushes.drop();
    if (this.kinds === "all") this.#options.disconnect(() => true);
  }

  /** To be called periodically, with `isTick`, and whenever the links or the tracking clients have changed. */
  update(isTick: boolean): void {
    const { link, openLinks, term } = this.watch;
    this.watch.followedLink = link;
    this.pushes.update();
    if (link !== 0) this.#count(link);
    if (isTick && this.#hasAdvanced) this.#lacking.clear();
    this.#hasAdvanced &&= !isTick;
    const source = link === 0 ? 0 : ([link, ...openLinks].find((each) => !this.#lacking.has(each)) ?? 0);
    if (link !== 0 && source === 0 && !this.#awaitsMember()) return this.#skipGap();
    for (const told of this.#told.keys()) if (told !== link && told !== source) this.#told.delete(told);
    // A node that is not told of new subscriptions would pass over their messages.
    if (source === 0) this.#stopMessages();
    for (const each of [link, source])
      if (each !== 0 && this.#told.get(each) !== term) this.#tellAll(each, term);
    if (source !== 0 && source !== this.#messages?.link)
      this.#follow(source, this.index ?? (this.#words().length > 0 ? 0 : -1));
    const tracked = this.#options.messaging.tracking.clientCount > 0 && this.watch.isLeaderHeard ? link : 0;
    if (tracked !== (this.#keys?.link ?? 0)) this.#track(tracked);
  }

  /** Tells the shard of changed counts. `done` is called once for each request; returns how many there are. */
  tell(changed: Iterable<readonly [SubscriptionKind, string]>, done: () => void): number {
    const words = this.#words(changed);
    if (words.length === 0) return 0;
    for (const link of this.#told.keys()) this.#subscribe(link, ["0", this.kinds].concat(words), done);
    return this.#told.size;
  }

  readonly #concerns = (kind: SubscriptionKind, name: string): boolean =>
    this.kinds === "all" || kind === "shard" || mayMatchEvents(kind, name);

  /** Kind, name and count of those subscriptions that concern this shard; by default of all. */
  #words(names?: Iterable<readonly [SubscriptionKind, string]>): string[] {
    const { subscriptions } = this.#options.messaging;
    const all =
      names ??
      subscriptionKinds.flatMap((kind) =>
        Array.from(subscriptions.names(kind), (name) => [kind, name] as const),
      );
    return Array.from(all).flatMap(([kind, name]) =>
      this.#concerns(kind, name) ? [kind, name, String(subscriptions.listenerCount(kind, name))] : [],
    );
  }

  #tellAll(link: number, term: Term): void {
    this.#told.set(link, term);
    this.#subscribe(link, ["1", this.kinds].concat(this.#words()), () => undefined);
  }

  #subscribe(link: number, words: readonly string[], done: () => void): void {
    const cancel = this.#options.requests.listen(link, ["subscribe"].concat(words), (texts) => {
      cancel();
      // All counts are sent again. The link keeps getting the changes until then.
      if (texts?.[0] !== "1" && link === this.watch.link && this.#told.has(link)) this.#told.set(link, 0);
      if (texts === null) this.#told.delete(link);
      done();
    });
  }

  #follow(link: number, index: LogIndex): void {
    this.#stopMessages();
    const cancel = this.#options.requests.listen(link, ["follow", String(index), this.kinds], (texts) => {
      if (texts?.[0] === "messages") return this.#deliver(link, texts);
      cancel();
      this.#messages = null;
      if (texts === null) return void this.#told.delete(link);
      this.#lacking.add(link);
      this.update(false);
    });
    this.#messages = { link, cancel };
  }

  #deliver(link: number, texts: readonly string[]): void {
    const { advanced, messaging } = this.#options;
    const index = Number(texts[1]);
    this.#hasAdvanced ||= this.#lacking.size > 0;
    this.index = index;
    this.#gapSinceMs = Infinity;
    if (link === this.watch.link) advanced(link, index);
    if (texts.length === 2) return messaging.send();
    this.pushes.pass(texts, () => {
      for (let at = 2; at + 2 < texts.length; at += 3) {
        if (texts[at] === "2") messaging.restrict(texts[at + 1]!, texts[at + 2]!, this.#concerns);
        else messaging.subscriptions.publish(texts[at + 1]!, texts[at + 2]!, texts[at] === "1");
      }
      messaging.send();
    });
  }

  /** A member without a link may have the next messages, so it is given `leader-wait-timeout` to come back. */
  #awaitsMember(): boolean {
    const { clock, config } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#gapSinceMs = Math.min(this.#gapSinceMs, nowMs);
    return !this.watch.hearsAllMembers && nowMs - this.#gapSinceMs < config.get("leader-wait-timeout");
  }

  /** No member has the next messages. */
  #skipGap(): void {
    const { link, term } = this.watch;
    this.#options.disconnect(this.#concerns);
    this.#lacking.clear();
    this.index = null;
    this.#tellAll(link, term);
    this.#follow(link, -1);
  }

  #stopMessages(): void {
    if (this.#messages === null) return;
    this.#messages.cancel();
    this.#options.requests.tell(this.#messages.link, ["unfollow"]);
    this.#messages = null;
  }

  #count(link: number): void {
    const { counted, messaging, requests } = this.#options;
    const isMonitored = messaging.monitors.isWatched;
    if (this.#counts?.link === link && this.#counts.isMonitored === isMonitored) return;
    this.#counts?.cancel();
    const cancel = requests.listen(link, ["count", isMonitored ? "1" : "0"], (texts) =>
      texts === null ? (this.#counts = null) : counted(texts),
    );
    this.#counts = { link, cancel, isMonitored };
  }

  #track(link: number): void {
    const { began, messaging, requests } = this.#options;
    this.#stopKeys();
    if (link === 0) return;
    const cancel = requests.listen(link, ["track", "1", "marked"], (texts) => {
      if (texts?.[0] !== "marked" && texts?.[0] !== "keys") return this.#stopKeys();
      if (!this.hearsKeys) {
        this.hearsKeys = true;
        return began();
      }
      const isComplete = texts[1] === "1";
      const rest = texts.slice(2);
      this.pushes.pass(rest, () => {
        if (!isComplete) messaging.tracking.changesMissed();
        messaging.tracking.changedElsewhere(
          texts[0] === "marked" ? rest : markedKeysOfPlain(rest, isComplete),
        );
      });
    });
    this.#keys = { link, cancel };
  }

  #stopKeys(): void {
    const { messaging, requests } = this.#options;
    if (this.#keys === null) return;
    this.#keys.cancel();
    requests.tell(this.#keys.link, ["track", "0"]);
    this.#keys = null;
    if (this.hearsKeys) messaging.tracking.changesMissed();
    this.hearsKeys = false;
    messaging.send();
  }
}
