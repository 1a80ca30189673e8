import { describe, expect, test } from "bun:test";
import type { DataCommand } from "../../src/engine/command.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import type { TrackingOptions } from "../../src/engine/ports/client-port.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { Request, type Requester } from "../../src/engine/requests/request.ts";
import { noReply } from "../../src/resp/no-reply.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { ClientTracking } from "../../src/server/messaging/client-tracking.ts";
import { Outbox } from "../../src/server/messaging/outbox.ts";
import { RecentChanges } from "../../src/server/messaging/recent-changes.ts";
import { Tracking, type TrackingClient } from "../../src/server/messaging/tracking.ts";
import { RecordingTarget } from "./recording-target.ts";

const plainWish: TrackingOptions = {
  redirectId: 0,
  isBroadcast: false,
  optIn: false,
  optOut: false,
  noLoop: false,
  prefixes: [],
};

class TrackedClient extends RecordingTarget implements TrackingClient {
  readonly id: number;
  readonly reply = new ReplyBuffer();
  readonly subscriber = { isActive: false };
  tracking: ClientTracking | null = null;

  constructor(id: number) {
    super(3);
    this.id = id;
  }
}

class World {
  readonly clients = new Map<number, TrackedClient>();
  readonly outbox = new Outbox();
  readonly timers: (() => void)[] = [];
  readonly tracking: Tracking;

  constructor(keysMax = 0) {
    const clientById = (id: number): TrackedClient | undefined => this.clients.get(id);
    this.tracking = new Tracking({
      clock: { after: (_, callback) => ({ cancel: () => undefined, place: this.timers.push(callback) }) },
      outbox: this.outbox,
      clientById,
      keysMax: () => keysMax,
      isForeign: (key) => key.startsWith("foreign"),
    });
  }

  client(wish: Partial<TrackingOptions> = {}): { client: TrackedClient; tracked: ClientTracking } {
    const client = new TrackedClient(this.clients.size + 1);
    const tracked = new ClientTracking(client, this.tracking, commands);
    tracked.configure({ ...plainWish, ...wish });
    client.tracking = tracked;
    this.clients.set(client.id, client);
    this.tracking.add(client);
    return { client, tracked };
  }

  change(key: string): void {
    this.tracking.keyChanged(key, null);
    this.outbox.send();
  }
}

const commands = new CommandTable(allCommands);
const get = commands.find("get") as DataCommand;

function read(key: string): Request {
  const nobody = { reply: noReply } as Requester;
  return new Request(nobody, get, ["GET", key], 0, false);
}

describe("ClientTracking", () => {
  test("tells once of a change of what was read", () => {
    const world = new World();
    const { client, tracked } = world.client();
    const request = read("k");
    tracked.began(request);
    tracked.answered(request, true);
    world.change("other");
    world.change("k");
    world.change("k");
    expect(client.received).toEqual([["invalidate", ["k"]]]);
  });

  test("tells again of a change that came while the answer was on its way from another node", () => {
    const world = new World();
    for (const wish of [{}, { isBroadcast: true }]) {
      const { client, tracked } = world.client(wish);
      const [changed, same] = [read("k"), read("same")];
      tracked.began(changed);
      tracked.began(same);
      world.change("k");
      world.tracking.broadcast();
      client.received.length = 0;
      tracked.answered(changed, false);
      tracked.answered(same, false);
      expect(client.received).toEqual([["invalidate", ["k"]]]);
    }
  });

  test("lets nobody keep a key of another shard, whose changes come to other nodes", () => {
    const world = new World();
    const { client, tracked } = world.client();
    const request = read("foreign");
    tracked.began(request);
    tracked.answered(request, false);
    expect(client.received).toEqual([["invalidate", ["foreign"]]]);
  });

  test("keeps CLIENT CACHING in mind for a read that has to begin anew", () => {
    const world = new World();
    const { client, tracked } = world.client({ optIn: true });
    tracked.isCachingGiven = true;
    const first = read("k");
    tracked.began(first);
    tracked.cameBack(first);
    const second = read("k");
    tracked.began(second);
    tracked.answered(second, true);
    world.change("k");
    expect(client.received).toEqual([["invalidate", ["k"]]]);
  });
});

describe("Tracking", () => {
  test("takes the oldest key from its holders when there are more than tracking-table-max-keys", () => {
    const world = new World(2);
    const { client } = world.client();
    for (const key of ["a", "b", "c"]) world.tracking.remember(client, key);
    world.outbox.send();
    expect(client.received).toEqual([["invalidate", ["a"]]]);
    expect([world.tracking.keyCount, world.tracking.itemCount]).toEqual([2, 2]);
  });

  test("flushed() empties all caches, and forgets what they held", () => {
    const world = new World();
    const { client } = world.client();
    world.tracking.remember(client, "a");
    world.tracking.flushed();
    world.change("a");
    expect(client.received).toEqual([["invalidate", null]]);
  });
});

