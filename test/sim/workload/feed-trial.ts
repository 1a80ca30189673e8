// A change feed in a part of the histories, with clients of its own. They append unique tokens to a few keys, so the final value of
// each key shows which writes were applied, and in which order. The feed must have exactly those, and one expiry for each key that a
// TTL has removed. A second, short feed takes all keys, so that the replicas' digests cover the entries of every command.

import { assert } from "../../../src/base/assert.ts";
import type { SeededRandom } from "../../../src/base/random.ts";
import { streamAt } from "../../../src/engine/feeds/streams.ts";
import { movedEvent } from "../../../src/keyspace/feeds/feed.ts";
import type { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { compareIds } from "../../../src/values/stream/stream-id.ts";
import type { StreamEntry } from "../../../src/values/stream/stream-value.ts";
import { randomStream } from "../random-stream.ts";
import { unjudged } from "../../workload/conversation.ts";
import type { Step } from "../../workload/step.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import { type Ending, LoadSession } from "./load-session.ts";

const feedEvery = 5;
/** Every entry makes each later digest slower. */
const writesMax = 200;
const clientCount = 3;
/** The slots of these tags migrate in sharded histories, and the first stream with them. */
export const tags = ["a", "b", "c", "d", "e"] as const;
const feedName = "{a}feed";

const appendToAll = "for _, key in ipairs(KEYS) do redis.call('append', key, ARGV[1]) end return 1";
/** Changes the stream on another shard, while its own shard appends to it. */
const appendWithStream =
  "redis.pcall('xgroup', 'create', KEYS[2], ARGV[1], '$') return redis.call('append', KEYS[1], ARGV[1])";

interface Write {
  readonly keys: readonly string[];
  readonly token: string;
  outcome: Ending["kind"];
}

export class FeedTrial {
  readonly #world: VirtualWorld;
  readonly #random: SeededRandom;
  readonly #spansShards: boolean;
  readonly #writes = new Map<Step, Write>();
  readonly #sessions: LoadSession[] = [];
  #entryCount = 0;

  /** Null for the seeds without a feed. */
  static of(seed: number, world: VirtualWorld): FeedTrial | null {
    return seed % feedEvery === 3 ? new FeedTrial(randomStream(seed, "feed-trial"), world, false) : null;
  }

  constructor(random: SeededRandom, world: VirtualWorld, spansShards: boolean) {
    this.#world = world;
    this.#random = random;
    this.#spansShards = spansShards;
  }

  get counts(): Readonly<Record<string, number>> {
    return { "feed-entry": this.#entryCount };
  }

  /** Creates the feeds, which takes time, and begins to write. */
  start(): void {
    this.#create([feedName, "MATCH", "*fed:*", "VALUES"]);
    this.#create(["{b}all", "MAXLEN", "10", "VALUES"]);
    for (let number = 0; number < clientCount; number++) this.#sessions.push(this.#newSession(number));
    for (const session of this.#sessions) session.start();
  }

  #newSession(number: number): LoadSession {
    const world = this.#world;
    return new LoadSession({
      number,
      world,
      random: this.#random,
      patienceMs: 300,
      nextStep: () => this.#nextStep(),
      now: () => world.time.nowMs,
      ended: (step, { kind }) => {
        const write = this.#writes.get(step);
        if (write !== undefined) write.outcome = kind;
      },
    });
  }

  stop(): void {
    for (const session of this.#sessions) session.stop();
  }

  /** To be called at rest. A leader trims the streams while the machines are full, and the rest says little about the writes. */
  check(wasMemoryShort = false): void {
    const keyspaces = Array.from(this.#world.invariants.committedStates.values(), ({ keyspace }) => keyspace);
    if (wasMemoryShort && keyspaces.some(hasTrimmedFeed)) return;
    const entries = keyspaces.flatMap(entriesOf).sort(compareIds);
    this.#entryCount = entries.length;
    const changes = entries.map(fieldsOf).filter((fields) => fields.get("event") !== movedEvent);
    const byKey = Map.groupBy(changes, (fields) => fields.get("key"));
    const writes = [...this.#writes.values()];
    for (const key of new Set(writes.flatMap(({ keys }) => keys))) {
      const value = keyspaces.map((keyspace) => keyspace.db(0).peekStored(key)?.value).find(Boolean);
      const own = writes.filter(({ keys }) => keys.includes(key));
      const fed = byKey.get(key) ?? [];
      if (key.includes("volatile")) checkVolatile(own[0]!, fed, value !== undefined);
      else checkAppended(key, own, fed, String(value ?? ""));
      byKey.delete(key);
    }
    assert(byKey.size === 0, `no entries about keys that nobody has written: ${[...byKey.keys()].join()}`);
  }

  #create(words: readonly string[]): void {
    const world = this.#world;
    for (let attempt = 1; ; attempt++) {
      const { name } = world.machines[this.#random.below(world.machines.length)]!;
      const reply = world.tryCall(name, ["CHANGEFEED", "CREATE", ...words]);
      const text = reply === null ? "nothing" : textOf(reply);
      if (text === "OK") return;
      assert(attempt < 50, `CHANGEFEED CREATE to succeed, not to answer ${text}`);
      world.run(20);
    }
  }

  #nextStep(): Step {
    const random = this.#random;
    if (this.#writes.size >= writesMax || random.below(2) === 0) return unjudged("PING");
    const token = `${this.#writes.size},`;
    const [key, other] = [0, 1].map(() => `{${tags[random.below(tags.length)]}}fed:list`) as [string, string];
    const write = (keys: readonly string[], ...args: readonly string[]): Step => {
      const step = unjudged(...args);
      this.#writes.set(step, { keys, token, outcome: "unknown" });
      return step;
    };
    const choice = random.below(this.#spansShards ? 5 : 3);
    const volatile = `${key}:volatile:${token}`;
    if (choice === 0) return write([volatile], "SET", volatile, token, "PX", String(1 + random.below(100)));
    if (choice === 3 && key !== other)
      return write([key, other], "EVAL", appendToAll, "2", key, other, token);
    if (choice === 4) return write([key], "EVAL", appendWithStream, "2", key, feedName, token);
    return write([key], "APPEND", key, token);
  }
}

type Fields = ReadonlyMap<string, string>;

function entriesOf(keyspace: Keyspace): StreamEntry[] {
  const feed = keyspace.feeds.get(feedName);
  assert(feed !== undefined, "the feed on every shard");
  assert(keyspace.feeds.held.size === 0, "no held events at rest");
  return keyspace.feeds.streamsOf(feed).flatMap(({ key }) => {
    const entries = streamAt(keyspace, key)!.entries().toArray();
    const gapAt = entries.findIndex((entry, at) => fieldsOf(entry).get("seq") !== String(at + 1));
    assert(gapAt < 0, `consecutive numbers in ${key}, which lacks entry ${gapAt + 1}`);
    return entries;
  });
}

function hasTrimmedFeed(keyspace: Keyspace): boolean {
  const streams = keyspace.feeds
    .streamsOf(keyspace.feeds.get(feedName)!)
    .map(({ key }) => streamAt(keyspace, key)!);
  return streams.some(({ entriesAdded, size }) => size < entriesAdded);
}

function fieldsOf({ fields }: StreamEntry): Fields {
  return new Map(fields.flatMap((text, at) => (at % 2 === 0 ? [[text, fields[at + 1]!] as const] : [])));
}

/** Each entry's effects must lead to the next prefix of the final value. */
function checkAppended(key: string, writes: readonly Write[], fed: readonly Fields[], value: string): void {
  const applied = value.match(/\d+,/g) ?? [];
  for (const { token, outcome } of writes) {
    const isApplied = applied.includes(token);
    assert(isApplied ? outcome !== "refused" : outcome !== "answered", `${key} to fit the reply to ${token}`);
  }
  assert(
    fed.length === applied.length,
    `${applied.length} entries about ${key} in the feed, not ${fed.length}`,
  );
  let replayed = "";
  for (const [at, fields] of fed.entries()) {
    for (const [name, , text = ""] of JSON.parse(fields.get("effect") ?? "[]") as string[][])
      replayed = name?.toUpperCase() === "APPEND" ? replayed + text : text;
    const isNext = fields.get("event") === "append" && replayed === applied.slice(0, at + 1).join("");
    assert(
      isNext,
      `entry ${at + 1} about ${key} to append ${applied[at]}: ${[...fields.values()].join(" ")}`,
    );
  }
}

function checkVolatile({ keys, outcome }: Write, fed: readonly Fields[], isStored: boolean): void {
  const events = fed.map((fields) => fields.get("event")).join(" ");
  const whenApplied = isStored ? "set expire" : "set expire expired";
  const isApplied = isStored || outcome === "answered" || (outcome !== "refused" && events !== "");
  assert(
    events === (isApplied ? whenApplied : ""),
    `other events of ${keys[0]} (${outcome}) than "${events}"`,
  );
}
