// Several shards in `follower-mode standalone`, which share the slots evenly.

import { keySlot } from "../../src/base/key-slot.ts";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import type { Place } from "./scenario.ts";
import { until } from "./until.ts";
import type { VlotProcess } from "./vlot-process.ts";

const slotCount = 16_384;
/** Without it, the migrations take most of the processor time. */
const migrationPauseMs = 1000;

export class StandaloneShards {
  readonly shards: readonly Cluster[];

  private constructor(shards: readonly Cluster[]) {
    this.shards = shards;
  }

  /** `sizes` has the number of nodes of each shard. */
  static async form(
    place: Place,
    sizes: readonly number[],
    options: ClusterOptions = {},
  ): Promise<StandaloneShards> {
    const flags = ["--follower-mode", "standalone", ...(options.flags ?? [])];
    const formed = new StandaloneShards(
      await Promise.all(
        sizes.map((size, at) => Cluster.form(place, size, { ...options, flags, prefix: `s${at}-` })),
      ),
    );
    const [first, ...others] = await Promise.all(formed.shards.map((shard) => shard.leader()));
    for (const other of others)
      await formed.#expectOk(other, "CLUSTER", "MEET", "127.0.0.1", String(first!.port));
    for (let at = 1; at < sizes.length; at++) await formed.migrate(formed.slotsOf(at), 0, at);
    await until("all nodes know the owners and their leaders", async () => {
      const slots = await Promise.all(formed.nodes.map((node) => node.ask("CLUSTER", "SLOTS")));
      return slots.every((rows) => (rows as unknown[]).length === sizes.length);
    });
    return formed;
  }

  get nodes(): readonly VlotProcess[] {
    return this.shards.flatMap(({ nodes }) => nodes);
  }

  /** The first and the last slot that shard `at` begins with. */
  slotsOf(at: number): readonly [number, number] {
    const startOf = (shard: number): number => Math.round((shard * slotCount) / this.shards.length);
    return [startOf(at), startOf(at + 1) - 1];
  }

  /** A key without a hash tag that begins with `name`, in the slots that shard `at` begins with. */
  keyOn(at: number, name: string): string {
    const [first, last] = this.slotsOf(at);
    for (let number = 0; ; number++) {
      const slot = keySlot(`${name}:${number}`);
      if (slot >= first && slot <= last) return `${name}:${number}`;
    }
  }

  /** Waits until the migration has ended. */
  async migrate([first, last]: readonly [number, number], from: number, to: number): Promise<void> {
    const [source, target] = await Promise.all([from, to].map((at) => this.shards[at]!.leader()));
    const name = String(await target!.ask("CLUSTER", "MYID"));
    const args = ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", String(first), String(last), "NODE", name];
    await until("the migration begins", async () => (await source!.ask(...args)) === "OK");
    const hasEnded = async (): Promise<boolean> => {
      const rows = (await source!.ask("CLUSTER", "SLOTS")) as [number, number, [string, number]][];
      const owned = rows.filter(([, , [, port]]) => this.shards[to]!.ports.includes(port));
      return owned.some(([start, end]) => start <= first && last <= end);
    };
    await until("the migration ends", hasEnded);
  }

  /** Moves half of the first shard's slots from shard to shard. The returned function stops that, and tells how many migrations ended. */
  keepMigrating(): () => Promise<number> {
    const slots = [0, Math.floor(this.slotsOf(0)[1] / 2)] as const;
    const state = { isWanted: true, count: 0 };
    const { length } = this.shards;
    const migrating = (async () => {
      for (; state.isWanted; state.count++) {
        await this.migrate(slots, state.count % length, (state.count + 1) % length);
        await Bun.sleep(migrationPauseMs);
      }
    })();
    return async () => {
      state.isWanted = false;
      await migrating;
      return state.count;
    };
  }

  async #expectOk(node: VlotProcess, ...args: readonly string[]): Promise<void> {
    const reply = await node.ask(...args);
    if (reply !== "OK") throw new Error(`${args.join(" ")}: ${String(reply)}`);
  }
}
