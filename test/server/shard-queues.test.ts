// Commands of one client that go to several shards: the order of their answers, and what comes back.

import { describe, expect, test } from "bun:test";
import type { DataCommand } from "../../src/engine/command.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import type { ClusterNode } from "../../src/node/cluster-node.ts";
import { Request } from "../../src/engine/requests/request.ts";
import type { Client } from "../../src/server/client/client.ts";
import { CommandQueue } from "../../src/server/client/command-queue.ts";
import { noPins } from "../../src/shard-state/pins.ts";
import { ShardQueues } from "../../src/server/client/shard-queues.ts";

const get = new CommandTable(allCommands).find("get") as DataCommand;

/** A node beside other shards: keys that begin with `b` and `c` are those of two others. */
class World {
  readonly answers: string[] = [];
  /** On their way to other shards, as `shard key`. */
  readonly sent: string[] = [];
  revision = 1;
  nowMs = 0;
  isReachable = true;
  readonly queues: ShardQueues;
  readonly #requests = new Map<string, Request>();

  constructor() {
    const client = {
      protocol: 2,
      context: {},
      inbox: { subscriber: {} },
      connection: {},
      isClosed: false,
      queue: new CommandQueue({ replyWritten: () => undefined }),
      place: (place) => client.queue.push(place, 0),
      countKept: () => undefined,
      replyCame: () => undefined,
      began: () => undefined,
      answeredEarlier: (request: Request, encoded: Uint8Array) =>
        this.answers.push(`${request.args[1]} ${textOf(encoded)}`),
    } as Client;
    const remoteShards = {
      routeFor: (call: { args: readonly string[]; slot?: unknown }) => {
        call.slot ??= call.args[1]?.charCodeAt(0);
        return { shardId: call.args[1]?.[0] };
      },
      submit: (request: Request, { shardId }: { shardId: string }) => {
        if (!this.isReachable) return false;
        const name = `${shardId} ${request.args[1]}`;
        this.sent.push(name);
        this.#requests.set(name, request);
        return true;
      },
      withScriptBody: () => null,
      redirected: () => true,
      forget: () => undefined,
      unblock: () => this.sent.push("unblock"),
    };
    Object.defineProperty(remoteShards, "revision", { get: () => this.revision });
    this.queues = new ShardQueues(client, {
      node: { remoteShards, pins: noPins } as ClusterNode,
      clock: { monotonicMs: () => this.nowMs, endOfTurn: () => undefined },
      config: { get: () => 1000 },
      routing: { isCoordinated: () => false, seesOneServer: () => false, spansShards: () => false },
      held: { stall: () => undefined },
    });
  }

  /** The other shard says that the command waits for a key. */
  waits(name: string): void {
    const request = this.#requests.get(name)!;
    request.requester.waits?.(request, 1);
  }

  ask(key: string): boolean {
    const { client } = this.queues;
    client.queue.way = "shards";
    return this.queues.take(client, new Request(client, get, ["GET", key], 0, false));
  }

  answer(name: string, text: string): void {
    const request = this.#requests.get(name) as Request;
    request.requester.answeredByLeader(request, Buffer.from(`${text}\r\n`));
  }

  takeBack(name: string): void {
    const request = this.#requests.get(name) as Request;
    request.requester.takeBack(request);
  }
}

function textOf(encoded: Uint8Array): string {
  return Buffer.from(encoded).toString().trim();
}

describe("ShardQueues", () => {
  test("has shards work side by side, and answers in the order of the commands", () => {
    const world = new World();
    for (const key of ["b1", "c1", "b2"]) expect(world.ask(key)).toBeTrue();
    expect(world.sent).toEqual(["b b1", "c c1", "b b2"]);
    world.answer("c c1", "+two");
    expect(world.answers).toEqual([]);
    world.answer("b b1", "+one");
    world.answer("b b2", "+three");
    expect(world.answers).toEqual(["b1 +one", "c1 +two", "b2 +three"]);
  });

  test("sends anew what came back, when nothing else is under way and before anything newer", () => {
    const world = new World();
    for (const key of ["b1", "c1", "b2"]) world.ask(key);
    world.takeBack("b b1");
    world.takeBack("b b2");
    expect(world.ask("b3")).toBeFalse();
    world.queues.retry();
    expect(world.sent.length).toBe(3);
    world.answer("c c1", "+two");
    world.queues.retry();
    expect(world.sent.slice(3)).toEqual(["b b1", "b b2"]);
    expect(world.ask("b3")).toBeTrue();
  });

  test("follows MOVED, unless a later command on the slot has been executed", () => {
    const world = new World();
    for (const key of ["b1", "c1", "b2"]) world.ask(key);
    world.answer("b b1", "-MOVED 98 127.0.0.1:7001");
    world.answer("c c1", "-MOVED 99 127.0.0.1:7001");
    world.answer("b b2", "+three");
    world.queues.retry();
    expect(world.sent.slice(3)).toEqual(["c c1"]);
    expect(world.answers).toEqual(["b1 -MOVED 98 127.0.0.1:7001"]);
    for (let detour = 0; detour < 4; detour++) {
      world.answer("c c1", "-MOVED 99 127.0.0.1:7001");
      world.queues.retry();
    }
    world.answer("c c1", "-MOVED 99 127.0.0.1:7001");
    expect(world.answers.slice(1)).toEqual(["c1 -MOVED 99 127.0.0.1:7001", "b2 +three"]);
  });

  test("lets nothing go by other owners while answers are open", () => {
    const world = new World();
    world.ask("b1");
    world.revision++;
    expect(world.ask("b2")).toBeFalse();
    world.answer("b b1", "+one");
    expect(world.ask("b2")).toBeTrue();
  });

  test("gives up what no shard takes for longer than leader-wait-timeout", () => {
    const world = new World();
    world.nowMs = 1;
    world.ask("b1");
    world.takeBack("b b1");
    world.isReachable = false;
    world.queues.retry();
    expect(world.answers).toEqual([]);
    world.nowMs = 1001;
    world.queues.retry();
    expect(world.answers).toEqual(["b1 -CLUSTERDOWN Hash slot not served"]);
  });
});

test("a command that begins to wait on another shard after its client has gone is unblocked", () => {
  const world = new World();
  world.ask("b1");
  world.queues.close();
  world.waits("b b1");
  expect(world.sent).toEqual(["b b1", "unblock"]);
});
