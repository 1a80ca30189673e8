// The source of a gateway's messages and changes of keys: one stream from each shard.

import type { SubscriptionKind } from "../engine/ports/client-port.ts";
import type { ClusterPort } from "../engine/ports/cluster-port.ts";
import { subscriptionKinds } from "../keyspace/subscriber-counts.ts";
import { disconnectSubscribers } from "../server/messaging/message-gaps.ts";
import type {
  MessageSource,
  MessageWait,
  Messaging,
  MessagingClients,
  OtherShards,
} from "../server/messaging/messaging.ts";
import type { ClusterLinks } from "./cluster-links.ts";
import type { FollowedKinds } from "./protocol.ts";
import { ShardStream, type ShardStreamOptions } from "./shard-stream.ts";
import type { ShardWatch } from "./shard-watch.ts";

export interface StreamedChangesOptions extends Pick<
  ShardStreamOptions,
  "advanced" | "clock" | "config" | "counted"
> {
  readonly links: () => ClusterLinks;
  readonly afterOwnParts: ClusterPort["afterOwnParts"];
  readonly clients: MessagingClients;
}

/** CLIENT TRACKING is confirmed after this at the latest. Until the changes arrive, the client's keys are invalidated at once. */
const confirmMsMax = 1000;

/** One for each gateway. */
export class StreamedChanges implements MessageSource {
  readonly afterSubscribing: readonly MessageWait[] = [
    (done) => this.#hasChanges && this.#subscribing.push(done) > 0,
  ];
  streams: readonly ShardStream[] = [];
  readonly #messaging: Messaging;
  readonly #options: StreamedChangesOptions;
  /** The names whose counts the shards have yet to be told. */
  readonly #changed: Readonly<Record<SubscriptionKind, Set<string>>> = {
    channel: new Set(),
    pattern: new Set(),
    shard: new Set(),
  };
  #hasChanges = false;
  /** The home's `usersDigest` before the last catch-up. The first view on a link has a digest, but not yet the gateway's users. */
  #usersDigest: number | undefined;
  #isCatchingUp = false;
  readonly #subscribing: (() => void)[] = [];
  readonly #behindGap: (() => void)[] = [];
  readonly #awaitingKeys = new Set<() => void>();

  constructor(messaging: Messaging, options: StreamedChangesOptions) {
    this.#messaging = messaging;
    this.#options = options;
  }

  /** As `ShardStream.update`. It also starts and ends streams as shards come and go. */
  update(isTick: boolean): void {
    const { home, watches } = this.#options.links();
    const before = this.streams;
    this.streams = Array.from(watches.values(), (watch) => {
      const kinds = watch === home ? "all" : "local";
      return (
        before.find((stream) => stream.watch === watch && stream.kinds === kinds) ??
        this.#newStream(watch, kinds)
      );
    });
    for (const stream of before)
      if (!this.streams.includes(stream)) stream.stop(!watches.has(stream.watch.id));
    for (const stream of this.streams) stream.update(isTick);
    if (watches.size > 1) this.#followUsers(home?.state?.usersDigest);
    if (!this.#hasGap) for (const done of this.#behindGap.splice(0)) this.#options.clock.endOfTurn(done);
  }

  #followUsers(digest: number | undefined): void {
    if (digest === this.#usersDigest || this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    this.#catchUp((hasCaughtUp) => {
      this.#isCatchingUp = false;
      if (hasCaughtUp) this.#usersDigest = digest;
    });
  }

  /** Unlike `ClusterPort.catchUp`, it waits for the answer of a distant home too. */
  #catchUp(done: (hasCaughtUp: boolean) => void): void {
    const { confirm, homeLink, requests } = this.#options.links();
    const waitMs = this.#options.config.get("election-timeout");
    requests.askLeader({ link: homeLink, args: ["sync"], waitMs, confirm }, ({ kind }) =>
      done(kind === "done"),
    );
  }

  afterGap(done: () => void): boolean {
    return this.#hasGap && this.#behindGap.push(done) > 0;
  }

  afterOtherShards(shards: OtherShards, done: () => void): boolean {
    const { clock, config, links } = this.#options;
    const others = this.streams.filter(
      ({ kinds, watch }) => kinds === "local" && (shards === "all" || shards.has(watch.id)),
    );
    const sync = { args: ["sync"], waitMs: config.get("election-timeout") / 2, limitsReply: true };
    let openCount = others.length;
    for (const { pushes, watch } of others)
      links().requests.askLeader(
        { ...sync, link: () => links().followedLinkTo(watch.id), confirm: links().confirm },
        () => pushes.after(() => --openCount === 0 && clock.endOfTurn(done)),
      );
    return others.length > 0;
  }

  get #hasGap(): boolean {
    return this.streams.some(({ hasGap }) => hasGap);
  }

  #newStream(watch: ShardWatch, kinds: FollowedKinds): ShardStream {
    const { advanced, afterOwnParts, clients, clock, config, links } = this.#options;
    // Keys may migrate to the new shard before its changes are received.
    this.#messaging.tracking.changesMissed();
    return new ShardStream(watch, kinds, {
      advanced,
      // The home may have yet to run its part of the transaction that has changed the users.
      catchUp: (done) =>
        afterOwnParts((haveRun) => (haveRun ? this.#catchUp(done) : done(false))) || this.#catchUp(done),
      usersDiffer: () => {
        const digest = watch.state?.usersDigest;
        const areBothTold = digest !== undefined && links().home?.state?.usersDigest !== undefined;
        return kinds === "local" && areBothTold && digest !== this.#usersDigest;
      },
      counted: this.#options.counted,
      clock,
      config,
      requests: links().requests,
      messaging: this.#messaging,
      disconnect: (isAffected) => disconnectSubscribers(clients.values(), isAffected),
      began: () => {
        // Reads that are under way may be older than the stream, and so may the keys that were read meanwhile.
        this.#messaging.tracking.changesMissed();
        this.#messaging.send();
        if (!this.isForeign()) for (const done of [...this.#awaitingKeys]) done();
      },
    });
  }

  subscribersChanged(kind: SubscriptionKind, name: string): void {
    this.#changed[kind].add(name);
    if (!this.#hasChanges) this.#options.clock.endOfTurn(() => this.beforeCommand());
    this.#hasChanges = true;
  }

  /** Sends the changed counts, so that a later PUBLISH counts them. */
  beforeCommand(): void {
    if (!this.#hasChanges) return;
    this.#hasChanges = false;
    const { clock } = this.#options;
    const changed = subscriptionKinds.flatMap((kind) =>
      Array.from(this.#changed[kind], (name) => [kind, name] as const),
    );
    for (const kind of subscriptionKinds) this.#changed[kind].clear();
    const waiting = this.#subscribing.splice(0);
    // A node sends only the messages that it knows to be wanted, so this waits for its answer or for the end of its link.
    const release = (): void => {
      for (const done of waiting) clock.endOfTurn(done);
    };
    let openCount = 0;
    for (const stream of this.streams)
      openCount += stream.tell(changed, () => --openCount === 0 && release());
    if (openCount === 0) release();
  }

  trackingChanged(): void {
    for (const stream of this.streams) stream.update(false);
  }

  afterTracking(done: () => void): boolean {
    if (!this.isForeign()) return false;
    const { clock } = this.#options;
    const release = (): void => {
      timer.cancel();
      this.#awaitingKeys.delete(release);
      clock.endOfTurn(done);
    };
    const timer = clock.after(confirmMsMax, release);
    this.#awaitingKeys.add(release);
    return true;
  }

  /** While the changes of any shard are not received, no key may be cached. */
  isForeign(): boolean {
    return !this.streams.every(({ hearsKeys }) => hearsKeys);
  }

  beforeSending(): void {}

  poll(): void {}

  stop(): void {
    this.streams = [];
  }
}
