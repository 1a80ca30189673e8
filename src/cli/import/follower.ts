// Brings what the source does into a cluster. Each write names the position behind it, which is part of the cluster's state: so it may be
// interrupted anywhere, and an import that starts over finds data and position that belong together. All servers of the source are loaded
// together: when one needs a full synchronization, the others get one too.

import { systemClock } from "../../platform/system-clock.ts";
import { megabytes } from "../progress.ts";
import { pause } from "../retries.ts";
import { counted } from "../terminal.ts";
import { CrossShardError } from "./call-routing.ts";
import type { FedShards } from "./fed-shards.ts";
import { RedisSourceError, StartOverError } from "./import-errors.ts";
import { type ImportPlace, placesIn } from "./import-position.ts";
import { LiveSource, type Transfer } from "./live-source.ts";
import { type ImportSettings, Loader } from "./loader.ts";
import { shownAddress } from "./redis-address.ts";
import { layoutPollMs, type SourceLayout } from "./source-layout.ts";
import { StreamFeed } from "./stream-feed.ts";

/** After this time without data from the source, the import checks that no other import has replaced it. */
const waitMsMax = 1000;

/** The masters or the slots of the source have changed, or may have. */
class LayoutChange extends Error {}

/** One import that follows, from where an earlier one has stopped. */
export class Follower {
  readonly #target: FedShards;
  readonly #settings: ImportSettings;
  #layout: SourceLayout;
  #sources: LiveSource[] = [];
  #feed: StreamFeed | null = null;
  #change = Promise.withResolvers<void>();
  #layoutPoll: { readonly atMs: number; hasChanged: boolean | null } = { atMs: 0, hasChanged: false };
  #hasReceived = false;

  constructor(target: FedShards, layout: SourceLayout, settings: ImportSettings) {
    this.#target = target;
    this.#layout = layout;
    this.#settings = settings;
  }

  /** Commands that were left out, a line each. */
  get omissions(): readonly string[] {
    const missing = this.#feed?.missing ?? [];
    return missing.map(([name, count]) => `Left out: ${name}, ${counted(count, "time", "times")}`);
  }

  /** Follows until it fails; resolves only if the source refuses replicas. Throws FollowError, RedisSourceError, RdbError or DiskError. */
  async run(): Promise<void> {
    await this.#target.begin();
    for (;;) {
      try {
        await this.#follow();
      } catch (error) {
        for (const source of this.#sources) source.close();
        this.#settings.progress.clear();
        if (error instanceof RedisSourceError && error.code === "NO_REPLICATION" && !this.#hasReceived)
          return;
        await this.#recover(error);
      }
    }
  }

  /** Prepares the next attempt, or throws `error` again. */
  async #recover(error: unknown): Promise<void> {
    const { say } = this.#settings;
    if (error instanceof StartOverError || error instanceof CrossShardError)
      await this.#loader().invalidate();
    const isMasterDown = this.#layout.isCluster && this.#hasReceived && isLostConnection(error);
    if (error instanceof StartOverError) say(`Loading all data again: ${error.message}.`);
    else if (error instanceof LayoutChange) say("The masters or slots of the source have changed.");
    else if (isMasterDown) await pause(layoutPollMs);
    else throw error;
    await this.#target.settle();
    await this.#renewLayout();
  }

  /** Waits until the source's slots are as they were a moment before: a resharding would cause one full synchronization for each slot. */
  async #renewLayout(): Promise<void> {
    for (let told = ""; ; await pause(layoutPollMs)) {
      const layout = await this.#layout.renewed();
      if (layout instanceof RedisSourceError) {
        if (layout.code !== told) this.#settings.say(`Waiting for the source cluster: ${layout.message}`);
        told = layout.code;
        continue;
      }
      const isStable = layout.name === this.#layout.name;
      this.#layout = layout;
      this.#layoutPoll = { atMs: systemClock.monotonicMs(), hasChanged: false };
      if (isStable) return;
    }
  }

