import { expect, test } from "bun:test";
import { FeedMerge } from "../../src/cli/feed/feed-merge.ts";
import { clusterSource, type FeedSource, type SourceEntry } from "../../src/cli/feed/feed-source.ts";
import type { ReplyValue } from "../../src/resp/reply-parser.ts";

/** Streams whose IDs are `ms-0`. */
class Streams implements FeedSource {
  isComplete = true;
  readonly entries = new Map<string, SourceEntry[]>();
  readonly ended = new Set<string>();
  readonly counts = new Map<string, number>();

  add(key: string, ms: number, more: Readonly<Record<string, string>> = {}): void {
    const seq = (this.counts.get(key) ?? 0) + 1;
    this.counts.set(key, seq);
    const fields = new Map(Object.entries({ seq: String(seq), event: "set", ...more }));
    this.entries.getOrInsert(key, []).push({ id: `${ms}-0`, fields });
  }

  async list(): ReturnType<FeedSource["list"]> {
    const streams = Array.from(this.entries, ([key, entries]) => ({
      key,
      isCurrent: !this.ended.has(key),
      lastId: entries.at(-1)?.id ?? "0-0",
      lastSequence: this.counts.get(key)!,
    }));
    return { isComplete: this.isComplete, streams };
  }

  /** One entry at a time. */
  async read(key: string, afterId: string): ReturnType<FeedSource["read"]> {
    const later = this.entries
      .get(key)!
      .filter(({ id }) => Number.parseInt(id, 10) > Number.parseInt(afterId, 10));
    return later.slice(0, 1);
  }
}

async function stepOf(merge: FeedMerge): Promise<string[]> {
  return (await merge.step()).map((item) => (item.kind === "gap" ? `gap ${item.missed}` : item.entry.id));
}

test("FeedMerge holds an entry until a later, complete listing has shown the other streams", async () => {
  const streams = new Streams();
  const merge = new FeedMerge(streams, new Map());
  streams.add("target", 10);
  expect(await stepOf(merge)).toEqual([]);
  streams.isComplete = false;
  expect(await stepOf(merge)).toEqual([]);
  streams.isComplete = true;
  // The source had answered the first listing before it appended these.
  for (const ms of [8, 9]) streams.add("source", ms);
  expect([await stepOf(merge), merge.isCaughtUp]).toEqual([[], false]);
  expect([await stepOf(merge), merge.isCaughtUp]).toEqual([["8-0", "9-0", "10-0"], true]);
});

test("FeedMerge reports trimmed entries, and those of a deleted stream, once", async () => {
  const streams = new Streams();
  const merge = new FeedMerge(streams, new Map([["s", { id: "1-0", seq: 1 }]]));
  for (const ms of [1, 2, 3, 4]) streams.add("s", ms);
  streams.entries.get("s")!.splice(0, 3);
  expect([await stepOf(merge), await stepOf(merge)]).toEqual([[], ["gap 2", "4-0"]]);
  streams.add("s", 5);
  streams.entries.set("s", []);
  expect(await stepOf(merge)).toEqual(["gap 1"]);
  streams.add("s", 6);
  expect([await stepOf(merge), await stepOf(merge)]).toEqual([[], ["6-0"]]);
});

test("FeedMerge orders by the field `order` where a client has raised the IDs, and skips the client's entry", async () => {
  const streams = new Streams();
  const merge = new FeedMerge(streams, new Map());
  streams.entries.set("source", [{ id: "900-0", fields: new Map([["a", "b"]]) }]);
  streams.add("source", 901, { order: "5-0" });
  streams.add("target", 6);
  expect([await stepOf(merge), await stepOf(merge)]).toEqual([[], ["901-0", "6-0"]]);
});

test.each(["feed-dropped", "feed-joined"])("FeedMerge reports %s as a gap of unknown size", async (event) => {
  const streams = new Streams();
  const merge = new FeedMerge(streams, new Map());
  streams.add("s", 1, { event });
  streams.add("s", 2);
  expect([await stepOf(merge), await stepOf(merge)]).toEqual([[], ["gap null", "2-0"]]);
});

test("FeedMerge reports a stream that is gone unless it had ended and was read, also after a restart", async () => {
  const streams = new Streams();
  const merge = new FeedMerge(streams, new Map());
  for (const key of ["read", "current"]) streams.add(key, 1);
  streams.ended.add("read").add("unread");
  expect([await stepOf(merge), await stepOf(merge), merge.hasEndedStream]).toEqual([
    [],
    ["1-0", "1-0"],
    true,
  ]);
  streams.add("unread", 2);
  expect(await stepOf(merge)).toEqual([]);
  const restarted = new FeedMerge(streams, merge.positions);
  streams.entries.clear();
  expect(await merge.step()).toMatchObject([
    { stream: "current", missed: null },
    { stream: "unread", missed: null },
  ]);
  expect(await restarted.step()).toMatchObject([{ stream: "current" }]);
  expect(await stepOf(merge)).toEqual([]);
});

test("FeedMerge reports at once that the numbering has started over, as after a restore", async () => {
  const streams = new Streams();
  const merge = new FeedMerge(streams, new Map([["s", { id: "9-0", seq: 9 }]]));
  streams.add("s", 1);
  expect([await stepOf(merge), await stepOf(merge)]).toEqual([["gap null"], []]);
  streams.add("s", 10);
  expect([await stepOf(merge), await stepOf(merge)]).toEqual([[], ["10-0"]]);
});

test("clusterSource() fails when its listings have been incomplete for 60 s in a row", async () => {
  const state = { nowMs: 0, complete: "0" };
  const listing = (): ReplyValue => {
    const names = ["name", "f", "complete"].map((text): ReplyValue => ({ kind: "bulk", text }));
    const items: ReplyValue[] = [...names, { kind: "integer", value: Number(state.complete) }];
    return { kind: "array", items: [{ kind: "array", items }] };
  };
  const source = clusterSource(
    { run: async (_, [command]) => command!.answered(listing(), false) },
    "f",
    () => state.nowMs,
  );
  for (const complete of ["0", "1", "0", "0"]) {
    Object.assign(state, { complete, nowMs: state.nowMs + 59_000 });
    expect((await source.list()).isComplete).toBe(complete === "1");
  }
  state.nowMs += 1000;
  await expect(source.list()).rejects.toThrow("unavailable for 60 s");
});
