// Moves slots between the shards of a run, back and forth, while everything else goes on; cuts the lines between shards; and says in the end
// whether each slot has one owner.

import { keySlot } from "../../src/base/key-slot.ts";
import type { Random } from "../../src/base/random.ts";
import { slotCount } from "../../src/shard-state/slots.ts";
import { ConnectionLost, isUnanswered, RespClient } from "../support/resp-client.ts";
import { until } from "../support/until.ts";
import { pick, pickSome } from "./fault.ts";
import type { Fleet } from "./fleet.ts";
import type { FaultRecord } from "./hands.ts";
import type { Machine } from "./machine.ts";
import { held, type NetworkRule, open } from "./network-rule.ts";
import { strangers } from "./peer-network.ts";
import { stallLimitMs } from "../support/watchdog.ts";

/** Keys of the load have one of these, so that all of an object are in one slot. */
export const tags = ["a", "b", "c", "d", "e"] as const;

/** `[first, last, [host, port, name], …]` */
type SlotsRow = readonly [first: number, last: number, leader: readonly [host: string, port: number]];

export interface SlotMoverOptions {
  readonly fleets: readonly Fleet[];
  readonly random: Random;
  /** Where to write down which lines were cut. */
  readonly record: FaultRecord[];
}

const moveMsMax = 200;
const cutMsMax = 1500;
const askTimeoutMs = 500;

export class SlotMover {
  /** Moves that shards have begun. */
  begun = 0;
  readonly #options: SlotMoverOptions;
  #isOver = true;
  #work: Promise<unknown> = Promise.resolve();

  constructor(options: SlotMoverOptions) {
    this.#options = options;
  }

  /** Makes the clusters shards of one; the first has all slots. */
  async unite(): Promise<void> {
    const [first, ...others] = this.#options.fleets;
    for (const other of others) {
      const port = String(first?.ports[0]);
      await until("two clusters meet", async () => {
        const leader = await other.leader();
        return (await leader?.process.ask("CLUSTER", "MEET", "127.0.0.1", port)) === "OK";
      });
    }
  }

