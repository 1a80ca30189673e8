// What READONLY promises: a node that does not lead answers from the data that it has, which never go back, and which are
// no older than the limit. A counter goes up without a pause while links between the nodes fail and recover, and nodes stand
// still.

import { assert } from "../../../src/base/assert.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { testHistories } from "../histories.ts";
import { textOf, type VirtualClient } from "../world/virtual-client.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { sized } from "../../support/long-tests.ts";

const ageMsMax = 800;
const electionTimeoutMs = 300;
const responseTimeoutMs = 200;
const settings = {
  "follower-read-max-age": String(ageMsMax),
  "election-timeout": String(electionTimeoutMs),
  "request-timeout": "50",
  "response-timeout": String(responseTimeoutMs),
  "leader-wait-timeout": "100",
};

/** Counts on at whoever leads; knows what was acknowledged when. */
class Writer {
  readonly acknowledged: { readonly value: number; readonly atMs: number }[] = [];
  readonly #world: VirtualWorld;
  #client: VirtualClient | null = null;

  constructor(world: VirtualWorld) {
    this.#world = world;
  }

  step(): void {
    const world = this.#world;
    const target = world.leader?.name;
    if (this.#client !== null && (this.#client.isOver || this.#client.target !== target)) {
      this.#client.close();
      this.#client = null;
    }
    if (target === undefined) return;
    this.#client ??= world.connect(target);
    this.#client.send(["INCR", "count"], (reply) => {
      if (reply?.kind === "integer")
        this.acknowledged.push({ value: Number(reply.value), atMs: world.time.nowMs });
    });
  }

  /** The count that everybody knew by then. */
  countAt(timeMs: number): number {
    return this.acknowledged.findLast(({ atMs }) => atMs <= timeMs)?.value ?? 0;
  }
}

/** Reads at one node over one connection, and checks each answer. */
class Reader {
  answers = 0;
  /** Those that did not hold all that was acknowledged when it was asked. */
  oldAnswers = 0;
  refusals = 0;
  readonly #world: VirtualWorld;
  readonly #writer: Writer;
  readonly #client: VirtualClient;
  #last = 0;

  constructor(world: VirtualWorld, writer: Writer, target: string) {
    this.#world = world;
    this.#writer = writer;
    this.#client = world.connect(target);
    this.#client.send(["READONLY"], () => undefined);
  }

  step(): void {
    if (this.#client.openCount > 0) return;
    const { nowMs } = this.#world.time;
    this.#client.send(["GET", "count"], (reply) => this.#check(reply, nowMs));
  }

  #check(reply: ReplyValue | null, sentMs: number): void {
    if (reply === null || reply.kind === "error") {
      this.refusals++;
      return;
    }
    const value = Number(textOf(reply).replace("(nil)", "0"));
    // A leader that was replaced goes on for an election timeout before it knows, and the network may hold up what it says until the
    // link is given up.
    const due = this.#writer.countAt(sentMs - ageMsMax - electionTimeoutMs - responseTimeoutMs);
    assert(value >= due, `an answer of at least ${due}, not ${value}`);
    assert(value >= this.#last, `no answer that goes back from ${this.#last} to ${value}`);
    if (value < this.#writer.countAt(sentMs)) this.oldAnswers++;
    this.#last = value;
    this.answers++;
  }
}

testHistories(
  "reads of clients that have sent READONLY are young enough",
  sized({ quick: 2, long: 5 }),
  (seed) => {
    const world = new VirtualWorld({ seed, machines: 3, settings });
    world.formCluster();
    const names = world.machines.map(({ name }) => name);
    const writer = new Writer(world);
    const readers = names.map((name) => new Reader(world, writer, name));
    for (let round = 0; round < 250; round++) {
      world.run(20);
      writer.step();
      for (const reader of readers) reader.step();
      if (world.random.below(25) === 0)
        world.network.cut(names[round % 3] ?? "", names[(round + 1) % 3] ?? "");
      if (world.random.below(100) === 0) world.network.heal();
      if (world.random.below(50) === 0)
        world.machine(names[round % 3] ?? "").process?.standStill(1000 + world.random.below(2000));
    }
    const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);
    return {
      written: writer.acknowledged.length,
      answered: sum(readers.map(({ answers }) => answers)),
      old: sum(readers.map(({ oldAnswers }) => oldAnswers)),
      refused: sum(readers.map(({ refusals }) => refusals)),
    };
  },
);
