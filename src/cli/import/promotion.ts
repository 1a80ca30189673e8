// Promotion, the end of a live import: when all writes of the source have arrived, and a comparison finds no difference, the cluster accepts
// writes. Either the source's clients have stopped before, or the source is paused. Progress is read from the cluster's positions, so the
// import may run in another process; if none does, this process runs it.

import { systemClock } from "../../platform/system-clock.ts";
import { pause } from "../retries.ts";
import { compare } from "./comparison.ts";
import type { FedShards } from "./fed-shards.ts";
import { FollowError, RedisSourceError } from "./import-errors.ts";
import { placesIn, scannedPosition } from "./import-position.ts";
import { Follower } from "./follower.ts";
import { type ImportSettings, Loader } from "./loader.ts";
import { shownAddress } from "./redis-address.ts";
import type { StreamPlace } from "./replica-conversation.ts";
import { untimedSamples } from "./series-options.ts";
import { missingCommands, SourceClient } from "./source-client.ts";
import { layoutPollMs, type SourceLayout } from "./source-layout.ts";
import { masterOf, noOffset, placeOf } from "./source-masters.ts";
import { refuseSentinel, SourcePause } from "./source-pause.ts";
import { unknownStreamId } from "./stream-start.ts";

/** The source is paused when the cluster lacks at most this much of its stream. */
const nearBytes = 256 * 1024;
const pollMs = 20;
/** An import that has made no progress for this long is taken to have stopped. */
const stallMsMax = 3000;
/** For the last `nearBytes`, while the source may be paused. */
const catchUpMsMax = 20_000;
/** A difference counts only if this many comparisons find one: a node that answers INFO may be behind, and a key may be expiring. */
const comparisonsMax = 3;
const comparisonPauseMs = 100;

export interface PromotionOptions extends ImportSettings {
  readonly layout: SourceLayout;
  /** Connects to the cluster; each result is an importer of its own. */
  readonly connect: () => Promise<FedShards>;
  readonly pausesSource: boolean;
  /** What the comparison finds is only a warning. */
  readonly isForced: boolean;
}

/** Resolves when the cluster takes writes. Throws FollowError, RdbError or DiskError, and leaves the source unpaused then. */
export async function promote(options: PromotionOptions): Promise<void> {
  const promotion = new Promotion(options, await options.connect());
  try {
    await promotion.prepare();
  } catch (error) {
    await promotion.abandon();
    if (!(error instanceof FollowError || error instanceof RedisSourceError)) throw error;
    throw new FollowError(`${error.message.replace(/\.$/, "")}. The cluster was not promoted.`);
  }
  await promotion.finish();
}

class Promotion {
  readonly #options: PromotionOptions;
  readonly #target: FedShards;
  #masters: readonly SourceClient[] = [];
  #pause: SourcePause | null = null;
  /** This process's own import, once it has one. */
  #follower: Follower | null = null;
  #failure: unknown = null;
  /** The source refuses replicas. */
  #isScanned = false;
  /** The positions at the last poll, whether they have ever changed, and when. */
  #seen: string | null = null;
  #hasMoved = false;
  #movedMs = 0;
  #checkedMs = systemClock.monotonicMs();
  /** For each master, the place in its stream that the cluster is known to have reached. */
  #reached: readonly StreamPlace[] = [];
  readonly #warned = new Set<string>();
  #writesBefore: string | null = null;

  constructor(options: PromotionOptions, target: FedShards) {
    this.#options = options;
    this.#target = target;
  }

