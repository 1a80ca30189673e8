// Appends to the streams of change feeds what keyspace/feeds/feeds.ts has recorded, after each innermost command and each round of
// expiry or eviction. It runs the ordinary stream commands, so blocked readers, notifications, effects and slot migrations treat
// the streams as any others. No limit refuses these commands: a change that was applied is always appended.

import { recordGarbage } from "../../base/command-garbage.ts";
import { keySlot } from "../../base/key-slot.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { droppedEvent, type Feed, joinedEvent, matchesKey, movedEvent } from "../../keyspace/feeds/feed.ts";
import type { Feeds } from "../../keyspace/feeds/feeds.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import { hasSlot, type SlotRange } from "../../shard-state/slots.ts";
import { compareIds, idAfter, idText, type StreamId } from "../../values/stream/stream-id.ts";
import type { StreamValue } from "../../values/stream/stream-value.ts";
import type { DataCommand } from "../command.ts";
import type { Effect, EffectConsumer } from "../effects/effect.ts";
import type { CommandTable } from "../table.ts";
import { databaseEntry, effectFields, type FeedEntry, keyEntries, nameChanges } from "./entries.ts";
import { KeyResults } from "./key-results.ts";
import { exceedsShare } from "./memory-share.ts";
import { currentKeyOf, settleStream, streamAt } from "./streams.ts";

/** Longer streams lose a whole node at a time: to trim within a node doubles the time of an append. Changing it needs a feature level. */
const exactLengthMax = 10_000;

/** The arrays and texts that are made for one entry, beside its fields. */
const garbageBytesPerEntry = 2048;

const movedAdvice =
  "The slot of this stream migrates. Run CHANGEFEED LIST, and read all streams that it names.";

/** Runs a command in database 0 without any check, and drops its reply. */
export type OwnCommandRunner = (args: readonly string[]) => void;

/** One for each execution. */
export class FeedWriter implements EffectConsumer {
  readonly ignoresSteps = true;
  readonly #keyspace: Keyspace;
  readonly #feeds: Feeds;
  readonly #commands: CommandTable;
  readonly #run: OwnCommandRunner;
  readonly #results: KeyResults;
  /** Since the last append. */
  #effects: Effect[] = [];
  /** Streams as they were before the running command replaced them, by key. */
  readonly #replaced = new Map<string, StreamValue>();
  #isAppending = false;

  constructor(keyspace: Keyspace, commands: CommandTable, run: OwnCommandRunner) {
    this.#keyspace = keyspace;
    this.#feeds = keyspace.feeds;
    this.#commands = commands;
    this.#run = run;
    this.#results = new KeyResults(keyspace);
    keyspace.feeds.hasWriter = true;
  }

  /** Also while the command runs that has dropped the last feed. */
  get isOn(): boolean {
    return this.#feeds.all.length > 0 || this.#effects.length > 0;
  }

  get wantsEffects(): boolean {
    return this.isOn && this.#feeds.all.some(({ hasValues }) => hasValues);
  }

  wantsKey(key: string): boolean {
    return this.#feeds.all.some((feed) => feed.hasValues && matchesKey(feed, key));
  }

