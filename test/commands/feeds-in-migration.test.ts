// The entries of a slot migration, given by hand to two shards of which only the source has heard of a feed.

import { describe, expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { migratingFeeds } from "../../src/shard-entries/migrating-feeds.ts";
import { streamAt } from "../../src/engine/feeds/streams.ts";
import { pieceOf } from "../../src/shard-entries/key-copies.ts";
import { digestOfSlots } from "../../src/coordination/outgoing-keys.ts";
import { stepwise } from "../../src/shard-state/progress.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { CommandHarness } from "./harness.ts";
import { encodeAccept } from "../../src/shard-entries/accept-codec.ts";

const slot = String(keySlot("{m}"));

class Migration {
  readonly source = new CommandHarness();
  readonly target = new CommandHarness();
  readonly #isStepwise: boolean;
  #pieceCount = 0;

  /** Ends with FENCE. The keys `{m}early` and `{m}late` expire after 10 and 20 ms. */
  constructor(isStepwise: boolean, isTargetInformed: boolean) {
    const { source, target } = this;
    this.#isStepwise = isStepwise;
    for (const each of isTargetInformed ? [source, target] : [source]) each.run("CHANGEFEED CREATE f");
    source.keyspace.shard = Shard.first("one");
    source.keyspace.shard.hear({ id: "two", asOf: 1, nodes: [], slots: [] });
    target.keyspace.shard = new Shard("two", "one");
    for (const line of ["SET {m}early v PX 10", "SET {m}late v PX 20", "SET {m}kept v"]) source.run(line);
    source.run(`RAFT.MOVE begin id two ${slot}`);
    target.run(`RAFT.MOVE prepare id one ${slot} 2 one ${isStepwise ? stepwise : ""}`);
    this.send("{m}early", "{m}late", "{m}kept");
    expect(source.run("RAFT.MOVE fence id")).toBe("(integer) 1");
  }

  send(...keys: readonly string[]): void {
    const { texts } = pieceOf(
      this.source.keyspace,
      keys.map((key) => ({ dbIndex: 0, key })),
    );
    const piece = this.#isStepwise ? ["keys", String(texts.length), ...texts] : texts;
    this.target.runArgs(["RAFT.MOVE", "piece", "id", String(this.#pieceCount++), "progress", ...piece]);
  }

  accept(): string {
    const { keyspace } = this.source;
    const outgoing = keyspace.shard!.outgoingMigrations.get("id")!;
    const { clockMs, pins } = keyspace;
    const digest = digestOfSlots(keyspace, outgoing);
    const feeds = migratingFeeds(keyspace, outgoing.slots);
    const args = encodeAccept({ pieceCount: this.#pieceCount, digest, clockMs, pins, feeds });
    return this.target.runArgs(["RAFT.MOVE", "accept", "id", ...args]);
  }
}

function pass(harness: CommandHarness, ms: number): void {
  harness.nowMs += ms;
  harness.run("DBSIZE");
}

/** Those of the stream that the shard appends to. */
function entriesOf({ keyspace }: CommandHarness): { readonly ms: number; readonly text: string }[] {
  const stream = streamAt(keyspace, keyspace.feeds.get("f")?.cursor.key ?? "");
  return Array.from(stream?.entries() ?? [], ({ ms, fields }) => ({
    ms: Number(ms),
    text: `${fields[3]} ${fields[7]}`,
  }));
}

const textsOf = (harness: CommandHarness): string[] => entriesOf(harness).map(({ text }) => text);

describe.each([false, true])("a migration (stepwise: %p)", (isStepwise) => {
  test("brings the feed and produces no entries; the target's entries follow the source's", () => {
    const migration = new Migration(isStepwise, false);
    const { source, target } = migration;
    target.nowMs -= 1000;
    expect(migration.accept()).toContain("accepted");
    target.run("DEL {m}kept");
    source.run("RAFT.MOVE release id");
    source.run("RAFT.MOVE free id 0 {m}kept");
    expect(entriesOf(target)).toEqual([{ ms: source.nowMs + 1, text: "del {m}kept" }]);
    expect(entriesOf(source)).toHaveLength(5);
  });

  test("lets the target record the keys that expire on either side after FENCE, once", () => {
    const migration = new Migration(isStepwise, true);
    const { source, target } = migration;
    pass(source, 10);
    pass(target, 20);
    migration.send("{m}early");
    expect(migration.accept()).toContain("accepted");
    pass(source, 10);
    source.run("RAFT.MOVE release id");
    expect(textsOf(target)).toEqual(["expired {m}early", "expired {m}late"]);
    expect(entriesOf(source)).toHaveLength(5);
    expect([source, target].map(({ keyspace }) => keyspace.feeds.held.size)).toEqual([0, 0]);
  });

  test("that is refused lets the source record them", () => {
    const migration = new Migration(isStepwise, true);
    const { source, target } = migration;
    pass(source, 10);
    pass(target, 20);
    target.run(`RAFT.MOVE refuse id one ${slot} 2`);
    source.run("RAFT.MOVE lift id");
    target.run("RAFT.MOVE forget id");
    expect(textsOf(source).slice(5)).toEqual(["expired {m}early"]);
    expect([textsOf(target), target.keyspace.feeds.held.size]).toEqual([[], 0]);
  });

  test("is refused by a target below feature level 13", () => {
    const migration = new Migration(isStepwise, false);
    migration.target.keyspace.level = 12;
    expect(migration.accept()).toContain("refused");
  });
});
