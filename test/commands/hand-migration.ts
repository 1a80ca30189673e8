// The entries of a slot migration, given by hand to two shards.

import { expect } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { digestOfSlots } from "../../src/coordination/outgoing-keys.ts";
import { encodeAccept } from "../../src/shard-entries/accept-codec.ts";
import { pieceOf } from "../../src/shard-entries/key-copies.ts";
import { migratingFeeds } from "../../src/shard-entries/migrating-feeds.ts";
import { stepwise } from "../../src/shard-state/progress.ts";
import { levelSettingOf } from "../../src/shard-state/remote-levels.ts";
import { Shard } from "../../src/shard-state/shard.ts";
import { CommandHarness } from "./harness.ts";

/** The slot that migrates. */
export const slot = String(keySlot("{m}"));

/** A source and a target. */
export class Migration {
  readonly source = new CommandHarness();
  readonly target = new CommandHarness();
  readonly #isStepwise: boolean;
  #pieceCount = 0;

  /** Ends with FENCE. The keys `{m}early` and `{m}late` expire after 10 and 20 ms. */
  constructor(isStepwise: boolean, prepare: (source: CommandHarness, target: CommandHarness) => void) {
    const { source, target } = this;
    this.#isStepwise = isStepwise;
    prepare(source, target);
    source.keyspace.shard = Shard.first("one");
    source.keyspace.shard.hear({
      id: "two",
      asOf: 1,
      nodes: [{ id: 1, address: "two:1", tlsPort: 0 }],
      slots: [],
    });
    source.keyspace.settings.set(levelSettingOf("two"), String(target.keyspace.level));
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
    const notifications = keyspace.heldNotifications.sentWithAccept(outgoing);
    const args = encodeAccept({ pieceCount: this.#pieceCount, digest, clockMs, pins, feeds, notifications });
    return this.target.runArgs(["RAFT.MOVE", "accept", "id", ...args]);
  }
}

/** Lets time pass, and applies an entry. */
export function pass(harness: CommandHarness, ms: number): void {
  harness.nowMs += ms;
  harness.run("DBSIZE");
}