  async #follow(): Promise<never> {
    const target = this.#target;
    const layout = this.#layout;
    const { say, skipsUnsupported } = this.#settings;
    const stored = (await target.positions()).map((position) => placesIn(position ?? "", layout.name));
    let places = stored.every((ofShard) => ofShard !== null) ? stored : null;
    this.#sources = layout.servers.map((_, at) =>
      this.#connect(at, places === null ? null : lowest(places, at)),
    );
    let used: readonly Transfer[] = [];
    for (;;) {
      const transfers = await this.#transfers(used);
      used = transfers;
      if (places === null || transfers.some(({ file }) => file !== null)) {
        if (!(await this.#loader().loadFiles(this.#sources, transfers))) continue;
        const starts = transfers.map(({ id, startOffset, dbIndex }) => ({
          id,
          offset: startOffset,
          dbIndex,
        }));
        places = target.shards.map(() => starts);
      }
      this.#feed = new StreamFeed({
        target,
        layout,
        sources: this.#sources,
        transfers,
        places,
        skipsUnsupported,
      });
      await this.#feed.confirm();
      const servers = layout.servers.map(shownAddress).join(", ");
      say(
        `Replicating from ${servers}. The cluster refuses other writes until vlot import --follow … --promote.`,
      );
      await this.#apply(this.#feed);
    }
  }

  /** A transfer of each server that is not among `used`: either all continue a stream, or all begin with an RDB file. */
  async #transfers(used: readonly Transfer[]): Promise<readonly Transfer[]> {
    for (;;) {
      const transfers = this.#sources.map(({ transfer }) => transfer);
      const isNewFile = (transfer: Transfer): boolean => transfer.file !== null && !used.includes(transfer);
      const needsFiles = transfers.some((transfer) => transfer !== null && isNewFile(transfer));
      for (const [at, transfer] of transfers.entries()) {
        if (transfer === null || !needsFiles || isNewFile(transfer)) continue;
        this.#sources[at]!.close();
        this.#sources[at] = this.#connect(at, null);
        transfers[at] = null;
      }
      if (transfers.every((transfer) => transfer !== null)) {
        this.#hasReceived = true;
        return transfers;
      }
      await this.#wait();
    }
  }

  /** Resolves when a server has begun a full synchronization. */
  async #apply(feed: StreamFeed): Promise<void> {
    while (feed.isCurrent) {
      const behindMs = Math.max(...this.#sources.map((source) => source.behindMs));
      this.#settings.progress.showText(
        `lag ${megabytes(feed.unreadBytes)}, ${(behindMs / 1000).toFixed(1)} s`,
      );
      await feed.step();
      this.#check();
      if (!feed.isCurrent || feed.unreadBytes > 0) continue;
      if (!this.#target.isIdle) await this.#target.settle();
      else if (!(await this.#wait())) await feed.confirm();
    }
    await this.#target.settle();
  }

  #connect(server: number, from: ImportPlace | null): LiveSource {
    const { progress, say } = this.#settings;
    const source = this.#layout.servers[server]!;
    return new LiveSource(source, from, {
      changed: () => this.#change.resolve(),
      progress: (received, total) => progress.show(received, total),
      interrupted: (reason) => say(reason ?? `${shownAddress(source)} is connected again`),
    });
  }

  #loader(): Loader {
    return new Loader(this.#target, this.#layout, this.#settings);
  }

  /** Waits until a server of the source sends something. Returns false if `waitMsMax` passes first. */
  async #wait(): Promise<boolean> {
    let hasChanged = true;
    const timer = systemClock.after(waitMsMax, () => {
      hasChanged = false;
      this.#change.resolve();
    });
    await this.#change.promise;
    timer.cancel();
    this.#change = Promise.withResolvers();
    this.#check();
    return hasChanged;
  }

  /** Throws what has ended a server's stream, or LayoutChange. */
  #check(): void {
    for (const { error } of this.#sources) if (error !== null) throw error;
    const { atMs, hasChanged } = this.#layoutPoll;
    if (hasChanged === true) throw new LayoutChange();
    const nowMs = systemClock.monotonicMs();
    if (hasChanged === null || nowMs - atMs < layoutPollMs) return;
    const poll = { atMs: nowMs, hasChanged: null as boolean | null };
    this.#layoutPoll = poll;
    void this.#layout.hasChanged().then((result) => (poll.hasChanged = result));
  }
}

/** Of the shards' places in one server's stream, the one with the lowest offset. */
function lowest(places: readonly (readonly ImportPlace[])[], server: number): ImportPlace {
  return places
    .map((ofShard) => ofShard[server]!)
    .reduce((low, place) => (place.offset < low.offset ? place : low));
}

function isLostConnection(error: unknown): boolean {
  return error instanceof RedisSourceError && (error.code === "UNREACHABLE" || error.code === "INTERRUPTED");
}