describe("broadcasts", () => {
  test("tell each client of the keys under each of its prefixes, and are encoded once for all who want the same", () => {
    const world = new World();
    const one = world.client({ isBroadcast: true, prefixes: ["a", "bcd"] }).client;
    const two = world.client({ isBroadcast: true, prefixes: ["a"] }).client;
    const all = world.client({ isBroadcast: true }).client;
    for (const key of ["bcd", "ab", "bc", "a"]) world.tracking.keyChanged(key, null);
    world.tracking.broadcast();
    expect(one.received).toEqual([
      ["invalidate", ["a", "ab"]],
      ["invalidate", ["bcd"]],
    ]);
    expect(all.received).toEqual([["invalidate", ["a", "ab", "bc", "bcd"]]]);
    expect(two.chunks).toEqual([one.chunks[0]!]);
    expect(two.chunks[0]).toBe(one.chunks[0]!);
  });

  test("spare a client with NOLOOP its own changes only", () => {
    const world = new World();
    const { client, tracked } = world.client({ isBroadcast: true, noLoop: true });
    const { client: other, tracked: others } = world.client({ isBroadcast: true, noLoop: true });
    for (const key of ["both", "his"]) world.tracking.keyChanged(key, { author: others, moment: 0 });
    for (const key of ["both", "mine"]) world.tracking.keyChanged(key, { author: tracked, moment: 0 });
    world.tracking.broadcast();
    expect([client.received, other.received]).toEqual([
      [["invalidate", ["both", "his"]]],
      [["invalidate", ["both", "mine"]]],
    ]);
  });
});

describe("changesMissed()", () => {
  test("names each held key in a message of its own, and adds the null only for broadcasts", () => {
    const world = new World();
    const plain = world.client();
    const broadcast = world.client({ isBroadcast: true, prefixes: ["a"] });
    for (const { tracked } of [plain, broadcast]) {
      tracked.isConfirmed = true;
      for (const request of ["a1", "a2", "b"].map(read)) {
        tracked.began(request);
        tracked.answered(request, true);
      }
    }
    world.tracking.changesMissed();
    world.outbox.send();
    expect(plain.client.received.map(([, keys]) => keys)).toEqual([["a1"], ["a2"], ["b"]]);
    expect(broadcast.client.received.map(([, keys]) => keys)).toEqual([["a1"], ["a2"], null]);
  });

  test("spreads a large table over several turns, also if a flush or an own write comes in between", () => {
    const world = new World();
    const { client, tracked } = world.client({ noLoop: true });
    for (let at = 0; at < 12_000; at++) world.tracking.remember(client, `k${at}`);
    world.tracking.changesMissed();
    world.outbox.send();
    expect(client.received.length).toBe(5000);
    world.tracking.keyChanged("k11999", { author: tracked, moment: Infinity });
    world.tracking.flushed();
    while (world.timers.length > 0) world.timers.shift()!();
    expect(new Set(client.received.flatMap(([, keys]) => keys ?? [])).size).toBe(12_000);
    expect(world.tracking.keyCount).toBe(0);
  });

  test("keeps tracking the key of a read in flight, whose invalidation a library may handle before the answer", () => {
    const world = new World();
    const { client, tracked } = world.client();
    const request = read("k");
    tracked.began(request);
    world.tracking.changesMissed();
    tracked.answered(request, false);
    world.change("k");
    expect(client.received.map(([, keys]) => keys)).toEqual([["k"], ["k"]]);
  });

  test("knows no more reads of broadcast clients than tracking-table-max-keys", () => {
    const world = new World(2);
    const { client } = world.client({ isBroadcast: true });
    for (const key of ["a", "b", "c"]) world.tracking.remember(client, key);
    world.outbox.send();
    expect([client.received, world.tracking.keyCount]).toEqual([[["invalidate", ["a"]]], 0]);
  });
});

describe("NOLOOP", () => {
  test("keeps a key tracked that was read after the own write, although the change arrives after that read", () => {
    const world = new World();
    const { client, tracked } = world.client({ noLoop: true });
    world.tracking.remember(client, "before");
    tracked.forwarded(7);
    world.tracking.remember(client, "after");
    world.tracking.changedElsewhere(["7", "before", "7", "after"]);
    expect(client.received).toEqual([]);
    world.tracking.changedElsewhere(["", "before", "", "after"]);
    expect(client.received).toEqual([["invalidate", ["after"]]]);
  });

  test("tells a read in flight of another client's change, also if an own one follows", () => {
    const world = new World();
    const { client, tracked } = world.client({ noLoop: true });
    const requests = ["own", "both"].map(read);
    for (const request of requests) tracked.began(request);
    tracked.forwarded(7);
    world.tracking.changedElsewhere(["", "both", "7", "both", "7", "own"]);
    for (const request of requests) tracked.answered(request, false);
    expect(client.received).toEqual([["invalidate", ["both"]]]);
  });
});

test("Tracking forgets who holds what when nobody wants to be told any more", () => {
  const world = new World();
  const { client } = world.client();
  world.tracking.remember(client, "a");
  world.tracking.remove(client);
  expect([world.tracking.keyCount, world.tracking.itemCount]).toEqual([0, 0]);
});

describe("RecentChanges", () => {
  test("takes everything for changed that lies too far back to be remembered", () => {
    const recent = new RecentChanges();
    const before = recent.now;
    for (let at = 0; at <= 10_000; at++) recent.note(`key:${at}`);
    const after = recent.now;
    expect(recent.hasChangedSince(before, "never touched")).toBe(true);
    expect(recent.hasChangedSince(after, "never touched")).toBe(false);
    recent.note("k");
    expect([recent.hasChangedSince(after, "k"), recent.hasChangedSince(recent.now, "k")]).toEqual([
      true,
      false,
    ]);
  });
});
