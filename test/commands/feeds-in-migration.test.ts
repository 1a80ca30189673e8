// Change feeds in a slot migration.

import { describe, expect, test } from "bun:test";
import { streamAt } from "../../src/engine/feeds/streams.ts";
import { Migration, pass, slot } from "./hand-migration.ts";
import type { CommandHarness } from "./harness.ts";

const onSource = (source: CommandHarness): void => void source.run("CHANGEFEED CREATE f");
const onBoth = (...shards: CommandHarness[]): void => shards.forEach(onSource);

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
    const migration = new Migration(isStepwise, onSource);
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
    const migration = new Migration(isStepwise, onBoth);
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
    const migration = new Migration(isStepwise, onBoth);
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
    const migration = new Migration(isStepwise, onSource);
    migration.target.keyspace.level = 12;
    expect(migration.accept()).toContain("refused");
  });
});