  changed(effects: readonly Effect[]): void {
    if (!this.#isAppending && this.isOn) for (const effect of effects) this.#effects.push(effect);
  }

  stepEnded(): void {
    this.#results.endStep();
  }

  stepDropped(): void {
    this.#results.endStep();
  }

  /** Forgets the changes of a command that was stopped half-way, and is rolled back. */
  dropCommand(): void {
    this.#feeds.recorded = [];
    this.#feeds.emptied = [];
    this.#effects = [];
  }

  /** To be called after each command, within others too, and with null after changes that no command has made. */
  write(command: DataCommand | null, args: readonly string[] = []): void {
    if (this.#isAppending) return;
    const feeds = this.#feeds;
    const mayChangeSlots = command?.group === "raft" && command.runsOthers !== true && args[1] !== "piece";
    if (mayChangeSlots) releaseHeldEvents(this.#keyspace);
    if (feeds.recorded.length > 0) nameChanges(feeds.recorded.splice(0), command, feeds.named);
    if (feeds.isGathering) feeds.setForeignAside();
    this.#isAppending = true;
    if (this.#replaced.size > 0) this.#restoreEntries();
    if (mayChangeSlots) for (const feed of feeds.all) this.#settle(feed);
    if (mayChangeSlots) this.#trimAllToMemoryShare();
    if (feeds.named.length + feeds.emptied.length > 0) {
      const results = this.#keyspace.rules.completesFeedEntries ? this.#results : null;
      const entries = keyEntries(feeds.named.splice(0), this.#effects, this.#commands, results);
      if (feeds.emptied.length > 0)
        entries.push(databaseEntry(this.#keyspace, feeds.emptied.splice(0), command));
      for (const feed of feeds.all) this.#append(feed, entries);
    }
    if (this.#effects.length > 0) this.#effects = [];
    this.#isAppending = false;
  }

  /** Creates the feed's stream on this shard if it is missing, so that consumer groups can be created at once. */
  createStream(feed: Feed): void {
    this.#trimAllToMemoryShare();
    const key = settleStream(this.#keyspace, feed);
    if (key === null || this.#keyspace.db(0).peek(key) !== undefined) return;
    this.#run(["XGROUP", "CREATE", key, "vlot", "0", "MKSTREAM"]);
    this.#run(["XGROUP", "DESTROY", key, "vlot"]);
  }

  /** To be called before the feed `name` is dropped, if it exists: appends its last entry, unless a client has removed the stream. */
  markDropped(name: string): void {
    const feed = this.#feeds.get(name);
    const key = feed === undefined ? null : settleStream(this.#keyspace, feed);
    if (feed === undefined || key === null || streamAt(this.#keyspace, key) === undefined) return;
    this.#appendMark(feed, key, droppedEvent);
  }

  /**
   * To be called when gossip has defined the feed `name`, which was `before` until then. A shard that serves slots has missed changes,
   * unless it is locked for its own part of CHANGEFEED CREATE.
   */
  markJoined(name: string, before: Feed | undefined): void {
    const { level, shard } = this.#keyspace;
    const feed = this.#feeds.get(name);
    if (feed === undefined || !rulesAt(level).completesFeedEntries) return;
    if (feed.pattern === before?.pattern && feed.hasValues === before.hasValues) return;
    if (shard?.transactions.prepared.values().some(({ isWhole, texts }) => isWhole && texts.includes(name)))
      return;
    const key = settleStream(this.#keyspace, feed);
    if (key !== null) this.#appendMark(feed, key, joinedEvent);
  }

  /** To be called before these slots are fenced. A shard that gives away its last slots has used its stream until now. */
  markFenced(slots: readonly SlotRange[]): void {
    for (const feed of this.#feeds.all)
      if (feed.cursor.key !== null && hasSlot(slots, keySlot(feed.cursor.key))) this.#markMoved(feed);
  }

  #settle(feed: Feed): void {
    if (currentKeyOf(this.#keyspace, feed) !== feed.cursor.key) this.#markMoved(feed);
    settleStream(this.#keyspace, feed);
  }

  /** Tells the readers of the feed's stream that it ends, while the stream can still be changed here. */
  #markMoved(feed: Feed): void {
    const { rules, shard } = this.#keyspace;
    const { key } = feed.cursor;
    if (key === null || !rules.marksMovedFeeds || streamAt(this.#keyspace, key) === undefined) return;
    if (shard?.standingOf(keySlot(key)) === "served")
      this.#appendMark(feed, key, movedEvent, "advice", movedAdvice);
  }

  #appendMark(feed: Feed, key: string, event: string, ...fields: readonly string[]): void {
    const wasAppending = this.#isAppending;
    this.#isAppending = true;
    this.#run(["XADD", key, ...this.#numbered(feed, key, ["event", event, ...fields])]);
    this.#isAppending = wasAppending;
  }

  /** The home of a cross-shard transaction may replace these keys by its copies, which lack what was appended while they were locked. */
  keepEntriesOf(keys: readonly string[]): void {
    for (const key of this.isOn ? keys : []) {
      const stream = this.#feeds.ownerOf(key) === undefined ? undefined : streamAt(this.#keyspace, key);
      if (stream !== undefined) this.#replaced.set(key, stream);
    }
  }

  #restoreEntries(): void {
    for (const [key, old] of this.#replaced) {
      const stream = streamAt(this.#keyspace, key);
      const from = stream === undefined || stream === old ? null : idAfter(stream.lastId);
      if (from === null) continue;
      for (const entry of old.entries(from)) this.#run(["XADD", key, idText(entry), ...entry.fields]);
    }
    this.#replaced.clear();
  }

  #append(feed: Feed, entries: readonly FeedEntry[]): void {
    const matching = entries.filter(({ key }) => key === null || matchesKey(feed, key));
    const key = matching.length === 0 ? null : settleStream(this.#keyspace, feed);
    if (key === null) return;
    const isExact = feed.lengthMax <= exactLengthMax;
    const head = isExact ? ["XADD", key, "MAXLEN", String(feed.lengthMax)] : ["XADD", key];
    for (const entry of matching) {
      const fields = feed.hasValues ? [...entry.fields, ...effectFields(entry)] : entry.fields;
      this.#run([...head, ...this.#numbered(feed, key, fields)]);
      recordGarbage(fields.reduce((bytes, { length }) => bytes + 2 * length, garbageBytesPerEntry));
      if (!isExact) this.#trimToLength(key, feed.lengthMax);
      if (this.#keyspace.limits.memoryBytes > 0) this.#trimToMemoryShare(key);
    }
  }

  /** The ID and all fields of the feed's next entry. */
  #numbered(feed: Feed, key: string, fields: readonly string[]): string[] {
    const { cursor } = feed;
    const id = this.#nextId(feed, key);
    const args = [idText(id), "seq", String(++cursor.sequence), ...fields];
    // A client has raised the stream's last ID, so this ID does not tell the entry's place among those of other streams.
    const isRaised = id.ms !== cursor.idMs || id.seq !== cursor.idCount;
    if (isRaised && this.#keyspace.rules.completesFeedEntries)
      args.push("order", `${cursor.idMs}-${cursor.idCount}`);
    return args;
  }

  /** Deletes the key if a client has left it unable to take another entry. */
  #nextId({ cursor }: Feed, key: string): StreamId {
    const keyspace = this.#keyspace;
    const nowMs = Math.floor(keyspace.clockMs);
    cursor.idCount = nowMs > cursor.idMs ? 0 : cursor.idCount + 1;
    cursor.idMs = Math.max(cursor.idMs, nowMs);
    const own = { ms: cursor.idMs, seq: cursor.idCount };
    const stream = streamAt(keyspace, key);
    const lowest = stream === undefined ? null : idAfter(stream.lastId);
    if (lowest !== null) return compareIds(lowest, own) > 0 ? lowest : own;
    if (keyspace.db(0).peek(key) !== undefined) this.#run(["DEL", key]);
    return own;
  }

  /** Leaves at least 99 % of `lengthMax`. */
  #trimToLength(key: string, lengthMax: number): void {
    const stream = streamAt(this.#keyspace, key);
    if (stream === undefined || stream.size <= lengthMax) return;
    const count = Math.min(stream.nodes().next().value?.size ?? 0, Math.floor(lengthMax / 100));
    this.#run(["XTRIM", key, "MAXLEN", String(Math.min(lengthMax, stream.size - count))]);
  }

  /** The shares shrink when maxmemory is lowered or a feed is added, and a stream may get no entry for a long time. */
  #trimAllToMemoryShare(): void {
    if (this.#keyspace.limits.memoryBytes === 0 || !this.#keyspace.rules.boundsFeedMemory) return;
    for (const { cursor } of this.#feeds.all) if (cursor.key !== null) this.#trimToMemoryShare(cursor.key);
  }

  #trimToMemoryShare(key: string): void {
    const stream = streamAt(this.#keyspace, key);
    while (stream !== undefined && stream.nodeCount > 1 && exceedsShare(this.#keyspace, stream)) {
      const oldestCount = Math.max(1, stream.nodes().next().value?.size ?? 0);
      if (oldestCount >= stream.size) return;
      this.#run(["XTRIM", key, "MAXLEN", String(stream.size - oldestCount)]);
    }
  }
}

/**
 * The events of keys that expire or are evicted while their slot changes owners are held. This appends them if this shard serves their
 * slot now, and drops them if another shard has taken it.
 */
function releaseHeldEvents({ feeds, pins, shard }: Keyspace): void {
  for (const [id, held] of feeds.held) {
    const slot = slotOfKey(pins, held.dbIndex, held.key);
    const standing = shard?.standingOf(slot) ?? "served";
    if (standing === "served") feeds.add(held);
    else if (standing === "fenced" || feeds.isStaging(slot)) continue;
    feeds.held.delete(id);
  }
}