  start(): void {
    this.#isOver = false;
    this.#work = Promise.all([
      this.#cutLines(),
      ...this.#options.fleets.map((from) => this.#moveSlots(from)),
    ]);
  }

  /** Ends what it does; moves that are under way go on. */
  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#work;
  }

  /** Waits until no slot moves any more, when nothing else is wrong with the nodes; throws unless each has one owner then. */
  async settle(): Promise<void> {
    await until("all moves to end", () => soon(() => this.#isAtRest()), { stallMs: 2 * stallLimitMs() });
    const rows = await until("all shards to say what they own", () =>
      soon(() => Promise.all(this.#options.fleets.map(ownRows))),
    );
    const owners = new Int32Array(slotCount);
    for (const [first, last] of rows.flat()) for (let slot = first; slot <= last; slot++) owners[slot]!++;
    const wrong = owners.findIndex((count) => count !== 1);
    if (wrong >= 0) throw new Error(`slot ${wrong} has ${owners[wrong]} owners`);
  }

  /** Waits until no cross-shard transaction holds a lock or has a decision left, when the load has stopped. */
  async awaitUnlocked(): Promise<void> {
    for (const fleet of this.#options.fleets)
      await until("all cross-shard transactions to end", () => soon(() => isUnlocked(fleet)), {
        stallMs: 2 * stallLimitMs(),
      });
  }

  async #isAtRest(): Promise<boolean> {
    for (const fleet of this.#options.fleets) {
      const leader = await fleet.leader();
      const moves = leader === null ? null : await ask(leader, "GETSLOTMIGRATIONS");
      if (!Array.isArray(moves)) return false;
      const hasOpen = moves.some(
        (move: unknown[]) => !/^(success|cancelled|failed)$/.test(String(move[move.indexOf("state") + 1])),
      );
      if (hasOpen) return false;
    }
    return true;
  }

  async #moveSlots(from: Fleet): Promise<void> {
    const { fleets, random } = this.#options;
    while (!this.#isOver) {
      await Bun.sleep(random.below(moveMsMax));
      const to = pick(
        random,
        fleets.filter((fleet) => fleet !== from),
      );
      if (to === undefined) return;
      await soon(() => this.#moveSome(from, to));
    }
  }

  async #moveSome(from: Fleet, to: Fleet): Promise<void> {
    const { random } = this.#options;
    // Any node does: to look for the leaders would take most of the time while others are paused.
    const [asked, target] = [pick(random, from.running), pick(random, to.running)];
    if (asked === undefined || target === undefined) return;
    if (random.below(8) === 0) return void (await ask(asked, "CANCELSLOTMIGRATIONS"));
    const rows = await rowsOf(from, asked);
    const isOwn = (slot: number): boolean => rows.some(([first, last]) => first <= slot && slot <= last);
    const slots = tags
      .map((tag) => keySlot(`{${tag}}`))
      .filter((slot) => isOwn(slot) && random.below(2) === 0);
    // Now and then with many others, for which there is nothing to carry.
    const [first = -1, last = -1] = random.below(4) === 0 ? (pick(random, rows) ?? []) : [];
    const ranges = first < 0 ? slots.flatMap((slot) => [slot, slot]) : [first, last];
    if (ranges.length === 0) return;
    const name = String(await ask(target, "MYID"));
    const command = ["MIGRATESLOTS", "SLOTSRANGE", ...ranges.map(String), "NODE", name];
    if ((await ask(asked, ...command)) === "OK") this.begun++;
  }

  /** What shards say to each other is lost on its way to some nodes, or the answers are. */
  async #cutLines(): Promise<void> {
    const { fleets, random, record } = this.#options;
    while (!this.#isOver) {
      await Bun.sleep(random.below(2 * cutMsMax));
      const { network, members } = pick(random, fleets) ?? {};
      if (network === undefined || members === undefined || this.#isOver) return;
      const isDeaf = random.below(2) === 0;
      const some = pickSome(random, members, 1 + random.below(members.length));
      const done = {
        name: isDeaf
          ? "nodes that other shards do not reach"
          : "nodes whose answers to other shards are lost",
        fromMs: performance.now(),
        toMs: Number.POSITIVE_INFINITY,
      };
      record.push(done);
      const each = (rule: NetworkRule): void => {
        for (const { name } of some)
          if (isDeaf) network.setRule(strangers, name, rule);
          else network.setRule(name, strangers, rule);
      };
      each(held);
      await Bun.sleep(random.below(cutMsMax));
      // What was held arrives late, or never.
      if (random.below(2) === 0) for (const { name } of some) network.reset(strangers, name);
      each(open);
      done.toMs = performance.now();
    }
  }
}

/** A subcommand of CLUSTER, for which nobody waits long: the node may be paused. */
async function ask({ process }: Machine, ...args: readonly string[]): Promise<unknown> {
  const client = await RespClient.connect(process.port, { timeoutMs: askTimeoutMs });
  try {
    return await client.ask("CLUSTER", ...args);
  } finally {
    client.close();
  }
}

async function isUnlocked(fleet: Fleet): Promise<boolean> {
  const info = await (await fleet.leader())?.process.ask("INFO", "crossshard");
  return /^cross_shard_prepared:0\r\ncross_shard_decisions:0\r$/m.test(String(info));
}

/** What comes of `work`; null when a node did not answer. */
async function soon<Result>(work: () => Promise<Result>): Promise<Result | null> {
  try {
    return await work();
  } catch (error) {
    if (isUnanswered(error)) return null;
    throw error;
  }
}

/** The slots that a shard says are its own, by its leader. */
async function ownRows(fleet: Fleet): Promise<readonly SlotsRow[]> {
  const leader = await fleet.leader();
  if (leader === null) throw new ConnectionLost("no leader to ask");
  return rowsOf(fleet, leader);
}

/** The same by any node of the shard, which may not have heard the latest. */
async function rowsOf(fleet: Fleet, machine: Machine): Promise<readonly SlotsRow[]> {
  const rows = await ask(machine, "SLOTS");
  const ports = new Set(fleet.machines.map(({ name }) => fleet.network.entranceOf(name)));
  return Array.isArray(rows) ? (rows as SlotsRow[]).filter(([, , [, port]]) => ports.has(port)) : [];
}