  /** Runs the steps of the promotion that can still be refused or undone. */
  async prepare(): Promise<void> {
    const { layout, pausesSource, say } = this.#options;
    await this.#checkSource();
    while (!(await this.#isNear())) await pause(pollMs);
    // The load may have taken hours.
    await this.#checkSource();
    if (pausesSource) {
      this.#pause = new SourcePause(this.#masters);
      await this.#pause.hold();
    }
    if (this.#isScanned) {
      if (pausesSource) say("Writes on the source are paused for the whole copy.");
      await this.#target.begin();
      await new Loader(this.#target, layout, this.#options).scan();
    }
    await this.#catchUp();
    await this.#compare();
    await this.#catchUp();
    await this.#checkServers();
    await this.#pause?.confirm();
    const positions = await this.#target.begin();
    if (!this.#isScanned && !this.#hasReached(positions, this.#reached, 0))
      throw new FollowError("the import has just begun to load all data again: try again");
  }

  async finish(): Promise<void> {
    const { say } = this.#options;
    await this.#target.end();
    for (const line of this.#follower?.omissions ?? []) say(line);
    if (this.#pause !== null) return say(await this.#pause.keep());
    const writes = await this.#writeCounts();
    if (writes !== null && this.#writesBefore !== null && writes !== this.#writesBefore)
      say(
        "WARNING: the source has changed since the promotion, and those writes are not replicated. Check for clients that still write to the source.",
      );
  }

  async abandon(): Promise<void> {
    await this.#pause?.release();
  }

  /** Finds the masters, and refuses early what would be refused after the load. */
  async #checkSource(): Promise<void> {
    const { layout, pausesSource, isForced } = this.#options;
    const masters = await Promise.all(layout.servers.map(masterOf));
    for (const master of this.#masters) master.close();
    this.#masters = masters.map(({ client }) => client);
    const findings: string[] = [];
    for (const { client, problem, isCutOff } of masters) {
      if (problem !== null && pausesSource)
        throw new FollowError(
          `${problem}. Only the master can pause writes: import from the master, or stop the clients and leave out --pause-source`,
        );
      if (problem !== null && isCutOff) findings.push(`${problem}, so writes may be missing`);
      if (pausesSource) await refuseSentinel(client, isForced);
    }
    // Clients may read from a replica that was named, and write to its master.
    const replicas = layout.servers.filter((server, at) => this.#masters[at]!.source !== server);
    const servers = [...this.#masters, ...replicas.map((replica) => new SourceClient(replica))];
    const missing = await missingCommands(servers).catch(asFinding);
    const untimed = await untimedSamples(servers).catch(asFinding);
    this.#refuse(
      [...new Set([...findings, missing, untimed])].filter((finding) => finding !== null),
      "",
    );
  }

  /** Whether the cluster has nearly caught up. If it lags at all, the import must first be seen to make progress. */
  async #isNear(): Promise<boolean> {
    const positions = await this.#poll();
    if (this.#isScanned) return true;
    const { layout } = this.#options;
    if (positions.every((position) => placesIn(position ?? "", layout.name) !== null)) {
      if (positions[0]?.startsWith(unknownStreamId)) throw noOffset(layout.servers[0]!);
      const places = await Promise.all(this.#masters.map(placeOf));
      if (this.#hasReached(positions, places, this.#hasMoved ? nearBytes : 0)) return true;
    }
    if (systemClock.monotonicMs() - this.#checkedMs > layoutPollMs) await this.#checkServers();
    await this.#feedIfNobodyDoes(positions);
    return false;
  }

  /** Waits until the cluster has all that the source has now. */
  async #catchUp(): Promise<void> {
    this.#writesBefore = await this.#writeCounts();
    if (this.#isScanned) return;
    const places = await Promise.all(this.#masters.map(placeOf));
    const startMs = systemClock.monotonicMs();
    this.#movedMs = startMs;
    for (
      let positions = await this.#poll();
      !this.#hasReached(positions, places, 0);
      positions = await this.#poll()
    ) {
      if (this.#isScanned || systemClock.monotonicMs() - startMs > catchUpMsMax)
        throw new FollowError(
          `the last writes of the source have not arrived within ${catchUpMsMax / 1000} seconds`,
        );
      await this.#feedIfNobodyDoes(positions);
      await pause(pollMs);
    }
    this.#reached = places;
  }

  /** The positions of the shards. Throws what has ended this process's own import. */
  async #poll(): Promise<readonly (string | null)[]> {
    if (this.#failure !== null) throw this.#failure;
    const positions = await this.#target.positions();
    if (positions.join() !== this.#seen) {
      this.#hasMoved = this.#seen !== null;
      this.#seen = positions.join();
      this.#movedMs = systemClock.monotonicMs();
    }
    return positions;
  }

  async #feedIfNobodyDoes(positions: readonly (string | null)[]): Promise<void> {
    const isUnfed = positions.some((position) => position === null || position === scannedPosition);
    if (this.#follower !== null || (!isUnfed && systemClock.monotonicMs() - this.#movedMs < stallMsMax))
      return;
    this.#follower = new Follower(await this.#options.connect(), this.#options.layout, this.#options);
    this.#follower.run().then(
      () => (this.#isScanned = true),
      (error: unknown) => (this.#failure = error),
    );
  }

  /** Whether every shard lacks at most `slackBytes` of each master's stream up to `places`. */
  #hasReached(
    positions: readonly (string | null)[],
    places: readonly StreamPlace[],
    slackBytes: number,
  ): boolean {
    return positions.every((position) =>
      placesIn(position ?? "", this.#options.layout.name)?.every(
        ({ id, offset }, at) => id === places[at]?.id && places[at].offset - offset <= slackBytes,
      ),
    );
  }

  async #compare(): Promise<void> {
    const { skipsUnsupported, say } = this.#options;
    const catchUp = (): Promise<void> => this.#catchUp();
    const sides = { masters: this.#masters, target: this.#target, isScanned: this.#isScanned };
    for (let attempt = 1; ; attempt++) {
      const result = await compare({ ...sides, skipsUnsupported, catchUp }).catch(asFinding);
      if (typeof result === "string") return this.#refuse([result], "");
      if (result.differences.length === 0) return say(`Source and cluster agree: ${result.summary}.`);
      const hint =
        this.#pause === null ? "If clients still write to the source, stop them or add --pause-source. " : "";
      if (attempt === comparisonsMax) return this.#refuse(result.differences, hint);
      await pause(comparisonPauseMs);
    }
  }

  #refuse(findings: readonly string[], hint: string): void {
    if (findings.length === 0) return;
    if (!this.#options.isForced)
      throw new FollowError(
        `the comparison of source and cluster failed:\n  ${findings.join("\n  ")}\n${hint}--force promotes anyway`,
      );
    for (const finding of findings) {
      if (!this.#warned.has(finding)) this.#options.say(`WARNING: ${finding}`);
      this.#warned.add(finding);
    }
  }

  /** Throws after a failover or a slot migration: writes may then happen where they are neither paused nor awaited. */
  async #checkServers(): Promise<void> {
    const { layout } = this.#options;
    const now = await layout.renewed();
    if (now instanceof RedisSourceError) throw now;
    const masters = await Promise.all(layout.servers.map(masterOf));
    for (const { client } of masters) client.close();
    this.#checkedMs = systemClock.monotonicMs();
    const isSame = masters.every(
      ({ client }, at) => shownAddress(client.source) === shownAddress(this.#masters[at]!.source),
    );
    if (!isSame || !now.equals(layout))
      throw new FollowError("the masters or slots of the source have changed: try again");
  }

  /**
   * The masters' counts of changes by clients; null when one does not tell. Unlike the offsets they stay the same with PING, PUBLISH and
   * expiry.
   */
  async #writeCounts(): Promise<string | null> {
    try {
      const infos = await Promise.all(this.#masters.map((master) => master.info("persistence")));
      return infos.map((info) => info.get("rdb_changes_since_last_save")).join();
    } catch (error) {
      if (!(error instanceof RedisSourceError)) throw error;
      return null;
    }
  }
}

/** A command that the comparison needs is refused: that is a finding, which --force overrides. */
function asFinding(error: unknown): string {
  if (error instanceof RedisSourceError && error.code === "REFUSED")
    return `cannot compare: ${error.message}`;
  throw error;
}
