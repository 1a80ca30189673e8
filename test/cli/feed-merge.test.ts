import { expect, test } from "bun:test";
import { FeedMerge } from "../../src/cli/feed/feed-merge.ts";
import type { FeedSource, SourceEntry } from "../../src/cli/feed/feed-source.ts";

/** Streams whose IDs are `ms-0`. */
class Streams implements FeedSource {
  isComplete = true;
  readonly entries = new Map<string, SourceEntry[]>();
  readonly #counts = new Map<string, number>();

  add(key: string, ms: number): void {
    const seq = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, seq);
    const fields = new Map(Object.entries({ seq: String(seq), event: "set" }));
    this.entries.getOrInsert(key, []).push({ id: `${ms}-0`, fields });
  }

  async list(): ReturnType<FeedSource["list"]> {
    const streams = Array.from(this.entries, ([key, entries]) => ({
      key,
      lastId: entries.at(-1)?.id ?? "0-0",
      lastSequence: this.#counts.get(key)!,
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
